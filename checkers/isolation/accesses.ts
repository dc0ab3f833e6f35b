/**
 * What committed transactions read and wrote, in one form for registers and lists: the input of the search for an
 * order of versions. A transaction of unknown outcome counts only if one of its writes was read. Otherwise it is taken
 * to have failed, which can only remove constraints.
 */
import type { Json } from '../../src/history/operation.ts'
import type { DependencyGraph } from './dependency-graph.ts'
import type { ListAppendHistory } from './list-append-history.ts'
import type { RegisterHistory } from './register-history.ts'
import { FAILED, OK, type TransactionTable } from './transaction-table.ts'

/** The writer of an initial version. */
export const NOBODY = -1
const NONE = -1

/** The state in which one transaction left a key. */
export interface Version {
  readonly key: Key
  readonly writer: number
  /** Of a list: its last element. */
  value: Json
  /** Other transactions that read it. */
  readonly readers: number[]
  /** Of a list that was read: the version that it extends. A reader sees that one's writer, too. */
  readonly extended: Version | undefined
}

export class Key {
  readonly name: Json
  readonly initial: Version
  /** Without the initial version. Searches sort this list in place. */
  readonly versions: Version[] = []

  constructor(name: Json, initial: Json) {
    this.name = name
    this.initial = { key: this, writer: NOBODY, value: initial, readers: [], extended: undefined }
  }
}

export class Accesses {
  readonly transactions: TransactionTable
  readonly keys: Key[] = []
  /** By transaction: the versions of others that it read, in the order of its reads. */
  readonly reads: Version[][]
  readonly writes: Version[][]
  /** Pairs of versions whose order is known, and why. */
  readonly known: (readonly [before: Version, after: Version])[] = []
  readonly knownBecause: string
  readonly describe: (transaction: number) => Json

  constructor(history: RegisterHistory | ListAppendHistory, knownBecause: string) {
    this.transactions = history.transactions
    this.knownBecause = knownBecause
    this.describe = transaction => history.describe(transaction)
    this.reads = Array.from({ length: this.transactions.count }, () => [])
    this.writes = Array.from({ length: this.transactions.count }, () => [])
  }

  isCommitted(transaction: number): boolean {
    return this.transactions.status(transaction) === OK || this.writes[transaction]!.length > 0
  }

  write(writer: number, key: Key, value: Json, extended?: Version): Version {
    const version = { key, writer, value, readers: [], extended }
    key.versions.push(version)
    this.writes[writer]!.push(version)
    return version
  }

  /** Call in the order of transactions. */
  read(reader: number, version: Version): void {
    this.reads[reader]!.push(version)
    if (version.readers.at(-1) !== reader) version.readers.push(reader)
  }
}

/** `assumed`: the order of versions that follows from `--version-orders`. */
export function registerAccesses(history: RegisterHistory, assumed: DependencyGraph): Accesses {
  const accesses = new Accesses(history, 'the assumptions about version orders say so')
  const { transactions, values } = history
  const versions: (Version | undefined)[] = Array.from({ length: values.length })
  for (const { name, initial } of history.keys) {
    const key = new Key(name, initial === NONE ? null : values[initial]!)
    accesses.keys.push(key)
    if (initial !== NONE) versions[initial] = key.initial
  }
  const forEachRead = (take: (reader: number, version: number) => void): void => {
    for (let reader = 0; reader < transactions.count; reader++) {
      if (transactions.status(reader) !== OK) continue
      for (let micro = history.first(reader); micro < history.end(reader); micro++)
        if (!history.isWrite(micro)) take(reader, history.version(micro))
    }
  }
  const wasRead = new Uint8Array(transactions.count)
  forEachRead((_, version) => {
    if (history.writers.at(version) !== NONE) wasRead[history.writers.at(version)] = 1
  })
  for (let writer = 0; writer < transactions.count; writer++) {
    const status = transactions.status(writer)
    if (status === FAILED || (status !== OK && wasRead[writer] === 0)) continue
    for (let micro = history.first(writer); micro < history.end(writer); micro++) {
      if (!history.isOuterWrite(micro)) continue
      const number = history.version(micro)
      versions[number] = accesses.write(writer, accesses.keys[history.key(micro)]!, values[number]!)
    }
  }
  forEachRead((reader, number) => {
    const version = versions[number]
    if (version !== undefined && version.writer !== reader) accesses.read(reader, version)
  })
  versions.forEach((before, number) => {
    for (let at = assumed.offsets[number]!; at < assumed.offsets[number + 1]!; at++) {
      const after = versions[assumed.targets[at]!]
      if (before !== undefined && after !== undefined) accesses.known.push([before, after])
    }
  })
  return accesses
}

/** The history must be free of G0 and G1: then the appends of a transaction to a list follow each other. */
export function listAccesses(history: ListAppendHistory): Accesses {
  const accesses = new Accesses(history, 'the lists that were read show it')
  const { transactions, appendTransactions: writers, appendValues: values } = history
  const wasRead = new Uint8Array(transactions.count)
  for (const append of history.order) if (append !== NONE) wasRead[writers.at(append)] = 1
  /** By key and length of the list. */
  const states = history.keys.map(({ name, order, unread }) => {
    const key = new Key(name, null)
    accesses.keys.push(key)
    const byLength = [key.initial]
    const byWriter = new Map<number, Version>()
    const take = (append: number, isRead: boolean): Version => {
      const last = byLength.at(-1)!
      const writer = writers.at(append)
      let version = byWriter.get(writer)
      if (version === undefined) {
        version = accesses.write(writer, key, null, isRead ? last : undefined)
        byWriter.set(writer, version)
        if (last !== key.initial) accesses.known.push([last, version])
      }
      version.value = values.at(append)
      return version
    }
    for (const append of order) byLength.push(take(append, true))
    for (const append of unread)
      if (transactions.status(writers.at(append)) === OK || wasRead[writers.at(append)] === 1) take(append, false)
    return byLength
  })
  for (let reader = 0; reader < transactions.count; reader++) {
    if (transactions.status(reader) !== OK) continue
    for (let micro = history.firstMicro.at(reader); micro < history.end(reader); micro++) {
      if (history.micros.at(micro) < 0) continue
      const version = states[history.microKeys.at(micro)]![history.version(micro)]
      if (version !== undefined) accesses.read(reader, version.writer === reader ? version.extended! : version)
    }
  }
  return accesses
}
