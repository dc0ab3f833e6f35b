/**
 * A history of transactions over registers as columns, filled operation by operation. Every value of a key is a
 * version: the initial value, the written values, and values that were only read. Writes are unique, so the value of a
 * read identifies its writer.
 *
 * For each key, two accesses of a transaction matter to others: its first read, if no own write precedes it, and its
 * last write. Only reads of `ok` transactions count.
 */
import { TrialError } from '../../src/base/trial-error.ts'
import type { Json, Operation } from '../../src/history/operation.ts'
import { isSame } from '../identity.ts'
import { IntList } from './int-list.ts'
import { OK, TransactionTable } from './transaction-table.ts'
import { ValueIndex } from '../value-index.ts'

const NONE = -1

class RegisterKey {
  readonly name: Json
  readonly versions = new ValueIndex()
  /** The initial version; -1: not read. It is nil, or a value that no transaction wrote (`register-beginnings.ts`). */
  initial = NONE

  constructor(name: Json) {
    this.name = name
  }
}

export class RegisterHistory {
  readonly transactions = new TransactionTable()
  readonly keys: RegisterKey[] = []
  /** By version: the number of its key. */
  readonly versionKeys = new IntList()
  /** By version: the transaction that wrote it; -1: none. */
  readonly writers = new IntList()
  /** By version: 1 if its own transaction overwrote it. */
  readonly intermediate = new IntList()
  /** By version. */
  readonly values: Json[] = []
  /** A value that was written twice to one key: the history cannot be checked. */
  repeated: { readonly key: Json; readonly value: Json } | undefined = undefined
  /** First micro-operation of each transaction. */
  private readonly firstMicro = new IntList()
  /** By micro-operation: the number of its key, and 1 for a write or 0 for a read. */
  private readonly microKeys = new IntList()
  private readonly microWrites = new IntList()
  /** The version that was written or read; -1: a read without a known result. */
  private readonly microVersions = new IntList()
  private readonly keyIndex = new ValueIndex()

  take(operation: Operation): void {
    if (operation.process === 'nemesis') return
    if (operation.type === 'invoke') {
      if (operation.f === 'txn' || hasOnlyReadsAndWrites(operation.value)) this.invoke(operation)
      return
    }
    const transaction = this.transactions.complete(operation)
    if (transaction !== NONE && operation.type === 'ok') this.complete(operation, transaction)
  }

  /** The micro-operations of a transaction are numbered from `first` to before `end`. */
  first(transaction: number): number {
    return this.firstMicro.at(transaction)
  }

  end(transaction: number): number {
    return transaction + 1 < this.firstMicro.length ? this.firstMicro.at(transaction + 1) : this.microKeys.length
  }

  key(micro: number): number {
    return this.microKeys.at(micro)
  }

  isWrite(micro: number): boolean {
    return this.microWrites.at(micro) === 1
  }

  version(micro: number): number {
    return this.microVersions.at(micro)
  }

  isInitial(version: number): boolean {
    return this.keys[this.versionKeys.at(version)]!.initial === version
  }

  /** True for the first read of a key, if no write of the transaction precedes it. */
  isOuterRead(transaction: number, micro: number): boolean {
    if (this.isWrite(micro) || this.version(micro) === NONE) return false
    for (let earlier = this.first(transaction); earlier < micro; earlier++)
      if (this.key(earlier) === this.key(micro)) return false
    return true
  }

  /** True for the last write of a key in its transaction. */
  isOuterWrite(micro: number): boolean {
    return this.isWrite(micro) && this.intermediate.at(this.version(micro)) === 0
  }

  describe(transaction: number): Json {
    const micros: Json[] = []
    for (let micro = this.first(transaction); micro < this.end(transaction) && micros.length < 64; micro++) {
      const version = this.version(micro)
      micros.push([
        this.isWrite(micro) ? 'w' : 'r',
        this.keys[this.key(micro)]!.name,
        version === NONE ? null : this.values[version]!,
      ])
    }
    return micros
  }

