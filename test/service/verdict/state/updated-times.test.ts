/** Tests that a repeated statement may set a time that is null without faults, and nothing else. */
import { describe, expect, it } from 'vitest'
import { classifyStatement } from '../../../../src/base/sql/classify.ts'
import { EPOCH_MS } from '../../../../src/base/time.ts'
import { type Delivery, idOf, type Model, upTo, verdictOf, worstReportOf } from '../model-service.ts'
import type { World } from '../model-world.ts'

const HOUR = 3_600_000
const UPSERT = 'INSERT INTO bills (key) VALUES ($1) ON CONFLICT (key) DO UPDATE SET updated_at = now()'
const CANCEL = 'UPDATE bills SET "Cancelled_at" = now() WHERE key = $1'
const REPEAT: readonly Delivery[] = [...upTo(6), 4]
const timeIn = ({ now }: World, laterMs = 0): string => new Date(EPOCH_MS + now / 1000 + laterMs).toISOString()

/** @param onConflict what the statement sets beside `updated_at` */
function billing(keyOf: (n: number) => string | number, onConflict = (_: World) => ({})): Model {
  return {
    handle({ n, id, fault }, world) {
      const key = keyOf(n)
      const inserted = { key, cents: 5, due: timeIn(world, 4 * HOUR) }
      const updated = { key, updated_at: timeIn(world), ...onConflict(world) }
      world.upsert('bills', world.get('bills', key) ? updated : inserted, UPSERT)
      if (fault === 'error') world.upsert('bills', { key, cancelled_at: timeIn(world) }, CANCEL)
      if (fault === 'marks another') world.get('bills', keyOf(0))!['updated_at'] = timeIn(world)
      world.put('inbox', { key: id })
    },
  }
}

describe.each([
  ['the id of its record', idOf],
  ['no id', (n: number) => `bill-${n}`],
])('a repeated write to a row with %s', (_, keyOf) => {
  it('is a risk if it only sets a time, and fails beyond a stated limit', async () => {
    const { outcome, risks } = await verdictOf(billing(keyOf), REPEAT)
    expect(outcome).toBe('valid')
    expect(risks).toMatchObject([{ limit: 'updatedTimes', amount: 1, text: expect.stringContaining('updated_at') }])
    expect(await worstReportOf([{ ...billing(keyOf), limits: { updatedTimes: 0 } }, REPEAT])).toBe(
      'exceeds updatedTimes',
    )
  })

  it.each<[string, (world: World) => object, string]>([
    ['changes an amount', () => ({ cents: 10 }), 'wrong-state'],
    ['sets a null to something else than a time', () => ({ status: 'duplicate' }), 'wrong-state'],
    ['sets a time in the future', world => ({ expires_at: timeIn(world, HOUR) }), 'wrong-state'],
    ['moves another time by days', world => ({ due: timeIn(world, 720 * HOUR) }), 'wrong-state'],
    ['moves another time by hours', world => ({ due: timeIn(world, 8 * HOUR) }), 'exceeds shiftedTimes'],
  ])('fails if it also %s', async (_name, onConflict, expected) => {
    expect(await worstReportOf([billing(keyOf, onConflict), REPEAT])).toBe(expected)
  })

  it.each<[string, readonly Delivery[]]>([
    ['another statement has set', [...upTo(5), [5, 'error']]],
    ['another statement has set beside the repeat', [...upTo(6), [4, 'error']]],
    ['a further row has', [...upTo(6), [4, 'marks another']]],
  ])('does not excuse a time that %s', async (_name, deliveries) => {
    expect(await worstReportOf([billing(keyOf), deliveries])).toBe('wrong-state')
  })
})

it('does not excuse a time that a statement sets which only other rows get without faults', async () => {
  const handle: Model['handle'] = ({ id, n, fault }, world) => {
    world.upsert('bills', { key: id, cents: 5 }, UPSERT)
    if (n === 1 || fault === 'error') world.upsert('bills', { key: id, cancelled_at: timeIn(world) }, CANCEL)
  }
  expect(await worstReportOf([{ handle }, [...upTo(6), [4, 'error'], 4]])).toBe('wrong-state')
})

it.each([
  ['cancelled_at', 'excluded.cancelled_at', 'wrong-state'],
  ['cancelled_at', 'excluded.cancelled_at, seen_at = now()', 'wrong-state'],
  ['cancelled_at', 'COALESCE($2, bills.cancelled_at)', 'wrong-state'],
  ['cancelled_at', '$2', 'wrong-state'],
  ['updated_at', 'now()', 'valid'],
  ['updated_at', "datetime('now')", 'valid'],
])('a second statement for one delivery that sets %s = %s is %s', async (column, value, expected) => {
  const save = `INSERT INTO bills (key) VALUES ($1) ON CONFLICT (key) DO UPDATE SET ${column} = ${value}`
  const handle: Model['handle'] = ({ id, fault }, world) => {
    world.upsert('bills', { key: id, cents: 5 }, save)
    if (fault === 'error') world.upsert('bills', { key: id, [column]: timeIn(world) }, save)
  }
  expect((await verdictOf({ handle }, [...upTo(5), [5, 'error']])).outcome).toBe(expected)
})

it('takes a statement for the same one with other values and more rows', () => {
  const wordsOf = (values: string) => classifyStatement(UPSERT.replace('($1)', values), 'postgres').words
  expect(wordsOf("($1), ($2), ('x')")).toBe(wordsOf('(7)'))
})
