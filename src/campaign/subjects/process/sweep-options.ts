/**
 * Declares the options for a sweep of real processes, which tries each fault at each injection point. Limits on time
 * and on the number of failures are options of the campaign.
 */
import type { Finding } from '../../../../checkers/contract.ts'
import type { MetadataMode } from '../../../config/cluster.ts'
import type { Experiment } from '../../../plan/sweep/experiment.ts'
import type { ExperimentFault } from '../../../plan/sweep/fault-catalogue.ts'
import type { ProcessCandidate } from '../../../plan/sweep/candidate.ts'
import type { Failure } from './sweep-failures.ts'
import type { ReferenceThread } from '../../../trial/process/parallel-reference.ts'
import type { ProcessRun } from '../../../trial/process/run-processes.ts'
import type { ShareRunner } from './run-share.ts'
import type { Conditions } from '../../../config/conditions.ts'
import type { Switches } from '../../../config/switches.ts'

export interface SweepOptions {
  readonly switches: Switches
  readonly seed: string
  readonly faults: readonly ExperimentFault[]
  /** The number of experiments. The default is each single fault at each of its injection points, and a few pairs. */
  readonly rounds?: number | undefined
  /** An experiment that the user has written. If it is set, no other experiment runs. */
  readonly scenario?: Experiment | undefined
  /** Conditions for every run, whatever the definition's bounds are. By default the sweep chooses them. */
  readonly conditions?: Conditions | undefined
  /** The input variant of every experiment. By default a few variants get runs of their own. */
  readonly variant?: string | undefined
  /** Whether other workloads run after this sweep, within the same `--time`. It then does not look for risks. */
  readonly sharesTime?: boolean | undefined
  /** The time for all confirmations together. After it, a further run is only made if the verdict depends on it. */
  readonly confirmMs?: number | undefined
  /** The workloads with an earlier failure for whose replay `--time` was too short. */
  readonly unreplayed?: readonly string[] | undefined
  readonly metadata?: MetadataMode | undefined
  /** The worker threads that can run experiments. */
  readonly shareRunners?: readonly ShareRunner[]
  /** The worker thread that can make reference runs. */
  readonly referenceThread?: ReferenceThread | undefined
  /** The most runs at a time. The default is as many as fit on the machine. */
  readonly jobs?: number | undefined
  /** Returns the code of a finding's cause. Without this function, failures differ only by their anomaly. */
  readonly causeOf?: ((run: ProcessRun, finding: Finding) => Promise<string | undefined>) | undefined
  /** This is set by `trial init` and `trial doctor`, which only ask what the service does without faults. */
  readonly isSurvey?: boolean
  /** Leaves out the runs that can only find risks, which are violations that do not change the verdict. */
  readonly skipsRisks?: boolean
  readonly shrinks?: boolean
  /** The most candidates to try when shrinking generated input. */
  readonly shrinkBudget?: number
  /** Runs only these experiments, as for a token. A fault that misses its injection point is moved to other points. */
  readonly only?: ProcessCandidate | undefined
  readonly signal?: AbortSignal | undefined
  /** Receives each line that a process writes. Secrets are not masked. */
  readonly onOutput?: (line: string) => void
  /** Receives remarks on what the sweep is doing. */
  readonly note?: (sentence: string) => void
  /** Receives the warnings that the user must see even in a quiet run. */
  readonly warn?: (sentence: string) => void
  /** Receives a new failure before its confirmation. @returns the path of its report, if it has written one */
  readonly onUnconfirmed?: ((failure: Failure) => Promise<string | undefined>) | undefined
  /** Receives a new failure once it has recurred and is shrunk. Further repetitions change only its counts. */
  readonly onConfirmed?: ((failure: Failure) => Promise<void>) | undefined
  /** Receives a summary once all runs that decide the verdict have passed, if the sweep goes on to look for risks. */
  readonly onRequiredRunsPassed?: (sentence: string) => void
  /** Receives the text for the progress line. */
  readonly onExperiment?: (text: string) => void
}
