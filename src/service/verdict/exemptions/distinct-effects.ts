/**
 * Finds how many side effects each step (input record or request) may have in a sink. A debit and a credit are two side
 * effects of one record. Rows that differ only in times or random keys count as one. So do records that differ only in
 * their keys or headers, unless each equal step sends them, or the sink is `optional`.
 */
import { groupBy } from '../../../base/group-by.ts'
import { comparedRows, learnModel } from '../baseline/sink-model.ts'
import type { Sinks } from '../../definition/sinks.ts'
import { isTopic } from '../observation/locate-steps.ts'
import type { ObservedStep, RunObservation } from '../observation/observation.ts'
import { stateOf, type StateRow } from '../observation/rows.ts'
import { contentOfStep } from '../observation/step-writes.ts'
import type { CheckedStep } from '../ids/check-ids.ts'
import { signatureOf } from '../state/row-differences.ts'
import type { TrialReferences } from '../trial-references.ts'

const valueOf = (row: StateRow): string =>
  signatureOf({ ...row, cells: new Map([...row.cells].filter(([column]) => column.startsWith('value'))) })

const contentWithoutKey = (step: ObservedStep): string =>
  step.key ? contentOfStep(step).replaceAll(step.key, '{key}') : contentOfStep(step)

function distinctById(rows: readonly StateRow[], contentOf: typeof signatureOf): ReadonlyMap<number, number> {
  const contents = rows.flatMap(row => row.ids.map(id => ({ id, content: contentOf(row) })))
  const byId = groupBy(contents, ({ id }) => id)
  return new Map([...byId].map(([id, ofStep]) => [id, new Set(ofStep.map(({ content }) => content)).size]))
}

export async function allowedCopiesOf(steps: readonly CheckedStep[], references: TrialReferences, sinks: Sinks) {
  const copies: Record<number, Record<string, number>> = {}
  const uneven = new Set<string>()
  const repeated = new Set(
    steps.flatMap(({ repeats }) => repeats.flatMap(({ sink, isAllowed }) => (isAllowed ? [] : sink))),
  )
  for (const sink of repeated) {
    const rowsIn = (run: RunObservation) => stateOf(run, sinks).get(sink) ?? []
    const reference = await references.cheapest()
    const rows = rowsIn(reference)
    const idsInRows = rows.flatMap(({ ids }) => ids)
    if (new Set(idsInRows).size === idsInRows.length) continue
    const pair = [rowsIn(await references.runs.baseline()), rowsIn(await references.runs.repeatedBaseline())] as const
    const model = learnModel(sinks.of(sink), [pair], rows, { isBatched: false })
    const compared = comparedRows(model, rows)
    const distinct = distinctById(compared, signatureOf)
    // Which step has how many may depend on the order. The state comparison decides that.
    const most = Math.max(1, ...distinct.values())
    const ofValues =
      isTopic(sink) && !sinks.of(sink).optional ? Math.max(1, ...distinctById(compared, valueOf).values()) : most
    const equalSteps = groupBy(reference.steps, contentWithoutKey)
    const counts = distinctById(comparedRows(model, rowsIn(references.trial)), signatureOf)
    for (const step of steps.filter(({ id }) => counts.has(id))) {
      const equal = step.isVaried ? [] : (equalSteps.get(contentWithoutKey(step)) ?? [])
      const ofEach = Math.min(most, ...equal.flatMap(({ id }) => distinct.get(id) ?? []))
      const count = counts.get(step.id)!
      const allowed = Math.max(ofValues, ofEach)
      ;(copies[step.id] ??= {})[sink] = Math.min(count, allowed)
      if (count > allowed && count <= (distinct.get(step.id) ?? 0)) uneven.add(sink)
    }
  }
  return { copies, ...(uneven.size > 0 && { uneven: [...uneven] }) }
}
