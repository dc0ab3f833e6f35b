/** Tests when a trial has a verdict although its requests have failed. */
import { expect, it } from 'vitest'
import { type Delivery, type Model, outcomeOf, requestOf, upTo, worstReportOf } from './model-service.ts'
import { wholeVerdict } from './whole-verdict.ts'
import { newServiceState } from '../records.ts'

it.each([503, 400])('a route whose requests all get %i is not tested, even if other input works', async status => {
  const model: Model = {
    handle: ({ id }, world) => world.put('plans', { id }),
    requests: [{ path: '/', body: id => ({ id }) }],
    source: n => (n % 2 === 1 ? 'POST /' : 'orders'),
    hasRequests: n => n % 2 === 1,
    step: n => n === 1 && requestOf(n, status),
  }
  const runState = newServiceState()
  runState.sentRequests.set(1, requestOf(1, status).request!)
  runState.loadBalancer.ports.set('model', new Set([8080]))
  const { reasonCode } = await wholeVerdict({ model, deliveries: [0, [1, 'drop']] }, '', runState)
  expect(reasonCode).toBe('requests-failed')
})

it.each<[string, Record<number, string>, string]>([
  ['all of their results or none', { 9: 'late', 17: 'late' }, 'nothing'],
  ['a row without its record', { 9: 'late', 17: 'half' }, 'exceeds partialRequests'],
  ['a row twice', { 9: 'late', 17: 'twice' }, 'unknown'],
  ['no effect, but an accepted one is lost', { 0: 'drop' }, 'never-handled'],
])('many requests without a response and without ids have %s', async (_, faults, expected) => {
  const model: Model = {
    hasRequests: true,
    step: n => n > 1 && requestOf(n, undefined),
    handle({ n, fault }, world) {
      world.put('parcels', { weight: n })
      if (fault === 'twice') world.put('parcels', { weight: n })
      if (fault !== 'half') world.send('parcels', { weight: n })
    },
  }
  const deliveries = upTo(20).map((n): Delivery => [n, faults[n] ?? (n > 1 ? 'drop' : '')])
  expect(await worstReportOf([model, deliveries])).toBe(expected)
})

it('a total passes if it includes just those failed requests that have committed', async () => {
  const model: Model = {
    hasRequests: true,
    limits: { partialRequests: Infinity },
    step: n => n > 1 && requestOf(n, 503),
    handle({ id, n, fault }, world) {
      world.call('http://pay.test/charges', { id })
      if (fault === 'rollback') return
      world.transaction = id
      world.put('plans', { key: id })
      if (fault !== 'lost update') world.add('totals', 'all', 2 ** n)
    },
  }
  const failed: Delivery[] = [[2, 'rollback'], [3, 'rollback'], 4]
  expect(await outcomeOf(model, [0, 1, ...failed])).toBe('valid')
  expect(await outcomeOf(model, [0, [1, 'lost update'], ...failed])).toBe('unknown')
})
