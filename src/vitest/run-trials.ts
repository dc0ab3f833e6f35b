/** Runs a campaign inside a test, and throws its first failure. */
import { findChecker, selectCheckers } from '../../checkers/index.ts'
import type { Workload } from '../../workloads/contract.ts'
import { WORKLOADS } from '../../workloads/index.ts'
import { reportFailure } from '../artifacts/report-failure.ts'
import { homeOutsideTests } from '../artifacts/reproduce-lines.ts'
import { DEFAULT_OUT, prepareOut } from '../artifacts/write-artifacts.ts'
import { TrialError } from '../base/trial-error.ts'
import { checkFamilies, DEFAULT_GENERATE_OPTIONS, type GenerateOptions } from '../plan/generate-options.ts'
import { checkMetadata } from '../plan/metadata-mode.ts'
import {
  type CampaignTotals,
  defaultJobs,
  provesNothing,
  runCampaign,
  type TrialSummary,
} from '../campaign/campaign.ts'
import { isMinor } from '../campaign/seed-queue.ts'
import { missedThresholds } from '../trial/coverage/coverage.ts'
import { type ShrunkFailure } from '../trial/shrink-failure.ts'
import { withRealTimers } from './real-timers.ts'
import { unwritten } from './unwritten.ts'
import { replayToken } from './replay-token.ts'

/** The argument of `runTrials`. */
export interface RunTrialsOptions extends Partial<Omit<GenerateOptions, 'workload' | 'small'>> {
  /** A workload made with `defineService` or `defineWorkload`, or the name of a workload of this package. */
  readonly workload: Workload | string
  /**
   * Known issues of Kafka to fix in the simulated cluster (`trial list fixes`). `mends` is an alias.
   * @default []
   */
  readonly fixes?: GenerateOptions['mends']
  /**
   * Number of trials.
   * @default 100
   */
  readonly seeds?: number
  /**
   * Base seed; the same seed explores the same trials.
   * @default the name of the workload
   */
  readonly seed?: string
  /**
   * Start no new trial after this many milliseconds of wall time.
   * @default no limit
   */
  readonly timeMs?: number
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
   * Coverage thresholds: how often these trials together must reach each coverage mark.
   * @default {}
   */
  readonly requireMarks?: { readonly [mark: string]: number }
  /**
   * Tokens and plan files of fixed failures. They run first and must be valid.
   * @default []
   */
  readonly regressions?: readonly string[]
  /**
   * Fail, instead of warn, when the simulated servers break a rule beside your own workload.
   * @default false
   */
  readonly failOnClusterBug?: boolean
}

/** However short its time is: a test without any trial would pass without having checked anything. */
const AT_LEAST_ONE_TRIAL = { enough: ({ trials }: CampaignTotals) => trials > 0, patienceMs: Number.POSITIVE_INFINITY }

/**
 * Runs trials until the first failure.
 * @returns the totals of a campaign without failures
 * @throws Error with the text of the failure as on the terminal; TrialError for options that cannot be used
 * @example
 * ```ts
 * import { runTrials } from 'kafka-trial/vitest'
 *
 * await runTrials({ workload: 'produce-consume', seeds: 20, families: ['crash', 'partition'] })
 * ```
 */
export function runTrials(options: RunTrialsOptions): Promise<CampaignTotals> {
  return withRealTimers(() => runUntilFailure(options))
}

function generateOptionsOf(options: RunTrialsOptions, workload: Workload): GenerateOptions {
  const generate = {
    ...DEFAULT_GENERATE_OPTIONS,
    ...onlyGenerateOptions(options),
    ...(options.fixes && { mends: options.fixes }),
    workload: workload.name,
  }
  checkFamilies(generate, workload)
  checkMetadata(generate, [workload])
  return generate
}

