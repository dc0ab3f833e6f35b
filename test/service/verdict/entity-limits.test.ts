/** Tests that the exceptions for entities let a correct service pass, and hide no other damage to the same entity. */
import { expect, it } from 'vitest'
import { likeliestSteps } from '../../../src/service/verdict/observation/unnamed-dead-letters.ts'
import { sideEffectOfSent } from '../../../src/service/side-effects.ts'
import { encodeRecord } from '../../../workloads/clients/records.ts'
import { memberOf, needsMember, memberService, OVERTAKEN } from './member-service.ts'
import { type Delivery, type Handler, idOf, type Model, worstReportOf, upTo, verdictOf } from './model-service.ts'

const withoutIds = (entityOf: (n: number) => number, handle: Handler): Model => ({
  handle,
  sinks: { 'topic dlq': { role: 'dead-letter' } },
  value: n => JSON.stringify({ account: entityOf(n), cents: 100 + n }),
  origin: n => ({ isVaried: true, entity: entityOf(n), isUnnamed: true }),
})
/** Each entity has a step in both partitions, and nothing shows their order. */
const racing = (handle: Handler): Model => ({ ...withoutIds(memberOf, handle), step: () => ({ deliveries: [0] }) })
const accountOf = (n: number): number => 8_000_000 + (n % 2)

const sendsTotal =
  (entityOf: (n: number) => number): Handler =>
  ({ n, fault }, world) => {
    const account = entityOf(n)
    const cents = 100 + n
    if (fault === 'dead') return world.send('dlq', { account, cents })
    world.add('totals', account, cents)
    if (fault !== 'mute') world.send('statements', { account, total: world.get('totals', account)!['total'] })
  }
const takesSeat: Handler = ({ n, fault }, world) => {
  if (n % 2 !== (n >> 1) % 2) return world.put('meals', { key: memberOf(n) })
  world.put('seats', { key: memberOf(n), seat: fault === 'stale' ? world.memory.length : world.memory.push(n) })
}
const credits: Handler = ({ n, fault }, world) => {
  const account = accountOf(n)
  const cents = 100 + n
  if (fault === 'dead') world.send('dlq', { account, cents, attempts: 3 })
  else if (fault === 'misfiled') world.send('dlq', { account, cents: 101, attempts: 3 })
  else world.add('totals', account, cents)
}
const takesLastItem: Handler = ({ n, fault }, world) => {
  if (n % 2 !== (n >> 1) % 2) return world.put('meals', { key: memberOf(n) })
  world.put('orders', { key: memberOf(n) })
  if (world.memory.push(n) === 1 || fault === 'stale') world.put('reservations', { key: memberOf(n) })
}
const announcesNewest: Handler = ({ n, id, fault }, world) => {
  if (Number(world.get('members', memberOf(n))?.['version'] ?? -1) > n) return
  world.put('members', { key: memberOf(n), version: n })
  world.put('history', { id })
  if (fault !== 'mute') world.send('changes', { id })
}
const audits: Handler = (record, world) => {
  needsMember(record, world)
  world.claim('inbox', record.id)
  if (record.fault !== 'mute') world.send('audit', { id: record.id })
}

type Run = readonly [readonly Delivery[], string]

it.each<[string, Model, correct: Run, faulty: Run]>([
  [
    'a lost record of racing steps',
    racing(sendsTotal(memberOf)),
    [OVERTAKEN, 'nothing'],
    [[0, 1, [2, 'mute'], 3, 4, 5], 'unknown'],
  ],
  [
    'a lost record after a dead letter',
    withoutIds(accountOf, sendsTotal(accountOf)),
    [[0, [1, 'dead'], 2, 3, 4, 5], 'deadLetters'],
    [[0, [1, 'dead'], 2, 3, 4, [5, 'mute']], 'unknown'],
  ],
  ['a seat that two entities got', racing(takesSeat), [[1, 3, 0, 2], 'nothing'], [[0, 1, 2, [3, 'stale']], 'unknown']],
  [
    'an item that was sold twice',
    racing(takesLastItem),
    [[1, 3, 0, 2], 'nothing'],
    [[0, 1, 2, [3, 'stale']], 'unknown'],
  ],
  [
    'the loss of a step whose number is in the dead letter of another',
    withoutIds(accountOf, credits),
    [[...upTo(5), [5, 'dead']], 'deadLetters'],
    [[0, 1, 2, [3, 'misfiled'], 4, 5], 'unknown'],
  ],
  [
    'half the results of a step that a newer one might have replaced',
    { ...memberService(announcesNewest, false), step: () => ({ deliveries: [0] }) },
    [OVERTAKEN, 'nothing'],
    [[0, 1, [2, 'mute'], 3, 4, 5], 'never-handled'],
  ],
  [
    'a loss that overtaking does not cause',
    memberService(audits, false),
    [OVERTAKEN, 'overtakingSteps'],
    [[0, 1, [3, 'mute'], 2, 4, 5], 'never-handled'],
  ],
])('the exceptions for entities pass a correct run, but do not excuse %s', async (_, model, ...runs) => {
  const outcomes = await Promise.all(runs.map(([deliveries]) => worstReportOf([model, deliveries])))
  expect(outcomes).toEqual(runs.map(([, expected]) => expected))
})

it('a dead letter is matched to one of several equal steps by the header that it has copied', async () => {
  const { steps } = (await verdictOf({ handle: credits, value: 'paid' }, upTo(4))).compared.run
  const record = encodeRecord({ id: 2, key: null, size: 3 }, () => 'paid')
  expect(likeliestSteps(sideEffectOfSent('topic dlq', record), steps)).toMatchObject([{ id: idOf(2) }])
})

it('an allowed loss among racing steps is reported as a risk', async () => {
  const entityOf = (n: number): number => memberOf(n >> 1)
  const model: Model = {
    ...withoutIds(entityOf, ({ n }, world) => world.put('prices', { key: entityOf(n), cents: 100 + n })),
    step: () => ({ deliveries: [0] }),
    allowed: ['never-handled'],
  }
  expect(await worstReportOf([model, [0, 1, 3, 2, 4, 5, 6, 7]])).toBe('nothing')
  expect(await worstReportOf([model, [0, 1, [2, 'drop'], [3, 'drop'], 4, 5, 6, 7]])).toBe('lostRecords')
})
