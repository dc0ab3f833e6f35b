/** The options of `runTrials`. Most have the name and the meaning of a flag of `trial run`. */
import type { Workload } from '../../../workloads/contract.ts'
import type { ConditionOptions } from '../../config/conditions.ts'
import type { GenerateOptions } from '../../plan/generate-options.ts'
import type { ExperimentFault } from '../../plan/sweep/fault-catalogue.ts'
import type { RequestName, ScenarioStep } from '../../plan/sweep/scenario.ts'

/** The argument of `runTrials`. */
export interface RunTrialsOptions extends Partial<
  Omit<
    GenerateOptions,
    | 'workload'
    | 'small'
    | 'inProportion'
    | 'experiments'
    | 'scenario'
    | 'conditions'
    | 'inputSeed'
    | 'givesRequired'
    | 'profile'
    | 'operations'
    | 'chaosMs'
    | 'families'
    | 'defects'
    | 'fixes'
  >
> {
  /** A workload made with `defineService` or `defineWorkload`, or the name of one in `config` or in this package. */
  readonly workload: Workload | string
  /**
   * Number of trials. With 0 only `regressions` run. All experiments of a `command` together are one trial.
   * @default the whole schedule of a service, or else 100; no limit with `time` or `untilFailure`
   */
  readonly seeds?: number
  /**
   * Base seed; the same seed explores the same trials. `@git` is the current commit.
   * @default the variable `TRIAL_SEED`, or else the name of the workload
   */
  readonly seed?: string
  /**
   * Names of checkers and of groups of checkers.
   * @default ['all']
   */
  readonly checkers?: readonly string[]
  /**
   * Limit of executions for shrinking the failure. With 0 the failure is not shrunk.
   * @default 200
   */
  readonly shrinkBudget?: number
  /**
   * Folder for reports.
   * @default 'reports/runs'
   */
  readonly out?: string
  /**
   * Coverage thresholds: how often these trials together must reach each coverage mark, or a JSON file with them.
   * @default {}
   */
  readonly requireMarks?: { readonly [mark: string]: number } | string
  /**
   * Tokens or files of fixed failures, as in their line `keep`. They run first and must be valid. A path is
   * relative to the working folder. A seed also works, as long as it generates the same trial.
   * @default []
   */
  readonly regressions?: readonly string[]
  /**
   * Fail, instead of warn, when the simulated servers break a rule beside your own workload.
   * @default false
   */
  readonly failOnClusterBug?: boolean
  /**
   * Stops the campaign and its real processes. `runTrials` then throws the failure so far, or the signal's reason.
   * In Vitest, the end of the test does the same.
   */
  readonly signal?: AbortSignal | undefined
  /** Path of a config file that defines the workload. */
  readonly config?: string
  /**
   * Families of faults. Your own workload or service also takes the faults of its sweep, such as `kill` and `pause`.
   * @default all, and the typical ones for a service with an `entry`
   */
  readonly faults?: readonly (GenerateOptions['families'][number] | ExperimentFault | 'broker-crash')[] | 'all' | 'none'
  /**
   * The only faults of each trial of your own workload or service. A trial in which one does not fire is unknown.
   * @example [{ after: 'OffsetCommit', nth: 2, fault: 'broker-crash', leaderOf: 'orders' }]
   */
  readonly scenario?: readonly ScenarioStep[] | string
  /**
   * For a regression test of your own workload, or of a service with an `entry`: each fault of the sweep at this
   * request gets one trial, or `seeds` trials. The test fails if your code no longer makes the request.
   * @example 'postgres INSERT awards'
   */
  readonly at?: RequestName
  /**
   * The only conditions of each trial of a service, or `'none'`. A violation under them is a failure.
   * A string is read as `--conditions` is. An object that switches no condition on means `'none'`.
   * @example { latency: '500ms', backlog: 300, offsetGaps: true }
   */
  readonly conditions?: ConditionOptions | string
  /**
   * Number of experiments for a `command`.
   * @default each fault at each injection point, and a few pairs
   */
  readonly rounds?: number
  /**
   * Isolate a `command` even if its definition has `isolate: false`, as `--isolate` does.
   * @default false
   */
  readonly isolate?: boolean
  /**
   * Start a `command` on a system without namespaces, where it can change your files, as `--allow-unisolated` does.
   * @default the variable `TRIAL_ALLOW_UNISOLATED`, or else false
   */
  readonly allowUnisolated?: boolean
  /**
   * Start a `command` or `setup` even if it could reach real servers, as `--allow-real-servers` does.
   * @default false
   */
  readonly allowRealServers?: boolean
  /** Start no new trial, and shrink no further, after this time, such as `'10m'`. */
  readonly time?: string
  /**
   * Run until the first failure, or until `seeds` or `time` are spent.
   * @default false
   */
  readonly untilFailure?: boolean
  /**
   * Stop after this many failing trials. A duplicate of a service counts only after the first tier of its sweep.
   * @default 1
   */
  readonly maxFailures?: number
  /**
   * Worker threads. An object with other functions than `generator` and `checkers` gets none.
   * @default as many as processors, memory and trials allow
   */
  readonly jobs?: number | `${number}%`
  /** The part of the campaign to run, such as `'1/4'`. */
  readonly shard?: string
  /**
   * How trials are chosen.
   * @default 'random'; `learning` with a corpus
   */
  readonly search?: 'random' | 'learning'
  /** File with the plans with which the search that learns begins. */
  readonly corpus?: string
  /** File for the plans that have reached the rarest situations. */
  readonly saveCorpus?: string
  /**
   * False: failures are not shrunk.
   * @default true
   */
  readonly shrink?: boolean
  /**
   * False: the runs of a service that only look for risks are left out.
   * @default true
   */
  readonly risks?: boolean
  /**
   * Run every trial twice, or every n-th, and compare digests.
   * @default false
   */
  readonly verifyDeterminism?: boolean | number
  /**
   * What an unknown verdict means.
   * @default 'fail'
   */
  readonly unknown?: 'fail' | 'warn' | 'ignore'
  /**
   * False: no report is written.
   * @default true
   */
  readonly report?: boolean | 'on-failure' | 'never'
  /**
   * Whether a pass prints all its details, and not only a summary.
   * @default false
   */
  readonly verbose?: boolean
  /**
   * Whether the trace is kept beside a report.
   * @default 'full'
   */
  readonly trace?: 'full' | 'off'
  /**
   * Client operations of each trial.
   * @default random
   */
  readonly ops?: number
  /**
   * Length of the fault phase in virtual time, such as `'10s'`.
   * @default random
   */
  readonly simTime?: string
  /**
   * Settings of Kafka that are fixed instead of random (`trial list configurations`). With `required`, your own
   * workload gets all settings that give its `requires`.
   * @default 'any'; `required` for your own workload, and `safe` for a service
   */
  readonly configuration?: GenerateOptions['profile'] | 'required'
  /**
   * Historical defects of Kafka to enable (`trial list defects`).
   * @default []
   */
  readonly defect?: GenerateOptions['defects']
  /**
   * Known issues of Kafka to fix in the simulated cluster (`trial list fixes`).
   * @default []
   */
  readonly fix?: GenerateOptions['fixes']
}
