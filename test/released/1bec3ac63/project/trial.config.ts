/** A user's project as it was written for the released commit 1bec3ac63. Its tokens depend on these workloads. */
import fc from 'fast-check'
import { defineConfig, defineService } from 'kafka-trial'

const feeds = [{ name: 'orders', samples: { file: 'events.jsonl', ids: ['value.eventId', 'value.orderId'] } }]

export default defineConfig({
  workloads: [
    defineService({
      name: 'notifier',
      entry: 'notifier.cjs',
      env: { BUG: 'no-key', CHAT_URL: process.env['CHAT_URL'] ?? 'http://chat.example/rooms/general' },
      feeds,
    }),
    defineService({
      name: 'biller',
      entry: 'biller.cjs',
      postgres: { migrations: 'CREATE TABLE charges (event_id text, cents integer)' },
      feeds,
    }),
    defineService({
      name: 'ids',
      entry: './ids.mjs',
      writes: [{ name: 'ids', partitions: 1 }],
      generator: fc.constant({ f: 'generate' }),
      checkers: [{ name: 'unique-ids' }],
    }),
    defineService({
      name: 'real',
      command: ['node', '--no-warnings', 'notifier.cjs'],
      env: { BUG: 'ignores-body', CHAT_URL: '{http}', REAL: 'true' },
      instances: 1,
      failureResponses: { '*': [{ status: 200, body: { ok: false } }] },
      feeds,
    }),
  ],
})
