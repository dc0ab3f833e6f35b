/** Tests which headers of calls must be the same after a fault. */
import { expect, it } from 'vitest'
import { DOWN } from '../billing-services.ts'
import { type Model, outcomeOf, verdictOf } from '../model-service.ts'

const SINK = 'POST http://pay.test/charges'

function sending(name: string, usual: (n: number) => unknown, afterFault: (n: number) => unknown): Model {
  return {
    handle: ({ id, n, fault }, world) =>
      world.call('http://pay.test/charges', { id }, { [name]: String((fault ? afterFault : usual)(n)) }),
  }
}

const accountOf = (n: number): string => `acct_${n % 3}`
const STALE = sending('x-account', accountOf, n => accountOf(n - 1))

it('the account of another record is a wrong state, and the finding does not show it', async () => {
  const { outcome, findings, evidence } = await verdictOf(STALE, DOWN)
  expect(outcome).toBe('wrong-state')
  expect(evidence).toMatchObject({ accept: `'${SINK}': { ignore: ['headers.x-account'] }` })
  expect(JSON.stringify(findings)).not.toContain('acct_')
})

it.each<[string, Model]>([
  ['an ignored header', { ...STALE, sinks: { [SINK]: { ignore: ['headers.x-account'] } } }],
  [
    'a count of retries',
    sending(
      'x-retry',
      () => 0,
      () => 1,
    ),
  ],
  [
    'a number of each call',
    sending(
      'x-request',
      n => n,
      () => 0,
    ),
  ],
  ['a credential', sending('authorization', accountOf, () => 'renewed')],
])('%s may change', async (_, model) => {
  expect(await outcomeOf(model, DOWN)).toBe('valid')
})
