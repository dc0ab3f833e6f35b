/** Gives the verdict on the generated operations of a service. */
import type { CheckResult } from '../../../checkers/contract.ts'
import { coded, reasonIn, unknownResult, untrusted, withReason, withVerdict } from '../../../checkers/verdict.ts'
import { recoveryVerdict } from '../../../workloads/user/operations/recovery.ts'
import { checkFindings, type UserFinding } from '../../../workloads/user/scripts/finished-trial.ts'
import { userVerdict } from '../../../workloads/user/scripts/user-check.ts'
import type { ResolvedService } from '../definition/resolved-service.ts'
import { checkDamage } from './acceptance/allowed-damage.ts'
import { consumerRunOf, unexplainedRereads, unexplainedSkips } from './positions/check-positions.ts'
import { writesByContent } from './positions/writes-by-content.ts'
import { clientBugAttributor, attributeRefusals } from './attribution.ts'
import type { ServiceRecord } from '../record/service-record.ts'
import { denialNotes } from './observation/notes.ts'
import { appliedConditions } from './accounting/applied-conditions.ts'
import { checkCrashes } from '../../../workloads/user/operations/crashes.ts'
import { recordedStats } from '../../../workloads/user/scripts/run-checkers.ts'
import type { OperationsReferences } from './service-references.ts'
import { expectingAsIn, expectsFailures } from '../../config/expected-failure.ts'
import { mergeAssumptions } from '../../../checkers/assumptions.ts'

const rereadsIn = (definition: ResolvedService, trial: ServiceRecord, usuallyCommits: boolean) =>
  unexplainedRereads(definition, {
    ...consumerRunOf(definition, trial, { usuallyCommits }),
    writesByContent: writesByContent(trial),
  })

export const mayNeverCommit = (definition: ResolvedService, trial: ServiceRecord): boolean =>
  trial.traffic?.account.asksToCommit === false &&
  rereadsIn(definition, trial, false).some(({ cause }) => cause === 'never-commits')

export interface CheckedModule {
  readonly definition: ResolvedService
  readonly folder: string
}

/** @param ofInput the verdict on the service's other input, if it has any. It includes the findings of the user. */
export function operationsVerdict(
  module: CheckedModule,
  trial: ServiceRecord,
  references: OperationsReferences,
  ofInput: CheckResult | undefined,
): CheckResult {
  const crashes = checkCrashes(trial, references, module.folder, module.definition.limits?.crashes)
  const recovery = recoveryVerdict(trial, references)
  const result = checkOperations(module, trial, { references, ofInput, ofCrashes: crashes.findings, recovery })
  const notes = [...(result.notes ?? []), ...(references.adapted?.notes ?? []), ...crashes.notes, ...recovery.notes]
  if (ofInput === undefined) notes.push(...denialNotes(trial))
  const assumptions = mergeAssumptions(result.assumptions, trial.activity.assumptions)
  return {
    ...appliedConditions(trial),
    ...result,
    ...recordedStats(trial),
    ...(notes[0] && { notes }),
    ...(assumptions[0] && { assumptions }),
  }
}

interface Parts {
  readonly references: OperationsReferences
  readonly ofInput: CheckResult | undefined
  /** The findings about processes that have died. */
  readonly ofCrashes: readonly UserFinding[]
  readonly recovery: ReturnType<typeof recoveryVerdict>
}

function checkOperations(
  { definition }: CheckedModule,
  trial: ServiceRecord,
  { references, ofInput, ofCrashes, recovery }: Parts,
): CheckResult {
  const { name, requires, allowed, limits } = definition
  if (!trial.isDrained)
    return unknownResult(name, coded('final-read-incomplete', 'the final read did not reach the end of the log'))
  const traffic = trial.traffic!
  const { activity } = trial
  const unsupported = coded('unsupported', activity.refusal ?? activity.unsupported)
  if (references.neverWorks) {
    const details = [recovery.incomplete?.reason ?? [], activity.lastOutput].flat().join('; ')
    const why = unsupported ?? coded('nothing-checked', `no operation succeeds, even without faults: ${details}`)
    return unknownResult(name, { ...why, isHopeless: true })
  }
  const { findings: ofUser, ...ofCheckers } = userVerdict(trial)
  const accounted = consumerRunOf(definition, trial)
  // The verdict on the other input has checked the redeliveries. It lacks the operations, which may wait for a record.
  const rereads = ofInput === undefined ? rereadsIn(definition, trial, !references.neverCommits) : []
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
  const ofOwnCheck = clientBugAttributor(ofUser, [], { traffic, activity })
  const checked = checkFindings(
    {
      name,
      findings,
      requires,
      allowed,
      keepsAll: expectsFailures(expectingAsIn(trial, definition)),
      written: traffic.writtenTopics,
      attribute: (finding, found) =>
        ofUser.includes(found) ? ofOwnCheck(finding, found) : attributeRefusals(finding, traffic),
    },
    trial.cluster,
    trial.log,
  )
  // A stall that a known bug of the client library explains has left the history incomplete, too.
  const isStalled = checked.findings.some(({ suspected }) => suspected !== undefined)
  const own = withReason(
    { ...checked, ...(risks.length > 0 && { risks }) },
    isStalled ? undefined : (recovery.incomplete ?? reasonIn(ofCheckers)),
  )
  // A client may do without an unsupported request. But after a refused call, a program is not the one in production.
  const passesDespiteIt = own.verdict === 'valid' && activity.refusal === undefined
  const trusted = unsupported === undefined || passesDespiteIt ? own : untrusted(own, unsupported)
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
