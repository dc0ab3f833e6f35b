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
import type { Encoding } from './encoding.ts'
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
/** In `open`: the process has no open operation. */
const NO_ROW = -1
/** In `output`: the result is unknown. */
export const UNKNOWN = -0x80000000

type RecordedEvent = Pick<Operation, 'index' | 'process' | 'type'>

export class OperationTable {
  readonly model: Model
  /** Codes of the arguments and results, which the model may extend by an encoding. */
  readonly codes: ValueCodes
  readonly encoding: Encoding | undefined
  /** Codes of the keys by which the history is split. A history that is not split has one key. */
  readonly keys = new ValueCodes()
  /** Number of rows, and of all invocations and completions. */
  count = 0
  events = 0
  /**
   * The columns, by row: codes of function, key, argument and result, and the places of call and return in the history.
   */
  f = new Uint8Array(32)
  readonly key = new NarrowColumn()
  input = new Int32Array(32)
  output = new Int32Array(32)
  calls = new Int32Array(32)
  returns = new Int32Array(32)
  /** The process; for a number that is negative or above 2^31 - 1: -1 - its place in `oddProcesses`. */
  private process = new Int32Array(32)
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
  /** By function: whether the model ignores its argument, and its result. */
  private readonly ignoresInput: readonly boolean[]
  private readonly ignoresOutput: readonly boolean[]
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
   * By process: the row of its open operation, or NO_ROW. The JavaScript engine keeps a sparse array as a hash table,
   * so a large process number does not need much memory.
   */
  private readonly open: number[] = []

  constructor(given: ShippedModel, independent: boolean) {
    this.hasClients = usesEvents(given)
    const model: ShippedModel = this.hasClients ? withEvents(given) : given
    this.model = model
    this.known = given.functions
    this.ignoresInput = model.functions.map(f => model.withoutArgument?.includes(f) === true)
    this.ignoresOutput = model.functions.map(f => model.results?.[f]?.isIgnored === true)
    this.independent = independent
    this.partition = model.partition?.bind(model)
    this.isSplit = independent || this.partition !== undefined
    this.refuses = model.refuses
    this.encoding = model.encoding?.()
    this.codes = this.encoding?.codes ?? new ValueCodes()
    model.functions.forEach((f, code) => this.functions.set(f, code))
    if (model.functions.length > 255) throw new TrialError('usage', `Model ${model.name} has more than 255 functions.`)
  }

  /**
   * Calls and completions share this method and `record`. The JavaScript engine compiles a function after some hundred
   * calls, so it compiles these two sooner than one for each type of event, and with less work.
   * @param client only for a model that uses events
   */
  add(operation: Operation, client?: string): void {
    const { process, type } = operation
    if (process === 'nemesis') return
    const open = this.open[process] ?? NO_ROW
    if (type === 'invoke') {
      const f = this.functions.get(operation.f)
      if (open !== NO_ROW || f === undefined) throw this.misplaced(operation, open)
      const key = this.isSplit ? this.keyOf(operation) : null
      const value = this.independent ? this.tuple(operation)[1] : operation.value
      const refusal = this.refuses?.({ f: operation.f, value })
      if (refusal !== undefined) throw refused(operation, refusal, value)
      const row = (this.open[process] = this.count)
      this.record(operation, row, client === undefined ? value : [client, value], f, key)
    } else {
      if (open === NO_ROW || this.model.functions[this.f[open]!] !== operation.f) throw this.misplaced(operation, open)
      this.open[process] = NO_ROW
      const hasResult = type === 'ok' && !this.ignoresOutput[this.f[open]!]
      this.record(operation, open, !hasResult ? null : this.independent ? this.tuple(operation)[1] : operation.value)
    }
  }

  /** Adds one of `ModelEvents`. With `ok` it happens at once, and with `info` at any later time, or never. */
  addEvent(index: number, key: Json, { f, value, client }: Call, type: 'ok' | 'info'): void {
    const row = this.count
    const call = { index, process: EVENT_PROCESS, type: 'invoke' } as const
    this.record(call, row, [client ?? null, value], this.functions.get(f)!, key)
    if (type === 'ok') this.record({ ...call, type }, row, null)
  }

  keyOf(invocation: Operation): Json {
    if (this.independent) return this.tuple(invocation)[0]
    return this.partition === undefined ? null : this.partition({ f: invocation.f, value: invocation.value })
  }

