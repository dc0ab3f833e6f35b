/** Gives the verdict of a user's workload on its own clients, from its checks and from how the clients have ended. */
import type { ReasonCode } from '../../checkers/catalogue/reason-codes.ts'
import type { CheckContext, CheckResult } from '../../checkers/contract.ts'
import { coded, reasonIn, unknownResult, withReason } from '../../checkers/verdict.ts'
import type { ReadonlyOutside } from '../outside.ts'
import type { WorkloadDefinition } from './define-workload.ts'
import { OPERATION_PROGRESS } from './operations/progress.ts'
import { recoveryVerdict } from './operations/recovery.ts'
import { DEFAULT_REQUIRES } from './required-settings.ts'
import { checkFindings, DRAINED_LOG, type UserFinding } from './scripts/finished-trial.ts'
import { SCRIPT_ACTIVITY } from './scripts/script-activity.ts'
import { userVerdict } from './scripts/user-check.ts'

/** @param ofCrashes the findings about processes that have died */
export function userResult(
  definition: WorkloadDefinition,
  context: CheckContext,
  outside: ReadonlyOutside,
  ofCrashes: readonly UserFinding[],
): CheckResult {
  const { name: checker, requires = DEFAULT_REQUIRES, allowed = [] } = definition
  const unknown = (code: ReasonCode, reason: string) => unknownResult(checker, coded(code, reason))
  if (!context.drained)
    return unknown('final-read-incomplete', 'the final read did not reach the end, so the log is not known')
  const activity = SCRIPT_ACTIVITY.in(outside)
  const [endless] = activity.endless
  // An operation that never ends has the outcome `info`, so the history can still show a violation.
  if (endless !== undefined && OPERATION_PROGRESS.in(outside).clients.every(({ phase }) => phase === 'done')) {
    const [client, isIdle] = endless
    if (isIdle)
      return unknown(
        'client-stuck',
        `client '${client}' waits for something outside the simulation, such as a real timer`,
      )
    return unknown(
      'client-stuck',
      `client '${client}' never returned: end its loop when \`context.isStopping\` is true`,
    )
  }
  const { findings: ofUser, isOfLog, ...ofCheckers } = userVerdict(outside)
  const recovery = recoveryVerdict(outside)
  const findings = [...ofCrashes, ...recovery.findings, ...ofUser]
  const result = checkFindings(
    { name: checker, findings, requires, allowed, written: activity.writtenTopics },
    context,
    outside,
  )
  const { topics, hasRecords } = DRAINED_LOG.in(outside)
  const emptiness = activity.emptiness(topics, hasRecords, isOfLog)
  if (emptiness === undefined) return withReason(result, recovery.incomplete ?? reasonIn(ofCheckers))
  return withReason(becauseOf(emptiness, result), coded('nothing-checked', emptiness))
}

/** Adds to the findings of the check why the clients did nothing, which is the likely cause. */
function becauseOf(emptiness: string, result: CheckResult): CheckResult {
  const sentence = `${emptiness[0]!.toUpperCase()}${emptiness.slice(1)}${emptiness.endsWith('?') ? '' : '.'}`
  return {
    ...result,
    findings: result.findings.map(finding => ({ ...finding, contradiction: `${sentence} ${finding.contradiction}` })),
  }
}
