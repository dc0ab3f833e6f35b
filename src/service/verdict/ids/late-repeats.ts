/**
 * Finds duplicates that would only appear after the end of a trial. A trial ends soon after its last result has
 * arrived. If a timer wrote that result, the next tick may write it again, as with a list of retries that is never
 * emptied. Only a longer run of the trial shows that. A simulated service rarely needs that run, because it
 * has waited for that tick already.
 */
import type { Note } from '../../../../checkers/contract.ts'
import type { Sinks } from '../../definition/sinks.ts'
import { writesById } from '../observation/observation.ts'
import { type CheckedStep, checkIds } from './check-ids.ts'
import type { LateRepeat, ServiceComparison } from '../comparison.ts'
import type { TrialReferences } from '../trial-references.ts'
import { TIMER_US } from '../../record/writes.ts'

const copiesIn = ({ repeats }: CheckedStep, sink: string): number =>
  repeats.find(one => one.sink === sink)?.effects.length ?? 1

/** Returns a repeat that grows in the longer run. It prefers one that its sink does not accept. */
export async function findLateRepeat(
  steps: readonly CheckedStep[],
  references: TrialReferences,
  comparison: ServiceComparison,
  sinks: Sinks,
): Promise<LateRepeat | undefined> {
  const written = writesById(references.trial.writes)
  const late = steps.filter(
    ({ id, outcome, deliveries }) =>
      outcome === 'late' || written.get(id)?.some(({ time }) => time - (deliveries.at(-1) ?? time) > TIMER_US),
  )
  const longer = late.length === 0 ? undefined : await references.longer()
  if (longer === undefined) return undefined
  const grown = checkIds(longer, comparison, sinks).flatMap(({ id, repeats }) => {
    const inTrial = late.find(step => step.id === id)
    return repeats.flatMap(({ sink, effects: { length }, isAllowed }) =>
      inTrial && length > copiesIn(inTrial, sink) && !longer.intermediate.has(sink)
        ? { id, sink, length, isAllowed }
        : [],
    )
  })
  return grown.find(({ isAllowed }) => !isAllowed) ?? grown[0]
}

/** A late repeat makes the trial unknown, not invalid: the trial itself has no duplicate that a report could show. */
export function lateRepeatVerdict(repeat: LateRepeat | undefined, allowed: readonly string[]) {
  if (repeat === undefined) return { warnings: [] }
  const { sink } = repeat
  const copies = `${sink} has ${repeat.length} copies of ${repeat.id}`
  const text = `the service repeats its late work: if the trial waits longer, ${copies}`
  const warning: Note = { kind: 'sink', sink, amount: repeat.length, text: `${text}.` }
  return repeat.isAllowed || allowed.includes('handled-twice')
    ? { warnings: [warning] }
    : { warnings: [], reason: text }
}
