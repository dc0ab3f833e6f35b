/** The Produce requests that carried a batch. They show its producer's `acks`, whichever client has sent it. */
import { batchSizeOf, crcOf, isWholeBatchAt } from '../../../src/kafka/protocol/records/record-batch.ts'
import type { ColumnarTrace } from '../../../src/simulator/trace/columnar-trace.ts'
import type { Timeline } from './timeline.ts'

export interface BatchSend {
  /** The host of the producer. */
  readonly client: string
  /** Its `client.id`. */
  readonly clientId: string
  readonly acks: number
  readonly sentAt: number
  /** Undefined: no successful response has reached the producer. */
  readonly acknowledged: { readonly time: number; readonly firstOffset: number } | undefined
}

interface ProduceRequest {
  readonly acks: number
  readonly topicData?: readonly (Topic & {
    readonly partitionData: readonly { readonly index: number; readonly records?: Uint8Array | null }[]
  })[]
}

interface ProduceResponse {
  readonly responses?: readonly (Topic & {
    readonly partitionResponses: readonly {
      readonly index: number
      readonly errorCode: number
      readonly baseOffset: number
    }[]
  })[]
}

/** From version 13 on, a message has the id in place of the name. */
interface Topic {
  readonly name?: string
  readonly topicId?: string
}

/** The Produce requests of a host that have acks=0, by time. */
export function sendsWithoutAcks(client: string, { messages, hosts }: Timeline, trace: ColumnarTrace): BatchSend[] {
  const { length, api, apis, from, row, sentAt } = messages
  const produce = apis.indexOf('Produce') * 2
  const sends: BatchSend[] = []
  for (let at = 0; at < length; at++) {
    const sent =
      produce >= 0 && api[at] === produce && hosts[from[at]!]?.name === client ? trace.at(row[at]!) : undefined
    if (sent?.type === 'frame' && (sent.frame.body as ProduceRequest).acks === 0)
      sends.push({ client, clientId: sent.frame.clientId ?? '', acks: 0, sentAt: sentAt[at]!, acknowledged: undefined })
  }
  return sends
}

/** @returns by time; none if the broker has given the batch another checksum, as when it compresses it anew */
export function sendsOfBatch(crc: number, { messages, hosts }: Timeline, trace: ColumnarTrace): BatchSend[] {
  const { length, api, apis, from, row, sentAt, arrivedAt, cause } = messages
  const produce = apis.indexOf('Produce') * 2
  const frameOf = (message: number) => {
    const sent = trace.at(row[message]!)
    return sent.type === 'frame' ? sent.frame : undefined
  }
  const responses = new Map<number, number>()
  for (let at = 0; at < length; at++) if (api[at] === produce + 1 && arrivedAt[at]! >= 0) responses.set(cause[at]!, at)
  const sends: BatchSend[] = []
  for (let at = 0; at < length; at++) {
    const frame = api[at] === produce ? frameOf(at) : undefined
    const { acks, topicData = [] } = Object(frame?.body) as ProduceRequest
    for (const topic of topicData) {
      const index = topic.partitionData.find(({ records }) => records && hasBatch(records, crc))?.index
      if (index === undefined) continue
      const response = responses.get(at)
      const firstOffset = response === undefined ? undefined : offsetIn(Object(frameOf(response)?.body), topic, index)
      sends.push({
        client: hosts[from[at]!]!.name,
        clientId: frame!.clientId ?? '',
        acks,
        sentAt: sentAt[at]!,
        acknowledged: firstOffset === undefined ? undefined : { time: arrivedAt[response!]!, firstOffset },
      })
    }
  }
  return sends
}

function hasBatch(bytes: Uint8Array, crc: number): boolean {
  for (let at = 0; isWholeBatchAt(bytes, at); at += batchSizeOf(bytes, at)) if (crcOf(bytes, at) === crc) return true
  return false
}

/** Undefined: the partition has an error. */
function offsetIn({ responses = [] }: ProduceResponse, { name, topicId }: Topic, index: number): number | undefined {
  return responses
    .filter(topic => (name ? topic.name === name : topic.topicId === topicId))
    .flatMap(({ partitionResponses }) => partitionResponses)
    .find(one => one.index === index && one.errorCode === 0)?.baseOffset
}
