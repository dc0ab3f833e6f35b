/**
 * The operations of a Kafka history as columns, with only what explanations need: index, time and client. Only a few
 * operations are kept whole: faults, and operations about topics, end offsets and configurations. Errors are kept too.
 *
 * Positions are places in the history, not the `index` field.
 */
import type { Json, Operation } from '../../src/history/operation.ts'
import { EventIndices, grown } from '../columns.ts'
import { NumberColumn } from '../number-column.ts'

const FIRST_CAPACITY = 1_024

export interface PlacedOperation {
  readonly at: number
  readonly operation: Operation
}

export class OperationOrder {
  length = 0
  readonly faults: PlacedOperation[] = []
  /** Operations that neither send, poll nor move a reader. */
  readonly others: PlacedOperation[] = []
  private readonly indices = new EventIndices()
  private readonly times = new NumberColumn()
  /** By position: the place of the client in `names`, or -1 - n for process n, which then needs no name. */
  private clients = new Int32Array(FIRST_CAPACITY)
  private readonly names: string[] = []
  private readonly numbers = new Map<string, number>()
  private readonly errors = new Map<number, Json>()

  /** Returns the position. */
  add(operation: Operation): number {
    const at = this.length++
    if (at === this.clients.length) this.clients = grown(this.clients)
    this.indices.add(at, operation.index)
    this.times.push(operation.time)
    this.clients[at] = this.clientOf(operation)
    if (operation.error !== undefined) this.errors.set(at, operation.error)
    return at
  }

  index(at: number): number {
    return this.indices.at(at)
  }

  time(at: number): number {
    return this.times.at(at)
  }

  error(at: number): Json | undefined {
    return this.errors.get(at)
  }

  who(at: number): string {
    const client = this.clients[at]!
    return client < 0 ? `process ${-1 - client}` : this.names[client]!
  }

  private clientOf(operation: Operation): number {
    const { node, process } = operation
    const producer = node === undefined ? operation['producer'] : undefined
    const name = node ?? (typeof producer === 'string' ? producer : undefined)
    if (name === undefined && typeof process === 'number' && process >= 0 && process < 0x7fffffff) return -1 - process
    return this.numberOf(name ?? `process ${process}`)
  }

  private numberOf(name: string): number {
    let number = this.numbers.get(name)
    if (number === undefined) {
      number = this.names.push(name) - 1
      this.numbers.set(name, number)
    }
    return number
  }
}
