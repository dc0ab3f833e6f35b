/** A user's project as it was written for the released commit 06176e3. Its tokens depend on it: do not change it. */
import { defineConfig, defineService, defineWorkload } from 'kafka-trial'

export default defineConfig({
  profiles: { quick: { seeds: 1, faults: 'none', simTime: '1s', brokers: 3 } },
  workloads: [
    defineService({
      name: 'copier',
      entry: 'copier.cjs',
      instances: 1,
      feeds: [{ name: 'orders', partitions: 1 }],
      writes: [{ name: 'invoices' }],
      allowed: ['handled-twice'],
    }),
    defineWorkload({
      name: 'forgetful',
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
