/** Tests the sums of what the verdicts on a service cover, and of its warnings. */
import fc from 'fast-check'
import { expect, it } from 'vitest'
import { fits } from '../../../src/base/schema.ts'
import type { Note, SinkCounts } from '../../../checkers/contract.ts'
import type { SinkCoverage } from '../../../checkers/sinks.ts'
import { emptyTotals } from '../../../src/campaign/subjects/totals.ts'
import { totalsSchema } from '../../../src/campaign/fleet/result-schemas.ts'
import { addNotes, mergeNotes, noteTexts } from '../../../src/trial/users/notes.ts'
import { addSinkCounts, sinkLines } from '../../../src/trial/users/sink-counts.ts'
import { mergeCoverage } from '../../../src/trial/users/sink-coverage.ts'

const sink = 'table bills'
const ROWS: SinkCoverage = { sink, role: 'result', method: 'rows', compared: ['amount', 'at'], uncompared: [] }
const required = { place: sink, isRequired: true }
const TRIALS: SinkCounts[] = [
  { records: 10, places: [{ ...required, reached: 7, absent: { late: 1, 'dead-lettered': 2 } }], state: [ROWS] },
  {
    records: 20,
    places: [
      { ...required, reached: 15, absent: { 'dead-lettered': 5 } },
      { place: 'topic failed', reached: 5, isRequired: false, role: 'dead-letter' },
    ],
    state: [{ ...ROWS, compared: ['amount'], uncompared: [{ column: 'at', reason: 'varies' }] }],
  },
  { records: 4, places: [], state: [{ sink, role: 'result', reason: 'batched', compared: [], uncompared: [] }] },
  { records: 9, places: [{ ...required, reached: 9 }] },
]
const sum = (all: readonly SinkCounts[]): SinkCounts => all.reduce(addSinkCounts)
const orders = <T>(all: T[]) => fc.shuffledSubarray(all, { minLength: all.length })

it('keeps what any trial did not compare, in every order and grouping', () => {
  expect(sum(TRIALS)).toMatchObject({
    places: [{ reached: 31, absent: { late: 1, 'dead-lettered': 7 } }, { role: 'dead-letter' }],
    state: [{ reason: 'batched' }, { compared: ['amount', 'at'], uncompared: [{ column: 'at' }] }],
    uncomparedRecords: 9,
  })
  fc.assert(
    fc.property(orders(TRIALS), fc.integer({ min: 1, max: 3 }), (all, at) => {
      expect(addSinkCounts(sum(all.slice(0, at)), sum(all.slice(at)))).toEqual(sum(TRIALS))
    }),
  )
})

it('accounts for every record of a required sink', () => {
  expect(sinkLines(sum(TRIALS))[0]!.match(/\d+/g)!.map(Number)).toEqual([31, 43, 7, 1, 4])
})

it('calls a sink unchecked only if its values were not compared either', () => {
  const counts = { records: 3, places: [{ place: sink, reached: 0, isRequired: false }] }
  expect(sinkLines(counts).join()).toContain('nothing')
  expect(sinkLines({ ...counts, state: [ROWS] }).join()).not.toContain('nothing')
})

it('names the sinks in which a repeat can hide a loss', () => {
  const total = { ...ROWS, sink: 'table totals' }
  const state = mergeCoverage([ROWS, total, { ...total, canHideLoss: true }])
  expect(sinkLines({ records: 3, places: [], state }).at(-1)).toMatch(/: table totals$/)
})

it('keeps wide tables and many endpoints short', () => {
  const names = Array.from({ length: 200 }, (_, index) => `n${index}`)
  const state = names.map((name, index) => ({ ...ROWS, sink: `host ${name}`, compared: names.slice(index) }))
  const lines = sinkLines({ records: 1, places: [], state })
  expect(lines).toHaveLength(7)
  expect(Math.max(...lines.map(({ length }) => length))).toBeLessThan(100)
})

const errors = (name: string, amount: number): Note => ({ kind: 'error', sink: name, amount, text: name })
const NOTES = [[errors('a', 2), errors('a', 1)], [errors('a', 4), errors('b', 1)], [errors('a', 5)]].map(
  (notes, index) => addNotes([], notes, `s${index}`),
)

it('sums the errors of each place, in every order', () => {
  fc.assert(
    fc.property(orders(NOTES), all => {
      const merged = all.reduce((notes, more) => mergeNotes([...notes, ...more]))
      expect(merged).toMatchObject([
        { sink: 'a', amount: 12, trials: 3, seed: 's0' },
        { sink: 'b', amount: 1, trials: 1 },
      ])
      expect(noteTexts(merged)[0]).toMatch(/^a, 12 times/)
    }),
  )
})

it('accepts the sums from Redis, unless they are damaged', () => {
  const totals = { ...emptyTotals(), sideEffects: sum(TRIALS), notes: NOTES.flat() }
  expect(fits(totalsSchema, totals)).toBe(true)
  expect(fits(totalsSchema, { ...totals, sideEffects: { ...totals.sideEffects, state: [{ sink }] } })).toBe(false)
})
