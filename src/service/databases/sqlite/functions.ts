/** Registers user-defined JavaScript functions and aggregates with one SQLite connection. */
import type { Connection } from './connection.ts'
import { readValue, type Value, writeValue } from './values.ts'

export interface Signature {
  readonly name: string
  /** The number of arguments, or -1 for any number. */
  readonly arguments: number
  readonly isDeterministic: boolean
  readonly isDirectOnly: boolean
}

export interface Aggregate {
  start(): unknown
  step(total: unknown, values: Value[]): unknown
  result(total: unknown): Value
}

const UTF8 = 1
const DETERMINISTIC = 0x800
const DIRECT_ONLY = 0x8_0000
/** This build lacks `sqlite3_aggregate_context`, so a group is identified by the context's field at this offset. */
const GROUP = 8

export class UserFunctions {
  private readonly connection: Connection
  /** The running total of each group that is being aggregated. */
  private readonly totals = new Map<number, unknown>()
  private error: { readonly thrown: unknown } | undefined = undefined

  constructor(connection: Connection) {
    this.connection = connection
  }

  /** Called when a statement has failed. @returns what a function has thrown, if that was the reason */
  takeError(): { readonly thrown: unknown } | undefined {
    const { error } = this
    this.error = undefined
    this.totals.clear()
    return error
  }

  define(signature: Signature, code: (values: Value[]) => Value): void {
    const { wasm } = this.connection.engine
    const call = (context: number, count: number, values: number): void =>
      this.guard(context, () => writeValue(wasm, 'result', code(this.valuesAt(values, count)), context))
    this.register(signature, [wasm.pointerTo(call, 'void'), 0, 0])
  }

  defineAggregate(signature: Signature, aggregate: Aggregate): void {
    const { wasm } = this.connection.engine
    const { totals } = this
    const totalOf = (group: number): unknown => (totals.has(group) ? totals.get(group) : aggregate.start())
    const step = (context: number, count: number, values: number): void =>
      this.guard(context, () => {
        const group = wasm.int(context + GROUP)
        totals.set(group, aggregate.step(totalOf(group), this.valuesAt(values, count)))
      })
    const end = (context: number): void =>
      this.guard(context, () => {
        const group = wasm.int(context + GROUP)
        writeValue(wasm, 'result', aggregate.result(totalOf(group)), context)
        totals.delete(group)
      })
    this.register(signature, [0, wasm.pointerTo(step, 'void'), wasm.pointerTo(end, 'void')])
  }

  private register(signature: Signature, pointers: readonly number[]): void {
    const { connection } = this
    const { wasm } = connection.engine
    const flags = UTF8 | (signature.isDeterministic ? DETERMINISTIC : 0) | (signature.isDirectOnly ? DIRECT_ONLY : 0)
    const create = (name: number): number =>
      wasm.call('create_function_v2', connection.handle, name, signature.arguments, flags, 0, ...pointers, 0)
    connection.check(wasm.lend(signature.name, create))
  }

  private valuesAt(address: number, length: number): Value[] {
    const { wasm } = this.connection.engine
    return Array.from({ length }, (_, index) => readValue(wasm, 'value', wasm.int(address + 4 * index)))
  }

  private guard(context: number, code: () => unknown): void {
    try {
      code()
    } catch (thrown) {
      const { wasm } = this.connection.engine
      this.error = { thrown }
      wasm.lend('', text => wasm.call('result_error', context, text, 0))
    }
  }
}
