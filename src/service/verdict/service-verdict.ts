/**
 * Gives the verdict on a finished trial of a service. It combines the user's `check`, the default check, and the checks
 * of API calls, recovery, order and progress. A step is an input record or request, and a sink is a table, topic or
 * endpoint that the service writes. The baseline and the reference runs have no faults; the latter get the trial's own
 * input. Each folder answers one question, and its main file has an example.
 *
 * - ids/check-ids.ts: has each step left its id once in each sink?
 * - exemptions/id-exemptions.ts: is an id also missing or repeated without faults, or only late?
 * - state/compare-state.ts: does a run without faults reach the same final state?
 * - acceptance/sink-accepts.ts: does the definition accept a loss or a repeat?
 * - order/key-order.ts: have the steps of a key taken effect in their order?
 * - positions/check-positions.ts: does a fault explain each skipped or redelivered record?
 * - progress/recovery.ts: does the service go on working and committing after the faults?
 * - accounting/account-for-steps.ts: what has the trial checked, and is that enough for a verdict?
 */
import type { CheckContext, CheckResult, Note, SinkCounts } from '../../../checkers/contract.ts'
import {
  checkFindings,
  type CheckFindingsOptions,
  type UserFinding,
} from '../../../workloads/user/scripts/finished-trial.ts'
import type { ResolvedService } from '../definition/resolved-service.ts'
import { withDamage } from './acceptance/allowed-damage.ts'
import { checkPositions } from './positions/check-positions.ts'
import { findNeverCommits } from './positions/never-commits.ts'
import { findOffByOne } from './positions/off-by-one.ts'
import { SERVICE_ACTIVITY, type ServiceActivity } from '../service-activity.ts'
import { type ServiceTraffic, TRAFFIC } from '../traffic/service-traffic.ts'
import type { RunToCheck } from '../../../workloads/contract.ts'
import { appliedConditions } from './accounting/applied-conditions.ts'
import { checkKeyOrder, type KeyOrder, OUT_OF_ORDER } from './order/key-order.ts'
import { recordSequences } from './order/ordered-steps.ts'
import { checkSplitKeys } from './order/split-keys.ts'
import type { ServiceBaseline } from '../baseline/baseline.ts'
import { userVerdict } from '../../../workloads/user/scripts/user-check.ts'
import { hasSingleRecords } from '../input/generate-entity.ts'
import { REAL_TIME_END, type RunObservation } from '../observation/observation.ts'
import { observeRun } from '../observation/observe-run.ts'
import { withoutFaults } from '../observation/notes.ts'
import { COMPARISON } from './comparison.ts'
import { comparisonWithoutReferences } from './compare-run.ts'
import { type DefaultVerdict, defaultVerdict } from './default-verdict.ts'
import { routesThatMayFail, whyNoneAccepted, whyStepsRefused } from './accounting/refused-steps.ts'
import { whyNotRun } from './accounting/unknown-reasons.ts'
import { noProgress, provenStalls } from './progress/no-progress.ts'
import { clientBugAttributor, breachFinder } from './attribution.ts'
import { Sinks } from '../definition/sinks.ts'
import { orderedFeedsOf } from '../feeds/options.ts'
import { isUnknownForLargeRecords, REJECTED_LARGE } from './exemptions/large-records.ts'
import { EARLY_STALLS } from './progress/early-stalls.ts'
import { neverStarted } from './progress/never-started.ts'
import { withApiVerdict } from './api-verdict.ts'
import { withRecovery } from './progress/recovery.ts'
import {
  coded,
  type UnknownReason,
  type UnknownVerdict,
  unknownResult,
  untrusted,
  withReason,
} from '../../../checkers/verdict.ts'
import { allowAnomalies } from '../../../checkers/compose.ts'
import { LOST_DEAD_LETTERS } from './ids/lost-dead-letters.ts'
import type { Mutable } from '../../base/mutable.ts'

/**
 * Checks the trial, and makes the verdict unknown in two cases. A request that the simulated cluster does not support
 * may be the cause of any finding, so only a service that passes despite it keeps its verdict. A service that rejects
 * the large records of `recordSize` has not been tested with them.
 */
export function serviceVerdict(...args: Parameters<typeof checkService>): CheckResult {
  const [definition, trial] = args
  const [sinkWithoutRole] = COMPARISON.in(trial.outside)?.baseline.topicsWithoutRole ?? []
  const result = { ...checkService(...args), ...appliedConditions(trial), ...(sinkWithoutRole && { sinkWithoutRole }) }
  const { unsupported } = SERVICE_ACTIVITY.in(trial.outside)
  const isRejected = isUnknownForLargeRecords(definition, result, trial)
  const why =
    coded('unsupported', unsupported) ?? (isRejected ? coded('large-record-rejected', REJECTED_LARGE) : undefined)
  if (why === undefined) return result
  if (isRejected || allowAnomalies(result, definition.allowed).verdict !== 'valid') return untrusted(result, why)
  return { ...result, notes: [...(result.notes ?? []), { kind: 'version', amount: 1, text: `${unsupported}.` }] }
}

