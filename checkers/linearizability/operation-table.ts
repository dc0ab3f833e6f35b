/**
 * A history as typed arrays, filled event by event, with one row for each invocation, in the order of invocations.
 * Times are places in the history (Int32), so an operation takes about 25 bytes, whatever its values are.
 *
 * Some operations are left out: failed operations, which did not happen, faults, and calls of unknown outcome that
 * change nothing (a read without a result). Throws TrialError('input') if the history does not fit the model.
 */
import { TrialError } from '../../src/base/trial-error.ts'
import type { Json, Operation } from '../../src/history/operation.ts'
import { EventIndices, grown, NarrowColumn } from '../columns.ts'
import { type Encoding, PlainEncoding } from './encoding.ts'
import { type Call, canonicalText, type Model, type Output } from './model.ts'
import type { ShippedModel } from './shipped-model.ts'
import { ValueCodes } from './value-codes.ts'
import { EVENT_PROCESS, usesEvents, withEvents } from './model-events.ts'
import { TUPLES_HINT } from '../independent.ts'

/** Return of an operation of unknown outcome: it stays open. */
export const NEVER = 0x7fffffff
/** In `returns`: the operation is left out. */
const DROPPED = -1
/** New place of a row that `arrange` removes. */
const NOWHERE = -1
/** In `output`: the result is unknown. */
export const UNKNOWN = -0x80000000

export class OperationTable {
  readonly model: Model
  readonly encoding: Encoding
  /** Codes of the keys by which the history is split. A history that is not split has one key. */
  readonly keys = new ValueCodes()
  /** Number of rows, and of all invocations and completions. */
  count = 0
  events = 0
  /**
   * The columns, by row: codes of function, key, argument and result, and the places of call and return in the history.
   */
  f = new Uint8Array(32)
  readonly key = new NarrowColumn(1)
  input = new Int32Array(32)
  output = new Int32Array(32)
  calls = new Int32Array(32)
  returns = new Int32Array(32)
  /** The process; for a number that is negative or above 2^31 - 1: -1 - its place in `oddProcesses`. */
  private readonly process = new NarrowColumn(2)
  private readonly oddProcesses: number[] = []
  /** Completed operations in the order of their returns. */
  returned = new Int32Array(32)
  returnedCount = 0
  /** The number of rows that are left out. */
  private dropped = 0
  /** The last call of each function that was left out because its outcome is unknown and `changes` is false. */
  readonly unknownReads = new Map<number, Call>()
  /** Columns that are free for reuse. */
  private readonly spare: Int32Array<ArrayBuffer>[] = []
  private readonly indices = new EventIndices()
  /** The largest `index` of all operations. */
  largestIndex = 0
  private readonly functions = new Map<string, number>()
  /** By function: whether the model ignores its result. */
  private readonly ignored: readonly boolean[]
  /** Each input is the pair of a client and its argument. */
  private readonly hasClients: boolean
  /** The functions that clients may call. */
  private readonly known: readonly string[]
  private readonly independent: boolean
  private readonly partition: ((call: Call) => Json) | undefined
  /** Otherwise all rows have the key null, and the column `key` stays empty. */
  private readonly isSplit: boolean
  private readonly refuses: ShippedModel['refuses']
  /**
   * By process: the row of its open operation plus one, or 0. Large process numbers are in the map. The array starts
   * small, so that it has grown before the JavaScript engine compiles the code.
   */
  private openSmall = new Int32Array(4)
  private readonly openLarge = new Map<number, number>()

  constructor(given: ShippedModel, independent: boolean) {
    this.hasClients = usesEvents(given)
    const model: ShippedModel = this.hasClients ? withEvents(given) : given
    this.model = model
    this.known = given.functions
    this.ignored = model.functions.map(f => model.results?.[f]?.isIgnored === true)
    this.independent = independent
    this.partition = model.partition?.bind(model)
    this.isSplit = independent || this.partition !== undefined
    this.refuses = model.refuses
    this.encoding = model.encoding?.() ?? new PlainEncoding()
    model.functions.forEach((f, code) => this.functions.set(f, code))
    if (model.functions.length > 255) throw new TrialError('usage', `Model ${model.name} has more than 255 functions.`)
  }

  /** @param client only for a model that uses events */
  add(operation: Operation, client?: string): void {
    const { process } = operation
    if (process === 'nemesis') return
    if (operation.type === 'invoke') this.invoke(operation, process, client)
    else this.complete(operation, process, this.events++)
  }

  /** Adds one of `ModelEvents`. With `ok` it happens at once, and with `info` at any later time, or never. */
  addEvent(index: number, key: Json, { f, value, client }: Call, type: 'ok' | 'info'): void {
    const row = this.addRow(index, EVENT_PROCESS, this.functions.get(f)!, key, [client ?? null, value])
    if (type === 'ok') this.setResult(row, this.events++, null)
  }

  keyOf(invocation: Operation): Json {
    if (this.independent) return this.tuple(invocation)[0]
    return this.partition === undefined ? null : this.partition({ f: invocation.f, value: invocation.value })
  }

