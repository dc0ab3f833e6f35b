/** The config of `npm run example`, which finds the order that examples/billing loses. */
import { defineConfig, defineService } from 'kafka-trial'

export default defineConfig({
  workloads: [
    defineService({
      name: 'billing',
      cwd: './billing',
      entry: './billing/src/main.ts',
      env: { KAFKA_BROKERS: '{kafka}', DATABASE_URL: '{postgres}' },
      feeds: [{ name: 'orders', value: id => ({ orderId: id, customer: 'customer', cents: 12 - (id % 7) }) }],
      postgres: { migrations: './billing/migrations' },
    }),
  ],
})
