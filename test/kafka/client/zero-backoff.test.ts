/**
 * Tests timeouts and backoffs of 0, which Kafka allows: clients then retry without a pause, and virtual time must
 * still advance.
 */
import { expect, it } from 'vitest'
import { defineWorkload, type ScriptContext } from '../../../src/index.ts'
import type { Fault } from '../../../src/nemesis/fault.ts'
import { DEFAULT_GENERATE_OPTIONS } from '../../../src/plan/generate-options.ts'
import { generatePlan } from '../../../src/plan/generate-plan.ts'
import { runAttributed } from '../../../src/trial/attribution/attribute-findings.ts'
import { LONG } from '../../long.ts'

const NONE = {
  retryBackoffMs: 0,
  retryBackoffMaxMs: 0,
  reconnectBackoffMs: 0,
  reconnectBackoffMaxMs: 0,
  metadataMaxAgeMs: 0,
} as const
const topics = [{ name: 'orders', partitions: 2 }]

const reader =
  (groupProtocol: 'classic' | 'consumer') =>
  async (context: ScriptContext): Promise<void> => {
    const consumer = context.consumer({
      ...NONE,
      groupId: groupProtocol,
      groupProtocol,
      autoCommitIntervalMs: 0,
      fetchMaxWaitMs: 0,
    })
    consumer.subscribe(['orders'])
    while (!context.isStopping) await consumer.poll(0)
    await consumer.endOffsets([0, 1].map(partition => ({ topic: 'orders', partition })))
    await consumer.shutDown()
  }

it('everything is 0, and every broker is away for a while', LONG, async () => {
  const workload = defineWorkload({
    name: 'zero',
    topics,
    producerConfig: { ...NONE, lingerMs: 0 },
    records: [20, 20],
    clients: {
      classic: reader('classic'),
      consumer: reader('consumer'),
      async shop(context) {
        const producer = context.producer({ ...NONE, transactionalId: 'shop' })
        await producer.initTransactions()
        producer.beginTransaction()
        await producer.send({ topic: 'orders', value: 'one' })
        await producer.commitTransaction()
      },
    },
  })
  const plan = generatePlan(
    'x',
    { ...DEFAULT_GENERATE_OPTIONS, families: [], chaosMs: 2_000, workload: workload.name },
    workload,
  )
  const faults: Fault[] = [
    {
      id: 0,
      when: { at: 500_000 },
      action: { kind: 'outage', scope: 'all', pick: 0, machine: false, durationUs: 500_000 },
    },
  ]
  const { verdict, findings } = await runAttributed({ ...plan, faults }, workload, {})
  expect([verdict, findings]).toEqual(['valid', []])
})
