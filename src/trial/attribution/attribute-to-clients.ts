/**
 * Attributes a stall of services to their client's bug with silent connections. A service that hangs by itself also has
 * such connections, so the plan must pass without the faults that silenced them. That run is the same up to the first
 * of these faults, which also shows that the stall did not come earlier.
 */
import type { CheckResult, Finding, SilentConnection } from '../../../checkers/contract.ts'
import type { Plan } from '../../plan/plan.ts'
import { firstBad, type TrialResult } from '../trial-result.ts'
import { coded, withTrialVerdict, withVerdict } from '../../../checkers/verdict.ts'

/** @param run gives the result of a plan after this attribution: a later fault may silence it again */
export async function attributeToClients(
  plan: Plan,
  result: TrialResult,
  run: (plan: Plan) => Promise<TrialResult>,
): Promise<TrialResult> {
  const stall = result.findings.find(({ status, suspected }) => status === 'bad' && suspected !== undefined)
  if (stall?.suspected === undefined) return result
  const { known, connections } = stall.suspected
  const causes = new Set(connections.map(connection => silencedBy(connection, plan, result)))
  if (causes.has(undefined)) return result
  const without = await run({
    ...plan,
    faults: plan.faults.map(fault => (causes.has(fault.id) ? { ...fault, isMoment: true } : fault)),
  })
  const told = (outcome: string): string =>
    `${stall.contradiction} Without the fault that silenced the connection the plan ${outcome}.`
  const expected = without.expected?.map(({ finding }) => finding) ?? []
  // A stall that is expected also shows that the services hang by themselves.
  const failure = expected.find(({ anomaly }) => anomaly === stall.anomaly) ?? firstBad(without)
  const passes = told(expected.length === 0 ? 'passes' : 'has only expected failures')
  // A failure of the servers alone says nothing about the services.
  if (failure !== undefined && failure.isClusterBug !== true)
    return replace(result, stall, { ...stall, contradiction: told(`fails, too (${failure.anomaly})`) })
  if (without.verdict === 'valid' && without.drained)
    return replace(result, stall, { ...stall, status: 'known', known, contradiction: passes })
  const reason =
    `${stall.title} A known bug of ${known.fix} may be the cause, but without the fault that silenced its ` +
    'connection the plan neither passes nor fails'
  return replace(result, stall, undefined, reason)
}

/** The id of the fault; undefined: none was injected at the two hosts. */
function silencedBy(connection: SilentConnection, plan: Plan, { faults, faultPhase }: TrialResult): number | undefined {
  const { client, broker, openedAt, heardAt } = connection
  const near = (faultPhase?.struck ?? []).flatMap(([id, atUs]) => {
    const hosts = faults.find(fault => fault.id === id)?.hosts ?? []
    const { action, isMoment } = plan.faults.find(fault => fault.id === id) ?? {}
    const isNear = isMoment !== true && action !== undefined && (hosts.includes(client) || hosts.includes(broker))
    return isNear ? [{ id, kind: action.kind, time: faultPhase!.beganAt + atUs }] : []
  })
  // Responses that were on their way may arrive after the fault.
  const cause =
    near.find(({ kind, time }) => kind === 'half-open' && time >= openedAt) ??
    near.find(({ time }) => time >= heardAt) ??
    near.at(-1)
  return cause?.id
}

/** Puts `by` in the place of a bad finding, or removes it for a `reason`, and derives the verdicts again. */
function replace(trial: TrialResult, finding: Finding, by: Finding | undefined, reason?: string): TrialResult {
  const replaced = (findings: readonly Finding[]): readonly Finding[] =>
    findings.flatMap(one => (one.suspected === finding.suspected ? (by ?? []) : one))
  const results = trial.results.map((result): CheckResult => {
    if (!result.findings.some(({ suspected }) => suspected === finding.suspected)) return result
    const findings = replaced(result.findings)
    if (by?.status === 'bad') return { ...result, findings }
    const bad = { ...result.bad, [finding.anomaly]: (result.bad?.[finding.anomaly] ?? 1) - 1 }
    return withVerdict({ ...result, findings, bad, ...coded('cause-unknown', reason) })
  })
  const findings = replaced(trial.findings)
  const bad = findings.filter(({ status }) => status === 'bad')
  return withTrialVerdict({ ...trial, results, findings: [...bad, ...findings.filter(one => !bad.includes(one))] })
}