  callOf(row: number): Call {
    const f = this.model.functions[this.f[row]!]!
    const input = this.encoding.inputValue(this.f[row]!, this.input[row]!)
    if (!this.hasClients) return { f, value: input }
    const [client, value] = input as readonly [string | null, Json]
    return { f, value, ...(client !== null && { client }) }
  }

  outputOf(row: number): Output {
    const code = this.output[row]!
    return code === UNKNOWN ? undefined : this.encoding.outputValue(this.f[row]!, this.input[row]!, code)
  }

  /** `index` of the invocation. */
  indexOf(row: number): number {
    return this.indices.at(this.calls[row]!)
  }

  processOf(row: number): number {
    const process = this.process.data[row]!
    return process < 0 ? this.oddProcesses[-1 - process]! : process
  }

  /**
   * A column for temporary data by row, for callers that process one partition after another. It may contain old
   * values. Memory that was used before is reused first.
   */
  column(): Int32Array<ArrayBuffer> {
    return this.spare.pop() ?? new Int32Array(this.count)
  }

  /** Operations that are still open stay open; reads among them are left out. */
  close(): void {
    if (this.returnedCount + this.dropped === this.count) return
    const returns = this.returns.subarray(0, this.count)
    for (let row = returns.indexOf(NEVER); row >= 0; row = returns.indexOf(NEVER, row + 1)) {
      if (this.changes(row)) continue
      this.unknownReads.set(this.f[row]!, this.callOf(row))
      returns[row] = DROPPED
      this.dropped++
    }
  }

  /**
   * Removes the rows that are left out and sorts the others by key. The operations of one key are then adjacent, in the
   * order of their calls in `rows`, and of their returns in `returned`. Returns the first place of each key in both.
   * One spare column is enough to move all columns one after the other. Fresh memory for each would cost more.
   */
  arrange(): { readonly rows: Int32Array; readonly returned: Int32Array } {
    const keys = this.keys.size
    const { returned, returnedCount } = this
    const rowEnds = new Int32Array(keys + 1)
    const returnedEnds = new Int32Array(keys + 1)
    if (keys === 1) {
      if (this.dropped > 0) this.closeGaps()
      rowEnds[1] = this.count
      returnedEnds[1] = returnedCount
      return { rows: rowEnds, returned: returnedEnds }
    }
    countRows(this, rowEnds)
    countReturned(this, returnedEnds)
    for (let k = 0; k < keys; k++) {
      rowEnds[k + 1]! += rowEnds[k]!
      returnedEnds[k + 1]! += returnedEnds[k]!
    }
    const starts = { rows: rowEnds.slice(), returned: returnedEnds.slice() }
    let free = new Int32Array(this.count)
    /** By old row: its new row, or NOWHERE. */
    const place = new Int32Array(this.count)
    placeRows(this, rowEnds, place)
    spreadReturned(this, returnedEnds, place, free)
    returned.set(free.subarray(0, returnedCount))
    this.count -= this.dropped
    this.dropped = 0
    // Each column moves into the memory of the column before it.
    for (const name of ['input', 'output', 'calls', 'returns'] as const) {
      const column = this[name]
      spread(column, place, free)
      this[name] = free
      free = column
    }
    for (const column of [this.f, this.process.data]) {
      const moved = new (column.constructor as Uint8ArrayConstructor)(free.buffer, 0, this.count)
      spread(column, place, moved)
      column.set(moved)
    }
    this.spare.push(place, free)
    return starts
  }

  /** With one key, the rows keep their order, so they can move up in place. */
  private closeGaps(): void {
    const { f, input, output, calls, returns, returned, count } = this
    const process = this.process.data
    const place = new Int32Array(count)
    let kept = 0
    for (let row = 0; row < count; row++) {
      if (returns[row] === DROPPED) continue
      f[kept] = f[row]!
      input[kept] = input[row]!
      output[kept] = output[row]!
      calls[kept] = calls[row]!
      returns[kept] = returns[row]!
      process[kept] = process[row]!
      place[row] = kept++
    }
    for (let i = 0; i < this.returnedCount; i++) returned[i] = place[returned[i]!]!
    this.count = kept
    this.dropped = 0
    this.spare.push(place)
  }

  private changes(row: number): boolean {
    return this.model.changes === undefined || this.model.changes(this.callOf(row))
  }

  private invoke(operation: Operation, process: number, client: string | undefined): void {
    if (this.openOf(process) !== 0)
      throw this.wrong(
        operation,
        `process ${process} invokes ${operation.f} while its last operation is still open`,
        'A process runs one operation at a time.',
      )
    const f = this.functions.get(operation.f)
    if (f === undefined)
      throw this.wrong(
        operation,
        `the model ${this.model.name} has no operation '${operation.f}'`,
        `It has: ${this.known.join(', ')}.`,
      )
    const key = this.isSplit ? this.keyOf(operation) : null
    const value = this.independent ? this.tuple(operation)[1] : operation.value
    const refusal = this.refuses?.({ f: operation.f, value })
    if (refusal !== undefined)
      throw this.wrong(operation, `${operation.f} ${refusal}, not ${canonicalText(value).slice(0, 40)}`)
    const input = client === undefined ? value : [client, value]
    this.setOpen(process, this.addRow(operation.index, process, f, key, input) + 1)
  }

