/** Runs a campaign inside a test, and throws unless `trial run` would end with exit code 0. */
import { isShipped } from '../../../workloads/index.ts'
import { maskedOutput } from '../../base/secrets/secrets.ts'
import { ExitCode } from '../../base/exit-code.ts'
import { count } from '../../base/words.ts'
import { statsLines } from '../../history/operation-stats.ts'
import { type CampaignTotals, emptyTotals } from '../../campaign/subjects/totals.ts'
import { type CampaignOutcome, failureText, problemLines } from '../../campaign/campaign-outcome.ts'
import { CampaignRecord } from '../../campaign/campaign-record.ts'
import type { CampaignRequest } from '../../campaign/campaign-request.ts'
import { riskLines, unreachedBoundLines } from '../../campaign/campaign-risks.ts'
import { campaignWarnings, warningLines } from '../../campaign/campaign-warnings.ts'
import { checkRequest, runRequest } from '../../campaign/run-request.ts'
import type { Experiment } from '../../plan/sweep/experiment.ts'
import { isMinor } from '../../campaign/subjects/simulation/simulated-subject.ts'
import { missedThresholds } from '../../trial/coverage/coverage.ts'
import { withRealTimers } from './real-timers.ts'
import { replayToken } from './replay-token.ts'
import { scenariosAt } from './sweep-at.ts'
import { TestOutput } from './test-output.ts'
import { testRequestOf } from './test-request.ts'
import type { RunTrialsOptions } from './trial-options.ts'
import { reasonLine } from '../../../checkers/verdict.ts'
import { field } from '../../../reports/text/cause-lines.ts'
import { pastedNames } from '../../replay/pasted-names.ts'
import { seedOf } from '../../replay/portable-seed.ts'

/** However short its time is: a test without any trial would pass without having checked anything. */
const AT_LEAST_ONE_TRIAL = { enough: ({ trials }: CampaignTotals) => trials > 0 }
/** An unknown trial is not shrunk. A longer token is only in its report. */
const LONGEST_PRINTED_TOKEN = 4_000
const MAX_OTHERS = 10

/**
 * Runs trials until the first failure.
 * @returns the totals of a campaign without failures
 * @throws Error with the text of the failure as on the terminal; TrialError for options that cannot be used
 * @example
 * ```ts
 * import { runTrials } from 'kafka-trial/vitest'
 *
 * await runTrials({ workload: 'produce-consume', seeds: 20, faults: ['crash', 'partition'] })
 * ```
 */
export function runTrials(options: RunTrialsOptions): Promise<CampaignTotals> {
  return withRealTimers(() => runUntilFailure(options))
}

async function runUntilFailure(options: RunTrialsOptions): Promise<CampaignTotals> {
  const output = new TestOutput()
  const asked = await testRequestOf(options, output)
  const { workload, signal, regressions = [] } = options
  signal?.throwIfAborted()
  checkRequest(asked, output)
  if (asked.checkers?.length === 0) output.warn('warning: `checkers` is empty, so no check runs, not even your own')
  for (const token of regressions.flatMap(text => pastedNames([text], Infinity).names))
    await replayRegression(token, asked, options)
  if (options.seeds === 0) return withoutTrials(asked, regressions.length > 0, output)
  const scenarios = typeof options.at === 'string' ? await scenariosAt(options.at, asked) : undefined
  const request = scenarios === undefined ? asked : withScenarios(asked, scenarios, options)
  const record = new CampaignRecord(request, [], output, true)
  const outcome = await runRequest(request, record, output, {
    ...AT_LEAST_ONE_TRIAL,
    stopsAtOnce: true,
    skipsWhatIf: true,
    ...(signal && { signal }),
    ...(typeof workload !== 'string' && !isShipped(workload) && { ownWorkloads: [workload] }),
    // This thread has run the baseline already, and another would have to start the service again.
    ...(scenarios && { scenarios, ownWorkloads: request.workloads }),
  })
  for (const text of [...campaignWarnings(outcome.totals), ...outcome.clusterBugs.map(failureText)]) output.warn(text)
  for (const line of [...warningLines(outcome), ...riskLines(outcome)]) output.warn(line)
  const isAimed = (request.generate.scenario ?? options.conditions ?? options.variant) !== undefined
  for (const line of isAimed ? [] : unreachedBoundLines(outcome)) output.warn(line)
  if (outcome.failures.length === 0) signal?.throwIfAborted()
  record.printMistake()
  if (record.exitCode() !== ExitCode.Valid) throw new Error(maskedOutput(errorText(outcome, output)))
  for (const text of [...operationTexts(outcome), ...incompleteSweeps(outcome)]) output.print(text)
  for (const text of [...output.errors, ...(request.unknown === 'warn' ? unknownLines(outcome) : [])]) output.warn(text)
  return outcome.totals
}

