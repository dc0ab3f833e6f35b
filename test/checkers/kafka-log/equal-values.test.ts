import { expect, it } from 'vitest'
import { HistoryBuilder, checkLog, summary } from '../history-fixture.ts'

const checked = (history: HistoryBuilder) => checkLog(history.operations, { hasEqualValues: true })

it('asks for unique values, or for the flag', () => {
  const { verdict, reason } = checkLog(new HistoryBuilder().sends('a a').drain('0:a 1:a').operations)
  expect([verdict, reason]).toEqual(['unknown', expect.stringContaining('--equal-values')])
})

it('finds a lost record among its equals', () => {
  expect(checked(new HistoryBuilder().sends('a a a').drain('0:a 1:a 2:a')).verdict).toBe('valid')
  const lost = checked(new HistoryBuilder().sends('a a a').drain('0:a 2:a'))
  expect(lost.findings.map(({ title }) => title)).toEqual(['Acknowledged record a #2 on orders-0 disappeared.'])
})

it('finds a duplicate among its equals', () => {
  const twice = checked(new HistoryBuilder().sends('a a').drain('0:a 1:a 2:a'))
  expect(summary(twice).bad).toEqual({ duplicate: 1 })
})

it('learns the partition of a send from its answer', () => {
  const history = new HistoryBuilder()
  for (const offset of [0, 1]) history.begin(1, 'a', undefined, 'orders').answer(1, offset, 'orders-0')
  expect(checked(history.drain('0:a 1:a')).verdict).toBe('valid')
})
