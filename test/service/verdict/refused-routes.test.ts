/** Tests when a trial has a verdict although its requests have failed. */
import { expect, it } from 'vitest'
import { LOAD_BALANCER } from '../../../src/service/requests/load-balancer.ts'
import { SENT_REQUESTS } from '../../../src/service/requests/sent-requests.ts'
import { NO_RECOVERY_PROBLEM, RECOVERY_VERDICT } from '../../../src/service/verdict/progress/recovery.ts'
import { type Delivery, type Model, outcomeOf, requestOf } from './model-service.ts'
import { wholeVerdict } from './whole-verdict.ts'

const UNCHECKED = { feeds: [{ name: 'orders', checked: false }] }

it.each<[string, number, string | undefined, Partial<Model>, string]>([
  ['an outage while other input works', 503, 'POST /', {}, 'valid'],
  ['no check of recovery, as with real processes', 503, undefined, {}, 'requests-failed'],
  ['only another route has recovered', 503, 'PUT /', {}, 'requests-failed'],
  ['a rejected request', 400, 'POST /', {}, 'requests-failed'],
  ['no other input that is checked', 503, 'POST /', UNCHECKED, 'requests-failed'],
])(
  'a route whose requests all fail passes only if it has recovered and other input is checked: %s (%i)',
  async (_, status, recovered, changes, expected) => {
    const model: Model = {
      handle: ({ id }, world) => world.put('plans', { id }),
      requests: [{ path: '/', body: id => ({ id }) }],
      source: n => (n % 2 === 1 ? 'POST /' : 'orders'),
      hasRequests: n => n % 2 === 1,
      step: n => n === 1 && requestOf(n, status),
      ...changes,
    }
    const outside = new Map()
    SENT_REQUESTS.of(outside).set(1, requestOf(1, status).request!)
    LOAD_BALANCER.of(outside).ports.set('model', new Set([8080]))
    if (recovered !== undefined) RECOVERY_VERDICT.set(outside, { ...NO_RECOVERY_PROBLEM, recovered: [recovered] })
    const { verdict, reasonCode } = await wholeVerdict({ model, deliveries: [0, [1, 'drop']] }, '', outside)
    expect(reasonCode ?? verdict).toBe(expected)
  },
)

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
