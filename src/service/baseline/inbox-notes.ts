/**
 * Warns of a feed whose only result looks like a row in an inbox. A service that drops such a feed after noting its ids
 * passes, unless the inbox has the role `bookkeeping`. The rows may also be all that is wanted, so it is no failure.
 */
import type { Note } from '../../../checkers/contract.ts'
import { groupBy } from '../../base/group-by.ts'
import type { Sinks } from '../definition/sinks.ts'
import type { LocatedStep } from '../observation/locate-steps.ts'
import type { RunObservation } from '../observation/observation.ts'
import { cellsWithout, inputFields } from '../observation/rows.ts'
import { stepWrites } from '../observation/step-writes.ts'
import { resultChanges } from '../observation/steps-without-effect.ts'
import { idsIn, isStored } from '../side-effects.ts'

/** @param steps the checked steps of the baseline */
export function inboxNotes(baseline: RunObservation, steps: readonly LocatedStep[], sinks: Sinks): readonly Note[] {
  const bySource = [...groupBy(steps, ({ source }) => source)]
  if (!sinks.areDeclared || bySource.length < 2) return []
  const written = stepWrites(baseline, resultChanges(baseline, sinks))
  const feeds = bySource.map(([source, own]) => {
    return { source, own, places: [...new Set(own.flatMap(written.of).map(({ sink }) => sink))] }
  })
  return feeds.flatMap(({ source, own, places: [sink, other] }): Note | [] => {
    if (sink === undefined || other !== undefined || !isStored(sink) || !own.every(holdsOnlyIds)) return []
    if (!feeds.some(({ places }) => places.length > 1 && places.includes(sink))) return []
    const text =
      `The only result of ${source} is its id in ${sink}, whereas other input has further results. If that is an ` +
      `inbox, it hides dropped input, so add to \`sinks\`: ${sinks.line(sink, { role: 'bookkeeping' })}`
    return { kind: 'sink', sink, amount: 0, text }
  })
}

/** Whether the step has results, and these hold no value of its input but those with its id. */
function holdsOnlyIds(step: LocatedStep): boolean {
  const values = new Set(inputFields(step).filter(value => !idsIn(value).has(step.id)))
  const cells = [...step.results.values()].flat().flatMap(effect => [...cellsWithout(effect, []).values()])
  return cells.length > 0 && !cells.some(cell => values.has(cell))
}