interface Programs {
  /** The entry file of each program, by the program's name. */
  readonly entries: ReadonlyMap<string, string>
  /** A runtime without a history, such as a model in a test, provides the observation itself. */
  readonly observe?: typeof observeRun
}

/** Runs all checks. If nothing could be checked, no finding counts. If only a part could, findings still do. */
function checkService(
  definition: ResolvedService,
  trial: RunToCheck,
  context: CheckContext,
  { entries, observe = observeRun }: Programs,
): CheckResult {
  const { outside } = trial
  const { name, requires, defaultCheck: isDefault } = definition
  const [traffic, activity] = [TRAFFIC.in(outside), SERVICE_ACTIVITY.in(outside)]
  const unfinished = REAL_TIME_END.in(outside)?.unknownReason
  const unknown = (why: UnknownVerdict): CheckResult =>
    unknownResult(name, { ...why, ...(coded('unsupported', activity.refusal) ?? unfinished) })
  if (!context.drained)
    return unknown(coded('final-read-incomplete', 'the final read did not reach the end, so the log is not known'))
  if (traffic === undefined) return unknown(coded('no-input', `no service ever got a record: ${activity.lastOutput}`))

  const run = observe(definition, { ...trial, isDrained: true })
  const checks = checkRun(definition, trial, context, run, traffic)
  const { verdict, extras } = checks
  const { baseline } = checks.comparison
  const isFaultFree = context.faultFreeUntil === Infinity

  // A trial in which the service has not worked is unknown, unless that is the failure itself.
  const mayAllFail = isFaultFree ? [] : routesThatMayFail(run, baseline, outside)
  const refused = coded(
    'requests-failed',
    whyNoneAccepted(definition, outside, mayAllFail) ?? whyStepsRefused(outside, !isFaultFree),
  )
  const notRun = whyNotRun(run, baseline, { traffic, activity }, whyNoRequestAccepted(definition, refused, verdict))
  const nothingChecked = notRun ?? verdict.whyNothingChecked
  const isIdlenessAFailure = neverStarted(run, baseline, trial) || findingsExplainIdleness(verdict, activity)
  if (nothingChecked !== undefined && !isIdlenessAFailure) return { ...unknown(nothingChecked), ...extras }

  // Collect the findings, and attribute them to Kafka or to a client library where those explain them.
  const stalls = run.isStuck ? [noProgress(traffic, activity)] : EARLY_STALLS.in(outside)
  const whyTooEarly = stalls.length > 0 ? traffic.settings.whyTooEarly : undefined
  const builtIn = [
    ...provenStalls(run, checks.comparison),
    ...(whyTooEarly === undefined ? stalls : []),
    ...findingsOfChecks(definition, checks, traffic),
    ...LOST_DEAD_LETTERS.in(outside),
  ].map(checks.positions.explain)
  // The user's check is skipped for an unfinished run, because a result that it misses may still have come.
  const userFindings =
    (verdict.isAllSkipped && !definition.generator) || unfinished ? [] : userVerdict(outside).findings
  const findings = [...builtIn, ...userFindings]
  const clients = { traffic, activity, entries, outside }
  const options: CheckFindingsOptions = {
    name,
    findings,
    requires,
    allowed: definition.allowed,
    written: traffic.writtenTopics,
    attribute: clientBugAttributor(isDefault ? userFindings : findings, stalls, clients),
    ...(isDefault && { breachesOf: breachFinder(traffic, userFindings) }),
  }
  const result = { ...markBuiltIn(checkFindings(options, context, outside), builtIn), ...extras }
  const mayRecover = coded('not-recovered', whyTooEarly && `${stalls[0]!.title} They may still recover: ${whyTooEarly}`)
  // If the definition allows the stall that explains the lack of work, the trial must not pass with nothing checked.
  const isStallAllowed = definition.allowed.includes('no-progress') && !verdict.isAllSkipped
  const partlyChecked = verdict.whyPartlyChecked ?? (isStallAllowed ? nothingChecked : undefined)
  return withReason(result, unfinished ?? refused ?? mayRecover ?? partlyChecked)
}

