/**
 * Finds what a built-in checker of operations has not reported. It lists only a few findings of each anomaly, and the
 * search for an order of the operations ends at the first impossible one. An expected failure must not hide the rest.
 */
import type { Finding } from '../../../checkers/contract.ts'
import { withAllFindings } from '../../../checkers/finding-collector.ts'
import { impossibleOperation } from '../../../reports/history/cycle-story.ts'
import type { UserCode } from '../../../workloads/contract.ts'
import { concernOf } from '../../../checkers/compose.ts'
import type { History, Operation } from '../../history/operation.ts'
import type { TrialResult } from '../trial-result.ts'

/**
 * @param reported a finding of the checker
 * @param excused the indices of the operations whose results have failed as expected, and so no longer count
 * @returns all findings that are left, or undefined if the checker cannot decide
 */
export function findingsWithout(
  excused: readonly number[],
  reported: Finding,
  { history, ownInvocations = [] }: TrialResult,
  { recheck }: UserCode,
): readonly Finding[] | undefined {
  const recorded = new Set(ownInvocations)
  const own = history.filter(concernOf({ concerns: ({ index }) => recorded.has(index) }))
  const rest = withUnknownOutcomes(own, excused)
  const found = withAllFindings(() => recheck?.(reported.historyChecker!.name, rest))
  // A checker gives no verdict on a history without reads, in which no result is left to be wrong.
  const reads = new Set(own.flatMap(({ index, f }) => (excused.includes(index) ? f : [])))
  if (found === undefined && reads.size > 0 && !rest.some(({ type, f }) => type === 'ok' && reads.has(f))) return []
  return found?.map(({ anomaly, title, contradiction, evidence, steps }) => ({
    ...reported,
    anomaly,
    title,
    contradiction,
    evidence,
    steps: steps.map(({ time: _, ...step }) => step),
  }))
}

/** Findings of two checks of one history are the same if this is. */
export const subjectOf = (finding: Finding): string =>
  JSON.stringify([finding.historyChecker?.name, finding.anomaly, impossibleOperation(finding) ?? finding.evidence])

/** A process has no further operation after an `info`, so each of these operations gets a process of its own. */
function withUnknownOutcomes(history: History, indices: readonly number[]): History {
  const changed = new Map<Operation, Operation>()
  const open = new Map<Operation['process'], Operation>()
  let process = history.reduce((most, one) => Math.max(most, Number(one.process) || 0), 0)
  for (const one of history) {
    if (one.type === 'invoke') open.set(one.process, one)
    const invoked = one.type === 'invoke' ? undefined : open.get(one.process)
    if (invoked === undefined || !(indices.includes(one.index) || indices.includes(invoked.index))) continue
    process++
    changed.set(invoked, { ...invoked, process }).set(one, { ...one, process, type: 'info', value: invoked.value })
  }
  return history.map(one => changed.get(one) ?? one)
}
