/**
 * Checks list-append transactions that access a key more than once: whether each agrees with itself (internal,
 * future-read), and whether two of them built on the same version (lost-update).
 *
 * A read that fits the key's order is just a number of elements, its `version`, so most checks only compare places in
 * that order. The version of a read that does not fit is NONE.
 *
 * `history.micros` is negative for an append, -1 - its number, and not negative for a read (ListAppendHistory#micros).
 */
import type { Json } from '../../src/history/operation.ts'
import type { ExplanationStep } from '../contract.ts'
import { isSame } from '../identity.ts'
import { show } from '../show.ts'
import type { IsolationReport } from './isolation-report.ts'
import type { ListAppendHistory } from './list-append-history.ts'

const NONE = -1

/** Transactions that are `ok` and accessed a key more than once, in the order of their completions. */
export function repeatingTransactions(history: ListAppendHistory): number[] {
  const { transactions, keys, firstMicro, microKeys } = history
  const repeating: number[] = []
  /** By key: the last transaction that accessed it. */
  const touchedBy = new Int32Array(keys.length).fill(NONE)
  const committed = transactions.committedByEvent()
  for (let event = 0; event < committed.length; event++) {
    const transaction = committed[event]!
    if (transaction === NONE) continue
    const end = history.end(transaction)
    for (let micro = firstMicro.at(transaction); micro < end; micro++) {
      const key = microKeys.at(micro)
      if (touchedBy[key] === transaction) {
        repeating.push(transaction)
        break
      }
      touchedBy[key] = transaction
    }
  }
  return repeating
}

export function findInner(history: ListAppendHistory, repeating: readonly number[], report: IsolationReport): void {
  for (const transaction of repeating) {
    const first = history.firstMicro.at(transaction)
    const end = history.end(transaction)
    let hasInternal = false
    let hasFutureRead = false
    for (let micro = first; micro < end; micro++) {
      const key = history.microKeys.at(micro)
      if (history.micros.at(micro) < 0) {
        const read = hasFutureRead ? NONE : readerBefore(history, first, micro)
        if (read === NONE) continue
        hasFutureRead = true
        const expected = [history.appendValues.at(-1 - history.micros.at(micro))]
        report.add('future-read', () =>
          describeInner(history, transaction, key, {
            read: history.readList(read),
            expected,
            why: 'it appended only afterwards',
          }),
        )
        continue
      }
      if (hasInternal || agrees(history, first, micro)) continue
      hasInternal = true
      report.add('internal', () =>
        describeInner(history, transaction, key, {
          read: history.readList(micro),
          expected: expectedAt(history, first, micro),
          why: 'its own earlier reads and appends give',
        }),
      )
    }
  }
}

/** An earlier read of the transaction that already contains the element which `micro` appends; -1: none. */
function readerBefore(history: ListAppendHistory, first: number, micro: number): number {
  const key = history.microKeys.at(micro)
  const append = -1 - history.micros.at(micro)
  const place = history.appendPlaces[append]!
  for (let earlier = first; earlier < micro; earlier++) {
    if (history.microKeys.at(earlier) !== key || history.micros.at(earlier) < 0) continue
    const version = history.version(earlier)
    if (
      version === NONE
        ? history.readList(earlier).some(element => isSame(element, history.appendValues.at(append)))
        : place !== NONE && version > place
    )
      return earlier
  }
  return NONE
}

/** What the transaction knew of the key at a read: its last read of the key, and its own appends since. */
function knownBefore(
  history: ListAppendHistory,
  first: number,
  micro: number,
): { readonly read: number; readonly appends: readonly number[] } {
  const key = history.microKeys.at(micro)
  const appends: number[] = []
  for (let earlier = micro - 1; earlier >= first; earlier--) {
    if (history.microKeys.at(earlier) !== key) continue
    const code = history.micros.at(earlier)
    if (code >= 0) return { read: earlier, appends: appends.reverse() }
    appends.push(-1 - code)
  }
  return { read: NONE, appends: appends.reverse() }
}

/** True if a read fits what the transaction knew of the key: its previous read, and its own appends since. */
function agrees(history: ListAppendHistory, first: number, micro: number): boolean {
  const key = history.microKeys.at(micro)
  const version = history.version(micro)
  const { order } = history.keys[key]!
  // Go back over the transaction's own appends, with which this read must end, to its previous read of the key.
  let read = NONE
  let before = version
  let ends = true
  for (let earlier = micro - 1; earlier >= first && read === NONE; earlier--) {
    if (history.microKeys.at(earlier) !== key) continue
    const code = history.micros.at(earlier)
    if (code >= 0) read = earlier
    else if (order[--before] !== -1 - code) ends = false
  }
  if (read === NONE && before === version) return true
  const knownVersion = read === NONE ? before : history.version(read)
  if (version !== NONE && knownVersion !== NONE) return ends && knownVersion === before
  const list = history.readList(micro)
  const expected = expectedAt(history, first, micro)
  const from = read === NONE ? list.length - expected.length : 0
  return (
    from >= 0 &&
    list.length - from === expected.length &&
    expected.every((element, i) => isSame(element, list[from + i]!))
  )
}

