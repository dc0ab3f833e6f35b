/** Members of share groups in users' code: each job of a queue is done at least once, whichever member dies. */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, describe, expect, it } from 'vitest'
import { defineWorkload, type ScriptContext } from '../../../src/index.ts'
import { runTrials } from '../../../src/api/vitest/index.ts'
import { GUARD, LONG } from '../../long.ts'

const out = mkdtempSync(join(tmpdir(), 'kafka-trial-'))
afterAll(() => rmSync(out, { recursive: true, force: true }))
const one = { seed: 'x', seeds: 1, shrinkBudget: 0, faults: [], out } as const
type Client = (context: ScriptContext) => Promise<void>

const queue = (worker: Client, topic = 'jobs') =>
  defineWorkload({
    name: 'queue',
    topics: [{ name: topic, partitions: 1 }],
    clients: { first: worker, second: worker },
    *check({ log, database }) {
      for (const { id, offset } of Object.values(log).flat())
        if (!database.has(`done/${offset}`)) yield { anomaly: 'never-done', title: `Job ${id} was never done.` }
    },
  })

describe('a share consumer', () => {
  it('ends by itself when all jobs are done, also those of a member that died', LONG, async () => {
    const worker: Client = async context => {
      const consumer = context.shareConsumer({ groupId: 'workers' })
      consumer.subscribe(['jobs'])
      await consumer.run({
        eachMessage: ({ message }) => context.transaction(tx => tx.put(`done/${message.offset}`, context.host)),
      })
    }
    expect(await runTrials({ workload: queue(worker), ...one })).toMatchObject({ valid: 1, anomalies: {} })
    const crashes = { ...one, seeds: 3, faults: ['crash'], simTime: '3s' } as const
    expect(await runTrials({ workload: queue(worker), ...crashes })).toMatchObject({ valid: 3, anomalies: {} })
  })

  it('gets a released record again, and a rejected one never', LONG, async () => {
    const deliveries = new Map<number, number[]>()
    const worker: Client = async context => {
      const consumer = context.shareConsumer({ groupId: 'workers', shareAcknowledgementMode: 'explicit' })
      consumer.subscribe(['jobs'])
      while (!context.isStopping) {
        for (const record of await consumer.poll(100)) {
          const { offset, deliveryCount } = record
          deliveries.set(offset, [...(deliveries.get(offset) ?? []), deliveryCount])
          if (offset === 1 && deliveryCount === 1) consumer.acknowledge(record, 'release')
          else {
            await context.transaction(tx => tx.put(`done/${offset}`, 1))
            consumer.acknowledge(record, offset === 2 ? 'reject' : 'accept')
          }
        }
        await consumer.commit()
      }
      await consumer.shutDown()
    }
    expect(await runTrials({ workload: queue(worker), ...one })).toMatchObject({ valid: 1 })
    expect([0, 1, 2].map(offset => deliveries.get(offset))).toEqual([[1], [1, 2], [1]])
  })

  it('that subscribed to a topic that does not exist proves nothing', GUARD, async () => {
    const worker: Client = async context => {
      const consumer = context.shareConsumer({ groupId: 'workers' })
      consumer.subscribe(['job'])
      await consumer.run({ eachMessage() {} })
    }
    const workload = defineWorkload({ name: 'queue', topics: [{ name: 'jobs' }], clients: { worker } })
    await expect(runTrials({ workload, ...one })).rejects.toThrow(
      /group workers \(shared\) never read a record: topic 'job' does not exist; did you mean 'jobs'/,
    )
  })
})
