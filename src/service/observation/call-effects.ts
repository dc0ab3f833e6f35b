/** Accepted calls that still do not show that a record was handled, or that it was handled twice. */
import { idsIn, type Trace } from '../traces.ts'

/**
 * A program of the trial may accept a call, and then lose the record. Where such calls lead to other side effects, one
 * that has led to none is no result.
 */
export function withoutFruitlessCalls(traces: readonly Trace[]): readonly Trace[] {
  const elsewhere = new Set(traces.flatMap(({ isInternal, text }) => (isInternal === true ? [] : [...idsIn(text)])))
  const hasOthers = ({ text }: Trace): boolean => [...idsIn(text)].some(id => elsewhere.has(id))
  const passing = new Set(traces.filter(one => one.isInternal === true && hasOthers(one)).map(({ place }) => place))
  return traces.filter(trace => !passing.has(trace.place) || hasOthers(trace))
}

/**
 * The side effects of one record in one place, without the repetitions that have no effect of their own.
 * @param all those of the record in all places
 */
export function withoutHarmlessRepeats(same: readonly Trace[], all: Iterable<readonly Trace[]>): readonly Trace[] {
  // The program that gets a call may know it again. Its rows, records and calls show whether it does.
  if (same[0]?.isInternal === true && [...all].some(([first]) => first?.isInternal !== true)) return same.slice(0, 1)
  return same.filter(
    ({ idempotencyKey: key }, index) =>
      key === undefined || same.findIndex(one => one.idempotencyKey === key) === index,
  )
}
