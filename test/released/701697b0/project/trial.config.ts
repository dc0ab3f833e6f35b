/** A user's project as it was written for the released commit 701697b0. Its tokens depend on these workloads. */
import fc from 'fast-check'
import { defineConfig, defineService, defineWorkload } from 'kafka-trial'

const read = { f: 'read', value: null } as const
const ids = { generator: fc.constant({ f: 'generate' }), checkers: [{ name: 'unique-ids' }] } as const

export default defineConfig({
  workloads: [
    defineService({
      name: 'notifier',
      entry: 'notifier.cjs',
      env: { BUG: 'no-key', CHAT_URL: 'http://chat.example' },
      strict: true,
      feeds: [{ name: 'orders', samples: { file: 'events.jsonl', ids: ['value.eventId', 'value.orderId'] } }],
    }),
    defineService({
      ...ids,
      name: 'ids',
      entry: './ids.mjs',
      env: { FIXED: String(process.env['FIXED'] !== undefined) },
      writes: [{ name: 'ids', partitions: 1 }],
    }),
    defineService({
      ...ids,
      name: 'tickets',
      entry: './tickets.mjs',
      postgres: { migrations: 'CREATE TABLE tickets (n integer)' },
    }),
    defineWorkload({
      name: 'register',
      requires: ['no-loss', 'read-stays'],
      writes: [{ name: 'register', partitions: 1 }],
      generator: id => fc.constantFrom(read, { f: 'write', value: id } as const),
      client(context) {
        const producer = context.producer()
        let last: number | null = null
        return async ({ f, value }) => {
          if (f === 'read') return last
          await producer.send({ topic: 'register', value: String(value) })
          return (last = value)
        }
      },
      checkers: [{ name: 'linearizable', model: 'register' }],
    }),
  ],
})
