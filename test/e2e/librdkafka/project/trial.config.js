/** The programs of the check `librdkafka`. */
import * as fc from 'fast-check'
import { defineConfig, defineService } from 'kafka-trial'

const add = fc.integer({ min: 1, max: 100 }).map(value => ({ f: 'add', value }))

const wallet = (name, env, entry = './wallet.cjs') =>
  defineService({
    name,
    entry,
    env,
    writes: [{ name: 'deposits', partitions: 1 }],
    generator: fc.oneof(fc.constant({ f: 'read' }), add),
    finalOperations: [{ f: 'read' }],
    checkers: [{ name: 'linearizable', model: 'counter' }],
  })

const copier = (name, env, more) =>
  defineService({
    name,
    entry: './copier.cjs',
    env,
    feeds: [{ name: 'orders', value: id => ({ orderId: id }) }],
    sinks: { 'topic invoices': { allowed: ['handled-twice'] } },
    ...more,
  })

const login = (mechanism, more) => ({
  SETTINGS: JSON.stringify({ 'security.protocol': 'sasl_ssl', 'sasl.mechanisms': mechanism, ...more }),
})

export default defineConfig({
  run: { maxFailures: 1 },
  workloads: [
    wallet('wallet'),
    wallet('fixed-wallet', { FIXED: '1' }),
    wallet('kafkajs-wallet', {}, './kafkajs-wallet.cjs'),
    copier('commit-first', { STYLE: 'commit-first' }),
    copier('careless', {}, { entry: './careless.cjs', records: [1, 1], instances: 1 }),
    copier('blocking', { STYLE: 'blocking' }),
    copier(
      'scram',
      login('SCRAM-SHA-512', { 'sasl.username': 'a', 'sasl.password': 'b', 'ssl.ca.location': 'ca.pem' }),
    ),
    copier('oauth', login('OAUTHBEARER')),
  ],
})
