/** Tests the names of messages that are not in Kafka's protocol. */
import { expect, it } from 'vitest'
import { chunkFrame } from '../../../src/simulator/api/network.ts'
import { ColumnarTrace } from '../../../src/simulator/trace/columnar-trace.ts'
import { buildTimeline } from '../../../reports/trace/timeline/build-timeline.ts'

it.each([
  ['postgres', 'PostgreSQL'],
  ['mysql', 'MySQL'],
  ['mongodb', 'MongoDB'],
  ['redis', 'Redis'],
])('names requests to %s and their responses %s', (host, name) => {
  const trace = new ColumnarTrace()
  const packet = { connection: 1, frame: chunkFrame(Uint8Array.of(1)), size: 1 }
  trace.frame('sent', 1, { ...packet, id: 1, from: 'client-1', to: host })
  trace.frame('sent', 2, { ...packet, id: 2, from: host, to: 'client-1' })
  const { apis, api } = buildTimeline(trace, { servers: [], faults: [] }).messages
  expect({ apis, api: Array.from(api) }).toEqual({ apis: [name], api: [0, 1] })
})
