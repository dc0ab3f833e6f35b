/** A user's project as it was written for the released commit f946f5e9. Its tokens depend on it: do not change it. */
import { defineConfig, defineService, defineWorkload } from 'kafka-trial'

const shop = { instances: 1, feeds: [{ name: 'orders', partitions: 1, value: (id: number) => ({ id }) }] }
const postgres = { migrations: 'CREATE TABLE bills (order_id bigint)' }
const allowed = ['handled-twice']
const command = (handler: string) => ['node', '--no-warnings', 'service.cjs', handler]

export default defineConfig({
  profiles: { quick: { seeds: 1, faults: 'none', simTime: '1s', brokers: 3 } },
  workloads: [
    defineService({ ...shop, name: 'simulated-biller', entry: 'service.cjs', args: ['bill'], postgres }),
    defineService({ ...shop, name: 'copier', command: command('copy'), writes: [{ name: 'invoices' }], allowed }),
    defineService({ ...shop, name: 'biller', command: command('bill'), postgres }),
    defineService({ ...shop, name: 'mailer', command: command('mail'), allowed }),
    defineService({ ...shop, name: 'notifier', command: command('notify'), allowed }),
    defineWorkload({
      name: 'forgetful',
      brokerConfig: { 'default.replication.factor': '1', 'min.insync.replicas': '1', 'offsets.retention.minutes': '1' },
      topics: [{ name: 'orders', partitions: 1 }],
      clients: {
        async shop(context) {
          await context.producer().send({ topic: 'orders', value: 'one' })
        },
      },
      *check({ database }) {
        if (database.size === 0) yield { anomaly: 'never-billed', title: 'No order was billed.' }
      },
    }),
  ],
})
