/** Gives the verdict of a user's workload on its own clients, from its checks and from how the clients have ended. */
import type { ReasonCode } from '../../checkers/catalogue/reason-codes.ts'
import type { CheckResult } from '../../checkers/contract.ts'
import { coded, reasonIn, type UnknownVerdict, unknownResult, withReason } from '../../checkers/verdict.ts'
import type { WorkloadDefinition } from './define-workload.ts'
import { recoveryVerdict } from './operations/recovery.ts'
import { DEFAULT_REQUIRES } from './required-settings.ts'
import { checkFindings, type UserFinding } from './scripts/finished-trial.ts'
import { userVerdict, withComparedResults } from './scripts/user-check.ts'
import type { ScriptRecord } from './user-record.ts'
import type { SuiteReferences } from './suite-references.ts'
import { checkCrashes } from './operations/crashes.ts'
import { recordedStats } from './scripts/run-checkers.ts'
import { expectingAsIn, expectsFailures } from '../../src/config/expected-failure.ts'

/** @param folder the folder from which findings name the user's files */
export function scriptVerdict(
  { definition, folder }: { readonly definition: WorkloadDefinition; readonly folder: string },
  record: ScriptRecord,
  references: SuiteReferences,
): CheckResult {
  const trial = withComparedResults(definition.checkers, record, references)
  const crashes = checkCrashes(trial, references, folder)
  const recovery = recoveryVerdict(trial, references)
  const notes = [trial.unusedFactor ?? [], crashes.notes, recovery.notes].flat()
  const ofClients = { findings: [...crashes.findings, ...recovery.findings], incomplete: recovery.incomplete }
  const result = userResult(expectingAsIn(record, definition), trial, ofClients)
  return { ...result, ...recordedStats(trial), ...(notes.length > 0 && { notes }) }
}

/** @param ofClients what the crashes and the recovery of the clients have shown */
function userResult(
  definition: WorkloadDefinition,
  trial: ScriptRecord,
  ofClients: { readonly findings: readonly UserFinding[]; readonly incomplete: UnknownVerdict | undefined },
): CheckResult {
  const { name: checker, requires = DEFAULT_REQUIRES, allowed = [] } = definition
  const unknown = (code: ReasonCode, reason: string) => unknownResult(checker, coded(code, reason))
  if (!trial.isDrained)
    return unknown('final-read-incomplete', 'the final read did not reach the end, so the log is not known')
  const [endless] = trial.endless
  // An operation that never ends has the outcome `info`, so the history can still show a violation.
  if (endless !== undefined && trial.progress.clients.every(({ phase }) => phase === 'done')) {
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
  const { findings: ofUser, isOfLog, ...ofCheckers } = userVerdict(trial)
  const findings = [...ofClients.findings, ...ofUser]
  const options = { name: checker, findings, requires, allowed, written: trial.writtenTopics }
  const result = checkFindings({ ...options, keepsAll: expectsFailures(definition) }, trial.cluster, trial.log)
  const emptiness = trial.whyNothingRead ?? (trial.hasActed || isOfLog ? undefined : 'no client did anything')
  if (emptiness === undefined) return withReason(result, ofClients.incomplete ?? reasonIn(ofCheckers))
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
