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
}

/** It may have no fault. Of two faults, the second waits until the first has been injected. */
export type Experiment = readonly AimedFault[]

/** Such as `kill before OffsetCommit`. */
export const experimentText = (experiment: Experiment): string =>
  experiment.length === 0 ? 'no fault' : experiment.map(({ fault, point }) => `${fault} ${point}`).join(', then ')

export const isSameExperiment = (a: Experiment, b: Experiment): boolean =>
  a.length === b.length && a.every(({ fault, point }, at) => fault === b[at]!.fault && point === b[at]!.point)

/** Whether the first fault of the experiment is at one of these injection points. */
export const aimsAt = ([first]: Experiment, points: readonly { readonly name: string }[]): boolean =>
  points.some(({ name }) => name === first?.point)
