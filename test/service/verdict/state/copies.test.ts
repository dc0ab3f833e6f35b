/** Tests when the records of one step are copies or several results, and which columns of a batch are totals. */
import { expect, it } from 'vitest'
import type { Sink } from '../../../../src/service/definition/sinks.ts'
import type { SideEffect } from '../../../../src/service/side-effects.ts'
import { whyNotCopies } from '../../../../src/service/verdict/acceptance/record-copies.ts'
import type { StateRow } from '../../../../src/service/verdict/observation/rows.ts'
import { wrongTotals } from '../../../../src/service/verdict/state/batch-contents.ts'
import { type Model, outcomeOf, upTo } from '../model-service.ts'

const recordOf = (key: string, value: string): SideEffect => ({
  sink: 'topic prices',
  text: value,
  fields: { key, value },
  replaces: key,
})

it.each([
  ['another key', 'b', undefined],
  ['its key', 'a', expect.stringContaining('compaction keeps the stale value')],
])('a copy is checked against a newer record of %s', (_, key, why) => {
  const copy = recordOf('a', 'old')
  const sink = { kind: 'topic', ignore: [] } as unknown as Sink
  const effects = [copy, recordOf(key, 'new'), copy]
  expect(whyNotCopies({ effects: [copy, copy], expected: 1 }, sink, { effects })).toEqual(why)
})

it('a second record with another key is a result only if each step that is equal but for its key sends one', async () => {
  const customerOf = (n: number): string => `customer-${'abcdefghijkl'[n]}`
  const modelOf = (sendsTwo: (n: number) => boolean): Model => ({
    value: n => JSON.stringify({ customer: customerOf(n) }),
    origin: n => ({ key: customerOf(n) }) as never,
    handle({ id, n }, world) {
      for (const key of sendsTwo(n) ? ['debit', 'credit'] : ['debit']) world.send('entries', { id }, key)
    },
  })
  const outcomes = [() => true, (n: number) => n === 3].map(sendsTwo => outcomeOf(modelOf(sendsTwo), upTo(6)))
  expect(await Promise.all(outcomes)).toEqual(['valid', 'handled-twice'])
})

it.each([
  ['a wrong sum is found', { sum: '13', retries: '0' }, 1],
  ['a column that is always zero without faults is no total', { sum: '12', retries: '1' }, 0],
])('in a batch, %s', (_, cells, differences) => {
  const rowOf = (ids: number[], values: Record<string, string>): StateRow =>
    ({ ids, cells: new Map(Object.entries(values)), source: { sink: 'topic batches', text: '' } }) as StateRow
  const serial = [rowOf([1], { sum: '5', retries: '0' }), rowOf([2], { sum: '7', retries: '0' })]
  const atOnce = [rowOf([1, 2], { sum: '12', retries: '0' })]
  expect(wrongTotals([serial, atOnce], [serial, [rowOf([1, 2], cells)]], [])).toHaveLength(differences)
})
