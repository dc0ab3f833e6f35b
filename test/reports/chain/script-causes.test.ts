/** Tests that the scripts of a workload get their causes from the detectors that explain services. */
// @module-tag long
import { expect, it } from 'vitest'
import { DEFAULT_GENERATE_OPTIONS } from '../../../src/plan/generate-options.ts'
import { generatePlan } from '../../../src/plan/generate-plan.ts'
import { traceRun } from '../../../src/replay/failure-report.ts'
import type { ScriptContext, WorkloadDefinition } from '../../../src/index.ts'
import { defineWorkload } from '../../../workloads/user/define-workload.ts'

async function explained(definition: Partial<WorkloadDefinition>) {
  const topics = [{ name: 'jobs', partitions: 1 }]
  const workload = defineWorkload({
    name: 'jobs',
    topics,
    allowed: ['client-error'],
    records: [6, 6],
    ...definition,
  } as WorkloadDefinition)
  const plan = generatePlan('a', { ...DEFAULT_GENERATE_OPTIONS, families: [], workload: workload.name }, workload)
  const { model, story } = await traceRun({ plan, token: undefined }, workload)
  const { verdict } = model
  const codes = story.filter(({ isOnChain }) => isOnChain).map(({ code }) => code)
  return { anomaly: verdict.anomaly, causes: (verdict.causes ?? []).map(({ code }) => code), codes }
}

/** Returns true only once in a trial, since a restarted script begins anew. */
const isFirstTime = (context: ScriptContext): Promise<boolean> =>
  context.transaction(tx => {
    const isFirst = tx.get('crashed') !== true
    tx.put('crashed', true)
    return isFirst
  })

/** It finishes the third record, and then the second. It dies before it gets to the first. */
const pool = (commitsEarly: boolean): Partial<WorkloadDefinition> => ({
  clients: {
    async worker(context) {
      const consumer = context.consumer({ groupId: 'workers', enableAutoCommit: false })
      consumer.subscribe(['jobs'])
      const offsets: number[] = []
      while (offsets.length < 3 && !context.isStopping)
        for (const { offset } of await consumer.poll(100)) offsets.push(offset)
      if (offsets[0] !== 0) return consumer.shutDown()
      const commit = () => consumer.commit([{ topic: 'jobs', partition: 0, offset: 3 }])
      await context.transaction(tx => tx.put('jobs-0/2', 'done'))
      if (commitsEarly) await commit()
      await context.transaction(tx => tx.put('jobs-0/1', 'done'))
      if (!commitsEarly) await commit()
      throw new Error('crash')
    },
  },
  *check({ log }) {
    const { value, record } = log['jobs-0']![0]!
    yield { anomaly: 'job-not-done', title: `${value} was not done.`, records: [record] }
  },
})

it('names a commit past a record that was still being processed', async () => {
  const { causes, codes } = await explained(pool(true))
  expect(causes).toEqual(['commit-past-work'])
  expect(codes.filter(code => code === 'committed' || code === 'written')).toEqual(['written', 'committed', 'written'])
})

it('names no commit if the script may have skipped the record on purpose', async () => {
  expect(await explained(pool(false))).toMatchObject({ anomaly: 'job-not-done', causes: [] })
})

const route = (sendsOffsets: boolean): Partial<WorkloadDefinition> => ({
  writes: [{ name: 'results', partitions: 1 }],
  checkers: [{ name: 'exactly-once', input: 'jobs', output: 'results', id: 'value.id' }],
  clients: {
    async route(context) {
      const consumer = context.consumer({ groupId: 'routes', enableAutoCommit: false })
      const producer = context.producer({ transactionalId: 'route' })
      await producer.initTransactions()
      consumer.subscribe(['jobs'])
      while (!context.isStopping)
        for (const { topic, partition, offset, value } of await consumer.poll(100)) {
          const next = [{ topic, partition, offset: offset + 1 }]
          producer.beginTransaction()
          await producer.send({ topic: 'results', value })
          if (sendsOffsets && offset > 0) await producer.sendOffsetsToTransaction(next, consumer.groupMetadata())
          await producer.commitTransaction()
          if (await isFirstTime(context)) throw new Error('crash')
          if (!sendsOffsets) await consumer.commit(next)
        }
      await consumer.shutDown()
    },
  },
})

it('names the repeated work of a script, and shows both outputs', async () => {
  const { causes, codes } = await explained(route(false))
  expect(causes).toEqual(['not-idempotent'])
  expect(codes.filter(code => code === 'written')).toHaveLength(2)
})

it('does not advise offsets in the transaction to a script that sends them', async () => {
  expect(await explained(route(true))).toMatchObject({ anomaly: 'duplicate-output', causes: [] })
})
