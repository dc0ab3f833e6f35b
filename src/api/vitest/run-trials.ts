/** Runs a campaign inside a test, and throws unless `trial run` would end with exit code 0. */
import { maskedOutput } from '../../base/secrets/secrets.ts'
import { ExitCode } from '../../base/exit-code.ts'
import { type CampaignTotals, emptyTotals } from '../../campaign/subjects/totals.ts'
import { failureText } from '../../campaign/campaign-outcome.ts'
import { CampaignRecord } from '../../campaign/campaign-record.ts'
import type { CampaignRequest } from '../../campaign/campaign-request.ts'
import { riskLines } from '../../campaign/campaign-risks.ts'
import { campaignWarnings, warningLines } from '../../campaign/campaign-warnings.ts'
import { checkRequest, runRequest } from '../../campaign/run-request.ts'
import { switchedOffBy } from '../../campaign/switched-off.ts'
import { summarise } from '../../campaign/summary/campaign-summary.ts'
import type { Experiment } from '../../plan/sweep/experiment.ts'
import { missedThresholds } from '../../trial/coverage/coverage.ts'
import { withRealTimers } from './real-timers.ts'
import { type ReplayInTest, replayNamed } from './replay-in-test.ts'
import { workloadsOf } from './replay-token.ts'
import { scenariosAt } from './sweep-at.ts'
import { TestOutput, throwWithHint } from './test-output.ts'
import { testRequestOf } from './test-request.ts'
import { threadsOf, whyInTestThread } from './test-threads.ts'
import type { RunTrialsOptions } from './trial-options.ts'
import { pastedNames } from '../../replay/pasted-names.ts'
import type { TestCase } from '../../../reports/report-model.ts'
import { replayIfAsked } from './asked-replay.ts'
import { callingTest } from './calling-test.ts'
import { errorText, unknownLines, worstFirst } from './error-text.ts'
import { type TestScope, withinTest } from './vitest-tests.ts'

/** However short its time is: a test without any trial would pass without having checked anything. */
const AT_LEAST_ONE_TRIAL = { enough: ({ trials }: CampaignTotals) => trials > 0 }

/**
 * Runs trials until the first failure. If the variable `TRIAL_REPLAY` names a trial of the workload, only that runs.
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
  return runTrialsIn(globalThis, options)
}

/** @param realm the global object of the test */
export function runTrialsIn(realm: object, options: RunTrialsOptions): Promise<CampaignTotals> {
  const test = callingTest(realm)
  return withinTest(scope => withRealTimers(() => runUntilFailure(options, test, scope))).catch(throwWithHint)
}

async function runUntilFailure(
  options: RunTrialsOptions,
  test: TestCase | undefined,
  scope: TestScope,
): Promise<CampaignTotals> {
  const output = new TestOutput()
  const asked = await testRequestOf(options, output, test)
  const { regressions = [] } = options
  const signal = scope.signalWith(options.signal)
  signal?.throwIfAborted()
  checkRequest(asked, output)
  if (asked.checkers?.length === 0) output.warn('warning: `checkers` is empty, so no check runs, not even your own')
  const replaying = replayingOf(asked, options, { scope, signal })
  if ((await replayIfAsked(replaying)) !== undefined) return { ...emptyTotals(), trials: 1, valid: 1 }
  await replayRegressions(options, replaying)
  if (options.seeds === 0) return withoutTrials(asked, regressions.length > 0, output)
  const scenarios = typeof options.at === 'string' ? await scenariosAt(options.at, asked) : undefined
  const request = scenarios === undefined ? asked : withScenarios(asked, scenarios, options)
  const record = new CampaignRecord(request, [], output, true)
  output.showProgress(request.workloads[0]!.name, whyInTestThread(options))
  const ran = await runRequest(request, record, output, {
    ...AT_LEAST_ONE_TRIAL,
    stopsAtOnce: true,
    skipsWhatIf: true,
    ...(signal && { signal }),
    ...(scenarios && { scenarios }),
    ...threadsOf(options, request),
  })
  const outcome = { ...ran, isOfRunTrials: true }
  for (const bug of outcome.clusterBugs) output.warn(failureText(bug))
  if (outcome.failures.length === 0) signal?.throwIfAborted()
  record.printMistake()
  if (record.exitCode() !== ExitCode.Valid) {
    for (const line of [...campaignWarnings(outcome.totals), ...warningLines(outcome), ...riskLines(outcome)])
      output.warn(line)
    await scope.attach((worstFirst(outcome)[0] ?? outcome.unknownTrials[0])?.report)
    throw new Error(maskedOutput(errorText(outcome, output)))
  }
  summarise(
    outcome,
    { showsMarks: false, switchedOff: switchedOffBy(request) },
    output.forSummary(options.verbose === true),
  )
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

function replayingOf(
  request: CampaignRequest,
  { config, at }: RunTrialsOptions,
  caller: Pick<ReplayInTest, 'scope' | 'signal'>,
): ReplayInTest {
  const { workloads, out, switches, test, generate } = request
  const options = async () =>
    typeof at === 'string'
      ? (await scenariosAt(at, request)).map(scenario => ({ ...request, generate: { ...generate, scenario } }))
      : [request]
  return { ...caller, expect: 'valid', workloads, config, out, switches, test, options, output: new TestOutput() }
}

async function replayRegressions({ regressions = [], config }: RunTrialsOptions, replaying: ReplayInTest) {
  if (regressions.length === 0) return
  const workloads = await workloadsOf({ workloads: replaying.workloads, ...(config && { config }) })
  for (const name of regressions.flatMap(text => pastedNames([text], Infinity).names)) {
    await replayNamed(name, { ...replaying, workloads, output: new TestOutput() }, true)
    replaying.signal?.throwIfAborted()
  }
}

function withoutTrials({ thresholds }: CampaignRequest, hasRegressions: boolean, output: TestOutput): CampaignTotals {
  const missed = missedThresholds({}, thresholds)
  if (missed.length > 0) throw new Error(missed.join('\n'))
  if (!hasRegressions) output.warn('warning: `seeds` is 0 and there are no `regressions`, so nothing was checked')
  return emptyTotals()
}
