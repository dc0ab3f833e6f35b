/** Tests the tolerance with which times from the clock are compared. */
import { expect, it } from 'vitest'
import { EPOCH_MS } from '../../../../src/base/time.ts'
import { ClockTimes } from '../../../../src/service/verdict/baseline/clock-times.ts'
import { MachineClock } from '../../../../src/simulator/kernel/clock.ts'
import { type Delivery, type Handler, type Model, outcomeOf, upTo, verdictOf } from '../model-service.ts'

const HOUR = 3_600_000
const DAY = 24 * HOUR
const SIX = upTo(6)
const WITH_FAULT: readonly Delivery[] = [...upTo(5), [5, 'fault']]
const iso = (ms: number): string => new Date(ms).toISOString()
const nowIn = (world: { readonly now: number }): number => EPOCH_MS + Math.floor(world.now / 1000)

/** Each delivery adds 30 days. */
const renewing =
  (format: (ms: number) => string | number): Handler =>
  ({ id }, world) => {
    world.memory.push(id)
    world.put('plans', {
      key: id,
      until: format(nowIn(world) + world.memory.filter(one => one === id).length * 30 * DAY),
    })
  }

/** Returns the settings of a trial whose clock has jumped by `ms`, and is right again at its end. */
function withClockJump(ms: number): Partial<Model> {
  const clock = new MachineClock({ now: 10_000_000 }, EPOCH_MS, () => {})
  for (const step of [ms, -ms]) clock.step(step)
  return { conditions: {}, trial: { clocks: [clock.range] } }
}

it.each<[string, (ms: number) => string | number]>([
  ['ISO', iso],
  ['PostgreSQL', ms => iso(ms).replace('T', ' ').replace('Z', '+00')],
  ['milliseconds', ms => ms],
  ['seconds', ms => Math.floor(ms / 1000)],
])('a redelivery that extends an expiry time fails, in the format %s', async (_, format) => {
  const model = { handle: renewing(format) }
  expect(await outcomeOf(model, SIX)).toBe('valid')
  expect(await verdictOf(model, [...SIX, 4])).toMatchObject({
    outcome: 'wrong-state',
    evidence: { values: [{ column: 'until' }], drift: 'surplus' },
  })
})

it('an extended expiry time passes if the sink accepts it', async () => {
  const handle = renewing(iso)
  for (const sink of [{ ignore: ['until'] }, { allowed: ['handled-twice' as const] }])
    expect(await outcomeOf({ handle, sinks: { 'table plans': sink } }, [...SIX, 4])).toBe('valid')
})

it('a time that has moved by hours fails, unless the definition accepts it', async () => {
  const handle: Handler = ({ id, fault }, world) =>
    world.put('parking', { key: id, until: iso(nowIn(world) + (fault ? 8 : 4) * HOUR) })
  const model = { handle }
  const evidence = { limit: 'shiftedTimes', amount: 1, accept: "'table parking': { ignore: ['until'] }" }
  expect(await verdictOf(model, WITH_FAULT)).toMatchObject({ outcome: 'limit-exceeded', evidence })
  expect(await outcomeOf({ ...model, limits: { shiftedTimes: 1 } }, WITH_FAULT)).toBe('valid')
  for (const sink of [{ ignore: ['until'] }, { allowed: ['handled-twice' as const] }])
    expect(await outcomeOf({ ...model, sinks: { 'table parking': sink } }, WITH_FAULT)).toBe('valid')
})

it.each([90, 600])('an expiry with a jitter of %d s passes, unless a fault moves it further', async seconds => {
  const handle: Handler = ({ id, fault }, world) => {
    const jitter = world.random() % (seconds * 1000)
    world.put('cache', { key: id, expires: iso(nowIn(world) + (fault ? 2 : 1) * HOUR + jitter) })
  }
  expect(await outcomeOf({ handle }, upTo(30))).toBe('valid')
  expect(await outcomeOf({ handle }, WITH_FAULT)).toBe('limit-exceeded')
})

it('times pass that differ by ignored attempts or by a random expiry', async () => {
  const handle: Handler = ({ id, fault }, world) => {
    const now = nowIn(world)
    const attempts = fault ? 8 : 1
    world.put('reminders', { key: id, attempts, next: iso(now + attempts * DAY) })
    world.put('cache', { key: id, expires: iso(now + (world.random() % (30 * DAY))) })
  }
  const sinks = { 'table reminders': { ignore: ['attempts'] } }
  expect(await outcomeOf({ handle, sinks }, WITH_FAULT)).toBe('valid')
})

it.each([
  ['time', 24, 8 * DAY],
  ['day', 10, 8 * DAY],
  ['day', 10, -60_000],
  ['month', 7, -60_000],
])('a %s of %i characters may differ only if the clock has jumped by %i ms', async (_, length, stepMs) => {
  const handle: Handler = ({ id, fault }, world) =>
    world.put('bills', { key: id, at: iso(nowIn(world) + (fault === 'fault' ? stepMs : 0)).slice(0, length) })
  expect(await outcomeOf({ handle, ...withClockJump(stepMs) }, WITH_FAULT)).toBe('valid')
  expect(await outcomeOf({ handle, ...withClockJump(0) }, WITH_FAULT)).toBe('wrong-state')
})

it('daily totals pass if a jump of the clock has split them, but not after a repeat', async () => {
  const handle: Handler = ({ id, fault }, world) => {
    world.put('bills', { key: id })
    world.add('days', iso(nowIn(world) + (fault === 'fault' ? DAY : 0)).slice(0, 10), 1)
  }
  expect(await outcomeOf({ handle, ...withClockJump(DAY) }, WITH_FAULT)).toBe('valid')
  expect(await outcomeOf({ handle, ...withClockJump(DAY) }, [...SIX, 4])).toBe('wrong-state')
})

it('ClockTimes does not read a small amount as a time, which would give it a tolerance', () => {
  const { read } = new ClockTimes({ from: EPOCH_MS, until: EPOCH_MS + HOUR })
  expect(['2500', `${EPOCH_MS / 1_000}`, `${EPOCH_MS}`].map(read)).toEqual([NaN, EPOCH_MS, EPOCH_MS])
})