/** Makes the checks that need only the observation of the run and its comparison with the reference runs. */
function checkRun(
  definition: ResolvedService,
  trial: RunToCheck,
  context: CheckContext,
  run: RunObservation,
  traffic: ServiceTraffic,
) {
  const { outside } = trial
  const comparison = COMPARISON.in(outside) ?? comparisonWithoutReferences(definition, run)
  const [isFaultFree, waitsForLateWork] = [context.faultFreeUntil === Infinity, traffic.deployment !== undefined]
  // The user must not be advised to accept a loss that a condition may have caused.
  const hasNoFaultOrCondition = isFaultFree && run.hasConditions !== true
  const defaultResult = defaultVerdict(definition, run, comparison, {
    waitsForLateWork,
    isFaultFree: hasNoFaultOrCondition,
  })
  const withApi = withApiVerdict(defaultResult, definition, run.calls, { context, outside })
  const { baseline } = comparison
  const positions = checkPositions(definition, trial, run, baseline)
  const verdict = withRecovery(withDamage(withApi, positions.damage, definition), definition, outside)
  const order = checkOrder(definition, trial, run, baseline)
  const faultFreeCheck = withoutFaults(trial, context.faultFreeUntil ?? 0, definition.limits, baseline.notes)
  const extras = countsAndNotes(definition, verdict, order, [...faultFreeCheck.notes, ...verdict.warnings])
  return { comparison, verdict, order, positions, faultFreeCheck, extras }
}

function findingsOfChecks(
  definition: ResolvedService,
  { comparison, verdict, order, faultFreeCheck }: ReturnType<typeof checkRun>,
  traffic: ServiceTraffic,
): readonly UserFinding[] {
  return [
    ...order.findings,
    ...faultFreeCheck.findings,
    // The first finding names the failure of the trial, so these two precede the duplicates that they explain.
    ...findNeverCommits(verdict, traffic, definition, comparison.baseline),
    ...findOffByOne([...verdict.findings, ...verdict.acceptedRepeats], traffic.ownOffsets),
    ...verdict.findings,
  ]
}

/** Returns the counts, notes and risks that accompany the verdict. */
function countsAndNotes(definition: ResolvedService, verdict: DefaultVerdict, order: KeyOrder, notes: readonly Note[]) {
  const hasOrder = orderedFeedsOf(definition).length > 0 || (verdict.counts.requests ?? 0) > 0
  const risks = [...verdict.risks, ...(definition.allowed.includes(OUT_OF_ORDER) ? [] : order.risks)]
  const sideEffects: Mutable<SinkCounts> = { ...verdict.counts }
  if (hasOrder) sideEffects.orderedPairs = order.pairs
  if (Object.keys(order.pairsBySink).length > 0) sideEffects.orderedPairsBySink = order.pairsBySink
  const result: Mutable<Pick<CheckResult, 'sideEffects' | 'notes' | 'risks'>> = { sideEffects }
  if (notes.length > 0) result.notes = notes
  if (risks.length > 0) result.risks = risks
  return result
}

/** Returns why none of the requests or calls was accepted, for a service whose input has no records. */
function whyNoRequestAccepted(
  definition: ResolvedService,
  refused: UnknownReason | undefined,
  { whyPartlyChecked }: DefaultVerdict,
) {
  if (definition.feeds.some(feed => hasSingleRecords(definition, feed))) return undefined
  return refused ?? (definition.api && whyPartlyChecked)
}

/** Checks that the steps of each key take effect in order, and that their outputs stay in one partition. */
function checkOrder(
  definition: ResolvedService,
  trial: RunToCheck,
  run: RunObservation,
  baseline: ServiceBaseline,
): KeyOrder {
  const sinks = new Sinks(definition, baseline)
  const isResult = (sink: string): boolean => sinks.of(sink).role === 'result' && !run.intermediate.has(sink)
  // An unlisted topic that is only written after a fault may hold dead letters or alerts, which need no order.
  const isKnownResult = (sink: string): boolean =>
    isResult(sink) && (baseline.used.includes(sink) || sinks.of(sink).entry !== undefined)
  const { findings, risks, ...counts } = checkKeyOrder(definition, trial, isResult)
  const sequences = recordSequences({ ...definition, ordered: true }, trial.outside)
  const split = checkSplitKeys(definition, run, sequences, isKnownResult)
  return { findings: [...findings, ...split.findings], risks: [...risks, ...split.risks], ...counts }
}

/**
 * Skipped records and a failed recovery explain why nothing else could be checked, so they remain findings, unless a
 * refused call of a native add-on may have caused them.
 */
const findingsExplainIdleness = (verdict: DefaultVerdict, { refusal }: ServiceActivity): boolean =>
  (verdict.isAllSkipped || verdict.findings.some(({ anomaly }) => anomaly === 'no-progress')) && refusal === undefined

/**
 * Marks the findings that do not come from the user's `check`. That may use the same anomaly names, so a finding is
 * recognized by its evidence object.
 */
function markBuiltIn(result: CheckResult, builtIn: readonly Pick<UserFinding, 'evidence'>[]): CheckResult {
  const evidence = new Set(builtIn.map(finding => finding.evidence))
  return {
    ...result,
    findings: result.findings.map(one => (evidence.has(one.evidence) ? { ...one, isBuiltIn: true } : one)),
  }
}
