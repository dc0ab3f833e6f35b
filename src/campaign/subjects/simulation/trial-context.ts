/** The types that the stages of a simulated trial pass to each other. */
import type { Workload } from '../../../../workloads/contract.ts'
import type { RunList } from '../../../plan/conditions/run-list.ts'
import type { TrialChoice } from '../../../plan/generate-options.ts'
import type { Plan } from '../../../plan/plan.ts'
import type { ReportedFailure } from '../../../replay/run-store/report-failure.ts'
import type { SeedOrigin } from '../../../stored/seeds/seed-origin.ts'
import type { CheckPlanOptions } from '../../../trial/check-plan.ts'
import type { FailedTrial, ShrunkFailure } from '../../../trial/shrink-failure.ts'
import type { TrialResult } from '../../../trial/trial-result.ts'
import type { CampaignJob, TrialExperiment, TrialSummary } from '../trial-summary.ts'
import type { WorkerOptions } from './options.ts'
import { isSimulatedService } from '../../../config/workload-kind.ts'
import type { SimulatedService } from '../../../../workloads/kinds.ts'

/** Callbacks from a running trial to its campaign. */
export interface TrialHost {
  /** Called with a failure before any further run, so that the trial keeps it whatever happens afterwards. */
  readonly onVerdict?: (summary: TrialSummary) => void
  /** True if enough earlier failures with this `likeness` were traced. */
  readonly isExplained?: (likeness: string) => boolean
  /** Called before a failure is shrunk. Returns false when it equals an earlier failure, and so need not be shrunk. */
  readonly onFailure: (summary: TrialSummary) => Promise<boolean>
  /** Called before each execution of a smaller plan, with the number of executions including this one. */
  readonly onExecution: (executions: number) => void
  /** Called with a failure once it is shrunk, and again if the worker has written its report. */
  readonly onShrunk?: (summary: TrialSummary) => void
  /** Called before each run of a probe, with the result of the trial in case that run hangs. */
  readonly onProbe?: (summary: TrialSummary) => void
  /** Called before a plan is generated, so that a trial that throws or hangs still has its seed. */
  readonly onOrigin?: (origin: SeedOrigin) => void
  /** Called before each run of the trial that a seed can name, also before a probe. What it throws ends the trial. */
  readonly onRun?: (origin: SeedOrigin) => void
  /** Nobody will read which entries of `expectedFailures` a failing trial needs. */
  readonly needsNoEntries?: true
  /** True stops shrinking. */
  readonly isInterrupted?: () => boolean
}

export interface TrialContext {
  readonly job: CampaignJob
  readonly workload: Workload
  readonly options: WorkerOptions
  readonly checkOptions: CheckPlanOptions
  readonly host: TrialHost
  /** Collects the conditions, variants and risks of the trial's runs. Only a service has one. */
  readonly list: RunList | undefined
}

export interface ServiceTrialContext extends TrialContext {
  readonly workload: SimulatedService
  readonly list: RunList
}

export const isOfService = (context: TrialContext): context is ServiceTrialContext =>
  isSimulatedService(context.workload)

/** Together with the options of the campaign, this decides the plan of a run. */
export interface TrialRun {
  /** It is the seed of the job, unless the run repeats a probe or must have a certain fault. */
  readonly seed: string
  readonly choice: TrialChoice
  /** Only for an experiment of the sweep. */
  readonly experiment?: Omit<TrialExperiment, 'isInjected'> | undefined
}

export interface CheckedRun extends TrialRun {
  readonly plan: Plan
  readonly result: TrialResult
  /** Repeats the run from its seed. */
  readonly origin: SeedOrigin
  /** Says nothing about a failure yet. */
  readonly summary: TrialSummary
  readonly failed: FailedTrial | undefined
  /** Why the campaign leaves out conditions. Few trials say it, because it would fill the file of a campaign. */
  readonly notTried?: Readonly<Record<string, string>> | undefined
}

export type Runner = (run: TrialRun) => Promise<CheckedRun>

export interface InvalidOutcome extends Pick<TrialSummary, 'cause' | 'countsFrom' | 'likeness'> {
  readonly kind: 'invalid'
  readonly run: CheckedRun
  readonly failure: ShrunkFailure
  /** The campaign has an equal failure, so this one is neither shrunk nor reported. */
  readonly isRepeated: boolean
  /** Absent if the campaign has to write the report. */
  readonly reported?: ReportedFailure | undefined
}

/** `run` is the run that decides the verdict, or else the one that represents the trial. */
export type TrialOutcome =
  | { readonly kind: 'valid'; readonly run: CheckedRun }
  | { readonly kind: 'unknown'; readonly run: CheckedRun }
  | InvalidOutcome
  /** The trial does not count, because an interrupt has left required runs undone, or it lies after the schedule. */
  | { readonly kind: 'abandoned' }
