/** Tests that a stored duration is not compared, even if all runs with the usual latency agree on it. */
import { expect, it } from 'vitest'
import { type Handler, outcomeOf, upTo } from '../model-service.ts'

const SLOW = [...upTo(5), [5, 'slow']] as const
const storing =
  (row: (isSlow: boolean, isWrong: boolean) => Record<string, number | string>): Handler =>
  ({ id, fault }, world) =>
    world.put('bills', { key: id, ...row(fault !== undefined, fault === 'wrong') })

it('accepts a number that grows when calls are slower', async () => {
  expect(await outcomeOf({ whenSlower: 'slow', handle: storing(isSlow => ({ took: isSlow ? 11 : 6 })) }, SLOW)).toBe(
    'valid',
  )
})

it('still compares the numbers beside it', async () => {
  const handle = storing((isSlow, isWrong) => ({ took: isSlow ? 11 : 6, cents: isWrong ? 10 : 5 }))
  expect(await outcomeOf({ whenSlower: 'slow', handle }, [...upTo(5), [5, 'wrong']])).toBe('wrong-state')
})

it.each<[string, Parameters<typeof storing>[0]]>([
  ['lower an amount', isSlow => ({ cents: isSlow ? 0 : 5 })],
  ['change a text too', isSlow => ({ cents: isSlow ? 10 : 5, source: isSlow ? 'fallback' : 'prices' })],
])('fails a service whose slower calls %s', async (_, row) => {
  expect(await outcomeOf({ whenSlower: 'slow', handle: storing(row) }, SLOW)).toBe('wrong-state')
})

it('fails a service whose slower calls raise the amount of only some records', async () => {
  const handle: Handler = ({ id, n, fault }, world) =>
    world.put('bills', { key: id, cents: fault === 'wrong' || (fault === 'slow' && n === 3) ? 10 : 5 })
  expect(await outcomeOf({ whenSlower: 'slow', handle }, [...upTo(5), [5, 'wrong']])).toBe('wrong-state')
})

it('fails a service that adds again when calls are slower', async () => {
  const handle: Handler = ({ id, fault }, world) => {
    world.put('bills', { key: id, cents: 5 })
    if (fault !== undefined) world.put('bills', { key: id, cents: 10 })
  }
  expect(await outcomeOf({ whenSlower: 'slow', handle }, SLOW)).not.toBe('valid')
})

it('accepts a duration that is 0 for the records without a call', async () => {
  const handle: Handler = ({ id, n, fault }, world) =>
    world.put('bills', { key: id, took: n % 2 === 0 ? 0 : fault === undefined ? 6 : 11 })
  expect(await outcomeOf({ whenSlower: 'slow', handle }, SLOW)).toBe('valid')
})

it('fails a negative duration', async () => {
  const handle = storing((isSlow, isWrong) => ({ took: isWrong ? -3_600_000 : isSlow ? 11 : 6 }))
  expect(await outcomeOf({ whenSlower: 'slow', handle }, [...upTo(5), [5, 'wrong']])).toBe('wrong-state')
})
