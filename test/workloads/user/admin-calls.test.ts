/**
 * Admin calls of users' code: they change the cluster under its clients, and no checker takes that for a fault of
 * Kafka.
 */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, describe, expect, it } from 'vitest'
import { defineWorkload, type JudgedTrial, type ScriptContext } from '../../../src/index.ts'
import { runTrials } from '../../../src/api/vitest/index.ts'
import { LONG } from '../../long.ts'

const out = mkdtempSync(join(tmpdir(), 'kafka-trial-'))
afterAll(() => rmSync(out, { recursive: true, force: true }))
const one = { seed: 'x', seeds: 1, shrinkBudget: 0, faults: [], out } as const

/** The log of one trial in which the client runs beside reference producers; the trial must be valid. */
async function logOf(operator: (context: ScriptContext) => Promise<void>, seeds = 1): Promise<JudgedTrial['log']> {
  let log: JudgedTrial['log'] = {}
  const workload = defineWorkload({
    name: 'operated',
    topics: [{ name: 'orders', partitions: 1 }],
    clients: { operator },
    narrowCheck: true,
    check(trial) {
      log = trial.log
      return []
    },
  })
  // One of these trials meets that known issue.
  const failing = { faults: ['crash', 'partition'], simTime: '3s', fix: ['pending-isr-overwritten'] } as const
  const options = seeds === 1 ? one : { ...one, seeds, ...failing }
  expect(await runTrials({ workload, ...options })).toMatchObject({ valid: seeds, anomalies: {} })
  return log
}

describe('admin calls', () => {
  it('create topics and add partitions, whose records the check sees', LONG, async () => {
    let seen: unknown
    const log = await logOf(async context => {
      const admin = context.admin()
      await admin.createTopics([{ name: 'audit', partitions: 1, configs: { 'retention.ms': '600000' } }])
      await admin.createPartitions([{ topic: 'orders', count: 3 }])
      const producer = context.producer()
      await producer.send({ topic: 'audit', value: 'created' })
      await producer.send({ topic: 'orders', partition: 2, value: 'added' })
      const [orders] = await admin.describeTopics(['orders'])
      await admin.alterConfigs('audit', { 'retention.ms': '700000' })
      const { 'retention.ms': retention } = await admin.describeConfigs('audit')
      seen = [(await admin.listTopics()).toSorted(), orders!.partitions.length, retention]
      admin.close()
    })
    expect(seen).toEqual([['audit', 'orders'], 3, '700000'])
    expect(log['audit-0']).toMatchObject([{ value: 'created' }])
    expect(log['orders-2']!.map(({ value }) => value)).toContain('added')
  })

  it('delete a topic that producers write, and create it again', LONG, async () => {
    const log = await logOf(async context => {
      const admin = context.admin()
      await context.sleep(1_000)
      await admin.deleteTopics(['orders'])
      for (;;) {
        const failure = await admin.createTopics([{ name: 'orders', partitions: 1 }]).then(
          () => undefined,
          (error: Error) => error,
        )
        if (failure === undefined || /EXISTS/.test(failure.message)) break
        await context.sleep(100)
      }
      admin.close()
    })
    expect(log['orders-0']!.length).toBeGreaterThan(0)
  })

  it('delete records and whole topics', LONG, async () => {
    const log = await logOf(async context => {
      const admin = context.admin()
      const producer = context.producer()
      await admin.createTopics([{ name: 'old', partitions: 1 }])
      await admin.deleteTopics(['old'])
      while (!context.isStopping) await context.sleep(100)
      await producer.send({ topic: 'orders', value: 'the last' })
      const [end] = await admin.listOffsets([{ topic: 'orders', partition: 0, which: 'latest' }])
      await admin.deleteRecords([{ topic: 'orders', partition: 0, offset: end!.offset - 1 }])
    })
    expect(log).toEqual({ 'orders-0': [expect.objectContaining({ value: 'the last' })] })
  })

  it('move the offsets of a group', LONG, async () => {
    let seen: unknown
    await logOf(async context => {
      const place = { topic: 'orders', partition: 0 }
      const consumer = context.consumer({ groupId: 'billing' })
      consumer.subscribe(['orders'])
      await consumer.run({ eachMessage() {} })
      const admin = context.admin()
      const [before] = await admin.listGroupOffsets('billing')
      await admin.alterGroupOffsets('billing', [{ ...place, offset: 2 }])
      const after = await admin.listGroupOffsets('billing')
      const [group] = await admin.describeGroups(['billing'])
      await admin.deleteGroupOffsets('billing', [place])
      const left = await admin.listGroupOffsets('billing')
      const groups = await admin.listGroups()
      seen = { isMoved: before!.offset > 2, after, state: group!.state, left, groups }
    })
    expect(seen).toMatchObject({
      isMoved: true,
      after: [{ topic: 'orders', partition: 0, offset: 2 }],
      state: 'Empty',
      left: [],
    })
  })

  it('are refused where the guarantees of the trial depend on them', LONG, async () => {
    const run = logOf(async context => {
      await context.admin().alterConfigs('orders', { 'min.insync.replicas': '1' })
    })
    await expect(run).rejects.toThrow(/alterConfigs was given min.insync.replicas, on which the guarantees/)
  })

  it('are no loss of Kafka either while brokers fail', LONG, async () => {
    await logOf(async context => {
      const admin = context.admin()
      const tries = async (call: () => Promise<void>): Promise<void> => call().catch(() => {})
      await tries(() => admin.createPartitions([{ topic: 'orders', count: 2 }]))
      await tries(() => admin.deleteRecords([{ topic: 'orders', partition: 0, offset: -1 }]))
      await context.sleep(500)
      await tries(() => admin.deleteTopics(['orders']))
      await tries(() => admin.createTopics([{ name: 'orders', partitions: 2 }, { name: 'more' }]))
    }, 4)
  })
})
