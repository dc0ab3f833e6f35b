/** Runs several checkers over one history and merges their results: invalid wins over unknown, unknown over valid. */
import type { Operation } from '../src/history/operation.ts'
import type { GuaranteeId, GuaranteeSet } from './guarantees.ts'
import type { Checker, CheckContext, CheckResult, Finding, OverallResult, Verdict } from './contract.ts'
import { firstReason, withVerdict } from './verdict.ts'

const RANK: Readonly<Record<Verdict, number>> = { valid: 0, unknown: 1, invalid: 2 }

/** Returns the worst verdict; `valid` when there is none. */
export function mergeVerdicts(verdicts: Iterable<Verdict>): Verdict {
  let worst: Verdict = 'valid'
  for (const verdict of verdicts) if (RANK[verdict] > RANK[worst]) worst = verdict
  return worst
}

/**
 * Runs several checkers over the history of a trial. Each checker gets only the operations that concern it. Only a
 * checker without `begin` needs these operations in memory all at once.
 */
export function runCheckersOnTrial(
  checkers: readonly Checker[],
  history: Iterable<Operation>,
  context: CheckContext,
): CheckResult[] {
  return checkers.map(checker => {
    const isShown = concernOf(checker)
    const check = checker.begin?.(context)
    const shown: Operation[] = []
    for (const operation of history) {
      if (!isShown(operation)) continue
      if (check === undefined) shown.push(operation)
      else check.add(operation)
    }
    return check === undefined ? checker.check(shown, context) : check.finish()
  })
}

/**
 * Selects the invocations that concern a checker, their completions, and all faults. Operations must come in order:
 * `open` has the processes with a selected invocation that is not completed yet.
 */
export function concernOf(checker: Pick<Checker, 'concerns'>): (operation: Operation) => boolean {
  if (checker.concerns === undefined) return () => true
  const open = new Set<Operation['process']>()
  return operation => {
    const { process, type } = operation
    if (process === 'nemesis') return true
    if (type !== 'invoke') return open.delete(process)
    if (!checker.concerns!(operation)) return false
    open.add(process)
    return true
  }
}

/**
 * Anomalies that the workload allows are no longer bad. Without other bad anomalies the result becomes valid, or
 * unknown if it has a `reason`, which says why the checker could not check everything.
 */
export function allowAnomalies(result: CheckResult, allowed: readonly string[]): CheckResult {
  const bad = { ...badOf(result) }
  if (!allowed.some(anomaly => (bad[anomaly] ?? 0) > 0)) return result
  for (const anomaly of allowed) if (bad[anomaly] !== undefined) bad[anomaly] = 0
  const findings = result.findings.map((finding): Finding =>
    finding.status === 'bad' && allowed.includes(finding.anomaly) ? { ...finding, status: 'allowed' } : finding,
  )
  return withVerdict({ ...result, bad, findings })
}

/**
 * A workload may build another data type on records, such as bank accounts. Findings about this data type are bad only
 * if the cluster owes all guarantees that the data type depends on (`requires` of the workload).
 */
export function requireGuarantees(
  result: CheckResult,
  requires: readonly GuaranteeId[],
  { owed }: GuaranteeSet,
): CheckResult {
  const missing = requires.find(one => !owed.has(one))
  if (missing === undefined || result.verdict === 'valid') return result
  const findings = result.findings.map((finding): Finding =>
    finding.status === 'bad' ? { ...finding, status: 'allowed', guarantee: missing } : finding,
  )
  const bad = Object.fromEntries(Object.keys(badOf(result)).map(anomaly => [anomaly, 0]))
  return withVerdict({ ...result, bad, findings })
}

function badOf(result: CheckResult): { readonly [anomaly: string]: number } {
  if (result.bad !== undefined) return result.bad
  const bad: { [anomaly: string]: number } = {}
  for (const { anomaly, status } of result.findings) bad[anomaly] = (bad[anomaly] ?? 0) + (status === 'bad' ? 1 : 0)
  return bad
}

/** Merges the results of one checker for several parts of a history. Undefined if there are none. */
export function mergeResults(results: readonly CheckResult[]): CheckResult | undefined {
  const [first] = results
  if (first === undefined || results.length === 1) return first
  const { verdict, findings, counts, bad } = compose(results)
  return { checker: first.checker, verdict, findings, counts, bad, ...firstReason(results) }
}

/** Merges the results of several checkers into one verdict. */
export function compose(results: readonly CheckResult[]): OverallResult {
  const counts: { [anomaly: string]: number } = {}
  const bad: { [anomaly: string]: number } = {}
  const findings: Finding[] = []
  const reasons: string[] = []
  for (const result of results) {
    for (const anomaly of Object.keys(result.counts)) counts[anomaly] = (counts[anomaly] ?? 0) + result.counts[anomaly]!
    const resultBad = badOf(result)
    for (const anomaly of Object.keys(resultBad)) bad[anomaly] = (bad[anomaly] ?? 0) + resultBad[anomaly]!
    findings.push(...result.findings)
    if (result.reason !== undefined) reasons.push(`${result.checker}: ${result.reason}`)
  }
  const of = (status: Finding['status']): Finding[] => findings.filter(finding => finding.status === status)
  return {
    verdict: mergeVerdicts(results.map(({ verdict }) => verdict)),
    results,
    findings: [...of('bad'), ...of('known'), ...of('allowed')],
    counts,
    bad,
    reasons,
  }
}
