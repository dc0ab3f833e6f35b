/**
 * An outbox that Debezium publishes from a real PostgreSQL: as it should be, and with a planted mistake. Build it as
 * its README says, then: `npx trial run --config examples/outbox.config.ts debezium-two-transactions`.
 */
import { defineConfig, defineService, type ServiceOptions } from 'kafka-trial'

const outbox: ServiceOptions = {
  name: 'debezium',
  cwd: './outbox',
  command: ['.venv/bin/python', 'main.py'],
  services: {
    connect: {
      cwd: './outbox',
      command: ['sh', 'connect.sh'],
      env: { STATE_DIR: '{disk}' },
      // A replication slot has one reader.
      instances: 1,
      ready: 'Processing messages',
    },
  },
  feeds: [{ name: 'orders', value: id => ({ order_id: id, customer: 'ada', cents: 12 }) }],
  writes: [{ name: 'outbox.event.order' }],
  postgres: { server: 'postgres', migrations: './outbox/schema.sql' },
  sinks: {
    // Debezium promises at least once.
    'topic outbox.event.order': { allowed: ['handled-twice'] },
    'file {disk}/offsets': { role: 'bookkeeping' },
  },
}

export default defineConfig({
  run: { maxFailures: 1 },
  workloads: [
    defineService(outbox),
    defineService({ ...outbox, name: 'debezium-two-transactions', env: { MISTAKE: 'two-transactions' } }),
  ],
})
