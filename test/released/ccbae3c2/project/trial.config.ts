/** A user's project as it was written for the released commit ccbae3c2. Its tokens depend on it: do not change it. */
import fc from 'fast-check'
import { defineConfig, defineService } from 'kafka-trial'

const orders = { name: 'orders', partitions: 1 }
const cents = fc.integer({ min: 1, max: 999 })
const shop = {
  instances: 1,
  feeds: [{ ...orders, value: (id: number) => fc.record({ id: fc.constant(id), cents }) }],
  writes: [{ name: 'invoices' }],
  sinks: {},
  allowed: ['handled-twice'],
}
const simulated = { ...shop, entry: 'service.cjs' }
const steps = fc.array(
  cents.map(amount => ({ topic: 'orders', value: (id: number) => ({ id, cents: amount }) })),
  { minLength: 1, maxLength: 3 },
)

export default defineConfig({
  workloads: [
    defineService({ ...simulated, name: 'generated' }),
    defineService({ ...simulated, name: 'described', cluster: ['server.properties'] }),
    defineService({ ...simulated, name: 'entities', feeds: [orders], entities: [{ name: 'order', steps }] }),
    defineService({
      ...simulated,
      name: 'sampled',
      feeds: [{ ...orders, samples: { file: 'orders.jsonl', ids: ['value.orderId'] } }],
    }),
    defineService({ ...shop, name: 'copier', command: ['node', '--no-warnings', 'service.cjs'] }),
  ],
})
