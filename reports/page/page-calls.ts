/**
 * Adds the client calls of a user's code to the operations in the HTML report. They come from the trace, because the
 * history holds only the operations that checkers need.
 */
import type { ObservationOf } from '../../src/simulator/api/observation.ts'
import type { ColumnarTrace } from '../../src/simulator/trace/columnar-trace.ts'
import type { PageOperation } from './page-data.ts'

type Open = { -readonly [K in keyof PageOperation]: PageOperation[K] }

/** The operations of the history and the calls in the trace, by time. Polls that got nothing are left out. */
export function withCalls(operations: readonly PageOperation[], trace: ColumnarTrace): readonly PageOperation[] {
  const firstIndex = operations.reduce((last, { index }) => Math.max(last, index), -1) + 1
  const calls = callsIn(trace)
  if (calls.length === 0) return operations
  const numbered = calls.map((call, nth) => ({ ...call, index: firstIndex + nth }))
  return [...operations, ...numbered].sort((a, b) => a.from - b.from || a.index - b.index)
}

function callsIn(trace: ColumnarTrace): Open[] {
  const open = new Map<string, Open>()
  const calls = new Set<Open>()
  for (const traced of trace) {
    if (traced.type !== 'observation') continue
    const { event, node, incarnation, time } = traced
    if (event.kind === 'call-begun') {
      const begun = beginning(event, node, time)
      open.set(`${node} ${incarnation} ${event.id}`, begun)
      calls.add(begun)
    } else if (event.kind === 'call-ended') {
      const begun = open.get(`${node} ${incarnation} ${event.id}`)
      if (begun === undefined) continue
      open.delete(`${node} ${incarnation} ${event.id}`)
      if (event.call === 'poll' && event.error === null && event.result === '') calls.delete(begun)
      begun.to = time
      begun.outcome = event.error === null ? 'ok' : event.definite ? 'fail' : 'info'
      begun.result = event.error ?? event.result
    }
  }
  return [...calls]
}

function beginning({ call, given, source }: ObservationOf<'call-begun'>, host: string, time: number): Open {
  return {
    index: -1,
    from: time,
    to: null,
    host,
    process: host,
    f: call,
    outcome: 'info',
    value: given,
    result: '',
    part: 'none',
    order: null,
    source,
  }
}
