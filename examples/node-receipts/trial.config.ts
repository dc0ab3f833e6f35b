/** The service in the simulation: as it should be, and with each of its mistakes. */
import { defineConfig, defineService } from 'kafka-trial'

const receipts = (name: string, MISTAKE = '') =>
  defineService({
    name,
    entry: './main.js',
    env: { KAFKA_BOOTSTRAP_SERVERS: '{kafka}', MISTAKE },
    feeds: [{ name: 'orders', value: id => ({ orderId: id, customer: 'ada', cents: 12 }) }],
    // It promises at least once.
    sinks: { 'topic receipts': { allowed: ['handled-twice'] } },
  })

export default defineConfig({
  workloads: [
    receipts('confluent'),
    receipts('confluent-commit-before-send', 'commit-before-send'),
    receipts('confluent-send-not-awaited', 'send-not-awaited'),
  ],
})
