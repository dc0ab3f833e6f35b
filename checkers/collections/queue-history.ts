/**
 * A history of a queue as numbers: when each message was enqueued and when it came out. It is filled operation by
 * operation and keeps none of them.
 */
import type { Json, Operation, Process } from '../../src/history/operation.ts'
import { EventTable } from '../event-table.ts'
import { EventLists } from './event-lists.ts'
import { ValueTable } from '../value-table.ts'
import { elementsOf, unknownFunction } from './recorded-values.ts'

/** One message, with the events that concern it. */
export interface QueueMessage {
  readonly value: Json
  /** Invocations of enqueues that did not fail, in order. */
  readonly attempts: readonly number[]
  /** Completions of enqueues that succeeded, and of those that failed. */
  readonly acknowledged: readonly number[]
  readonly failed: readonly number[]
  /** Completions of the dequeues and drains that returned the message. */
  readonly taken: readonly number[]
}

/** The number of the message in an open operation that enqueues none. */
const NO_MESSAGE = -1

interface OpenOperation {
  readonly f: string
  readonly at: number
  readonly message: number
}

export class QueueHistory {
  readonly events = new EventTable()
  /** The invocations of the dequeues of unknown outcome, in order after `close`. */
  readonly unknownDequeues: number[] = []
  /** The invocation of the first drain of unknown outcome. */
  firstUnknownDrain = Infinity
  /** The drains that succeeded, in the order of their completions. */
  readonly drains: { readonly invoked: number; readonly completed: number }[] = []
  private readonly values = new ValueTable()
  private readonly attempts = new EventLists()
  private readonly acknowledged = new EventLists()
  private readonly failed = new EventLists()
  private readonly taken = new EventLists()
  private readonly open = new Map<Process, OpenOperation>()

  /** Messages are numbered from 0 to `size` - 1. */
  get size(): number {
    return this.values.size
  }

  /** @throws TrialError('input') */
  add(operation: Operation): void {
    const { process, type, f, value } = operation
    if (process === 'nemesis') return
    if (f !== 'enqueue' && f !== 'dequeue' && f !== 'drain')
      throw unknownFunction(operation, 'total-queue', ['enqueue', 'dequeue', 'drain'])
    const at = this.events.add(operation)
    if (type === 'invoke') {
      // Numbers the messages in the order in which clients began to enqueue them.
      this.open.set(process, { f, at, message: f === 'enqueue' ? this.values.numberOf(value) : NO_MESSAGE })
      return
    }
    const begun = this.open.get(process)!
    this.open.delete(process)
    if (type === 'ok' && f === 'drain') this.drains.push({ invoked: begun.at, completed: at })
    if (type === 'info') this.leaveOpen(begun)
    else if (f === 'enqueue') this.completeEnqueue(begun, type, at)
    else if (type === 'ok')
      for (const element of f === 'drain' ? elementsOf(operation) : value === null ? [] : [value])
        this.taken.add(this.values.numberOf(element), at)
  }

  /** Call this after the last operation: the outcome of operations without a completion is unknown. */
  close(): void {
    for (const begun of this.open.values()) this.leaveOpen(begun)
    this.open.clear()
    this.unknownDequeues.sort((a, b) => a - b)
  }

  /** True for the usual message: enqueued once, acknowledged, and dequeued once after its enqueue had begun. */
  isTakenOnce(number: number): boolean {
    const taken = this.taken.only(number)
    const attempted = this.attempts.only(number)
    return attempted !== -1 && attempted < taken && this.acknowledged.only(number) !== -1
  }

  message(number: number): QueueMessage {
    return {
      value: this.values.at(number),
      // Each attempt was added when it completed, not when it was invoked.
      attempts: this.attempts.of(number).sort((a, b) => a - b),
      acknowledged: this.acknowledged.of(number),
      failed: this.failed.of(number),
      taken: this.taken.of(number),
    }
  }

  private completeEnqueue({ message, at: begun }: OpenOperation, type: Operation['type'], at: number): void {
    if (type === 'fail') this.failed.add(message, at)
    else {
      this.attempts.add(message, begun)
      this.acknowledged.add(message, at)
    }
  }

  private leaveOpen({ f, at, message }: OpenOperation): void {
    if (f === 'enqueue') this.attempts.add(message, at)
    else if (f === 'drain') this.firstUnknownDrain = Math.min(this.firstUnknownDrain, at)
    else this.unknownDequeues.push(at)
  }
}
