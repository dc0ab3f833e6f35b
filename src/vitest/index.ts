/**
 * `kafka-trial/vitest`: runs campaigns and replays inside a test suite. Both functions throw an Error with the same
 * text as on the terminal, including the path of the report and the command to reproduce the failure. They work with
 * any test runner.
 */
/// <reference types="node" preserve="true" />
import '../base/require-node.ts'
import { findChecker, selectCheckers } from '../../checkers/index.ts'
import type { Workload } from '../../workloads/contract.ts'
import { WORKLOADS } from '../../workloads/index.ts'
import { compareRun, whereToLook } from '../artifacts/compare-run.ts'
import { correctedRule } from '../artifacts/corrected-rule.ts'
import { reportFailure } from '../artifacts/report-failure.ts'
import { traceRun } from '../artifacts/failure-report.ts'
import { homeOf, homeOutsideTests } from '../artifacts/reproduce-lines.ts'
import { findReproduction } from '../artifacts/reproduction.ts'
import { runWhatIf } from '../artifacts/what-if.ts'
import { DEFAULT_OUT, prepareOut, prepareReport } from '../artifacts/write-artifacts.ts'
import { terminalDigest } from '../../reports/text/terminal-digest.ts'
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
import { besideClusterBugs } from '../trial/attribution/cluster-bugs.ts'
import { missedThresholds } from '../trial/coverage/coverage.ts'
import { loadConfiguredWorkloads } from '../trial/input/load-config.ts'
import { type ShrunkFailure, sizeOf } from '../trial/shrink-failure.ts'
import type { TrialResult } from '../trial/trial-result.ts'
import { withRealTimers } from './real-timers.ts'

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

/** What `replayToken` expects, and where it finds the workload. */
export interface ReplayOptions {
  /** `valid`, or the anomaly that the run must show. */
  readonly expect: string
  /**
   * Workloads in addition to those of this package.
   * @default []
   */
  readonly workloads?: readonly Workload[]
  /** Path of a config file that defines further workloads. */
  readonly config?: string
  /**
   * As in `RunTrialsOptions`.
   * @default false
   */
  readonly failOnClusterBug?: boolean
  /**
   * Folder for the report of a run that fails.
   * @default 'reports/runs'
   */
  readonly out?: string
}

/**
 * Runs the plan that a token, a `.trial.json` file or a run folder names. A workload of this package must give the
 * digests (hashes of the run) that this build recorded. Your own workload may have changed since the recording, and
 * must only be deterministic.
 * @throws Error when the run does not show what is expected or differs from the recorded run; TrialError for a bad
 * token
 * @example
 * ```ts
 * import { replayToken } from 'kafka-trial/vitest'
 *
 * await replayToken('lost-order.trial.json', { expect: 'valid', config: 'trial.config.ts' })
 * ```
 */
export function replayToken(tokenOrFile: string, options: ReplayOptions): Promise<TrialResult> {
  return withRealTimers(() => replay(tokenOrFile, options))
}

async function replay(tokenOrFile: string, options: ReplayOptions): Promise<TrialResult> {
  const { expect, out = DEFAULT_OUT } = options
  const reproduction = await findReproduction(tokenOrFile, await workloadsOf(options))
  const { plan, token, workload } = reproduction
  // 0: the virtual time is not known before the run.
  const size = sizeOf(plan, 0)
  const run = await traceRun(
    {
      plan,
      token,
      file: tokenOrFile,
      before: size,
      after: size,
      executions: 0,
      cutShort: false,
      remaining: [],
      home: homeOf(workload, options.config),
      choose: findings => findings.find(({ anomaly }) => anomaly === expect),
    },
    workload,
  )
  const { result } = run
  const likeness = await compareRun(reproduction, result)
  const { name, expectedEvents = 'another' } = reproduction
  if (likeness === 'unsteady') throw new Error(`two runs of '${name}' differ: ${await whereToLook(plan, workload)}`)
  if (likeness === 'diverged') {
    throw new Error(
      `the run differs from what '${name}' says: event digest ${result.digests.events}, expected ${expectedEvents}`,
    )
  }
  if (expect === 'valid' ? result.verdict === 'valid' : result.findings.some(({ anomaly }) => anomaly === expect))
    return result
  const beside = expect === 'valid' && options.failOnClusterBug !== true ? besideClusterBugs(result) : undefined
  if (beside !== undefined) {
    console.warn(terminalDigest(run.model, '(not written)'))
    if (beside.verdict === 'valid') return result
    throw new Error(`'${name}' is unknown, not valid: ${beside.reason}`)
  }
  if (run.finding === undefined) {
    const reason =
      result.results.find(({ verdict }) => verdict === 'unknown')?.reason ?? (await correctedRule(reproduction, result))
    throw new Error(`'${name}' is ${result.verdict}, not ${expect}${reason === undefined ? '' : `: ${reason}`}`)
  }
  prepareOut(out)
  const home = run.home === 'test' ? await homeOutsideTests(workload) : run.home
  const { report, model, isKept, write } = prepareReport({ ...run, home }, out, { trace: true, isReplay: true })
  const whatIf = isKept ? undefined : await runWhatIf(run, workload)
  throw new Error(`expected ${expect}\n${terminalDigest(model, report)}${unwritten(() => write(whatIf))}`)
}

/**
 * All available workloads. A workload given as an object takes precedence over a workload of the same name in a config
 * file.
 */
async function workloadsOf({ workloads = [], config }: ReplayOptions): Promise<readonly Workload[]> {
  const given = [...WORKLOADS, ...workloads.filter(workload => !WORKLOADS.includes(workload))]
  const configured = config === undefined ? [] : await loadConfiguredWorkloads(config)
  return [...given, ...configured.filter(({ name }) => !given.some(other => other.name === name))]
}

/**
 * Writes a report. When writing fails, returns a line with the error instead of throwing, because the test must still
 * show the finding.
 */
function unwritten(write: () => unknown): string {
  try {
    write()
    return ''
  } catch (error) {
    return `\n  error   ${error instanceof Error ? error.message : String(error)}`
  }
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
