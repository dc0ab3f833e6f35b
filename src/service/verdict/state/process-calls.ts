/**
 * Recognizes a call that belongs to a process and not to a record, such as a login that is made when the first record
 * needs it. A trial has more processes than a reference run, and each of them may make that call.
 */
import { groupBy } from '../../../base/group-by.ts'
import type { Micros } from '../../../base/time.ts'
import type { RunObservation } from '../../observation/observation.ts'
import { inputFields, type StateRow } from '../../observation/rows.ts'

type Runs = Readonly<Record<'baseline' | 'expected' | 'actual', RunObservation>>

/** A shorter value of the input, such as `1`, may stand in any call. */
const MIN_LENGTH = 3

/** @param rowsIn the rows of one sink */
export function isWorkOfProcess(rowsIn: (run: RunObservation) => readonly StateRow[], runs: Runs): boolean {
  const { baseline, expected, actual } = runs
  const [usual, calls] = [rowsIn(baseline), rowsIn(actual)]
  if (usual.length !== 1 || rowsIn(expected).length !== 1 || calls.length === 0) return false
  const { process, place, time = Infinity } = usual[0]!.source
  if (process === undefined || !isOfFirstStep(time, baseline)) return false
  const input = new Set(actual.steps.flatMap(inputFields).filter(({ length }) => length >= MIN_LENGTH))
  const isOfInput = ({ ids, unnamed = [], cells }: StateRow): boolean =>
    ids.length + unnamed.length > 0 || [...cells.values()].some(cell => input.has(cell))
  if ([...usual, ...calls].some(isOfInput)) return false
  // A process logs in again whenever its credential is refused or has expired.
  if (baseline.logins?.includes(place) === true) return true
  const lost = actual.lostResponses?.filter(one => one.place === place) ?? []
  return [...groupBy(calls, ({ source }) => source.process)].every(
    ([caller, { length }]) => length <= 1 + lost.filter(one => one.process === caller).length,
  )
}

/** Whether later steps of the same kind have done without the call. One that only a later step makes is its work. */
function isOfFirstStep(time: Micros, { intervals, steps }: RunObservation): boolean {
  const inOrder = intervals.flatMap(({ id }) => steps.find(step => step.id === id) ?? [])
  const step = inOrder.find(({ id }) => id === intervals.findLast(({ from }) => from <= time)?.id)
  const alike = inOrder.filter(
    one => one.source === step?.source && one.sample === step.sample && one.kind === step.kind,
  )
  return alike.length > 1 && alike[0] === step
}
