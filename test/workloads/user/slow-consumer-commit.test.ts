/** What a user's KIP-848 consumer commits after max.poll.interval.ms, as seen with Kafka's Java client. */
import { expect, it } from 'vitest'
import { defineWorkload } from '../../../src/index.ts'
import { DEFAULT_GENERATE_OPTIONS } from '../../../src/plan/generate-options.ts'
import { generatePlan } from '../../../src/plan/generate-plan.ts'
import { runTrial } from '../../../src/trial/run-plan.ts'
import { LONG } from '../../long.ts'

it.each([
  ['nothing without a listener', undefined, 0],
  ['its positions with a listener', { onPartitionsAssigned() {} }, 1],
])('a consumer that has left its group for a slow poll commits %s', LONG, async (_, listener, expected) => {
  let committed: number | undefined
  const workload = defineWorkload({
    name: 'slow',
    records: [3, 3],
    producers: 1,
    clients: {
      async reader(context) {
        const consumer = context.consumer({
          groupId: 'g',
          groupProtocol: 'consumer',
          autoOffsetReset: 'earliest',
          enableAutoCommit: false,
          maxPollIntervalMs: 500,
        })
        consumer.subscribe(['events'], listener)
        let records = await consumer.poll(100)
        while (records.length === 0) records = await consumer.poll(100)
        await context.sleep(800)
        await consumer.commit()
        committed = (await consumer.committed(records.slice(0, 1))).filter(offset => offset !== null).length
        while (!context.isStopping) await consumer.poll(100)
      },
    },
  })
  const options = { ...DEFAULT_GENERATE_OPTIONS, families: [], chaosMs: 2_000, workload: workload.name }
  await runTrial(generatePlan('x', options, workload), workload)
  expect(committed).toBe(expected)
})
