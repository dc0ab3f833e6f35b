/**
 * Gives the verdict on a finished trial of a service, by one rule. Without faults, each step (input record or request)
 * changes each of its results once. With faults, the results end as they do without. Anything else fails, unless the
 * definition names it, and the verdict is unknown if the trial cannot tell.
 *
 * A sink is a table, topic or endpoint that the service writes. The baseline and the reference runs have no faults; the
 * latter get the trial's own input. Each folder answers one question, and its main file has an example.
 *
 * - ids/check-ids.ts: has each step left its id once in each sink?
 * - ids/serial-violations.ts: does each step change each of its results once, without faults?
 * - ids/timing-losses.ts: does it do so with other timing too, and if it overtakes an earlier step of its entity?
 * - exemptions/id-exemptions.ts: is a missing id overwritten, only late, or declared?
 * - state/compare-state.ts: does a run without faults reach the same final state?
 * - acceptance/sink-accepts.ts: does the definition accept a loss or a repeat?
 * - order/key-order.ts: have the steps of a key taken effect in their order?
 * - positions/check-positions.ts: does a fault explain each skipped or redelivered record?
 * - progress/recovery.ts: does the service go on working and committing after the faults?
 * - accounting/account-for-steps.ts: what has the trial checked, and is that enough for a verdict?
 */
import { allowAnomalies } from '../../../checkers/compose.ts'
import type { CheckResult } from '../../../checkers/contract.ts'
import { coded, type UnknownVerdict, unknownResult, untrusted, withReason } from '../../../checkers/verdict.ts'
import { checkFindings } from '../../../workloads/user/scripts/finished-trial.ts'
import { userVerdict } from '../../../workloads/user/scripts/user-check.ts'
import type { ResolvedService } from '../definition/resolved-service.ts'
import { withoutFaults } from './observation/notes.ts'
import { observeRun } from './observation/observe-run.ts'
import { appliedConditions } from './accounting/applied-conditions.ts'
import { checkInput } from './accounting/refused-steps.ts'
import { checkApi } from './api-verdict.ts'
import { breachFinder, clientBugAttributor } from './attribution.ts'
import { type Check, type CheckedTrial, type CheckOutcome, combine } from './check.ts'
import { comparisonWithoutReferences } from './compare-run.ts'
import { checkResults, findingsIfAllSkipped } from './default-verdict.ts'
import { isUnknownForLargeRecords, REJECTED_LARGE } from './exemptions/large-records.ts'
import { checkedRunOf } from './ids/id-findings.ts'
import { checkOrder } from './order/check-order.ts'
import { checkPositions, consumerRunOf, findingExplainer } from './positions/check-positions.ts'
import { checkProgress, isStall } from './progress/no-progress.ts'
import { checkRecovery } from './progress/recovery.ts'
import type { ServiceRecord } from '../record/service-record.ts'
import type { ServiceReferences } from './service-references.ts'
import { expectsFailures } from '../../config/expected-failure.ts'
import { mergeAssumptions } from '../../../checkers/assumptions.ts'
import { assumptionsOfRepeats } from './accounting/trusted-repeats.ts'

const checkWaitsAndCrashes: Check = ({ definition, trial, context, baseline }) => {
  const { findings, notes } = withoutFaults(trial, context.faultFreeUntil ?? 0, definition.limits, baseline.notes)
  return { findings, warnings: notes }
}

const checkDeadLetters: Check = ({ references }) => ({ findings: references.lostDeadLetters })

/** The first finding names the failure of the trial, and the first reason says why it is unknown. */
const CHECKS: readonly Check[] = [
  checkInput,
  checkProgress,
  checkOrder,
  checkWaitsAndCrashes,
  checkResults,
  checkApi,
  checkPositions,
  checkRecovery,
  checkDeadLetters,
]

