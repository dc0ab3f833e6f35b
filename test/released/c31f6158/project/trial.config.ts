/** A user's project as it was written for the released commit c31f6158. Its tokens depend on it: do not change it. */
import fc from 'fast-check'
import { defineConfig, defineService, defineWorkload } from 'kafka-trial'

/** With this variable, every workload is correct, so that its pins pass. */
const isFixed = process.env['FIXED'] !== undefined
const env = (bug: string, url = 'http://chat.example') => ({ BUG: isFixed ? 'none' : bug, CHAT_URL: url })

const samples = { file: 'events.jsonl', ids: ['value.eventId', 'value.orderId'] }
const common = { instances: 1, strict: true, feeds: [{ name: 'orders', partitions: 1, samples }] }
const failureResponses = { '*': [{ status: 200, body: { ok: false } }] }
const read = { f: 'read', value: null } as const

export default defineConfig({
  workloads: [
    defineService({
      ...common,
      name: 'entities',
      entry: 'notifier.cjs',
      env: env('no-key'),
      entities: [{ name: 'order', steps: [1, 2, 4].map(sample => ({ topic: 'orders', sample })) }],
    }),
    defineService({ ...common, name: 'response', entry: 'notifier.cjs', env: env('ignores-body'), failureResponses }),
    defineService({
      ...common,
      name: 'real',
      command: ['node', '--no-warnings', 'notifier.cjs'],
      env: { ...env('ignores-body', '{http}'), REAL: 'true' },
      failureResponses,
    }),
    defineWorkload({
      name: 'operations',
      writes: [{ name: 'register', partitions: 1 }],
      generator: id => fc.constantFrom(read, { f: 'write', value: id } as const),
      finalOperations: [read],
      operations: [8, 12],
      client(context) {
        const [producer, consumer] = [context.producer(), context.consumer()]
        consumer.assign([{ topic: 'register', partition: 0 }])
        let last = { offset: -1, value: null as number | null }
        return async ({ f, value }) => {
          if (f === 'read' && !isFixed) return last.value
          const { offset } = await producer.send({ topic: 'register', value: f === 'write' ? String(value) : null })
          while (last.offset < offset)
            for (const one of await consumer.poll(100))
              last = { offset: one.offset, value: one.value ? Number(one.value) : last.value }
          return f === 'read' ? last.value : value
        }
      },
      checkers: [{ name: 'linearizable', model: 'register' }],
    }),
  ],
})
