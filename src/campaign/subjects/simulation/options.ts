/** The options of simulated trials: what their subject needs, and the part that its workers get. */
import type { TestCase } from '../../../../reports/report-model.ts'
import type { Workload } from '../../../../workloads/contract.ts'
import type { ReportOptions } from '../../../replay/run-store/report-failure.ts'
import type { GenerateOptions } from '../../../plan/generate-options.ts'
import type { Means } from '../../../plan/leave-out.ts'
import type { Experiment } from '../../../plan/sweep/experiment.ts'
import type { Pace } from '../../../trial/follow/follow-pace.ts'
import type { CampaignLength } from './campaign-length.ts'
import type { Search } from './search/blocks.ts'
import type { Recipe } from './search/knowledge.ts'
import type { Executor } from './executors/executor.ts'
import type { CampaignJob, TrialSummary } from '../trial-summary.ts'
import type { WorkerPool } from './executors/worker-pool.ts'
import type { CampaignTotals } from '../totals.ts'
import type { CampaignLimits } from '../core/scheduler.ts'
import type { ClusterAccess } from '../../../backend/running/client-settings.ts'
import type { ClusterSurvey } from '../../../backend/running/survey.ts'

/** The user's cluster of `--bootstrap-server`. */
interface RunningTarget {
  readonly access: ClusterAccess
  readonly survey: ClusterSurvey
  /** Of the names of this campaign. */
  readonly prefix: string
}

/** Options that a worker gets once, before its first job. Plain data. */
export interface WorkerOptions {
  readonly generate: GenerateOptions
  /** The experiments of a service derive their common inputs from it. */
  readonly baseSeed?: string
  /** The trials take turns with these, in place of the scenario of `generate`. */
  readonly scenarios?: readonly Experiment[]
  /** Absent: `random`. */
  readonly search?: Search
  readonly checkers?: readonly string[] | undefined
  /** Limit of executions for shrinking one failure. */
  readonly shrinkBudget: number
  /** Shrinking, and the further runs for a report, end at this time of the wall clock. */
  readonly shrinksUntil?: number
  /** Run every k-th trial twice and compare digests; 0: never. */
  readonly verifyEvery: number
  /** Module that registers more workloads (a user's config file). */
  readonly configFile?: string | undefined
  /** The test that defines the workloads. */
  readonly test?: TestCase | undefined
  /** Allowed anomalies that count as failures, and known issues whose anomalies among them do (`trial guarantees`). */
  readonly witnesses?: readonly string[]
  /** A search technique that all plans do without, to measure its value (leave-out.ts). */
  readonly without?: Means
  /** True: violations that only monitors see are followed to a failure for clients (src/trial/follow). */
  readonly follows?: boolean
  /** True: a cluster bug (cluster-bugs.ts) is a failure, too. */
  readonly failOnClusterBug?: boolean
  /** With `follows`: monitors that are not among the checkers run as guides, and are followed at this pace. */
  readonly pace?: Pace
  /** The trials run on real brokers, installed in `home`, or else from the release that the simulation follows. */
  readonly kafka?: { readonly home?: string; readonly running?: RunningTarget }
  /** The number of workloads that take turns. Absent: services get only random trials, and no sweep. */
  readonly sweepsEvery?: number
  /** True: the trials of each workload end with its schedule, and not after a number that is known in advance. */
  readonly endsWithSchedule?: boolean
  /** Leaves out the probes, and the input variants that can only give risks. */
  readonly skipsRisks?: boolean
  /** True: the campaign ends at its first failure, so failures need not be told apart by their causes. */
  readonly hasOneFailure?: boolean
  /** Lets workers write the reports of services. `startedAs`: `process.argv[1]` of the main thread. */
  readonly reports?: Pick<ReportOptions, 'out' | 'write' | 'trace' | 'campaignPage'> & {
    readonly startedAs: string
    readonly skipsWhatIf?: true
  }
}

export type CampaignOptions = SimulatedOptions & CampaignLimits

