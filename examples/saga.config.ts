/**
 * The order saga in `saga`. Build it as its README says, then: `npx trial run --config examples/saga.config.ts`.
 * With `MISTAKE=skip-when-paid` in your shell, the program `payments` has its mistake.
 */
import { defineConfig, defineService } from 'kafka-trial'

const program = (name: string, ...command: string[]) => ({
  command,
  cwd: `./saga/${name}`,
  database: { name, migrations: `./saga/${name}/schema.sql` },
})

export default defineConfig({
  run: { maxFailures: 1 },
  workloads: [
    defineService({
      name: 'orders',
      ...program('orders', 'node', 'main.js'),
      services: {
        payments: {
          ...program('payments', '.venv/bin/python', 'main.py'),
          env: { MISTAKE: process.env['MISTAKE'] ?? '' },
        },
        shipping: program('shipping', 'node', 'main.js'),
      },
      requests: [{ path: '/orders', body: id => ({ orderId: id, customer: 'ada', cents: 1250 }) }],
      writes: [{ name: 'order-placed' }, { name: 'order-paid' }, { name: 'order-shipped' }],
      postgres: { server: 'postgres' },
    }),
  ],
})
