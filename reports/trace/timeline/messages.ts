/** The messages of a run, in columns. */
import { databaseOn } from '../../../src/config/databases.ts'
import { apiName } from '../../../src/kafka/protocol/api-keys.ts'
import type { TraceEvent } from '../../../src/simulator/trace/columnar-trace.ts'
import { Column } from './column.ts'
import type { KnownNames } from '../words/known-names.ts'
import { partitionOfMessage } from './partition-of-message.ts'
import { HELD, LOST, type Messages } from './timeline.ts'

type FrameEvent = Extract<TraceEvent, { readonly type: 'frame' }>

/** Numbers texts in the order in which they first appear. */
class Dictionary {
  readonly texts: string[]
  private readonly numbers: Map<string, number>

  constructor(...texts: string[]) {
    this.texts = texts
    this.numbers = new Map(texts.map((text, number) => [text, number]))
  }

  number(text: string): number {
    let number = this.numbers.get(text)
    if (number === undefined) {
      number = this.texts.length
      this.texts.push(text)
      this.numbers.set(text, number)
    }
    return number
  }
}

export class MessageColumns {
  private readonly names: KnownNames
  private readonly hosts = new Dictionary()
  private readonly apis = new Dictionary()
  private readonly partitions = new Dictionary('')
  private readonly from = new Column(new Uint16Array(0))
  private readonly to = new Column(new Uint16Array(0))
  private readonly sentAt = new Column(new Float64Array(0))
  private readonly arrivedAt = new Column(new Float64Array(0))
  private readonly api = new Column(new Uint8Array(0))
  private readonly fate = new Column(new Uint8Array(0))
  private readonly partition = new Column(new Int32Array(0))
  private readonly cause = new Column(new Int32Array(0))
  private readonly row = new Column(new Int32Array(0))
  /** Frame id -> index of its message, from 1; 0: none. */
  private readonly byFrame = new Column(new Int32Array(0))
  /** Connection and correlation id -> index of the request that waits for its response. */
  private readonly requests = new Map<number, number>()

  constructor(names: KnownNames) {
    this.names = names
  }

  /** @param during index of the message that the sender was handling; -1: none. Returns the index of the message. */
  sent({ id, time, connection, from, to, frame }: FrameEvent, row: number, during: number): number {
    const index = this.row.length
    this.byFrame.set(id, index + 1)
    this.from.push(this.hosts.number(from))
    this.to.push(this.hosts.number(to))
    this.sentAt.push(time)
    this.arrivedAt.push(-1)
    const responder = databaseOn(from)
    const api = this.apis.number(responder ?? databaseOn(to) ?? apiName(frame.apiKey))
    this.api.push(api * 2 + (frame.isResponse || responder !== undefined ? 1 : 0))
    this.fate.push(0)
    this.row.push(row)
    const exchange = connection * 2 ** 31 + frame.correlationId
    const request = frame.isResponse ? this.requests.get(exchange) : undefined
    if (frame.isResponse) this.requests.delete(exchange)
    else this.requests.set(exchange, index)
    // 0 stands for no single partition: a response without one belongs to the partition of its request.
    const partition = this.partitions.number(partitionOfMessage(frame, this.names))
    this.partition.push(partition === 0 && request !== undefined ? this.partition.at(request)! : partition)
    this.cause.push(request ?? during)
    return index
  }

  /** What became of a message. Returns its index; -1: it was sent before the trace began. */
  met({ id, kind, time }: FrameEvent): number {
    const index = (this.byFrame.at(id) ?? 0) - 1
    if (index < 0) return -1
    if (kind === 'delivered') this.arrivedAt.set(index, time)
    else this.fate.set(index, this.fate.at(index)! | (kind === 'held' ? HELD : LOST))
    return index
  }

  /** Row at which the request of a response was sent; -1: not known. */
  requestRow(response: number): number {
    const request = response < 0 ? -1 : this.cause.at(response)!
    return request < 0 ? -1 : this.row.at(request)!
  }

  /** @param hosts names of the hosts, in the order of the timeline */
  finish(hosts: readonly string[]): Messages {
    const places = this.hosts.texts.map(host => hosts.indexOf(host))
    const placed = (column: Column<Uint16Array>): Uint16Array => column.values().map(number => places[number]!)
    return {
      length: this.row.length,
      from: placed(this.from),
      to: placed(this.to),
      sentAt: this.sentAt.values(),
      arrivedAt: this.arrivedAt.values(),
      api: this.api.values(),
      apis: this.apis.texts,
      fate: this.fate.values(),
      partition: this.partition.values(),
      partitions: this.partitions.texts,
      cause: this.cause.values(),
      row: this.row.values(),
    }
  }
}
