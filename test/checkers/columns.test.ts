/** Tests that columns return the values stored in them, however many there are and in whatever order they arrive. */
import { describe, expect, it } from 'vitest'
import { EventIndices, grown, NarrowColumn, ValueColumn } from '../../checkers/columns.ts'
import { TransactionTable } from '../../checkers/isolation/transaction-table.ts'
import type { Json, Operation } from '../../src/history/operation.ts'

describe('columns', () => {
  it('grow alike, whatever their kind', () => {
    const bytes = new Uint8Array(32).fill(7)
    const numbers = new Float64Array(4 * 32).fill(0.5)
    expect(grown(numbers).length).toBe(4 * grown(bytes).length)
    expect([grown(bytes)[31], grown(bytes)[32], grown(numbers)[127]]).toEqual([7, 0, 0.5])
  })

  it('of values take anything, before and after integers', () => {
    for (const odd of [null, 'text', 0.5, 2 ** 40, [1], { a: 1 }] as Json[]) {
      const values: Json[] = [
        ...Array.from({ length: 1_000 }, (_, i) => i - 500),
        odd,
        ...Array.from({ length: 1_000 }, (_, i) => i),
      ]
      const column = new ValueColumn()
      expect(values.map(value => column.push(value))).toEqual(values.map((_, i) => i))
      expect(values.map((_, i) => column.at(i))).toEqual(values)
    }
  })

  it('of numbers are as wide as the widest needs, and keep what was there', () => {
    for (const [most, bytes] of [
      [255, 1],
      [256, 2],
      [65_535, 2],
      [65_536, 4],
      [-1, 4],
      [-0x7fffffff, 4],
    ] as const) {
      const column = new NarrowColumn()
      const numbers = Array.from({ length: 1_000 }, (_, i) => (i === 600 ? most : i % 200))
      numbers.forEach((number, place) => column.set(place, number))
      expect([column.data.BYTES_PER_ELEMENT, ...column.data.subarray(0, 1_000)], `${most}`).toEqual([bytes, ...numbers])
    }
  })

  it('of indices give each event its own, wherever faults lie between', () => {
    const indices = new EventIndices()
    const all = Array.from(
      { length: 5_000 },
      (_, event) => event + Math.floor(event / 7) + (event > 3_000 ? 10_000_000_000 : 0),
    )
    all.forEach((index, event) => indices.add(event, index))
    for (const step of [1, 611, 4_999])
      for (let i = 0; i < all.length; i++)
        if (indices.at((i * step) % 5_000) !== all[(i * step) % 5_000]) expect.fail(`${i * step}`)
  })

  it('of transactions keep every invocation and answer', () => {
    const table = new TransactionTable()
    const event = (index: number, type: Operation['type']): Operation => ({
      index,
      time: index * 10,
      process: 3,
      type,
      f: 'txn',
      value: [],
    })
    for (let i = 0; i < 70_000; i++) {
      table.invoke(event(2 * i, 'invoke'))
      table.complete(event(2 * i + 1, 'ok'))
    }
    for (let i = 0; i < 70_000; i++) {
      const invoked = table.invoked(i)
      const completed = table.completed(i)
      if (invoked.index !== 2 * i || invoked.time !== 20 * i || completed.index !== 2 * i + 1) expect.fail(`${i}`)
    }
  })
})
