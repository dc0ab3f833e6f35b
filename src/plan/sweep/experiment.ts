/** An experiment feeds a few records to a service, and injects faults at injection points. */
import type { ExperimentFault } from './fault-catalogue.ts'

export interface AimedFault {
  readonly fault: ExperimentFault
  /** The name of an `InjectionPoint`. */
  readonly point: string
  /** Only in a scenario: the occurrence of the point, counted over all instances. */
  readonly nth?: number
  /** Only in a scenario: the fault hits the leader of this partition, and not the broker of the message. */
  readonly leaderOf?: { readonly topic: string; readonly partition: number }
  /** A pause or a delay ends when another client reaches this injection point. */
  readonly until?: string
}

/** It may have no fault. Of two faults, the second waits until the first has been injected. */
export type Experiment = readonly AimedFault[]

const stepText = ({ fault, point, until }: AimedFault): string =>
  `${fault} ${point}${until === undefined ? '' : ` until ${until}`}`

/** Such as `kill before OffsetCommit`. */
export const experimentText = (experiment: Experiment): string =>
  experiment.length === 0 ? 'no fault' : experiment.map(stepText).join(', then ')

export const isSameExperiment = (a: Experiment, b: Experiment): boolean =>
  a.length === b.length && a.every((one, at) => stepText(one) === stepText(b[at]!))

/** Whether the first fault of the experiment is at one of these injection points. */
export const aimsAt = ([first]: Experiment, points: readonly { readonly name: string }[]): boolean =>
  points.some(({ name }) => name === first?.point)