function expectedAt(history: ListAppendHistory, first: number, micro: number): Json[] {
  const { read, appends } = knownBefore(history, first, micro)
  return [...(read === NONE ? [] : history.readList(read)), ...appends.map(append => history.appendValues.at(append))]
}

/** A read that disagrees with the other micro-operations of its transaction. */
interface InnerContradiction {
  readonly read: readonly Json[]
  readonly expected: readonly Json[]
  /** Stands before the expected value in the sentences. */
  readonly why: string
}

function describeInner(
  history: ListAppendHistory,
  transaction: number,
  key: number,
  { read, expected, why }: InnerContradiction,
) {
  const name = show(history.keys[key]!.name)
  return {
    title: `One transaction read ${shown(read)} from ${name}, but ${why} ${shown(expected)}.`,
    evidence: {
      key: history.keys[key]!.name,
      read: read.slice(0, 1_000),
      expected: expected.slice(0, 1_000),
      operation: history.transactions.completed(transaction).index,
    },
    steps: [stepOf(history, transaction, `The transaction is ${show(history.describe(transaction))}.`)],
    contradiction:
      `A transaction sees all its earlier appends, and none of its later appends; however, it read ${shown(read)} ` +
      `where ${why} ${shown(expected)}.`,
  }
}

/** A list as text for a sentence. */
export function shown(list: readonly Json[]): string {
  return list.length <= 8
    ? `[${list.map(show).join(' ')}]`
    : `[${list.slice(0, 3).map(show).join(' ')} ... ${list.slice(-3).map(show).join(' ')}]`
}

export function stepOf(history: ListAppendHistory, transaction: number, text: string): ExplanationStep {
  return {
    text,
    operation: history.transactions.invoked(transaction).index,
    time: history.transactions.invoked(transaction).time,
  }
}

/** Finds transactions that read the same version at their first access to a key, and all appended to the key later. */
export function findLostUpdates(
  history: ListAppendHistory,
  repeating: readonly number[],
  report: IsolationReport,
): void {
  const { transactions, keys } = history
  const lost: { readonly key: number; readonly version: number; readonly updaters: number[] }[] = []
  /**
   * By key and version: 0 without an update, the number of the transaction plus one after one update, and -1 - the
   * place in `lost` after several updates.
   */
  const updated: (Int32Array | undefined)[] = []
  for (const transaction of repeating) {
    const first = history.firstMicro.at(transaction)
    const end = history.end(transaction)
    for (let micro = first; micro < end; micro++) {
      if (history.micros.at(micro) < 0) continue
      const version = history.version(micro)
      const key = history.microKeys.at(micro)
      // A lost update needs a read that is the first access of the key, and a later append to the same key.
      if (
        version === NONE ||
        touches(history, first, micro, key, false) ||
        !touches(history, micro + 1, end, key, true)
      )
        continue
      const versions = (updated[key] ??= new Int32Array(keys[key]!.order.length + 1))
      const before = versions[version]!
      if (before === 0) versions[version] = transaction + 1
      else if (before > 0) versions[version] = -lost.push({ key, version, updaters: [before - 1, transaction] })
      else lost[-1 - before]!.updaters.push(transaction)
    }
  }
  for (const { key, version, updaters } of lost) {
    const { name, order } = keys[key]!
    report.add('lost-update', () => {
      const value = version === 0 ? null : (history.appendValues.at(order[version - 1]!) ?? null)
      const state = value === null ? 'empty' : `ending with ${show(value)}`
      return {
        title: `${updaters.length} transactions read ${show(name)} ${state}, and each appended to it.`,
        evidence: {
          key: name,
          value,
          transactions: updaters.slice(0, 1_000).map(one => transactions.completed(one).index),
        },
        steps: updaters
          .slice(0, 8)
          .map(one =>
            stepOf(
              history,
              one,
              `A transaction reads ${show(name)} ${state} and appends: ${show(history.describe(one))}.`,
            ),
          ),
        contradiction:
          'The second of these transactions should have read the append of the first; however, all read ' +
          `${show(name)} ${state}.`,
      }
    })
  }
}

/** True if a micro-operation in this range accesses the key. With `appends` only appends count. */
function touches(history: ListAppendHistory, from: number, to: number, key: number, appends: boolean): boolean {
  for (let micro = from; micro < to; micro++)
    if (history.microKeys.at(micro) === key && (!appends || history.micros.at(micro) < 0)) return true
  return false
}
