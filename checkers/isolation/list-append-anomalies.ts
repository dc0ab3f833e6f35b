/**
 * Finds the anomalies of list-append histories that need no cycle: reads that contradict their own transaction, each
 * other, or the outcome of the writers. The definitions are in `catalogue/isolation.ts`.
 */
import type { Json } from '../../src/history/operation.ts'
import { show } from '../show.ts'
import type { IsolationReport } from './isolation-report.ts'
import { findInner, findLostUpdates, repeatingTransactions, shown, stepOf } from './list-append-inner.ts'
import { type AppendKey, commonPrefix, type ListAppendHistory, ODD } from './list-append-history.ts'
import { FAILED, OK } from './transaction-table.ts'

const NONE = -1
const NEVER = Number.MAX_SAFE_INTEGER

export function findListAppendAnomalies(history: ListAppendHistory, report: IsolationReport): void {
  const repeating = repeatingTransactions(history)
  findInner(history, repeating, report)
  findOrders(history, report)
  findReads(history, report)
  findDirtyUpdates(history, report)
  findLostUpdates(history, repeating, report)
}

function findOrders(history: ListAppendHistory, report: IsolationReport): void {
  for (const key of history.keys) {
    const odd = key.odd.find(({ version }) => version === NONE)
    // All reads of this key are prefixes of one list.
    if (odd === undefined && key.agreed >= key.longest.length) continue
    const order = key.elements
    const other = odd?.list ?? key.longest
    report.add('incompatible-order', () => {
      const place = commonPrefix(order, other)
      return {
        title:
          `Two reads of ${show(key.name)} cannot both be right: ${shown(order.slice(0, place + 1))} and ` +
          `${shown(other.slice(0, place + 1))}.`,
        evidence: { key: key.name, reads: [order.slice(0, 1_000), other.slice(0, 1_000)], differAt: place },
        steps: [
          stepOf(
            history,
            readerOf(history, key, order),
            `One transaction read ${shown(order)} from ${show(key.name)}.`,
          ),
          stepOf(history, readerOf(history, key, other), `Another read ${shown(other)}.`),
        ],
        contradiction:
          'A list only grows at its end, so the shorter of two reads is a prefix of the longer; however, these ' +
          `differ at position ${place}.`,
      }
    })
  }
}

/** The first transaction that read this list: `key.longest`, or one of `key.odd`, which are no prefixes of it. */
function readerOf(history: ListAppendHistory, key: AppendKey, list: readonly Json[]): number {
  const number = history.keys.indexOf(key)
  const code = list === key.longest ? list.length : ODD + key.odd.findIndex(odd => odd.list === list)
  let transaction = 0
  for (let micro = 0; micro < history.micros.length; micro++) {
    while (micro >= history.end(transaction)) transaction++
    if (history.microKeys.at(micro) === number && history.micros.at(micro) === code) return transaction
  }
  throw new Error(`no transaction read ${shown(list)}`)
}

/**
 * Of the order of one key, the first place of an element that must not be read; NEVER if there is none. `failed`: its
 * transaction failed. `garbage`: no transaction appended it. `twice`: the order contains it at another place, too.
 */
interface Flaws {
  readonly failed: number
  readonly garbage: number
  readonly twice: number
}

function flawsOf(history: ListAppendHistory): Flaws[] {
  return history.keys.map(({ order }) => {
    let failed = NEVER
    let garbage = NEVER
    let twice = NEVER
    for (let place = order.length - 1; place >= 0; place--) {
      const append = order[place]!
      if (append === NONE) garbage = place
      else {
        if (history.transactions.status(history.appendTransactions.at(append)) === FAILED) failed = place
        if (history.appendPlaces[append] !== place) twice = place
      }
    }
    return { failed, garbage, twice }
  })
}

/**
 * By append: 1 if its state was intermediate, because its transaction appended to the key again. In `micros`, append n
 * is -1 - n, and reads are not negative (ListAppendHistory).
 */
