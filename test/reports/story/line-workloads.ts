/**
 * Defines faulty workloads for `user-lines.test.ts`. A comment with the workload's name marks the line that its story
 * must blame.
 */
import fc from 'fast-check'
import { defineWorkload } from '../../../workloads/user/define-workload.ts'

export const staleRead = defineWorkload({
  name: 'stale-read',
  topics: [],
  checkers: [{ name: 'linearizable', model: 'register' }],
  clients: {
    async client(context) {
      context.record('write', 1).ok(1)
      await context.sleep(1)
      const read = context.record('read', null)
      await context.sleep(1)
      read.ok(null) // stale-read
      await context.transaction(tx => tx.put('done', 1))
    },
  },
})

/** Its reads return a value that nobody wrote, while a background task makes other calls. */
export const generated = (name: 'no-call' | 'last-call') =>
  defineWorkload({
    name,
    generator: fc.constant({ f: 'read' }),
    operations: [1, 1],
    concurrency: 1,
    checkers: [{ name: 'linearizable', model: 'register' }],
    client(context) {
      async function background() {
        await context.sleep(1)
        await context.transaction(tx => tx.get('other'))
      }
      return async operation => {
        const { f } = operation // no-call
        await context.sleep(1)
        if (name === 'last-call') await context.transaction(tx => tx.get(f)) // last-call
        void background()
        await context.sleep(50)
        return 7
      }
    },
  })

export const earlyCommit = defineWorkload({
  name: 'early-commit',
  topics: [{ name: 'orders', partitions: 1 }],
  writes: [{ name: 'copies', partitions: 1 }],
  records: [1, 1],
  checkers: [{ name: 'exactly-once' }],
  clients: {
    async copy(context) {
      const consumer = context.consumer({ groupId: 'copiers', enableAutoCommit: false })
      consumer.subscribe(['orders'])
      while (!context.isStopping)
        for (const { offset } of await consumer.poll(100)) {
          context.record('input', [0, offset]).ok([0, offset])
          await consumer.commit() // early-commit
        }
      context.record('read-outputs', null).ok([])
      await consumer.shutDown()
    },
  },
})