/** @param observe a model in a test has no history, and so provides the observation itself */
export function serviceVerdict(
  definition: ResolvedService,
  trial: ServiceRecord,
  references: ServiceReferences,
  observe = observeRun,
): CheckResult {
  const { traffic, activity, cluster: context } = trial
  // A refused call of a native add-on, or the end of a run's time, may be why the service has not worked.
  const obstacle = coded('unsupported', activity.refusal) ?? trial.realTime?.unknownReason
  const unknown = (why: UnknownVerdict) => ({
    ...unknownResult(definition.name, { ...why, ...obstacle, ...coded('unsupported', activity.unsupported) }),
    ...appliedConditions(trial),
  })
  if (!context.drained)
    return unknown(coded('final-read-incomplete', 'the final read did not reach the end, so the log is not known'))
  if (traffic === undefined) return unknown(coded('no-input', `no service ever got a record: ${activity.lastOutput}`))

  const run = observe(definition, trial)
  const comparison = references.comparison ?? comparisonWithoutReferences(definition, run)
  // The user must not be advised to accept a loss that a condition may have caused.
  const isFaultFree = context.faultFreeUntil === Infinity && run.hasConditions !== true
  const checked = {
    ...checkedRunOf(definition, run, comparison, isFaultFree),
    trial,
    references,
    context,
    traffic,
    activity,
  }
  const outcome = combine(CHECKS.map(check => check(checked)))

  const { whyNothingChecked, explainsIdleness, counts, warnings, risks, unexplainedId } = outcome
  const isIdle = whyNothingChecked !== undefined && (!explainsIdleness || activity.refusal !== undefined)
  const assumptions = mergeAssumptions(assumptionsOfRepeats(checked), activity.assumptions)
  const [sinkWithoutRole] = comparison.baseline.topicsWithoutRole ?? []
  return trusted(checked, {
    ...(isIdle ? unknown(whyNothingChecked) : attributed(checked, outcome)),
    ...appliedConditions(trial),
    sideEffects: { records: 0, places: [], ...counts },
    ...(warnings.length > 0 && { notes: warnings }),
    ...(risks.length > 0 && { risks }),
    ...(assumptions.length > 0 && { assumptions }),
    ...(sinkWithoutRole && { sinkWithoutRole, ...(unexplainedId !== undefined && { unexplainedId }) }),
  })
}

/** Adds the findings of the user's `check`, and attributes all to Kafka or a client library where those explain them. */
function attributed(checked: CheckedTrial, outcome: CheckOutcome): CheckResult {
  const { definition, trial, run, context, traffic, activity } = checked
  const { name, requires, allowed, defaultCheck } = definition
  const consumers = { writes: run.writes, usuallyCommits: checked.baseline.hasCommits === true }
  const builtIn = outcome.findings.map(findingExplainer(consumerRunOf(definition, trial, consumers)))
  const isAllSkipped = findingsIfAllSkipped(checked).length > 0
  // The user's check is skipped for an unfinished run, because a result that it misses may still have come.
  const skipsCheck = (isAllSkipped && !definition.generator) || run.realTime?.unknownReason !== undefined
  const ofUser = skipsCheck ? [] : userVerdict(trial).findings
  const findings = [...builtIn, ...ofUser]
  const clients = { traffic, activity, recovery: checked.references.recovery }
  const attribute = clientBugAttributor(defaultCheck ? ofUser : findings, builtIn.filter(isStall), clients)
  const breaches = defaultCheck && { breachesOf: breachFinder(traffic, ofUser) }
  const options = { name, findings, requires, allowed, written: traffic.writtenTopics, attribute, ...breaches }
  const result = checkFindings({ ...options, keepsAll: expectsFailures(definition) }, context, trial.log)
  // The user's check may use the same names of anomalies, so a built-in finding is recognized by its evidence.
  const evidence = new Set(builtIn.map(finding => finding.evidence))
  const marked = result.findings.map(one => (evidence.has(one.evidence) ? { ...one, isBuiltIn: true as const } : one))
  // If the definition allows the stall that explains the lack of work, the trial must not pass with nothing checked.
  const idleness = allowed.includes('no-progress') && !isAllSkipped ? outcome.whyNothingChecked : undefined
  return withReason({ ...result, findings: marked }, outcome.whyPartlyChecked ?? idleness)
}

/**
 * A request that the simulated cluster does not support may be the cause of any finding, so only a service that passes
 * despite it keeps its verdict. A service that rejects the large records of `recordSize` has not been tested with them.
 * After a write that isolation has refused, the service has not done what it would do elsewhere.
 */
function trusted({ definition, trial, references, activity }: CheckedTrial, result: CheckResult): CheckResult {
  const why = trial.realTime?.unknownReason
  if (why?.reasonCode === 'read-only-path') return untrusted(result, why)
  const unsupported = coded('unsupported', activity.unsupported)
  if (references.rejectsLarge && isUnknownForLargeRecords(definition, result, trial.facts))
    return untrusted(result, unsupported ?? coded('large-record-rejected', REJECTED_LARGE))
  if (unsupported === undefined) return result
  if (allowAnomalies(result, definition.allowed).verdict !== 'valid') return untrusted(result, unsupported)
  return { ...result, notes: [...(result.notes ?? []), { kind: 'version', amount: 1, text: `${unsupported.reason}.` }] }
}
