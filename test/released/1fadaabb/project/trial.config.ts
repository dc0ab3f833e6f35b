/** A user's project as it was written for the released commit 1fadaabb. Its tokens depend on these workloads. */
import fc from 'fast-check'
import { defineConfig, defineService } from 'kafka-trial'

const feeds = [{ name: 'orders', samples: { file: 'events.jsonl', ids: ['value.eventId', 'value.orderId'] } }]

export default defineConfig({
  workloads: [
    defineService({
      name: 'notifier',
      entry: 'notifier.cjs',
      env: { BUG: 'no-key', CHAT_URL: 'http://chat.example' },
      strict: true,
      feeds,
    }),
    defineService({
      name: 'biller',
      entry: 'biller.cjs',
      postgres: { migrations: 'CREATE TABLE charges (event_id text, cents integer)' },
      strict: true,
      feeds,
    }),
    defineService({
      name: 'ids',
      entry: './ids.mjs',
      env: { FIXED: String(process.env['FIXED'] !== undefined) },
      writes: [{ name: 'ids', partitions: 1 }],
      generator: fc.constant({ f: 'generate' }),
      checkers: [{ name: 'unique-ids' }],
    }),
  ],
})
