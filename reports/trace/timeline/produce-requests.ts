/** Finds the Produce requests that carried a record of a workload that ships: the first one, and each retry. */
import { decodeUtf8 } from '../../../src/base/text/utf8.ts'
import { batchSizeOf, isWholeBatchAt, readRecords } from '../../../src/kafka/protocol/records/record-batch.ts'
import type { ColumnarTrace } from '../../../src/simulator/trace/columnar-trace.ts'
import type { Timeline } from './timeline.ts'

/** Newer versions of Produce have the id of a topic in place of its name. */
interface Topic {
  readonly name?: string
  readonly topicId?: string
}

interface ProduceBody {
  readonly topicData?: readonly (Topic & {
    readonly partitionData: readonly { readonly index: number; readonly records?: Uint8Array | null }[]
  })[]
}

/** Whether this is the text of the record with this id. Its value is `v12|k3|xxx`, and a key may stand before it. */
export const isRecordText = (text: string, id: number): boolean =>
  text.startsWith(`v${id}|`) || text.includes(`: v${id}|`)

/** @returns indices of messages; none for a record with a user's own value */
export function produceRequestsOf(id: number, host: string, timeline: Timeline, trace: ColumnarTrace): number[] {
  const { length, from, api, apis, row } = timeline.messages
  const sender = timeline.hosts.findIndex(({ name }) => name === host)
  const request = apis.indexOf('Produce') * 2
  const found: number[] = []
  for (let index = 0; index < length; index++) {
    if (from[index] !== sender || api[index] !== request) continue
    if (placeOfRecord(id, row[index]!, trace) !== undefined) found.push(index)
  }
  return found
}

/** The topic and the partition to which the request in this row sends the record. */
function placeOfRecord(id: number, row: number, trace: ColumnarTrace): { topic: Topic; index: number } | undefined {
  const sent = trace.at(row)
  const { topicData = [] } = (sent.type === 'frame' ? Object(sent.frame.body) : {}) as ProduceBody
  for (const topic of topicData)
    for (const { index, records } of topic.partitionData) if (records && holds(records, id)) return { topic, index }
  return undefined
}

function holds(bytes: Uint8Array, id: number): boolean {
  try {
    for (let at = 0; isWholeBatchAt(bytes, at); at += batchSizeOf(bytes, at))
      for (const { value } of readRecords(bytes, at))
        if (value !== null && isRecordText(decodeUtf8(value.subarray(0, 24)), id)) return true
  } catch {
    // Some workloads send damaged batches on purpose.
  }
  return false
}

interface ProduceResponse {
  readonly responses?: readonly (Topic & {
    readonly partitionResponses: readonly { readonly index: number; readonly errorCode: number }[]
  })[]
}

/** The error code for a record in the response to a request; undefined: none has arrived by this time. */
export function errorOfProduce(
  request: number,
  id: number,
  time: number,
  { messages }: Timeline,
  trace: ColumnarTrace,
) {
  const { length, cause, api, arrivedAt, row } = messages
  const place = placeOfRecord(id, row[request]!, trace)
  const isOfTopic = ({ name, topicId }: Topic): boolean =>
    name ? name === place?.topic.name : topicId === place?.topic.topicId
  for (let index = request + 1; index < length; index++) {
    if (cause[index] !== request || api[index] !== api[request]! + 1) continue
    const sent = trace.at(row[index]!)
    if (sent.type !== 'frame' || arrivedAt[index]! < 0 || arrivedAt[index]! > time) return undefined
    const { responses = [] } = Object(sent.frame.body) as ProduceResponse
    return responses.find(isOfTopic)?.partitionResponses.find(one => one.index === place?.index)?.errorCode
  }
  return undefined
}