function intermediateAppends(history: ListAppendHistory): Uint8Array {
  const { transactions, keys, firstMicro, microKeys, micros } = history
  const intermediate = new Uint8Array(history.appendTransactions.length)
  /** By key: the last visited transaction with an append. Its later appends are visited first. */
  const appendedBy = new Int32Array(keys.length).fill(NONE)
  for (let transaction = 0; transaction < transactions.count; transaction++) {
    for (let micro = history.end(transaction) - 1; micro >= firstMicro.at(transaction); micro--) {
      if (micros.at(micro) >= 0) continue
      const key = microKeys.at(micro)
      if (appendedBy[key] === transaction) intermediate[-1 - micros.at(micro)] = 1
      appendedBy[key] = transaction
    }
  }
  return intermediate
}

function findReads(history: ListAppendHistory, report: IsolationReport): void {
  const { transactions, keys } = history
  const flaws = flawsOf(history)
  const intermediate = intermediateAppends(history)
  for (let reader = 0; reader < transactions.count; reader++) {
    if (transactions.status(reader) !== OK) continue
    const end = history.end(reader)
    for (let micro = history.firstMicro.at(reader); micro < end; micro++) {
      if (history.micros.at(micro) < 0) continue
      const number = history.microKeys.at(micro)
      const key = keys[number]!
      const version = history.version(micro)
      if (version === NONE) {
        findOddRead(history, intermediate, report, reader, micro)
        continue
      }
      // The read returned the first `version` elements of the order, and so every flaw at a lower place.
      const { failed, garbage, twice } = flaws[number]!
      if (version > failed) addAborted(history, report, reader, micro, key.order[failed]!)
      if (version > garbage) addGarbage(history, report, reader, micro, garbage)
      if (version > twice) addTwice(history, report, reader, micro, history.appendValues.at(key.order[twice]!))
      if (version > 0 && isIntermediate(key.order[version - 1]!, intermediate))
        checkIntermediate(history, report, reader, micro, key.order[version - 1]!)
    }
  }
}

/** Checks a read that does not fit the order of its key, by its own elements. */
function findOddRead(
  history: ListAppendHistory,
  intermediate: Uint8Array,
  report: IsolationReport,
  reader: number,
  micro: number,
): void {
  const key = history.keys[history.microKeys.at(micro)]!
  const list = history.readList(micro)
  const appends = list.map(value => key.index.get(value))
  const failed = appends.find(
    append => append !== NONE && history.transactions.status(history.appendTransactions.at(append)) === FAILED,
  )
  if (failed !== undefined) addAborted(history, report, reader, micro, failed)
  const garbage = appends.indexOf(NONE)
  if (garbage !== -1) addGarbage(history, report, reader, micro, garbage)
  const seen = new Set<number>()
  const twice = appends.find(append => append !== NONE && (seen.has(append) || !seen.add(append)))
  if (twice !== undefined) addTwice(history, report, reader, micro, history.appendValues.at(twice))
  const last = appends.at(-1) ?? NONE
  if (isIntermediate(last, intermediate)) checkIntermediate(history, report, reader, micro, last)
}

function reading(history: ListAppendHistory, reader: number, micro: number) {
  const name = show(history.keys[history.microKeys.at(micro)]!.name)
  const list = history.readList(micro)
  return {
    name,
    list,
    step: stepOf(
      history,
      reader,
      `A transaction of process ${history.transactions.process(reader)} reads ${shown(list)} from ${name}.`,
    ),
    operation: history.transactions.completed(reader).index,
  }
}

function addAborted(
  history: ListAppendHistory,
  report: IsolationReport,
  reader: number,
  micro: number,
  append: number,
): void {
  report.add('G1a', () => {
    const { name, list, step: read, operation } = reading(history, reader, micro)
    const writer = history.appendTransactions.at(append)
    const value = history.appendValues.at(append)
    return {
      title: `${show(value)} was read from ${name}, but the transaction that appended it had failed.`,
      evidence: {
        key: history.keys[history.microKeys.at(micro)]!.name,
        value,
        read: list.slice(0, 1_000),
        reader: operation,
        writer: history.transactions.completed(writer).index,
      },
      steps: [stepOf(history, writer, `A transaction appends ${show(value)} to ${name}, and fails.`), read].sort(
        (a, b) => a.operation! - b.operation!,
      ),
      contradiction:
        `The transaction that appended ${show(value)} had no effect, because it failed; however, another read ` +
        `${shown(list)}.`,
    }
  })
}

