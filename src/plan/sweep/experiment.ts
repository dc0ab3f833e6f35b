/** An experiment feeds a few records to a service, and injects faults at injection points. */
import type { ExperimentFault } from './fault-catalogue.ts'
import type { Aim, RefusalError } from '../../config/injection-point.ts'
import { type InjectedResponse, responseText } from '../../base/failure-response.ts'

export interface AimedFault extends Aim {
  readonly fault: ExperimentFault
  /** Which occurrence of the point triggers the fault, counted over all instances. Only scenarios set this. */
  readonly nth?: number
  /** Targets the leader of this partition instead of the broker of the message. Only scenarios set this. */
  readonly leaderOf?: { readonly topic: string; readonly partition: number }
  /** A pause or a delay ends when another client reaches this injection point. */
  readonly until?: string
  /** What `refuse` responds to an HTTP call, in place of 503. */
  readonly response?: InjectedResponse
  /** The error of `refuse`, in place of the usual one for its request. */
  readonly error?: RefusalError
}

/** The faults of an experiment, possibly none. Each fault waits until the previous one has been injected. */
export type Experiment = readonly AimedFault[]

const stepText = ({ fault, point, sample, until, response, error }: AimedFault): string =>
  `${fault} ${point}${sample === undefined ? '' : ` of sample ${sample}`}` +
  (until === undefined ? '' : ` until ${until}`) +
  (error === undefined ? '' : ` with ${error}`) +
  (response === undefined ? '' : ` with ${responseText(response)}`)

/** Describes an experiment, for example as `kill before OffsetCommit`. */
export const experimentText = (experiment: Experiment): string =>
  experiment.length === 0 ? 'no fault' : experiment.map(stepText).join(', then ')

/** The field of a risk that names the experiment of its run. */
export const faultsOf = ({ scenario = [] }: { readonly scenario?: Experiment | undefined }): { faults?: string } =>
  scenario.length === 0 ? {} : { faults: experimentText(scenario) }

export const isSameExperiment = (a: Experiment, b: Experiment): boolean =>
  a.length === b.length && a.every((one, at) => stepText(one) === stepText(b[at]!))

/** Whether the first fault of the experiment is at one of these injection points. */
export const aimsAt = ([first]: Experiment, points: readonly { readonly name: string }[]): boolean =>
  points.some(({ name }) => name === first?.point)
