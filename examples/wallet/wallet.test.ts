/** Whatever faults occur, the balance is the sum of the deposits. */
import * as fc from 'fast-check'
import { defineService } from 'kafka-trial'
import { runTrials } from 'kafka-trial/vitest'
import { test } from 'vitest'
import type { Operation } from './client.ts'

const read = fc.constant<Operation>({ f: 'read' })
const add = fc.integer({ min: 1, max: 100 }).map((value): Operation => ({ f: 'add', value }))

const wallet = defineService({
  name: 'wallet',
  entry: './client.ts',
  writes: [{ name: 'deposits', partitions: 1 }],
  generator: fc.oneof(read, add),
  finalOperations: [{ f: 'read' }],
  checkers: [{ name: 'linearizable', model: 'counter' }],
})

test('each deposit counts once', { timeout: 600_000 }, () => runTrials({ workload: wallet }))
