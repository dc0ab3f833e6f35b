/**
 * Builds the warnings that accompany a verdict: the sinks (tables, topics and endpoints) that the trial could not
 * check as the definition suggests.
 */
import type { Note } from '../../../../checkers/contract.ts'
import { hostOf } from '../../../base/names/sink-name.ts'
import type { CheckedRun } from '../ids/id-findings.ts'

/** The `amount` of a warning that is not about a number of records or rows. */
const NOT_COUNTED = 0

export const sinkWarnings = (checkedRun: CheckedRun): readonly Note[] => [
  ...unmatchedEntryWarnings(checkedRun),
  ...uncheckedReaderWarnings(checkedRun),
]

/** Warns if all results are in topics that the service reads itself, because nothing shows what their reader does. */
function uncheckedReaderWarnings({ run, baseline }: CheckedRun): readonly Note[] {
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

/** Warns of entries of `sinks` that match nothing, because a misspelled sink would otherwise seem to be checked. */
function unmatchedEntryWarnings({ definition, run, baseline, sinks }: CheckedRun): readonly Note[] {
  // The baseline of an input variant may lack whole feeds, so only the user's own input can show this.
  if (run.steps.some(({ isVaried }) => isVaried)) return []
  const seen = [...baseline.used, ...run.state.map(({ sink }) => sink), ...run.writes.map(({ sink }) => sink)]
  const matched = new Set([...new Set(seen)].flatMap(sink => [sinks.of(sink).entry, hostOf(sink)]))
  return Object.keys(definition.sinks)
    .filter(entry => !matched.has(entry) && sinks.of(entry).role === 'result')
    .map(sink => ({
      kind: 'sink',
      sink,
      amount: NOT_COUNTED,
      text:
        `\`sinks\` lists ${sink} as a result, but the baseline writes nothing there. ` +
        'Check its name, its role and the input.',
    }))
}
