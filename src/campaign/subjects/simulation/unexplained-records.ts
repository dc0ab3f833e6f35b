/**
 * Finds the records of an unknown run that have no result, and lie in a sink without a role. A correct fallback to a
 * dead-letter topic looks the same as an alert about a lost record, so this counts as a loss that needs an unstated
 * line.
 */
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
