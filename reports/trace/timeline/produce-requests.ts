/** Finds the Produce requests that carried a record of a workload that ships: the first one, and each retry. */
import { decodeUtf8 } from '../../../src/base/text/utf8.ts'
import { batchSizeOf, isWholeBatchAt, readRecords } from '../../../src/kafka/protocol/records/record-batch.ts'
import type { ColumnarTrace } from '../../../src/simulator/trace/columnar-trace.ts'
import type { Timeline } from './timeline.ts'

interface ProduceBody {
  readonly topicData?: readonly { readonly partitionData: readonly { readonly records?: Uint8Array | null }[] }[]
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
    const sent = trace.at(row[index]!)
    const { topicData = [] } = (sent.type === 'frame' ? Object(sent.frame.body) : {}) as ProduceBody
    if (topicData.some(({ partitionData }) => partitionData.some(({ records }) => records && holds(records, id))))
      found.push(index)
  }
  return found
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
  readonly responses?: readonly {
    readonly partitionResponses: readonly { readonly index: number; readonly errorCode: number }[]
  }[]
}

/** The error code for a partition in the response to a request; undefined: none has arrived by this time. */
export function errorOfProduce(
  request: number,
  name: string,
  time: number,
  { messages }: Timeline,
  trace: ColumnarTrace,
) {
  const { length, cause, api, arrivedAt, row } = messages
  const partition = Number(name.slice(name.lastIndexOf('-') + 1))
  for (let index = request + 1; index < length; index++) {
    if (cause[index] !== request || api[index] !== api[request]! + 1) continue
    const sent = trace.at(row[index]!)
    if (sent.type !== 'frame' || arrivedAt[index]! < 0 || arrivedAt[index]! > time) return undefined
    const { responses = [] } = Object(sent.frame.body) as ProduceResponse
    return responses.flatMap(one => one.partitionResponses).find(one => one.index === partition)?.errorCode
  }
  return undefined
}
