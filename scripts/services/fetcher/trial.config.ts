/** The service of `npm run test:e2e -- nodes`. It uses `fetch`, whose insides differ between versions of Node. */
import { defineConfig, defineService } from 'kafka-trial'

export default defineConfig({
  run: { faults: 'none', brokers: 3, simTime: '5s' },
  workloads: [
    defineService({
      name: 'fetcher',
      entry: 'fetcher.ts',
      instances: 1,
      records: [5, 5],
      feeds: [{ name: 'orders', partitions: 1 }],
      writes: [{ name: 'invoices', partitions: 1 }],
      allowed: ['handled-twice'],
    }),
  ],
})
