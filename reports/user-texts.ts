/** The texts of a run that come from the user's code or definition, which reports must show as they are. */
import { messageOf } from '../src/base/text/log-message.ts'
import type { ObservationKind } from '../src/simulator/api/observation.ts'
import type { ColumnarTrace } from '../src/simulator/trace/columnar-trace.ts'
import type { Timeline } from './trace/timeline/timeline.ts'

/** Observations whose texts are the user's, except for the host in `client`. */
const OF_USER: ReadonlySet<ObservationKind> = new Set([
  'call-begun',
  'call-ended',
  'database-read',
  'database-statement',
  'database-written',
  'dependency-failed',
  'operation-recorded',
  'process-stopped',
  'service-awaits-call',
  'service-called',
  'service-queried',
  'service-query-ended',
  'service-sent',
  'service-threw',
])

export function* userTexts({ partitions, groups, transactions }: Timeline, trace: ColumnarTrace): Generator<string> {
  yield* [partitions, groups, transactions].flatMap(Object.keys)
  for (const { contents } of Object.values(partitions)) yield* textsIn(contents)
  for (const traced of trace) {
    if (traced.type !== 'observation') continue
    const { event } = traced
    if (event.kind === 'service-wrote') yield* [event.line, messageOf(event.line.split('\n', 1)[0]!)]
    else if (OF_USER.has(event.kind)) yield* textsIn({ ...event, client: null, uncut: null })
  }
}

function* textsIn(value: unknown): Generator<string> {
  if (typeof value === 'string') yield value
  else if (typeof value === 'object' && value !== null) for (const inner of Object.values(value)) yield* textsIn(inner)
}
