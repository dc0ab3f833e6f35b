/** Gives the verdict on the generated operations of a service. */
import type { CheckContext, CheckResult } from '../../../../checkers/contract.ts'
import { coded, reasonIn, unknownResult, untrusted, withReason, withVerdict } from '../../../../checkers/verdict.ts'
import type { RunToCheck } from '../../../../workloads/contract.ts'
import { OutsideKey, type ReadonlyOutside } from '../../../../workloads/outside.ts'
import { recoveryVerdict } from '../../../../workloads/user/operations/recovery.ts'
import { checkFindings, type UserFinding } from '../../../../workloads/user/scripts/finished-trial.ts'
import { RECORDED_FUNCTIONS } from '../../../../workloads/user/scripts/run-checkers.ts'
import { userVerdict } from '../../../../workloads/user/scripts/user-check.ts'
import type { ResolvedService } from '../../definition/resolved-service.ts'
import { SERVICE_ACTIVITY } from '../service-activity.ts'
import { TRAFFIC } from '../traffic/service-traffic.ts'
import { checkDamage } from '../../verdict/acceptance/allowed-damage.ts'
import { consumerRunOf, unexplainedRereads, unexplainedSkips } from '../../verdict/positions/check-positions.ts'
import { writesByContent } from '../../verdict/positions/writes-by-content.ts'
import { clientBugAttributor, attributeRefusals } from '../../verdict/attribution.ts'

/** No operation has succeeded, neither in the trial nor in the baseline, so further trials would show nothing. */
export const NEVER_WORKS = new OutsideKey('operations-never-work', () => false)

/** Whether the baseline commits offsets. It is only asked if the trial suggests that it does not. */
export const USUALLY_COMMITS = new OutsideKey('operations-usually-commit', () => true)

const rereadsIn = (definition: ResolvedService, trial: RunToCheck, usuallyCommits: boolean) =>
  unexplainedRereads(definition, {
    ...consumerRunOf(definition, trial, { usuallyCommits }),
    writesByContent: writesByContent(trial.outside),
  })

export const mayNeverCommit = (definition: ResolvedService, trial: RunToCheck): boolean =>
  TRAFFIC.in(trial.outside)?.account.hasCommits === false &&
  rereadsIn(definition, trial, false).some(({ cause }) => cause === 'never-commits')

export const hasSucceeded = (outside: ReadonlyOutside): boolean =>
  [...RECORDED_FUNCTIONS.in(outside).values()].includes(true)

export interface CheckedModule {
  readonly definition: ResolvedService
  /** The entry file of each program, by the program's name. */
  readonly entries: ReadonlyMap<string, string>
}

/**
 * @param ofInput the verdict on the service's other input, if it has any. It includes the findings of the user.
 * @param ofCrashes the findings about processes that have died
 */
export function operationsVerdict(
  { definition, entries }: CheckedModule,
  context: CheckContext,
  trial: RunToCheck,
  ofInput: CheckResult | undefined,
  ofCrashes: readonly UserFinding[],
): CheckResult {
  const { name, requires, allowed, limits } = definition
  const { outside } = trial
  if (!context.drained)
    return unknownResult(name, coded('final-read-incomplete', 'the final read did not reach the end of the log'))
  const traffic = TRAFFIC.in(outside)!
  const activity = SERVICE_ACTIVITY.in(outside)
  const recovery = recoveryVerdict(outside)
  const unsupported = coded('unsupported', activity.refusal ?? activity.unsupported)
  if (NEVER_WORKS.in(outside)) {
    const details = [recovery.incomplete?.reason ?? [], activity.lastOutput].flat().join('; ')
    const why = unsupported ?? coded('nothing-checked', `no operation succeeds, even without faults: ${details}`)
    return unknownResult(name, { ...why, isHopeless: true })
  }
  const { findings: ofUser, ...ofCheckers } = userVerdict(outside)
  const accounted = consumerRunOf(definition, trial)
  // The verdict on the other input has checked the redeliveries. It lacks the operations, which may wait for a record.
  const rereads = ofInput === undefined ? rereadsIn(definition, trial, USUALLY_COMMITS.in(outside)) : []
  const { risks, findings: beyondLimits } = checkDamage(
    [...unexplainedSkips(definition, accounted), ...rereads],
    limits,
  )
  const findings: readonly UserFinding[] = [
    ...ofCrashes,
    ...recovery.findings,
    ...(ofInput === undefined ? ofUser : []),
    ...beyondLimits,
  ]
  const ofOwnCheck = clientBugAttributor(ofUser, [], { traffic, activity, entries })
  const checked = checkFindings(
    {
      name,
      findings,
      requires,
      allowed,
      written: traffic.writtenTopics,
      attribute: (finding, found) =>
        ofUser.includes(found) ? ofOwnCheck(finding, found) : attributeRefusals(finding, traffic, entries),
    },
    context,
    outside,
  )
  // A stall that a known bug of the client library explains has left the history incomplete, too.
  const isStalled = checked.findings.some(({ suspected }) => suspected !== undefined)
  const own = withReason(
    { ...checked, ...(risks.length > 0 && { risks }) },
    isStalled ? undefined : (recovery.incomplete ?? reasonIn(ofCheckers)),
  )
  const trusted = unsupported === undefined || own.verdict === 'valid' ? own : untrusted(own, unsupported)
  return ofInput === undefined ? trusted : joined(ofInput, trusted)
}

const joined = (first: CheckResult, second: CheckResult): CheckResult =>
  withVerdict({
    ...second,
    ...first,
    findings: [...first.findings, ...second.findings],
    ...(first.risks && second.risks && { risks: [...first.risks, ...second.risks] }),
    counts: { ...first.counts, ...second.counts },
    bad: { ...first.bad, ...second.bad },
  })
