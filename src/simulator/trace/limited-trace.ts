/** A trace of a run of unknown length. When it has become too long to be shown, it keeps nothing. */
import type { Micros } from '../../base/time.ts'
import type { Observation } from '../api/observation.ts'
import { ColumnarTrace } from './columnar-trace.ts'
import type { ConnectionEventKind, FrameEventKind, ProcessEventKind, TracedFrame, TraceSink } from './trace.ts'

export interface TraceLimit {
  readonly events: number
  /** Of all messages together: the trace keeps them. */
  readonly bytes: number
}

export class LimitedTrace implements TraceSink {
  /** Empty when the run was too long. */
  kept = new ColumnarTrace()
  isFull = false
  private readonly limit: TraceLimit
  private bytes = 0

  constructor(limit: TraceLimit) {
    this.limit = limit
  }

  get length(): number {
    return this.kept.length
  }

  get cause(): number {
    return this.kept.cause
  }

  set cause(row: number) {
    this.kept.cause = row
  }

  frame(kind: FrameEventKind, time: Micros, traced: TracedFrame): void {
    if (kind === 'sent') this.bytes += traced.size
    this.room()?.frame(kind, time, traced)
  }

  connection(kind: ConnectionEventKind, time: Micros, connection: number, node: string, peer: string): void {
    this.room()?.connection(kind, time, connection, node, peer)
  }

  process(kind: ProcessEventKind, time: Micros, node: string, incarnation: number, detail: string): void {
    this.room()?.process(kind, time, node, incarnation, detail)
  }

  fsync(time: Micros, node: string, path: string, durationUs: Micros): void {
    this.room()?.fsync(time, node, path, durationUs)
  }

  choice(time: Micros, key: string, value: number): void {
    this.room()?.choice(time, key, value)
  }

  observation(time: Micros, node: string, incarnation: number, event: Observation): void {
    this.room()?.observation(time, node, incarnation, event)
  }

  private room(): ColumnarTrace | undefined {
    if (this.isFull) return undefined
    if (this.kept.length < this.limit.events && this.bytes <= this.limit.bytes) return this.kept
    this.isFull = true
    this.kept = new ColumnarTrace()
    return undefined
  }
}
