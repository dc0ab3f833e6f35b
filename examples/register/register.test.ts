/** A register on a topic: a write appends a record, and a read returns the last one. */
import * as fc from 'fast-check'
import { defineWorkload } from 'kafka-trial'
import { runTrials } from 'kafka-trial/vitest'
import { expect, test } from 'vitest'

const read = { f: 'read', value: null } as const
const register = (reads: 'local' | 'through-log') =>
  defineWorkload({
    name: reads,
    writes: [{ name: 'register', partitions: 1 }],
    generator: id => fc.constantFrom(read, { f: 'write', value: id } as const),
    finalOperations: [read],
    client(context) {
      const [producer, consumer] = [context.producer(), context.consumer()]
      consumer.assign([{ topic: 'register', partition: 0 }])
      let last = { offset: -1, value: null as number | null }
      return async ({ f, value }) => {
        if (f === 'read' && reads === 'local') return last.value
        // A read appends an empty record, and so sees every write that was acknowledged before it.
        const { offset } = await producer.send({ topic: 'register', value: f === 'write' ? String(value) : null })
        while (last.offset < offset)
          for (const one of await consumer.poll(100))
            last = { offset: one.offset, value: one.value ? Number(one.value) : last.value }
        return f === 'read' ? last.value : value
      }
    },
    checkers: [{ name: 'linearizable', model: 'register' }],
  })

test('reads through the log are linearizable', { timeout: 600_000 }, async () => {
  await runTrials({ workload: register('through-log') })
})

test('local reads are stale', { timeout: 600_000 }, async () => {
  await expect(runTrials({ workload: register('local') })).rejects.toThrow('FAIL nonlinearizable')
})
