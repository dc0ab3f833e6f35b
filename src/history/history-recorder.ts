/**
 * Records a history while a trial runs. Every operation gets its index and time, and every open operation a process
 * of its own. A client that waits for each result keeps one process number; a client that pipelines uses one for each
 * open operation. After `info` a number is never used again.
 *
 * Unlike Jepsen, where a crashed process p continues as p + concurrency, new numbers come from one counter, because
 * the number of open operations of a pipelining producer is not known beforehand.
 */
import { InvariantError } from '../base/assert.ts'
import type { Micros } from '../base/time.ts'
import type { Json, Operation, OperationType } from './operation.ts'
import { RecordedHistory } from './recorded-history.ts'

/** The operation of the nemesis which says that the process of a client has ended. Its value is `{ node }`. */
export const CLIENT_ENDED = 'client-ended'

type Extra = { readonly [key: string]: Json }
type RecordedFields = { -readonly [key in keyof Operation]: Operation[key] }

/**
 * An invoked operation without a completion yet. A second completion is an error; after `abandon` completions are
 * ignored.
 */
export interface RecordedOperation {
  /** Of the invocation. */
  readonly index: number
  readonly process: number
  ok(value: Json): void
  /** `value`: of the completion; absent: that of the invocation. */
  fail(error: string, value?: Json): void
  info(error: string, value?: Json): void
}

/** Records the operations of one client machine. */
export interface ClientHistory {
  invoke(f: string, value: Json, extra?: Extra): RecordedOperation
}

export class HistoryRecorder {
  private recorded: RecordedHistory
  private count = 0
  private readonly clients = new Map<string, ClientLane>()
  private readonly now: () => Micros
  private nextProcess = 0

  /**
   * `now` is the true virtual time, not any machine's clock. `isDraft`: the history is replaced in the end (`rewrite`).
   */
  constructor(now: () => Micros, isDraft = false) {
    this.now = now
    this.recorded = new RecordedHistory(isDraft)
  }

  get history(): RecordedHistory {
    return this.recorded
  }

  /** Replaces the whole history. Call when no operation is open. */
  rewrite(rewritten: (history: Iterable<Operation>) => Iterable<Operation>): void {
    const history = new RecordedHistory()
    for (const operation of rewritten(this.recorded)) history.add(operation)
    this.recorded = history
  }

  /** Operations invoked and not completed. */
  get openCount(): number {
    let count = 0
    for (const client of this.clients.values()) count += client.open.size
    return count
  }

  /** The recorder of one client machine; the same object for the same node. */
  client(node: string): ClientHistory {
    let client = this.clients.get(node)
    if (client === undefined) {
      client = new ClientLane(this, node)
      this.clients.set(node, client)
    }
    return client
  }

  /**
   * Records a fault as an operation of process `nemesis`, always of type `info`, as in Jepsen.
   * @param nodes the only machines that the fault hits, for a model that needs to know
   */
  fault(phase: 'start' | 'stop', id: number, text: string, nodes?: readonly string[]): void {
    this.history.add(this.next('nemesis', 'info', `fault-${phase}`, { id, text, ...(nodes && { nodes }) }, undefined))
  }

  /**
   * Records that a coordinator deleted a consumer group. No client can observe this, so it is an operation of the
   * nemesis.
   */
  groupDeleted(group: string, generation: number): void {
    this.note('delete-group', { group, generation })
  }

  /** Adds an operation of the nemesis that tells about the run. */
  note(f: string, value: Json): void {
    this.history.add(this.next('nemesis', 'info', f, value, undefined))
  }

  /** The client process died: its open operations have an unknown outcome. */
  abandon(node: string, error: string): void {
    const client = this.clients.get(node)
    if (client === undefined) return
    for (const operation of client.open) operation.abandon(error)
  }

  /** The trial has ended: all open operations have an unknown outcome. */
  abandonAll(error: string): void {
    for (const node of this.clients.keys()) this.abandon(node, error)
  }

  /** @internal */
  takeProcess(): number {
    return this.nextProcess++
  }

  /** @internal An operation with the next index and the current time, for `history`. */
  next(
    process: number | 'nemesis',
    type: OperationType,
    f: string,
    value: Json,
    node: string | undefined,
  ): RecordedFields {
    return { index: this.count++, time: this.now(), process, type, f, value, node } as RecordedFields
  }
}

class ClientLane implements ClientHistory {
  readonly recorder: HistoryRecorder
  readonly node: string
  readonly open = new Set<OpenOperation>()
  /** Process numbers whose last operation is complete: the next operation takes one of them. */
  readonly free: number[] = []

  constructor(recorder: HistoryRecorder, node: string) {
    this.recorder = recorder
    this.node = node
  }

  invoke(f: string, value: Json, extra?: Extra): RecordedOperation {
    const process = this.free.pop() ?? this.recorder.takeProcess()
    const operation = new OpenOperation(this, process, f, value, extra)
    this.open.add(operation)
    operation.index = this.record(operation, 'invoke', value, undefined)
    return operation
  }

  record({ process, f, extra }: OpenOperation, type: OperationType, value: Json, error: string | undefined): number {
    const recorded = this.recorder.next(process, type, f, value, this.node)
    // Most operations have no error. Without that field the object is smaller; long trials keep hundreds of
    // thousands.
    if (error !== undefined) recorded.error = error
    if (extra !== undefined) Object.assign(recorded, extra)
    this.recorder.history.add(recorded)
    return recorded.index
  }
}

class OpenOperation implements RecordedOperation {
  index = -1
  readonly process: number
  readonly f: string
  readonly extra: Extra | undefined
  private readonly lane: ClientLane
  private readonly value: Json
  private abandoned = false

  constructor(lane: ClientLane, process: number, f: string, value: Json, extra: Extra | undefined) {
    this.lane = lane
    this.process = process
    this.f = f
    this.value = value
    this.extra = extra
  }

  ok(value: Json): void {
    this.complete('ok', value, undefined)
  }

  fail(error: string, value = this.value): void {
    this.complete('fail', value, error)
  }

  info(error: string, value = this.value): void {
    this.complete('info', value, error)
  }

  abandon(error: string): void {
    this.info(error)
    this.abandoned = true
  }

  private complete(type: OperationType, value: Json, error: string | undefined): void {
    if (this.abandoned) return
    if (!this.lane.open.delete(this))
      throw new InvariantError(`operation ${this.f} of process ${this.process} completed twice`)
    this.lane.record(this, type, value, error)
    if (type !== 'info') this.lane.free.push(this.process)
  }
}
