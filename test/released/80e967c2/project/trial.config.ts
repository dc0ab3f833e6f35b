/** A user's project as it was written for the released commit 80e967c2. Its tokens depend on it: do not change it. */
import fc from 'fast-check'
import { defineConfig, defineService, defineWorkload, type HistoryChecker } from 'kafka-trial'

/** With this variable, every workload is correct, so that its pins pass. */
const isFixed = process.env['FIXED'] !== undefined
const env = (bug: string, url = 'http://mail.example') => ({ BUG: isFixed ? 'none' : bug, MAIL_URL: url })

const orders = { name: 'orders', partitions: 1 }
const samples = { file: 'events.jsonl', ids: ['value.eventId', 'value.orderId'], amounts: ['value.cents'] }
const common = { instances: 1, strict: true, feeds: [{ ...orders, samples }] }
const mailer = { ...common, entry: 'mailer.cjs', env: env('no-key') }
const step = fc.nat(999).map(cents => ({ topic: 'orders', value: (eventId: number) => ({ eventId, cents }) }))

const uniqueTickets: HistoryChecker = {
  name: 'unique-tickets',
  *check(history) {
    const issued = history.filter(({ type }) => type === 'ok').map(({ value }) => value)
    if (new Set(issued).size < issued.length) yield { anomaly: 'same-ticket', title: 'A ticket was issued twice.' }
  },
}

export default defineConfig({
  workloads: [
    defineService({ ...mailer, name: 'sampled' }),
    defineService({ ...mailer, name: 'only', feeds: [{ ...orders, samples: { ...samples, only: [1, 3, 4] } }] }),
    defineService({
      ...mailer,
      name: 'entities',
      feeds: [orders],
      entities: [{ name: 'order', steps: fc.array(step, { minLength: 2, maxLength: 3 }) }],
    }),
    defineService({
      ...common,
      name: 'real',
      command: ['node', '--no-warnings', 'mailer.cjs'],
      env: { ...env('no-key', '{http}'), REAL: 'true' },
    }),
    defineService({
      name: 'recovery',
      entry: 'gateway.cjs',
      env: env('stays-open'),
      instances: 1,
      strict: true,
      requests: [{ method: 'POST', path: '/mails', body: (id: number) => ({ id }) }],
      recoveryMs: 20_000,
    }),
    defineWorkload({
      name: 'nemesis',
      topics: [],
      clients: {
        async issuer(context) {
          for (let count = 0; !context.isStopping; count++) {
            context.record('issue', null).ok(`${isFixed ? context.incarnation : 0}-${count}`)
            await context.sleep(200)
          }
        },
      },
      async nemesis(nemesis) {
        nemesis.slow('any-broker', 20)
        await nemesis.sleep(500 + 100 * nemesis.random())
        nemesis.crash('issuer')
        await nemesis.sleep(100)
        nemesis.healAll()
        await nemesis.sleep(1000)
      },
      checkers: [uniqueTickets],
    }),
  ],
})
