/** Whatever faults occur, a read returns the setting that was saved last. */
import * as fc from 'fast-check'
import { defineService } from 'kafka-trial'
import { runTrials } from 'kafka-trial/vitest'
import { test } from 'vitest'

const settings = defineService({
  name: 'settings',
  entry: './main.ts',
  writes: [{ name: 'settings', partitions: 1 }],
  api: {
    model: 'register',
    consistency: 'linearizable',
    operations: {
      write: { argument: fc.nat(), request: ({ key, value }) => ({ method: 'PUT', path: `/${key}`, body: value }) },
      read: { request: ({ key }) => ({ path: `/${key}` }) },
    },
  },
})

test('reads are never stale', { timeout: 600_000 }, () => runTrials({ workload: settings }))
