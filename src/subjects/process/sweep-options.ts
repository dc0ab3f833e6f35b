/** What a sweep of real processes is asked to do. Its limits belong to the campaign. */
import type { Finding } from '../../../checkers/contract.ts'
import type { MetadataMode } from '../../config/cluster.ts'
import type { Experiment } from '../../plan/sweep/experiment.ts'
import type { ExperimentFault } from '../../plan/sweep/fault-catalogue.ts'
import type { Candidate } from './candidates.ts'
import type { Confirmed } from './confirm.ts'
import type { ProcessRun } from './run-processes.ts'
import type { ShareRunner } from './run-share.ts'
import type { Conditions } from '../../config/conditions.ts'
import type { Switches } from '../../config/switches.ts'

export interface SweepOptions {
  readonly switches: Switches
  readonly seed: string
  readonly faults: readonly ExperimentFault[]
  /** The number of experiments. Absent: each single fault at each of its injection points, and a few pairs. */
  readonly rounds?: number | undefined
  /** The only experiment, which the user has written. */
  readonly scenario?: Experiment | undefined
  /** The conditions of every run, whatever the bounds. Absent: the sweep chooses them. */
  readonly conditions?: Conditions | undefined
  /** True: other workloads get the part of `--time` that this sweep leaves. */
  readonly sharesTime?: boolean | undefined
  readonly metadata?: MetadataMode | undefined
  /** Other threads that can run experiments. */
  readonly helpers?: readonly ShareRunner[]
  /** The number of runs at a time, at most. Absent: as many as fit on the machine. */
  readonly jobs?: number | undefined
  /** The code of the cause of a finding. Absent: failures differ only by their anomaly. */
  readonly causeOf?: ((run: ProcessRun, finding: Finding) => Promise<string | undefined>) | undefined
  /** For `trial init` and `trial doctor`, which only ask what the service does without faults. */
  readonly isSurvey?: boolean
  readonly shrinks?: boolean
  /** Limit of candidates for shrinking generated input. */
  readonly shrinkBudget?: number
  /** Runs only this, once. A fault that does not reach its injection point is moved to the other points. */
  readonly only?: Candidate | undefined
  readonly signal?: AbortSignal | undefined
  /** Gets each line that a process writes, with its secrets. */
  readonly onOutput?: (line: string) => void
  readonly note?: (sentence: string) => void
  /** Gets what the user must see also in a quiet run, before any process starts. */
  readonly warn?: (sentence: string) => void
  /** Gets a new failure once it has come back and is shrunk. Further repetitions change only its counts. */
  readonly onConfirmed?: ((failure: Confirmed) => Promise<void>) | undefined
  readonly onExperiment?: (text: string) => void
}
