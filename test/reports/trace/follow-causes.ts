/** Follows the events of a trace back to what caused them. */
import type { ColumnarTrace } from '../../../src/simulator/trace/columnar-trace.ts'

/** Rows of the causes of an event, the nearest first. */
export function* causesOf(trace: ColumnarTrace, row: number): Generator<number, void, undefined> {
  for (let cause = trace.causeOf(row); cause >= 0; cause = trace.causeOf(cause)) yield cause
}
