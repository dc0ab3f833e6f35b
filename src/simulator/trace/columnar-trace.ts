/**
 * An in-memory trace with one row per event, in typed columns that double when full. Strings are stored as numbers of a
 * dictionary, message bodies and observations by reference. Iterate over it to get plain events, in order.
 */
import { masked } from '../../base/secrets/secrets.ts'
import type { Micros } from '../../base/time.ts'
import type { Frame } from '../api/network.ts'
import type { Observation } from '../api/observation.ts'
import type { ConnectionEventKind, FrameEventKind, ProcessEventKind, TracedFrame, TraceSink } from './trace.ts'

/** What all events have. */
interface Caused {
  /**
   * The row that caused this event, always an earlier one; -1: none. For a delivered frame, the row at which it was
   * sent. For what a process does because it received a frame, the delivery of that frame, even if the process waited
   * in between. For a frame that is held or dropped, the fault, random event or end of a process that did it. More in
   * docs/guides/investigating.md, The trace.
   */
  readonly cause: number
}

export type TraceEvent = Caused &
  (
    | {
        readonly type: 'frame'
        readonly kind: FrameEventKind
        readonly time: Micros
        readonly id: number
        readonly connection: number
        readonly from: string
        readonly to: string
        readonly frame: Frame
        readonly size: number
      }
    | {
        readonly type: 'connection'
        readonly kind: ConnectionEventKind
        readonly time: Micros
        readonly connection: number
        readonly node: string
        readonly peer: string
      }
    | {
        readonly type: 'process'
        readonly kind: ProcessEventKind
        readonly time: Micros
        readonly node: string
        readonly incarnation: number
        readonly detail: string
      }
    | {
        readonly type: 'fsync'
        readonly time: Micros
        readonly node: string
        readonly path: string
        readonly durationUs: Micros
      }
    | { readonly type: 'choice'; readonly time: Micros; readonly key: string; readonly value: number }
    | {
        readonly type: 'observation'
        readonly time: Micros
        readonly node: string
        readonly incarnation: number
        readonly event: Observation
      }
  )

const TYPES = ['frame', 'connection', 'process', 'fsync', 'choice', 'observation'] as const
const FRAME = 0
const CONNECTION = 1
const PROCESS = 2
const FSYNC = 3
const CHOICE = 4
const OBSERVATION = 5

export class ColumnarTrace implements TraceSink {
  cause = -1
  private rows = 0
  private types = new Uint8Array(1024)
  private times = new Float64Array(1024)
  private causes = new Int32Array(1024)
  /** Dictionary numbers: the kind or the path, the node, and the peer or the detail. */
  private kinds = new Int32Array(1024)
  private nodes = new Int32Array(1024)
  private peers = new Int32Array(1024)
  /** Up to three numbers of an event; `at` shows their meaning for each type. */
  private first = new Float64Array(1024)
  private second = new Float64Array(1024)
  private third = new Float64Array(1024)
  private readonly objects: unknown[] = []
  private readonly texts: string[] = []
  private readonly numbers = new Map<string, number>()

  get length(): number {
    return this.rows
  }

  frame(kind: FrameEventKind, time: Micros, traced: TracedFrame): void {
    const row = this.add(FRAME, time, kind, traced.frame)
    this.nodes[row] = this.number(traced.from)
    this.peers[row] = this.number(traced.to)
    this.first[row] = traced.id
    this.second[row] = traced.connection
    this.third[row] = traced.size
  }

  connection(kind: ConnectionEventKind, time: Micros, connection: number, node: string, peer: string): void {
    const row = this.add(CONNECTION, time, kind, undefined)
    this.nodes[row] = this.number(node)
    this.peers[row] = this.number(peer)
    this.first[row] = connection
  }

  process(kind: ProcessEventKind, time: Micros, node: string, incarnation: number, detail: string): void {
    const row = this.add(PROCESS, time, kind, undefined)
    this.nodes[row] = this.number(node)
    this.peers[row] = this.number(detail)
    this.first[row] = incarnation
  }

  fsync(time: Micros, node: string, path: string, durationUs: Micros): void {
    const row = this.add(FSYNC, time, path, undefined)
    this.nodes[row] = this.number(node)
    this.first[row] = durationUs
  }

  choice(time: Micros, key: string, value: number): void {
    const row = this.add(CHOICE, time, '', key)
    this.first[row] = value
  }

  observation(time: Micros, node: string, incarnation: number, event: Observation): void {
    const row = this.add(OBSERVATION, time, event.kind, event)
    this.nodes[row] = this.number(node)
    this.first[row] = incarnation
  }

  *[Symbol.iterator](): Generator<TraceEvent, void, undefined> {
    for (let i = 0; i < this.rows; i++) yield this.at(i)
  }

  /** `cause` of a row, without the rest of its event. */
  causeOf(row: number): number {
    return this.causes[row]!
  }

  /** The only way to the content of a row, so secrets are masked here. */
  at(row: number): TraceEvent {
    const type = TYPES[this.types[row]!]!
    const time = this.times[row]!
    const cause = this.causes[row]!
    const kind = this.texts[this.kinds[row]!]!
    const node = this.texts[this.nodes[row]!]!
    const peer = this.texts[this.peers[row]!]!
    const a = this.first[row]!
    const object = masked(this.objects[row])
    switch (type) {
      case 'frame':
        return {
          type,
          kind: kind as FrameEventKind,
          time,
          cause,
          id: a,
          connection: this.second[row]!,
          from: node,
          to: peer,
          frame: object as Frame,
          size: this.third[row]!,
        }
      case 'connection':
        return { type, kind: kind as ConnectionEventKind, time, cause, connection: a, node, peer }
      case 'process':
        return { type, kind: kind as ProcessEventKind, time, cause, node, incarnation: a, detail: masked(peer) }
      case 'fsync':
        return { type, time, cause, node, path: masked(kind), durationUs: a }
      case 'choice':
        return { type, time, cause, key: object as string, value: a }
      case 'observation':
        return { type, time, cause, node, incarnation: a, event: object as Observation }
    }
  }

  /** Adds a row; its other columns are zero. */
  private add(type: number, time: Micros, kind: string, object: unknown): number {
    const row = this.rows++
    if (row === this.types.length) this.grow()
    this.types[row] = type
    this.times[row] = time
    this.causes[row] = this.cause
    this.kinds[row] = this.number(kind)
    this.objects.push(object)
    return row
  }

  private number(text: string): number {
    let number = this.numbers.get(text)
    if (number === undefined) {
      number = this.texts.length
      this.texts.push(text)
      this.numbers.set(text, number)
    }
    return number
  }

  private grow(): void {
    const length = this.types.length * 2
    this.types = widen(this.types, new Uint8Array(length))
    this.times = widen(this.times, new Float64Array(length))
    this.causes = widen(this.causes, new Int32Array(length))
    this.kinds = widen(this.kinds, new Int32Array(length))
    this.nodes = widen(this.nodes, new Int32Array(length))
    this.peers = widen(this.peers, new Int32Array(length))
    this.first = widen(this.first, new Float64Array(length))
    this.second = widen(this.second, new Float64Array(length))
    this.third = widen(this.third, new Float64Array(length))
  }
}

function widen<T extends { set(other: T): void }>(from: T, to: T): T {
  to.set(from)
  return to
}