  private addRow(index: number, process: number, f: number, key: Json, value: Json): number {
    const at = this.events++
    const row = this.count++
    if (row === this.calls.length) this.grow()
    this.indices.add(at, index)
    if (index > this.largestIndex) this.largestIndex = index
    this.f[row] = f
    if (this.isSplit) this.key.set(row, this.keys.code(key))
    this.input[row] = this.encoding.input(f, value)
    this.output[row] = UNKNOWN
    this.calls[row] = at
    this.returns[row] = NEVER
    this.process.set(row, process >= 0 && process <= 0x7fffffff ? process : -this.oddProcesses.push(process))
    return row
  }

  private complete(operation: Operation, process: number, at: number): void {
    const row = this.openOf(process) - 1
    if (row < 0)
      throw this.wrong(
        operation,
        `process ${process} completes ${operation.f} that it never invoked`,
        'Every ok, fail or info follows an invoke of the same process; after info, a process has no more ' +
          'operations.',
      )
    const f = this.f[row]!
    if (this.model.functions[f] !== operation.f)
      throw this.wrong(
        operation,
        `process ${process} completes ${operation.f}, but it had invoked ${this.model.functions[f]}`,
      )
    this.setOpen(process, 0)
    if (operation.type === 'info') return
    if (operation.type === 'fail') {
      this.returns[row] = DROPPED
      this.dropped++
      return
    }
    if (this.ignored[f]) this.setResult(row, at, null)
    else this.setResult(row, at, this.independent ? this.tuple(operation)[1] : operation.value)
  }

  private setResult(row: number, at: number, value: Json): void {
    this.output[row] = this.encoding.output(this.f[row]!, this.input[row]!, value)
    this.returns[row] = at
    if (this.returnedCount === this.returned.length) this.returned = grown(this.returned)
    this.returned[this.returnedCount++] = row
  }

  private tuple(operation: Operation): readonly [Json, Json] {
    const { value } = operation
    if (!Array.isArray(value) || value.length !== 2)
      throw this.wrong(operation, `${operation.f} has no [key value] tuple`, TUPLES_HINT)
    return value as unknown as readonly [Json, Json]
  }

  private openOf(process: number): number {
    return process >= 0 && process < this.openSmall.length
      ? this.openSmall[process]!
      : (this.openLarge.get(process) ?? 0)
  }

  private setOpen(process: number, row: number): void {
    if (process >= 0 && process < this.openSmall.length) this.openSmall[process] = row
    else this.setOpenBeyond(process, row)
  }

  private setOpenBeyond(process: number, row: number): void {
    const { openSmall } = this
    // The array grows only while the process numbers are dense, so that one large number does not need much memory.
    if (process >= openSmall.length && process < 4 * this.count + 256 && Number.isInteger(process)) {
      this.openSmall = new Int32Array(Math.max(process + 1, openSmall.length * 2))
      this.openSmall.set(openSmall)
      for (const [other, open] of this.openLarge) {
        if (other < 0 || other >= this.openSmall.length) continue
        this.openSmall[other] = open
        this.openLarge.delete(other)
      }
    }
    if (process >= 0 && process < this.openSmall.length) this.openSmall[process] = row
    else if (row === 0) this.openLarge.delete(process)
    else this.openLarge.set(process, row)
  }

  private wrong(operation: Operation, what: string, hint?: string): TrialError {
    return new TrialError('input', `Operation ${operation.index}: ${what}.`, hint)
  }

  private grow(): void {
    this.f = grown(this.f)
    this.input = grown(this.input)
    this.output = grown(this.output)
    this.calls = grown(this.calls)
    this.returns = grown(this.returns)
  }
}

// The passes of `arrange`. Each is a separate function: the JavaScript engine compiles a small loop early, and keeps
// the compiled code if no new code follows in the same function.

function countRows({ count, key: { data: key }, returns }: OperationTable, ends: Int32Array): void {
  for (let row = 0; row < count; row++) if (returns[row] !== DROPPED) ends[key[row]! + 1]!++
}

function countReturned({ returned, returnedCount, key: { data: key } }: OperationTable, ends: Int32Array): void {
  for (let i = 0; i < returnedCount; i++) ends[key[returned[i]!]! + 1]!++
}

function placeRows({ count, key: { data: key }, returns }: OperationTable, ends: Int32Array, place: Int32Array): void {
  for (let row = 0; row < count; row++) place[row] = returns[row] === DROPPED ? NOWHERE : ends[key[row]!]!++
}

function spreadReturned(
  { returned, returnedCount, key: { data: key } }: OperationTable,
  ends: Int32Array,
  place: Int32Array,
  into: Int32Array,
): void {
  for (let i = 0; i < returnedCount; i++) into[ends[key[returned[i]!]!]!++] = place[returned[i]!]!
}

function spread<C extends Uint8Array | Uint16Array | Int32Array>(column: C, place: Int32Array, into: C): void {
  for (let row = 0; row < place.length; row++) if (place[row] !== NOWHERE) into[place[row]!] = column[row]!
}
