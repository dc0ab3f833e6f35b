/**
 * Campaigns: run many seeds on an executor. Summaries arrive in the order in which trials finish, and are reported at
 * once. After an interrupt no trial starts any more, and trials on worker threads have some seconds to finish. Each
 * trial depends only on the options and its index, never on the number of workers, also in the learning search.
 */
import type { Sweep } from '../sweep/sweep.ts'
import { availableParallelism } from 'node:os'
import type { Note, PlaceCounts, Verdict } from '../../checkers/contract.ts'
import type { Workload } from '../../workloads/contract.ts'
import type { ReportedFailure, ReportOptions } from '../run-store/report-failure.ts'
import { IS_COMPILED } from '../base/package-folder.ts'
import type { KnownIssueId } from '../config/known-issues/known-issues.ts'
import type { GenerateOptions } from '../plan/generate-options.ts'
import type { Means } from '../plan/leave-out.ts'
import type { Descent } from '../plan/vary-plan.ts'
import { addCounts, type MarkCounts } from '../trial/coverage/coverage.ts'
import { faultsAtWorkIn } from '../trial/coverage/faults-at-work.ts'
import type { Pace } from '../trial/follow/follow-pace.ts'
import { addNotes, type CampaignNote } from '../trial/users/notes.ts'
import { addPlaceCounts } from '../trial/users/place-counts.ts'
import type { Search, CampaignShard } from './search/blocks.ts'
import type { Recipe } from './search/knowledge.ts'
import type { Reached } from '../trial/coverage/situations.ts'
import type { ShrunkFailure } from '../trial/shrink-failure.ts'
import type { CampaignHost, Executor } from './executors/executor.ts'
import { inProcessExecutor } from './executors/in-process-executor.ts'
import { threadExecutor } from './executors/thread-executor.ts'
import type { FoldedTrials } from './folded-trials.ts'
import type { TrialExperiment } from './sweep-trials.ts'
import { SeedQueue } from './seed-queue.ts'
import type { WorkerPool } from './executors/worker-pool.ts'

export interface CampaignJob {
  readonly index: number
  readonly seed: string
  readonly workload: string
  /** Set for a varied plan. Its `seed` is only its name. */
  readonly descent?: Descent
}

/** Options that a worker gets once, before its first job. Plain data. */
export interface WorkerOptions {
  readonly generate: GenerateOptions
  /** Absent: `random`. */
  readonly search?: Search
  readonly checkers?: readonly string[]
  /** Limit of executions for shrinking one failure. */
  readonly shrinkBudget: number
  /** Run every k-th trial twice and compare digests; 0: never. */
  readonly verifyEvery: number
  /** Module that registers more workloads (a user's config file). */
  readonly configFile?: string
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
  /** The trials run on real brokers: those of `home`, or else of the release that the simulation follows. */
  readonly kafka?: { readonly home?: string }
  /** The number of workloads that take turns. Absent: services get only random trials, and no sweep. */
  readonly sweepsEvery?: number
  /** True: the campaign ends at its first failure, so failures need not be told apart by their causes. */
  readonly hasOneFailure?: boolean
  /** Lets workers write the reports of services. `startedAs`: `process.argv[1]` of the main thread. */
  readonly reports?: Pick<ReportOptions, 'out' | 'write' | 'trace'> & { readonly startedAs: string }
}

export interface TrialSummary extends CampaignJob {
  readonly verdict: Verdict
  readonly virtualUs: number
  readonly wallMs: number
  readonly events: number
  readonly digest: string
  /** How often rare events were reached, by the name of their mark. */
  readonly marks: MarkCounts
  /** Only in the search that learns. */
  readonly reached?: Reached
  /**
   * The allowed findings of users' checks by anomaly and reason: `handled-twice:accepted` by the workload's `allowed`,
   * `never-handled:by-kafka`. `anomalies` counts them, too.
   */
  readonly allowedOfUsers?: MarkCounts
  /** Counts by anomaly and status, `lost-write:allowed`. */
  readonly anomalies: { readonly [anomalyAndStatus: string]: number }
  /** Findings that a known issue of Kafka explains. `mend`: the switch that corrects the behaviour. */
  readonly known: readonly { readonly anomaly: string; readonly mend: KnownIssueId | string; readonly link: string }[]
  /** Ids of the guarantees that the configuration gives. */
  readonly owed: readonly string[]
  /** Only of services: how many records have reached each place. */
  readonly sideEffects?: PlaceCounts
  /** Only of services: what they did badly without any fault. */
  readonly notes?: readonly Note[]
  /** Only of a service with a `command`: its experiments, which all together are one trial. */
  readonly pass?: Sweep
  /** Only of a simulated service: this trial is one experiment of its sweep. */
  readonly experiment?: TrialExperiment
  /** The failure is a duplicate, which does not end the campaign before the trial with this index. */
  readonly countsFrom?: number
  /** The code of the cause of a service's failure, before it was shrunk. */
  readonly cause?: string | undefined
  /** The other failures of those experiments, which have their reports. */
  readonly furtherFailures?: readonly (ReportedFailure & { readonly reason: string; readonly isRepeated: boolean })[]
  /** Why the verdict is `unknown`. */
  readonly reason?: string
  readonly failure?: ShrunkFailure
  /** In the place of `failure`: only the simulated servers broke a rule. `verdict` is that of the user's code. */
  readonly clusterBug?: ShrunkFailure
  /** The failure as the worker has reported it; absent: the campaign makes the report. */
  readonly reported?: ReportedFailure
  /** As in `CheckResult`: the campaign stops. */
  readonly isHopeless?: true
  /** An interrupt has ended the trial, which therefore does not count. */
  readonly isAbandoned?: true
  /** Number of follow-ups that ran; absent: none. */
  readonly followUps?: number
  /** Anomalies that guides have found and that the configuration forbids; absent: none. */
  readonly guided?: readonly string[]
  /** The failure equals an earlier one of this campaign, and was not shrunk. */
  readonly isRepeated?: boolean
  /** Set when a second run had another digest. */
  readonly nondeterminism?: { readonly first: string; readonly second: string; readonly checkpoint: number }
  /** Stack of an error in Kafka Trial itself, which left the trial without a result. */
  readonly crash?: string
  /** An error in the user's own workload prevented the judgement. All further trials would have the same error. */
  readonly mistake?: {
    readonly message: string
    readonly hint?: string
    /** Present if the cause is a folder that cannot be written, and not the workload. */
    readonly code?: 'output'
  }
}