  callOf(row: number): Call {
    const f = this.model.functions[this.f[row]!]!
    const code = this.input[row]!
    const input = this.encoding === undefined ? this.codes.value(code) : this.encoding.inputValue(this.f[row]!, code)
    if (!this.hasClients) return { f, value: input }
    const [client, value] = input as readonly [string | null, Json]
    return { f, value, ...(client !== null && { client }) }
  }

  outputOf(row: number): Output {
    const code = this.output[row]!
    if (code === UNKNOWN) return undefined
    return this.encoding === undefined
      ? this.codes.value(code)
      : this.encoding.outputValue(this.f[row]!, this.input[row]!, code)
  }

  /** `index` of the invocation. */
  indexOf(row: number): number {
    return this.indices.at(this.calls[row]!)
  }

  processOf(row: number): number {
    const process = this.process[row]!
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
    for (const name of ['input', 'output', 'calls', 'returns', 'process'] as const) {
      const column = this[name]
      spread(column, place, free)
      this[name] = free
      free = column
    }
    const moved = new Uint8Array(free.buffer, 0, this.count)
    spread(this.f, place, moved)
    this.f.set(moved)
    this.spare.push(place, free)
    return starts
  }

  /** With one key, the rows keep their order, so they can move up in place. */
  private closeGaps(): void {
    const { f, input, output, calls, returns, process, returned, count } = this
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

  /** Stores an event with its argument or result. Only a call, which begins the next row, needs `f` and `key`. */
  private record(event: RecordedEvent, row: number, value: Json, f = 0, key: Json = null): void {
    const { type } = event
    const at = this.events++
    if (type === 'invoke') {
      const { index } = event
      const process = event.process as number
      if (this.count++ === this.calls.length) this.grow()
      this.indices.add(at, index)
      if (index > this.largestIndex) this.largestIndex = index
      this.f[row] = f
      if (this.isSplit) this.key.set(row, this.keys.code(key))
      this.input[row] = this.ignoresInput[f] ? 0 : (this.encoding?.input(f, value) ?? this.codes.code(value))
      this.output[row] = UNKNOWN
      this.calls[row] = at
      this.returns[row] = NEVER
      this.process[row] = process >= 0 && process <= 0x7fffffff ? process : -this.oddProcesses.push(process)
    } else if (type === 'ok') {
      this.output[row] = this.encoding?.output(this.f[row]!, this.input[row]!, value) ?? this.codes.code(value)
      this.returns[row] = at
      if (this.returnedCount === this.returned.length) this.returned = grown(this.returned)
      this.returned[this.returnedCount++] = row
    } else if (type === 'fail') {
      this.returns[row] = DROPPED
      this.dropped++
    }
  }

  /** For an event that does not fit the model, or the row that its process has open. */
  private misplaced(operation: Operation, open: number): TrialError {
    const { process, type, f } = operation
    if (type === 'invoke')
      return open === NO_ROW
        ? wrong(operation, `the model ${this.model.name} has no operation '${f}'`, `It has: ${this.known.join(', ')}.`)
        : wrong(
            operation,
            `process ${process} invokes ${f} while its last operation is still open`,
            'A process runs one operation at a time.',
          )
    return open === NO_ROW
      ? wrong(
          operation,
          `process ${process} completes ${f} that it never invoked`,
          'Every ok, fail or info follows an invoke of the same process; after info, a process has no more operations.',
        )
      : wrong(operation, `process ${process} completes ${f}, but it had invoked ${this.model.functions[this.f[open]!]}`)
  }

  private tuple(operation: Operation): readonly [Json, Json] {
    const { value } = operation
    if (!Array.isArray(value) || value.length !== 2)
      throw wrong(operation, `${operation.f} has no [key value] tuple`, TUPLES_HINT)
    return value as unknown as readonly [Json, Json]
  }

  private grow(): void {
    this.f = grown(this.f)
    this.input = grown(this.input)
    this.output = grown(this.output)
    this.calls = grown(this.calls)
    this.returns = grown(this.returns)
    this.process = grown(this.process)
  }
}

function wrong(operation: Operation, what: string, hint?: string): TrialError {
  return new TrialError('input', `Operation ${operation.index}: ${what}.`, hint)
}

function refused(operation: Operation, refusal: string, value: Json): TrialError {
  return wrong(operation, `${operation.f} ${refusal}, not ${canonicalText(value).slice(0, 40)}`)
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

function spread<C extends Uint8Array | Int32Array>(column: C, place: Int32Array, into: C): void {
  for (let row = 0; row < place.length; row++) if (place[row] !== NOWHERE) into[place[row]!] = column[row]!
}
