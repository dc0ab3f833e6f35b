/** An experiment feeds a few records to a service, and injects faults at injection points. */
import type { ExperimentFault } from './fault-catalogue.ts'

export interface AimedFault {
  readonly fault: ExperimentFault
  /** The name of an `InjectionPoint`. */
  readonly point: string
}

/** It may have no fault. Of two faults, the second waits until the first has been injected. */
export type Experiment = readonly AimedFault[]

/** Such as `kill before OffsetCommit`. */
export const experimentText = (experiment: Experiment): string =>
  experiment.length === 0 ? 'no fault' : experiment.map(({ fault, point }) => `${fault} ${point}`).join(', then ')
