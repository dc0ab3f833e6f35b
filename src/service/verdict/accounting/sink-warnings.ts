/**
 * Builds the warnings that accompany a verdict: the sinks (tables, topics and endpoints) that the trial could not
 * check as the definition suggests.
 */
import type { Note } from '../../../../checkers/contract.ts'
import type { CheckedRun } from '../ids/id-findings.ts'

/** The `amount` of a warning that is not about a number of records or rows. */
const NOT_COUNTED = 0

/** Warns if all results are in topics that the service reads itself, because nothing shows what their reader does. */
export function sinkWarnings({ run, baseline }: CheckedRun): readonly Note[] {
  // `usedBy` has, for each kind of input, the sinks that it writes without faults.
  const resultSinks = [...new Set(Object.values(baseline.usedBy).flat())]
  if (!resultSinks.every(sink => run.intermediate.has(sink))) return []
  return resultSinks.map(sink => ({
    kind: 'sink',
    sink,
    amount: NOT_COUNTED,
    text: `The writes to ${sink} were checked, but not what its reader does: it has no result that the trial can see.`,
  }))
}
