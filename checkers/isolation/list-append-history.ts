/**
 * A list-append history as columns, filled operation by operation: transactions, micro-operations, appends, and for
 * each key the longest list that was read. If a read is a prefix of that list, only its length is stored, so memory
 * depends on the number of elements, not on the size of all reads. Other reads ("odd") are stored whole.
 *
 * The order of a key's elements is the longest list of all; elements that were never read come after it. Only reads of
 * `ok` transactions count. (Elle also uses reads of transactions of unknown outcome.)
 */
import { TrialError } from '../../src/base/trial-error.ts'
import type { Json, Operation } from '../../src/history/operation.ts'
import { ValueColumn } from '../columns.ts'
import { isSame } from '../identity.ts'
import { IntList, SEVERAL } from './int-list.ts'
import { OK, TransactionTable } from './transaction-table.ts'
import { ValueIndex } from '../value-index.ts'

const NONE = -1

export interface OddRead {
  readonly list: readonly Json[]
  /** As returned by `version`. Valid only after `finish`. */
  version: number
}

const NOTHING = new Int32Array(0)

export class AppendKey {
  readonly name: Json
  /** By element: the number of its first append. */
  readonly index = new ValueIndex()
  /** The longest of the reads that are prefixes of each other. */
  longest: readonly Json[] = []
  readonly odd: OddRead[] = []
  /** Valid only after `finish`: the elements as numbers of appends (-1: never appended). */
  order: Int32Array = NOTHING
  /** Where `order` begins in the order of all keys. */
  first = 0
  /** Valid only after `finish`: the elements of `order` as values. */
  elements: readonly Json[] = []
  /** Valid only after `finish`: appends that no transaction read, without those of failed transactions. */
  readonly unread: number[] = []
  /** Length of the common prefix of `order` and `longest`. No limit while they are the same list. */
  agreed = Number.MAX_SAFE_INTEGER

  constructor(name: Json) {
    this.name = name
  }
}

export class ListAppendHistory {
  readonly transactions = new TransactionTable()
  readonly keys: AppendKey[] = []
  /** First micro-operation of each transaction. */
  readonly firstMicro = new IntList()
  /** By micro-operation: the number of its key. `SEVERAL` is only an initial capacity. */
  readonly microKeys = new IntList(SEVERAL)
  /** An append: -1 - its number. A read: the length of the list, or ODD plus the number of the odd read. */
  readonly micros = new IntList(SEVERAL)
  /** By append: its transaction. */
  readonly appendTransactions = new IntList()
  /** By append: its place in the key's order; -1: never read. Valid only after `finish`. */
  appendPlaces = new Int32Array(0)
  /** The orders of all keys, one after the other. Valid only after `finish`. */
  order = NOTHING
  readonly appendValues = new ValueColumn()
  /** If set, this value was appended twice to one key, and the history cannot be checked. */
  repeated: { readonly key: Json; readonly value: Json } | undefined = undefined
  private readonly keyIndex = new ValueIndex()

  take(operation: Operation): void {
    if (operation.process === 'nemesis') return
    if (operation.type === 'invoke') {
      if (operation.f === 'txn' || hasOnlyAppendsAndReads(operation.value)) this.invoke(operation)
      return
    }
    const transaction = this.transactions.complete(operation)
    if (transaction !== NONE && operation.type === 'ok') this.complete(operation, transaction)
  }

  /** The end of a transaction's micro-operations, exclusive. */
  end(transaction: number): number {
    return transaction + 1 < this.firstMicro.length ? this.firstMicro.at(transaction + 1) : this.micros.length
  }

  /** The list that a micro-operation read. */
  readList(micro: number): readonly Json[] {
    const key = this.keys[this.microKeys.at(micro)]!
    const length = this.micros.at(micro)
    return length < key.longest.length + 1 ? key.longest.slice(0, length) : key.odd[length - ODD]!.list
  }

  /** The first 64 micro-operations as recorded; of lists with more than 64 elements only the end. */
  describe(transaction: number): Json {
    const isCommitted = this.transactions.status(transaction) === OK
    const micros: Json[] = []
    for (let micro = this.firstMicro.at(transaction); micro < this.end(transaction) && micros.length < 64; micro++) {
      const key = this.keys[this.microKeys.at(micro)]!.name
      const code = this.micros.at(micro)
      if (code < 0) micros.push(['append', key, this.appendValues.at(-1 - code)])
      else if (!isCommitted) micros.push(['r', key, null])
      else {
        const list = this.readList(micro)
        micros.push(['r', key, list.length > 64 ? ['...', ...list.slice(-63)] : [...list]])
      }
    }
    return micros
  }

  /** The number of elements of the key's order that a read saw; -1 if the read does not fit the order. */
  version(micro: number): number {
    const length = this.micros.at(micro)
    const key = this.keys[this.microKeys.at(micro)]!
    if (length >= ODD) return key.odd[length - ODD]!.version
    return length > key.agreed ? NONE : length
  }

  private invoke(operation: Operation): void {
    const micros = microsOf(operation)
    const transaction = this.transactions.invoke(operation)
    this.firstMicro.push(this.micros.length)
    for (let i = 0; i < micros.length; i++) {
      const micro = micros[i]!
      const key = this.keyOf(micro[1])
      this.microKeys.push(key)
      if (micro[0] !== 'append') {
        this.micros.push(0)
        continue
      }
      const append = this.appendTransactions.push(transaction)
      this.appendValues.push(micro[2])
      const { index } = this.keys[key]!
      if (index.get(micro[2]) === NONE) index.set(micro[2], append)
      else this.repeated ??= { key: micro[1], value: micro[2] }
      this.micros.push(-1 - append)
    }
  }

