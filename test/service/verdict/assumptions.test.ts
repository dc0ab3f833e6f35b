/** Tests that a valid trial names each guarantee of a host or consumer on which it has relied, and no other. */
import { expect, it } from 'vitest'
import { assumptionText } from '../../../checkers/assumptions.ts'
import type { Delivery, Handler, Model } from './model-service.ts'
import { wholeVerdict } from './whole-verdict.ts'

const URL = 'http://bank.test/transfers'
const ONCE = [0, 1, 2]
const TWICE = [0, 1, 1, 2]
const AFTER_ERROR: readonly Delivery[] = [0, [1, 'error'], 2]

const keyed: Handler = ({ id }, world) => world.call(URL, { id }, { 'idempotency-key': `pay-${id}` })
const puts: Handler = ({ id }, world) => world.call(`${URL}/${id}`, { id }, {}, 'PUT')
const sends: Handler = ({ id }, world) => world.send('paid', { id })
const retriesAfter =
  (code: string): Handler =>
  ({ id, fault }, world) => {
    const error = { sink: `POST ${URL}`, ids: new Set([id]), code, message: '', isConflict: false, time: world.now }
    if (fault === 'error') world.errors.push(error)
    world.call(URL, { id })
  }
const COPIES: Model = { handle: sends, sinks: { 'topic paid': { delivery: 'at-least-once' } } }

it.each<[string, Model, readonly Delivery[], string[]]>([
  ['a repeated key', { handle: keyed }, TWICE, ['host bank.test honours idempotency keys']],
  ['keys that never repeat', { handle: keyed }, ONCE, []],
  ['allowed repeats', { handle: keyed, sinks: { 'host bank.test': { allowed: ['handled-twice'] } } }, TWICE, []],
  ['a repeated PUT', { handle: puts }, TWICE, ['host bank.test keeps only the last PUT or DELETE of a URL']],
  ['single PUTs', { handle: puts }, ONCE, []],
  [
    'a retry after 504',
    { handle: retriesAfter('504') },
    AFTER_ERROR,
    ['host bank.test applies no call that it answers with a 5xx'],
  ],
  ['a retry after 429', { handle: retriesAfter('429') }, AFTER_ERROR, []],
  ['a copy', COPIES, TWICE, ['topic paid has consumers that discard copies']],
  ['no copy', COPIES, ONCE, []],
])('a trial with %s', async (_, model, deliveries, expected) => {
  const { verdict, assumptions = [] } = await wholeVerdict({ model, deliveries })
  expect([verdict, assumptions.map(assumptionText)]).toEqual(['valid', expected])
})
