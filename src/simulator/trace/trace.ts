/**
 * The interface between the kernel and a trace. A campaign runs without a trace; a failing plan is run again with one.
 * Each call adds a row. Rows are numbered from 0, and each has the row that caused it (docs/guides/investigating.md,
 * The trace).
 *
 * Frame ids are unique within a simulation. Bodies are stored by reference, because they never change after sending.
 */
import type { Micros } from '../../base/time.ts'
import type { Frame } from '../api/network.ts'
import type { Observation } from '../api/observation.ts'

export type FrameEventKind = 'sent' | 'delivered' | 'held' | 'dropped'
export type ConnectionEventKind = 'connecting' | 'opened' | 'refused' | 'reset' | 'timed-out' | 'closed'
export type ProcessEventKind = 'started' | 'stopped' | 'paused' | 'resumed'

/** A frame on its way between two hosts. */
export interface TracedFrame {
  readonly id: number
  readonly connection: number
  readonly from: string
  readonly to: string
  readonly frame: Frame
  /** Bytes on the wire. */
  readonly size: number
}

/** Gets the events of a trace, in order. */
interface TraceListener {
  frame(kind: FrameEventKind, time: Micros, traced: TracedFrame): void
  /** `node`: the end at which the event happened; `peer`: the other end. */
  connection(kind: ConnectionEventKind, time: Micros, connection: number, node: string, peer: string): void
  process(kind: ProcessEventKind, time: Micros, node: string, incarnation: number, detail: string): void
  /** A completed fsync of a file, or of a directory if `path` ends with a slash. */
  fsync(time: Micros, node: string, path: string, durationUs: Micros): void
  /** A random event of the simulation, such as a delayed message. `key` names what it affected (kernel/choices.ts). */
  choice(time: Micros, key: string, value: number): void
  observation(time: Micros, node: string, incarnation: number, event: Observation): void
}

export interface TraceSink extends TraceListener {
  /** Number of rows: the next event gets this row. */
  readonly length: number
  /** The row that causes the next events; -1: none. The kernel sets it. */
  cause: number
}
