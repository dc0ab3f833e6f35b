/** A user's project as it was written for the released commit 0e0e61156. Its tokens depend on these workloads. */
import { readFileSync } from 'node:fs'
import fc from 'fast-check'
import { defineConfig, defineService, type History } from 'kafka-trial'

const feeds = [{ name: 'orders', samples: { file: 'events.jsonl', ids: ['value.eventId', 'value.orderId'] } }]
const accounts: { id: string }[] = JSON.parse(readFileSync(new URL('accounts.json', import.meta.url), 'utf8'))
const key = process.env['SHOP_KEY'] ?? 'none'

type Result = { amount: number; currency: string; isRefused: boolean }

const checkerOf = (anomaly: string, isWrong: (result: Result) => boolean) => ({
  name: 'results',
  *check(history: History) {
    for (const operation of history)
      if (operation.type === 'ok' && isWrong(operation.value as Result))
        yield { anomaly, title: 'The result is wrong.', operations: [operation] }
  },
})

export default defineConfig({
  workloads: [
    defineService({
      name: 'notifier',
      entry: 'notifier.cjs',
      env: { BUG: 'no-key', CHAT_URL: 'http://chat.example/rooms/general' },
      feeds,
    }),
    defineService({
      name: 'balances',
      entry: './balances.mjs',
      generator: fc.record({ f: fc.constant('balance'), value: fc.constantFrom(...accounts.map(({ id }) => id)) }),
      checkers: [checkerOf('wrong-amount', ({ amount, currency }) => amount !== (currency === 'JPY' ? 500 : 5))],
    }),
    defineService({
      name: 'logins',
      entry: './logins.mjs',
      env: { SHOP_KEY: key },
      generator: fc.constant({ f: 'login', value: key }),
      checkers: [checkerOf('refused-login', ({ isRefused }) => isRefused)],
    }),
    defineService({
      name: 'real',
      command: ['node', '--no-warnings', 'notifier.cjs'],
      env: { BUG: 'ignores-body', CHAT_URL: '{http}', REAL: 'true' },
      instances: 1,
      failureResponses: { '*': [{ status: 200, body: { ok: false } }] },
      feeds: [{ name: 'orders', value: id => fc.record({ eventId: fc.constant(id), shop: fc.constant(key) }) }],
    }),
  ],
})