export interface CampaignOptions extends WorkerOptions {
  readonly baseSeed: string
  /** Workloads that exist only in this thread: trials run here, one at a time. */
  readonly ownWorkloads?: readonly Workload[]
  /** Trials alternate between these workloads; absent: the workload of `generate`. */
  readonly workloads?: readonly string[]
  /** This process takes every `of`-th trial, or block of trials, beginning with `index`. */
  readonly shard?: CampaignShard
  /** Plans with which the search that learns begins. */
  readonly corpus?: readonly Recipe[]
  /** Called at the end of a search that learns, with the corpus for a later campaign. */
  readonly onCorpus?: (corpus: readonly Recipe[]) => void
  /** Called when a block of the search that learns is over, with one of its trials and its best plans. */
  readonly onBlockEnd?: (index: number, best: readonly Recipe[]) => void
  /** Number of trials over all shards; Infinity: no limit. */
  readonly trials: number
  readonly jobs: number
  /** Wall-clock budget in milliseconds; 0: none. Affects only the number of trials, never their course. */
  readonly timeMs: number
  /**
   * Returns false while the trials so far prove too little: the campaign then continues after `timeMs`, until
   * `patienceMs` have passed since its start.
   */
  readonly enough?: (totals: CampaignTotals) => boolean
  readonly patienceMs?: number
  /** Threads to use and to keep running; absent: the campaign starts threads and ends them. */
  readonly pool?: WorkerPool
  /** Where the trials run; absent: on this machine. */
  readonly executor?: Executor
  /** Stop after this many failing trials; 0: never. */
  readonly maxFailures: number
  /** If given, the campaign stops when its first trials are all unknown for one reason, and calls this. */
  readonly onHopeless?: (sentence: string) => void
  /** Shrink only the first of equal failures. */
  readonly mergesFailures?: boolean
  /** Trials that an earlier process of this campaign has finished. They do not run again. */
  readonly earlier?: readonly EarlierTrial[]
  /** More of them, of which only the sums are known. */
  readonly folded?: FoldedTrials
  /** Called before each execution of a smaller plan, with the number of executions including this one. */
  readonly onShrinking?: (job: CampaignJob, executions: number) => void
  readonly onResult: (summary: TrialSummary, totals: CampaignTotals) => void
  /** False: the totals get no marks, because the caller adds them up itself. */
  readonly sumsMarks?: boolean
  /** Stops handing out seeds when aborted. */
  readonly signal?: AbortSignal
}

export interface EarlierTrial extends Pick<
  TrialSummary,
  'index' | 'verdict' | 'events' | 'known' | 'reached' | 'countsFrom'
> {
  readonly isFailed: boolean
  readonly clusterBug?: object
  /** The reason of its failure, as `reasonOf` names it, if the failure was shrunk and reported. */
  readonly reason?: string
}

export interface CampaignTotals {
  trials: number
  valid: number
  invalid: number
  unknown: number
  /** Trials with a known issue of Kafka and no other failure; not counted as valid. */
  known: number
  virtualUs: number
  events: number
  /** Trials without a result, because of an error in Kafka Trial itself. */
  crashes: number
  /** Trials that gave another digest in a second run. */
  nondeterminism: number
  readonly marks: MarkCounts
  readonly anomalies: MarkCounts
  /** See `TrialSummary`; absent: none. */
  allowedOfUsers?: MarkCounts
  /** Only with trials of services. */
  sideEffects?: PlaceCounts
  /**
   * Only with valid trials of services: how often each kind of fault reached a service in these trials while it worked
   * on a record or a request. 0: it was never tried.
   */
  faultsAtWork?: MarkCounts
  /** The worst note of each kind; absent: none. */
  notes?: readonly CampaignNote[]
}