function addGarbage(
  history: ListAppendHistory,
  report: IsolationReport,
  reader: number,
  micro: number,
  place: number,
): void {
  report.add('garbage-read', () => {
    const { name, list, step: read, operation } = reading(history, reader, micro)
    const value = list[place] ?? null
    return {
      title: `${show(value)} was read from ${name}, but no transaction appended it.`,
      evidence: {
        key: history.keys[history.microKeys.at(micro)]!.name,
        value,
        read: list.slice(0, 1_000),
        reader: operation,
      },
      steps: [read],
      contradiction:
        `Every element of ${name} was appended by some transaction; however, a read found ${show(value)}, which no ` +
        'transaction appended.',
    }
  })
}

function addTwice(
  history: ListAppendHistory,
  report: IsolationReport,
  reader: number,
  micro: number,
  value: Json,
): void {
  report.add('duplicate-elements', () => {
    const { name, list, step: read, operation } = reading(history, reader, micro)
    return {
      title: `${show(value)} is in ${name} twice, but was appended once.`,
      evidence: {
        key: history.keys[history.microKeys.at(micro)]!.name,
        value,
        read: list.slice(0, 1_000),
        reader: operation,
      },
      steps: [read],
      contradiction: `${show(value)} was appended to ${name} once; however, a read found it there twice.`,
    }
  })
}

function isIntermediate(append: number, intermediate: Uint8Array): boolean {
  return append !== NONE && intermediate[append] === 1
}

/** Reports that `reader` read an intermediate state of another transaction; its own it may read. */
function checkIntermediate(
  history: ListAppendHistory,
  report: IsolationReport,
  reader: number,
  micro: number,
  append: number,
): void {
  const writer = history.appendTransactions.at(append)
  if (writer === reader) return
  report.add('G1b', () => {
    const { name, list, step: read, operation } = reading(history, reader, micro)
    const value = history.appendValues.at(append)
    return {
      title: `A read of ${name} ends with ${show(value)}, in the middle of the transaction that appended it.`,
      evidence: {
        key: history.keys[history.microKeys.at(micro)]!.name,
        value,
        read: list.slice(0, 1_000),
        reader: operation,
        writer: history.transactions.completed(writer).index,
      },
      steps: [
        stepOf(
          history,
          writer,
          `A transaction appends ${show(value)} to ${name}, and then more: ${show(history.describe(writer))}.`,
        ),
        read,
      ].sort((a, b) => a.operation! - b.operation!),
      contradiction:
        `The appends of one transaction become visible together; however, a read saw ${show(value)} but not the ` +
        `later appends of the same transaction to ${name}.`,
    }
  })
}

/**
 * Finds a committed append that follows a failed append, without another committed append between them. The committed
 * append depends on an element that never existed.
 */
function findDirtyUpdates(history: ListAppendHistory, report: IsolationReport): void {
  const { transactions } = history
  for (const { order, name } of history.keys) {
    let failed = NONE
    for (const append of order) {
      if (append === NONE) continue
      const status = transactions.status(history.appendTransactions.at(append))
      if (status === FAILED) failed = append
      if (status !== OK || failed === NONE) continue
      const first = failed
      const second = append
      failed = NONE
      report.add('dirty-update', () => {
        const [one, other] = [first, second].map(each => history.appendTransactions.at(each)) as [number, number]
        const value = history.appendValues.at(first)
        const next = history.appendValues.at(second)
        return {
          title:
            `A committed transaction appended ${show(next)} to ${show(name)} after ${show(value)}, whose ` +
            'transaction had failed.',
          evidence: {
            key: name,
            values: [value, next],
            transactions: [transactions.completed(one).index, transactions.completed(other).index],
          },
          steps: [
            stepOf(history, one, `A transaction appends ${show(value)} to ${show(name)}, and fails.`),
            stepOf(history, other, `Another appends ${show(next)}, and commits.`),
          ].sort((a, b) => a.operation! - b.operation!),
          contradiction:
            `${show(value)} never was in ${show(name)}, because its transaction failed; however, the committed ` +
            `${show(next)} follows it there.`,
        }
      })
    }
  }
}