  private complete(operation: Operation, transaction: number): void {
    const { value } = operation
    const first = this.firstMicro.at(transaction)
    if (!Array.isArray(value) || value.length !== this.end(transaction) - first) throw mismatch(operation)
    for (let i = 0; i < value.length; i++) {
      const micro = (value as readonly Json[])[i] as Micro
      const at = first + i
      const key = this.keys[this.microKeys.at(at)]!
      const code = this.micros.at(at)
      if (!Array.isArray(micro) || !isSame(key.name, micro[1]) || (micro[0] === 'append') !== code < 0)
        throw mismatch(operation)
      const given = micro[2]
      if (code < 0) {
        if (!isSame(this.appendValues.at(-1 - code), given)) throw mismatch(operation)
      } else if (given !== null && given !== undefined) {
        if (!Array.isArray(given)) throw malformed(operation, 'a read must return a list')
        this.micros.set(at, takeList(key, given as readonly Json[]))
      }
    }
  }

  private keyOf(name: Json): number {
    const existing = this.keyIndex.get(name)
    if (existing !== NONE) return existing
    const key = this.keys.length
    this.keys.push(new AppendKey(name))
    this.keyIndex.set(name, key)
    return key
  }

  /** Fixes the order of every key. Call once, after the last operation. */
  finish(): void {
    const places = (this.appendPlaces = new Int32Array(this.appendTransactions.length).fill(NONE))
    let elements = 0
    for (const key of this.keys) {
      let order = key.longest
      for (const { list } of key.odd) if (list.length > order.length) order = list
      if (order !== key.longest) key.agreed = commonPrefix(order, key.longest)
      for (const odd of key.odd) if (commonPrefix(order, odd.list) === odd.list.length) odd.version = odd.list.length
      key.elements = order
      elements += order.length
    }
    this.order = new Int32Array(elements)
    let first = 0
    for (const key of this.keys) {
      const { index, elements: order } = key
      key.first = first
      key.order = this.order.subarray(first, (first += order.length))
      for (let place = 0; place < order.length; place++) {
        const append = index.get(order[place]!)
        this.order[key.first + place] = append
        if (append !== NONE && places[append] === NONE) places[append] = place
      }
    }
    for (let micro = 0; micro < this.micros.length; micro++) {
      const append = -1 - this.micros.at(micro)
      if (append >= 0 && places[append] === NONE && this.transactions.status(this.appendTransactions.at(append)) <= OK)
        this.keys[this.microKeys.at(micro)]!.unread.push(append)
    }
  }
}

/** Added to the number of an odd read, to distinguish it from a length. */
export const ODD = 1 << 30

type Micro = readonly [f: string, key: Json, value: Json]

/** True if the operation is a transaction with at least one micro-operation. */
export function isTransaction({ f, value }: Operation): boolean {
  return Array.isArray(value) && value.length > 0 && (f === 'txn' || hasOnlyAppendsAndReads(value))
}

/** True if every micro-operation is an append or a read: then the operation is a transaction, whatever its `f`. */
function hasOnlyAppendsAndReads(value: Json): boolean {
  return (
    Array.isArray(value) &&
    value.length > 0 &&
    (value as readonly Json[]).every(micro => Array.isArray(micro) && (micro[0] === 'append' || micro[0] === 'r'))
  )
}

function microsOf(operation: Operation): readonly Micro[] {
  const { value } = operation
  if (!Array.isArray(value)) throw malformed(operation, 'its value is not a list of micro-operations')
  for (let i = 0; i < value.length; i++) {
    const micro = value[i] as readonly Json[]
    if (!Array.isArray(micro) || micro.length < 2 || micro.length > 3)
      throw malformed(operation, 'a micro-operation must be a list of two or three elements')
    const f = micro[0]
    const key = micro[1]
    const given = micro[2]
    if (f !== 'append' && f !== 'r')
      throw malformed(operation, `the micro-operation ${JSON.stringify(f)?.slice(0, 40)} is unknown`)
    if (key === null || key === undefined || (f === 'append' && (given === null || given === undefined)))
      throw malformed(operation, 'a key or an element is missing')
  }
  return value as unknown as readonly Micro[]
}

function malformed({ index }: Operation, why: string): TrialError {
  return new TrialError(
    'input',
    `operation ${index} is not a list-append transaction: ${why}.`,
    'Transactions are lists of ["append", key, element] and ["r", key, [element, ...]].',
  )
}

function mismatch({ index }: Operation): TrialError {
  return new TrialError(
    'input',
    `operation ${index} completes a different transaction than its process invoked.`,
    'A completion repeats the invoked micro-operations and adds the results of reads.',
  )
}

/** Stores a read, and returns its code for `micros`. */
function takeList(key: AppendKey, list: readonly Json[]): number {
  const { longest } = key
  const most = Math.min(list.length, longest.length)
  if (commonPrefix(list, longest) < most) {
    key.odd.push({ list, version: NONE })
    return ODD + key.odd.length - 1
  }
  if (list.length > longest.length) key.longest = list
  return list.length
}

/** The number of equal elements at the beginning of two lists. */
export function commonPrefix(a: readonly Json[], b: readonly Json[]): number {
  const most = Math.min(a.length, b.length)
  for (let i = 0; i < most; i++) {
    i = samePrefix(a, b, i, most)
    if (i < most && !isSame(a[i]!, b[i]!)) return i
  }
  return most
}

/**
 * The first place at which the elements are not identical. Calls no other function, so the engine checks the types of
 * the lists once, not at each element.
 */
function samePrefix(a: readonly Json[], b: readonly Json[], from: number, most: number): number {
  let i = from
  while (i < most && a[i] === b[i]) i++
  return i
}
