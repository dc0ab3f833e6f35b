/**
 * Finds the records of an unknown run that have no result, and lie in a sink without a role. A correct fallback to a
 * dead-letter topic looks the same as an alert about a lost record, so this counts as a loss that needs an unstated
 * line.
 */
import type { Finding } from '../../../../checkers/contract.ts'
import { count } from '../../../base/text/words.ts'
import { type TrialResult, whyUnknown } from '../../../trial/trial-result.ts'

export function unexplainedIn(result: TrialResult) {
  if (result.verdict !== 'unknown' || whyUnknown(result)?.reasonCode !== 'sink-role-needed') return undefined
  const { sinkWithoutRole: sink, sideEffects } = result.results.find(one => one.sinkWithoutRole) ?? {}
  if (sink === undefined) return undefined
  const line = `sinks: { '${sink}': { role: 'bookkeeping' } } (or 'dead-letter', if a record there is safe)`
  const unexplained = sideEffects?.steps?.unexcused ?? 0
  const title = `${count(unexplained, 'record')} reached ${sink}, and got no result.`
  return { line, loss: unexplained === 0 ? undefined : { anomaly: 'never-handled', title, unexplained } }
}

/** Returns these records as the subject of a report. Its story follows the first of them. */
export function unexplainedFinding(workload: string, result: TrialResult): Finding | undefined {
  const loss = unexplainedIn(result)?.loss
  if (loss === undefined) return undefined
  const id = result.results.find(one => one.sinkWithoutRole)?.unexplainedId
  return {
    anomaly: loss.anomaly,
    checker: workload,
    status: 'allowed',
    isUsers: true,
    isBuiltIn: true,
    guarantee: null,
    title: loss.title,
    contradiction: 'That is a loss, unless this sink holds dead letters. The definition does not state its role.',
    evidence: id === undefined ? {} : { id },
    steps: [],
  }
}