function withScenarios(
  request: CampaignRequest,
  scenarios: readonly Experiment[],
  { seeds }: RunTrialsOptions,
): CampaignRequest {
  const each = seeds === undefined && Number.isFinite(request.trials) ? 1 : request.trials
  return { ...request, trials: each * scenarios.length, generate: { ...request.generate, scenario: scenarios[0]! } }
}

async function replayRegression(
  token: string,
  request: CampaignRequest,
  { signal, config }: RunTrialsOptions,
): Promise<void> {
  const { workloads, out, switches } = request
  const options = { workloads, out, ...switches }
  await replayToken(token, { ...options, expect: 'valid', ...(signal && { signal }), ...(config && { config }) })
  signal?.throwIfAborted()
}

function withoutTrials({ thresholds }: CampaignRequest, hasRegressions: boolean, output: TestOutput): CampaignTotals {
  const missed = missedThresholds({}, thresholds)
  if (missed.length > 0) throw new Error(missed.join('\n'))
  if (!hasRegressions) output.warn('warning: `seeds` is 0 and there are no `regressions`, so nothing was checked')
  return emptyTotals()
}

/** Test runners show the first line in their summary, so the worst finding comes first. */
function errorText(outcome: CampaignOutcome, output: TestOutput): string {
  const { failures, campaign } = outcome
  const found = failures.toSorted((a, b) => Number(isMinor(a.anomaly)) - Number(isMinor(b.anomaly)))
  const unknown = unknownLines(outcome)
  const [first] = outcome.unknownTrials
  const shown = first === undefined ? [] : [reasonLine(first), first.report]
  const further = output.lines.filter(
    line => !unknown.includes(line) && !shown.some(text => line.endsWith(`: ${text}`)),
  )
  const lines =
    found.length > 0
      ? found.map(failureText)
      : [...unknown, ...problemLines(outcome), ...further, ...operationTexts(outcome)]
  return [...lines, ...output.errors, `  base seed ${campaign.baseSeed}`].join('\n')
}

/** A verdict covers only the operations that have worked, so the reader must see how many did. */
const operationTexts = ({ workloads }: CampaignOutcome): string[] =>
  Object.entries(workloads).flatMap(([name, { stats, trials }]) =>
    stats === undefined
      ? []
      : [`operations of ${name} in ${count(trials, 'trial')}:`, ...statsLines(stats)].join('\n  '),
  )

/** A shard runs only its part of each sweep on purpose. */
const incompleteSweeps = ({ passes = [], campaign }: CampaignOutcome): string[] =>
  passes.flatMap(({ workload, cutShort, seedsNeeded }) =>
    cutShort === 'seeds' && seedsNeeded !== undefined && campaign.shard === null
      ? `the sweep of ${workload} is incomplete, so some faults were not tried: it needs \`seeds: ${seedsNeeded}\``
      : [],
  )

function unknownLines({ unknownTrials: [first, ...others], totals }: CampaignOutcome): string[] {
  if (first === undefined) return []
  const { origin, report, token } = first
  const seed = seedOf(first)
  const command = first.command ?? (origin && `regressions: ['${seed}'] among the options of runTrials`)
  return [
    `${totals.unknown} of ${totals.trials} trials are unknown; the first: seed ${seed}: ${reasonLine(first)}`,
    ...field('token', token !== undefined && token.length <= LONGEST_PRINTED_TOKEN ? token : undefined),
    ...field('report', report),
    ...field('replay', command),
    ...field('others', others.slice(0, MAX_OTHERS).map(seedOf).join(', ')),
  ]
}