  private invoke(operation: Operation): void {
    const micros = microsOf(operation)
    const transaction = this.transactions.invoke(operation)
    const first = this.microKeys.length
    this.firstMicro.push(first)
    for (let i = 0; i < micros.length; i++) {
      const [f, name, value] = micros[i]!
      const key = this.keyOf(name)
      let version = NONE
      if (f === 'w') {
        version = this.versionOf(key, value)
        if (this.writers.at(version) !== NONE) this.repeated ??= { key: name, value }
        this.writers.set(version, transaction)
        for (let earlier = first; earlier < this.microKeys.length; earlier++) {
          if (this.microKeys.at(earlier) === key && this.microWrites.at(earlier) === 1)
            this.intermediate.set(this.microVersions.at(earlier), 1)
        }
      }
      this.microKeys.push(key)
      this.microWrites.push(f === 'w' ? 1 : 0)
      this.microVersions.push(version)
    }
  }

  private complete(operation: Operation, transaction: number): void {
    const micros = microsOf(operation)
    const first = this.first(transaction)
    if (micros.length !== this.end(transaction) - first) throw mismatch(operation)
    for (let i = 0; i < micros.length; i++) {
      const [f, name, value] = micros[i]!
      const micro = first + i
      const key = this.key(micro)
      if (!isSame(this.keys[key]!.name, name) || (f === 'w') !== this.isWrite(micro)) throw mismatch(operation)
      if (f === 'r') this.microVersions.set(micro, this.versionOf(key, value ?? null))
      else if (!isSame(this.values[this.version(micro)]!, value)) throw mismatch(operation)
    }
  }

  private keyOf(name: Json): number {
    const existing = this.keyIndex.get(name)
    if (existing !== NONE) return existing
    const key = this.keys.length
    this.keys.push(new RegisterKey(name))
    this.keyIndex.set(name, key)
    return key
  }

  private versionOf(number: number, value: Json): number {
    const key = this.keys[number]!
    const existing = value === null ? key.initial : key.versions.get(value)
    if (existing !== NONE) return existing
    const version = this.versionKeys.push(number)
    this.writers.push(NONE)
    this.intermediate.push(0)
    this.values.push(value)
    if (value === null) key.initial = version
    else key.versions.set(value, version)
    return version
  }
}

type Micro = readonly [f: string, key: Json, value: Json]

/** True if the operation is a transaction with at least one micro-operation. */
export function isTransaction({ f, value }: Operation): boolean {
  return Array.isArray(value) && value.length > 0 && (f === 'txn' || hasOnlyReadsAndWrites(value))
}

/** True if every micro-operation is a write or a read: then the operation is a transaction, whatever its `f`. */
function hasOnlyReadsAndWrites(value: Json): boolean {
  return (
    Array.isArray(value) &&
    value.length > 0 &&
    (value as readonly Json[]).every(micro => Array.isArray(micro) && (micro[0] === 'w' || micro[0] === 'r'))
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
    if (f !== 'w' && f !== 'r')
      throw malformed(operation, `the micro-operation ${JSON.stringify(f)?.slice(0, 40)} is unknown`)
    if (micro[1] === null || micro[1] === undefined || (f === 'w' && (micro[2] === null || micro[2] === undefined)))
      throw malformed(operation, 'a key is missing, or nil is written')
  }
  return value as unknown as readonly Micro[]
}

function malformed({ index }: Operation, why: string): TrialError {
  return new TrialError(
    'input',
    `operation ${index} is not a transaction over registers: ${why}.`,
    'Transactions are lists of ["w", key, value] and ["r", key, value].',
  )
}

function mismatch({ index }: Operation): TrialError {
  return new TrialError(
    'input',
    `operation ${index} completes a different transaction than its process invoked.`,
    'A completion repeats the invoked micro-operations and adds the results of reads.',
  )
}

/**
 * By key: the first version of the transaction that matters to others, and the last. Used to order whole transactions.
 */
export function outerVersions(
  history: RegisterHistory,
  transaction: number,
): Map<number, { first: number; last: number }> {
  const met = new Map<number, { first: number; last: number }>()
  const reads = history.transactions.status(transaction) === OK
  for (let micro = history.first(transaction); micro < history.end(transaction); micro++) {
    if (history.isWrite(micro) ? !history.isOuterWrite(micro) : !reads || !history.isOuterRead(transaction, micro))
      continue
    const version = history.version(micro)
    const existing = met.get(history.key(micro))
    if (existing === undefined) met.set(history.key(micro), { first: version, last: version })
    else existing.last = version
  }
  return met
}
