/**
 * Tests that the checker finds and names a single wrong read in the middle of a long valid list-append history, and
 * that it accepts the near miss.
 */
// @module-tag guard
import { describe, expect, it } from 'vitest'
import { listAppendHistory } from '../../../bench/checkers/transaction-histories.ts'
import type { Json, Operation } from '../../../src/history/operation.ts'
import { listOperations } from './transaction-fixture.ts'

type Micro = readonly ['append' | 'r', string, Json]
type Transaction = readonly [outcome: 'ok' | 'fail' | 'info', ...micros: readonly Micro[]]

const a = (key: string, element: number): Micro => ['append', key, element]
const r = (key: string, ...elements: readonly number[]): Micro => ['r', key, elements]
const writes: Transaction = ['ok', a('x', 1), a('x', 2)]

/** Transactions one after another, each with its own client. */
const PLANTS: {
  readonly [anomaly: string]: { readonly shows: readonly Transaction[]; readonly nearMiss: readonly Transaction[] }
} = {
  G1a: {
    shows: [
      ['fail', a('x', 1)],
      ['ok', r('x', 1)],
    ],
    nearMiss: [
      ['info', a('x', 1)],
      ['ok', r('x', 1)],
    ],
  },
  G1b: { shows: [writes, ['ok', r('x', 1)]], nearMiss: [writes, ['ok', r('x', 1, 2)]] },
  'garbage-read': {
    shows: [writes, ['ok', r('x', 1, 2, 9)]],
    nearMiss: [writes, ['info', a('x', 9)], ['ok', r('x', 1, 2, 9)]],
  },
  'duplicate-elements': {
    shows: [
      ['ok', a('x', 1)],
      ['ok', r('x', 1, 1)],
    ],
    nearMiss: [
      ['ok', a('x', 1)],
      ['ok', r('x', 1), r('x', 1)],
    ],
  },
  'incompatible-order': {
    shows: [writes, ['ok', r('x', 1, 2)], ['ok', r('x', 2, 1)]],
    nearMiss: [writes, ['ok', r('x', 1, 2)], ['ok', r('x', 1, 2)]],
  },
  internal: { shows: [['ok', a('x', 1), r('x')]], nearMiss: [['ok', r('x'), a('x', 1), r('x', 1)]] },
  'dirty-update': {
    shows: [
      ['fail', a('x', 1)],
      ['ok', a('x', 2)],
      ['ok', r('x', 1, 2)],
    ],
    nearMiss: [
      ['info', a('x', 1)],
      ['ok', a('x', 2)],
      ['ok', r('x', 1, 2)],
    ],
  },
  'lost-update': {
    shows: [
      ['ok', r('x'), a('x', 1)],
      ['ok', r('x'), a('x', 2)],
    ],
    nearMiss: [
      ['ok', r('x'), a('x', 1)],
      ['ok', r('x', 1), a('x', 2)],
    ],
  },
}

function planted(transactions: readonly Transaction[]): Operation[] {
  const operations = [...listAppendHistory({ transactions: 20_000, clients: 20, length: 4, elements: 64 })]
  const plant = transactions.flatMap(([outcome, ...micros], i): Operation[] => {
    const event = { index: 0, time: 0, process: 1_000 + i, f: 'txn' }
    return [
      { ...event, type: 'invoke', value: micros.map(([f, key, value]): Json => [f, key, f === 'r' ? null : value]) },
      { ...event, type: outcome, value: micros },
    ]
  })
  operations.splice(operations.length >> 1, 0, ...plant)
  return operations.map((operation, index) => ({ ...operation, index, time: index * 1_000 }))
}

describe('in a history of 20 000 transactions', () => {
  it.each(Object.entries(PLANTS))('%s is found, and its near miss is not', (anomaly, { shows, nearMiss }) => {
    expect(listOperations(planted(shows)).counts).toHaveProperty(anomaly, 1)
    expect(listOperations(planted(nearMiss)).counts).toEqual({})
  })
})