export function emptyTotals(): CampaignTotals {
  return {
    trials: 0,
    valid: 0,
    invalid: 0,
    unknown: 0,
    known: 0,
    virtualUs: 0,
    events: 0,
    crashes: 0,
    nondeterminism: 0,
    marks: {},
    anomalies: {},
  }
}

type CountedTrial = Omit<TrialSummary, 'failure' | 'clusterBug'>

export function addToTotals(totals: CampaignTotals, summary: CountedTrial): void {
  addWithoutMarks(totals, summary)
  addCounts(totals.marks, summary.marks)
  const atWork = summary.verdict === 'valid' ? faultsAtWorkIn(summary.marks) : undefined
  if (atWork !== undefined) addCounts((totals.faultsAtWork ??= {}), atWork)
}

/** A trial has over a hundred marks, and adding them is the largest cost of a result for the starter of a fleet. */
export function addWithoutMarks(totals: CampaignTotals, summary: CountedTrial): void {
  totals.trials++
  totals[summary.verdict === 'valid' && summary.known.length > 0 ? 'known' : summary.verdict]++
  totals.virtualUs += summary.virtualUs
  totals.events += summary.events
  if (summary.crash !== undefined) totals.crashes++
  if (summary.nondeterminism !== undefined) totals.nondeterminism++
  addCounts(totals.anomalies, summary.anomalies)
  if (summary.allowedOfUsers !== undefined) addCounts((totals.allowedOfUsers ??= {}), summary.allowedOfUsers)
  if (summary.sideEffects !== undefined) totals.sideEffects = addPlaceCounts(totals.sideEffects, summary.sideEffects)
  if (summary.notes !== undefined) totals.notes = addNotes(totals.notes, summary.notes, summary.seed)
}

/** True if no trial of a service has failed, and no record has had a side effect in any. */
export const provesNothing = ({ sideEffects, invalid }: CampaignTotals): boolean =>
  sideEffects !== undefined &&
  invalid === 0 &&
  sideEffects.hasOthers !== true &&
  sideEffects.places.every(({ reached }) => reached === 0)

/** Default of `--jobs`, the number of worker threads: one for each processor. */
export function defaultJobs(): number {
  return Math.max(1, availableParallelism())
}

export async function runCampaign(options: CampaignOptions): Promise<CampaignTotals> {
  const totals = emptyTotals()
  const seeds = new SeedQueue(options, totals)
  const add = options.sumsMarks === false ? addWithoutMarks : addToTotals
  const host: CampaignHost = {
    nextJob: () => seeds.next(),
    isWanted: job => seeds.isWanted(job),
    isTimeUp: () => seeds.isTimeUp(),
    onFailure: async summary => seeds.isNewFailure(summary),
    onShrinking: (job, executions) => options.onShrinking?.(job, executions),
    onResult: summary => {
      if (summary.isAbandoned === true) return
      add(totals, summary)
      seeds.end(summary)
      options.onResult(summary, totals)
    },
  }
  const { signal } = options
  const wake = (): void => seeds.wake()
  signal?.addEventListener('abort', wake)
  // Several campaigns may share one signal.
  await (options.executor ?? executorOf(options))(workerOptionsOf(options), host, signal).finally(() =>
    signal?.removeEventListener('abort', wake),
  )
  if (seeds.learning !== undefined) options.onCorpus?.(seeds.learning.corpus())
  return totals
}

function executorOf({ ownWorkloads, jobs, trials, pool }: CampaignOptions): Executor {
  // Code that runs from source (our own tests) has no compiled worker. Own workloads contain functions, which cannot be
  // sent to a worker.
  if (ownWorkloads !== undefined || !IS_COMPILED) return inProcessExecutor(ownWorkloads)
  return threadExecutor(Math.min(Math.max(1, jobs), trials), pool)
}

/** The part of the options that workers need, as plain data. */
function workerOptionsOf(options: CampaignOptions): WorkerOptions {
  const { generate, shrinkBudget, verifyEvery, checkers, configFile, witnesses, without, search } = options
  return {
    generate,
    shrinkBudget,
    verifyEvery,
    ...(search === undefined ? {} : { search }),
    ...(checkers === undefined ? {} : { checkers }),
    ...(configFile === undefined ? {} : { configFile }),
    ...(witnesses === undefined ? {} : { witnesses }),
    ...(without === undefined ? {} : { without }),
    ...(options.follows === true ? { follows: true } : {}),
    ...(options.failOnClusterBug === true ? { failOnClusterBug: true } : {}),
    ...(options.pace === undefined ? {} : { pace: options.pace }),
    ...(options.sweepsEvery === undefined ? {} : { sweepsEvery: options.sweepsEvery }),
    ...(options.sweepsEvery !== undefined && options.maxFailures === 1 && { hasOneFailure: true }),
    ...(options.reports === undefined ? {} : { reports: options.reports }),
    ...(options.kafka === undefined ? {} : { kafka: options.kafka }),
  }
}
