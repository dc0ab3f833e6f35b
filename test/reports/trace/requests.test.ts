/** Tests what is said about a single Fetch or Produce request. */
import { expect, it } from 'vitest'
import { buildTimeline } from '../../../reports/trace/timeline/build-timeline.ts'
import { heldFetchOf } from '../../../reports/trace/timeline/held-fetch.ts'
import { errorOfProduce } from '../../../reports/trace/timeline/produce-requests.ts'
import { ApiKey } from '../../../src/kafka/protocol/api-keys.ts'
import { buildBatch } from '../../../src/kafka/protocol/records/record-batch.ts'
import { ColumnarTrace } from '../../../src/simulator/trace/columnar-trace.ts'

function message(apiKey: number, body: object, isResponse = false) {
  const frame = { apiKey, apiVersion: 9, isResponse, correlationId: 1, clientId: '', body }
  const [from, to] = isResponse ? ['broker-1', 'client-1'] : ['client-1', 'broker-1']
  return { id: isResponse ? 2 : 1, connection: 1, from, to, frame, size: 1 }
}
const timelineOf = (trace: ColumnarTrace) =>
  buildTimeline(trace, { servers: [{ host: 'client-1', nodeId: 1, roles: [] }], faults: [] })

it.each([
  ['held', 10, 0],
  ['held', 30, undefined],
  ['dropped', 30, undefined],
] as const)('tells whether a Fetch that is %s at %i is held up at 20', (kind, time, expected) => {
  const trace = new ColumnarTrace()
  const fetch = message(ApiKey.Fetch, { topics: [] })
  trace.frame('sent', 10, fetch)
  trace.frame(kind, time, fetch)
  expect(heldFetchOf('client-1', 20, timelineOf(trace), trace)).toBe(expected)
})

it.each(['name', 'topicId'])("finds the error of a record's own topic by its %s", field => {
  const topicData = [1, 2].map(id => {
    const records = buildBatch({ records: [{ timestamp: 0, key: null, value: new TextEncoder().encode(`v${id}|`) }] })
    return { [field]: `t${id}`, partitionData: [{ index: 0, records }] }
  })
  const responses = [1, 2].map(id => ({ [field]: `t${id}`, partitionResponses: [{ index: 0, errorCode: id }] }))
  const trace = new ColumnarTrace()
  for (const one of [message(ApiKey.Produce, { topicData }), message(ApiKey.Produce, { responses }, true)]) {
    trace.frame('sent', 10, one)
    trace.frame('delivered', 10, one)
  }
  expect([1, 2].map(id => errorOfProduce(0, id, 20, timelineOf(trace), trace))).toEqual([1, 2])
})
