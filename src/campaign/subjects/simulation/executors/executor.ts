/** An executor decides where the trials of a campaign run. Only plain data passes between it and its campaign. */
import type { WorkerOptions } from '../options.ts'
import type { CampaignJob, TrialSummary } from '../../trial-summary.ts'

/** Runs the jobs of `host` until there are none. Rejects when it cannot be set up. `signal` also stops shrinking. */
export type Executor = (options: WorkerOptions, host: CampaignHost, signal?: AbortSignal) => Promise<void>

/** Either may be Infinity. */
export interface RemainingWork {
  readonly trials: number
  readonly ms: number
}

export interface CampaignHost {
  readonly remaining?: () => RemainingWork
  /** May wait for trials that are still running. */
  readonly nextJob: () => Promise<CampaignJob | undefined>
  /** Each `likeness` for which this job needs no traced run. */
  readonly explained?: (job: CampaignJob) => readonly string[]
  /** As in `TrialHost`. */
  readonly onVerdict?: (summary: TrialSummary) => void
  /** Called with a failing trial before it is shrunk. Waits for all earlier trials. False: it need not be shrunk. */
  readonly onFailure: (summary: TrialSummary) => Promise<boolean>
  readonly onShrinking: (job: CampaignJob, executions: number) => void
  /** As in `TrialHost`. `onResult` gets the trial later. */
  readonly onShrunk?: (summary: TrialSummary) => void
  readonly onResult: (summary: TrialSummary) => void
  /** True once the results so far have ended the campaign, so that jobs which were taken ahead need not finish. */
  readonly isStopped?: () => boolean
  readonly isTimeUp?: () => boolean
}