export interface SimulatedOptions extends WorkerOptions {
  readonly baseSeed: string
  /** Workloads that exist only in this thread. Without an `executor`, trials run here, one at a time. */
  readonly ownWorkloads?: readonly Workload[]
  /** Trials alternate between these workloads; absent: the workload of `generate`. */
  readonly workloads?: readonly string[]
  /** Plans with which the search that learns begins. */
  readonly corpus?: readonly Recipe[]
  /** Called at the end of a search that learns, with the corpus for a later campaign. */
  readonly onCorpus?: (corpus: readonly Recipe[]) => void
  /** Called when a block of the search that learns is over, with one of its trials and its best plans. */
  readonly onBlockEnd?: (index: number, best: readonly Recipe[]) => void
  /** Number of trials over all shards; Infinity: no limit, unless `endsWithSchedule` is set. */
  readonly trials: number
  /** Learns where the schedules end, also from the trials that lie after them and so reach no `onResult`. */
  readonly length?: CampaignLength | undefined
  readonly jobs: number
  /** True: `jobs` is only the most, and the budget decides (thread-budget.ts). */
  readonly hasDefaultJobs?: boolean
  /** Returns false while the trials so far prove too little: the campaign then continues after its time. */
  readonly enough?: (totals: CampaignTotals) => boolean
  /** Threads to use and to keep running; absent: the campaign starts threads and ends them. */
  readonly pool?: WorkerPool
  /** Where the trials run; absent: on this machine. */
  readonly executor?: Executor
  /** If given, the campaign stops when its first trials are all unknown for one reason, and calls this. */
  readonly onHopeless?: (sentence: string) => void
  /** Shrink only the first of equal failures. */
  readonly mergesFailures?: boolean
  /** Trials that an earlier process of this campaign has finished. They do not run again. */
  readonly earlier?: readonly EarlierTrial[]
  /** More of them, of which only the sums are known. */
  readonly folded?: {
    readonly count: number
    readonly best: readonly Recipe[]
    readonly totals: Readonly<Record<string, CampaignTotals>>
  }
  /** Called with the first failing trial for a reason, before its cause is looked for. `onFound` gets it, too. */
  readonly onVerdict?: (summary: TrialSummary) => void
  /** Called with a failing trial that equals no earlier one, before it is shrunk. */
  readonly onFound?: (summary: TrialSummary) => void
  /** Called if the campaign ends early, because its service fails even without faults. */
  readonly onAlwaysFailing?: (workload: string) => void
  /** Called between the required trials of a service and its search for risks, if they are all valid. */
  readonly onRequiredValid?: (workload: string, trials: number) => void
  /** Called with the trial of `onFound` once it is shrunk, and again if a worker has written its report. */
  readonly onShrunk?: (summary: TrialSummary) => void
  /** Called before each execution of a smaller plan, with the number of executions including this one. */
  readonly onShrinking?: (job: CampaignJob, executions: number) => void
  readonly onResult: (summary: TrialSummary, totals: CampaignTotals) => void
  /** False: the totals get no marks, because the caller adds them up itself. */
  readonly sumsMarks?: boolean
  /** Stops handing out seeds when aborted. */
  readonly signal?: AbortSignal | undefined
}

export interface EarlierTrial extends Pick<
  TrialSummary,
  'kind' | 'index' | 'verdict' | 'events' | 'known' | 'reached' | 'countsFrom'
> {
  readonly isFailed: boolean
  readonly clusterBug?: object
  /** The reason of its failure, as `reasonOf` names it, if the failure was shrunk and reported. */
  readonly reason?: string
}

/** The part of the options that workers need, as plain data. */
export function workerOptionsOf(options: SimulatedOptions, maxFailures: number): WorkerOptions {
  const { generate, shrinkBudget, verifyEvery, checkers, configFile, witnesses, without, search } = options
  return {
    generate,
    shrinkBudget,
    verifyEvery,
    ...(options.scenarios && { scenarios: options.scenarios }),
    ...(search === undefined ? {} : { search }),
    ...(checkers === undefined ? {} : { checkers }),
    ...(configFile === undefined ? {} : { configFile }),
    ...(options.shrinksUntil !== undefined && { shrinksUntil: options.shrinksUntil }),
    ...(options.test && { test: options.test }),
    ...(witnesses === undefined ? {} : { witnesses }),
    ...(without === undefined ? {} : { without }),
    ...(options.endsWithSchedule === true && { endsWithSchedule: true }),
    ...(options.skipsRisks === true && { skipsRisks: true }),
    ...(options.follows === true ? { follows: true } : {}),
    ...(options.failOnClusterBug === true ? { failOnClusterBug: true } : {}),
    ...(options.pace === undefined ? {} : { pace: options.pace }),
    ...(options.sweepsEvery === undefined ? {} : { sweepsEvery: options.sweepsEvery, baseSeed: options.baseSeed }),
    ...(options.sweepsEvery !== undefined && maxFailures === 1 && { hasOneFailure: true }),
    ...(options.reports === undefined ? {} : { reports: options.reports }),
    ...(options.kafka === undefined ? {} : { kafka: options.kafka }),
  }
}

/** The options that decide which experiments, conditions and input variants a campaign has. */
export type ScheduleOptions = Pick<WorkerOptions, 'generate' | 'search' | 'sweepsEvery' | 'skipsRisks'>