async function runUntilFailure(options: RunTrialsOptions): Promise<CampaignTotals> {
  const {
    workload: workloadOrName,
    seeds = 100,
    timeMs = 0,
    shrinkBudget = 200,
    out = DEFAULT_OUT,
    checkers,
    requireMarks = {},
    failOnClusterBug = false,
  } = options
  const workload = typeof workloadOrName === 'string' ? shippedWorkload(workloadOrName) : workloadOrName
  refuseUnknownCheckers(workload, checkers)
  for (const token of options.regressions ?? [])
    await replayToken(token, { expect: 'valid', workloads: [workload], out, failOnClusterBug })
  const generate = generateOptionsOf(options, workload)
  let failed: TrialSummary | undefined
  const clusterBugs: TrialSummary[] = []
  const troubles: string[] = []
  const totals = await runCampaign({
    generate,
    shrinkBudget,
    verifyEvery: 0,
    baseSeed: options.seed ?? workload.name,
    trials: seeds,
    jobs: defaultJobs(),
    timeMs,
    ...AT_LEAST_ONE_TRIAL,
    maxFailures: 1,
    follows: true,
    failOnClusterBug,
    mergesFailures: !WORKLOADS.includes(workload),
    // The error below names the reason.
    onHopeless: () => {},
    workloads: [workload.name],
    ...(WORKLOADS.includes(workload) ? {} : { ownWorkloads: [workload] }),
    ...(checkers === undefined ? {} : { checkers }),
    onResult: summary => {
      if (summary.failure !== undefined) failed = worseOf(failed, summary)
      if (summary.clusterBug !== undefined && summary.isRepeated !== true) clusterBugs.push(summary)
      if (summary.verdict === 'unknown')
        troubles.push(`seed ${summary.seed}: ${summary.crash ?? summary.reason ?? 'undecided'}`)
    },
  })
  const textOf = async (found: ShrunkFailure, { seed, index }: TrialSummary): Promise<string> => {
    prepareOut(out)
    const { failure, write } = await reportFailure(found, workload, {
      out,
      write: true,
      trace: true,
      home: await homeOutsideTests(workload),
      ...(checkers === undefined ? {} : { checkers }),
    })
    const origin = `${seed}, trial ${index} of base seed ${options.seed ?? workload.name}`
    return `${failure.text}${unwritten(write)}\n  seed    ${origin}`
  }
  for (const summary of clusterBugs) console.warn(await textOf(summary.clusterBug!, summary))
  if (failed?.failure !== undefined) throw new Error(await textOf(failed.failure, failed))
  if (troubles.length > 0)
    throw new Error(`${troubles.length} of ${totals.trials} trials are unknown; the first: ${troubles[0]!}`)
  if (provesNothing(totals)) throw new Error('no record had a side effect in any trial, so nothing was checked')
  const missed = missedThresholds(totals.marks, requireMarks)
  if (missed.length > 0) throw new Error(missed.join('\n'))
  return totals
}

/** Before time is spent on trials. @throws TrialError */
function refuseUnknownCheckers(workload: Workload, checkers: readonly string[] = ['all']): void {
  selectCheckers(checkers)
  for (const name of workload.checkers) findChecker(name)
}

function shippedWorkload(name: string): Workload {
  const workload = WORKLOADS.find(one => one.name === name)
  if (workload === undefined)
    throw new TrialError(
      'usage',
      `there is no workload called '${name}'`,
      `known: ${WORKLOADS.map(one => one.name).join(', ')}; give your own as an object`,
    )
  return workload
}

const worseOf = (first: TrialSummary | undefined, later: TrialSummary): TrialSummary =>
  first === undefined || (isMinor(first) && !isMinor(later)) ? later : first

function onlyGenerateOptions(options: RunTrialsOptions): Partial<GenerateOptions> {
  return Object.fromEntries(
    [...Object.keys(DEFAULT_GENERATE_OPTIONS), 'exotic', 'metadata'].flatMap(key =>
      key !== 'workload' && Object.hasOwn(options, key) ? [[key, options[key as keyof RunTrialsOptions]]] : [],
    ),
  )
}
