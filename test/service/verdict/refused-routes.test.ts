/** Tests when a trial has a verdict although its requests have failed. */
import { expect, it } from 'vitest'
import { LOAD_BALANCER } from '../../../src/service/requests/load-balancer.ts'
import { SENT_REQUESTS } from '../../../src/service/requests/sent-requests.ts'
import { routesThatMayFail, whyNoneAccepted } from '../../../src/service/verdict/accounting/refused-steps.ts'
import { type Delivery, type Model, outcomeOf, requestOf, verdictOf } from './model-service.ts'

it.each<[string, number, Partial<Model>, boolean]>([
  ['an outage beside other input', 503, {}, true],
  ['a rejected request', 400, {}, false],
  ['no other input that is checked', 503, { feeds: [{ name: 'orders', checked: false }] }, false],
  ['a route without results in the baseline', 503, { handle() {} }, false],
  ['a service that need not recover', 503, { allowed: ['no-progress'] }, false],
])('%s (%i)', async (_, status, changes, hasVerdict) => {
  const model: Model = {
    handle: ({ id }, world) => world.put('plans', { id }),
    requests: [{ path: '/', body: id => ({ id }) }],
    source: n => (n % 2 === 1 ? 'POST /' : 'orders'),
    hasRequests: n => n % 2 === 1,
    step: n => n === 1 && requestOf(n, status),
    ...changes,
  }
  const { baseline, compared } = await verdictOf(model, [0, [1, 'drop']])
  const outside = new Map()
  SENT_REQUESTS.of(outside).set(1, requestOf(1, status).request!)
  LOAD_BALANCER.of(outside).ports.set('model', new Set([8080]))
  const mayAllFail = routesThatMayFail(compared.definition, compared.run, baseline)
  expect(whyNoneAccepted(compared.definition, outside, mayAllFail) === undefined).toBe(hasVerdict)
})

it('compares a total with a run of those failed requests that have committed', async () => {
  const model: Model = {
    hasRequests: true,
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
