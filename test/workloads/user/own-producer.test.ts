/** Records that a user's own producer sends: no checker calls them invented, and the check sees each of them whole. */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, describe, expect, it } from 'vitest'
import { defineWorkload, type FinishedTrial, type ScriptContext } from '../../../src/index.ts'
import { runTrials } from '../../../src/api/vitest/index.ts'
import { LONG } from '../../long.ts'

const out = mkdtempSync(join(tmpdir(), 'kafka-trial-'))
afterAll(() => rmSync(out, { recursive: true, force: true }))
const one = { seed: 'x', seeds: 1, shrinkBudget: 0, faults: [], out } as const

/** What the check of one calm trial is given; the trial must be valid. */
async function finished(
  client: (context: ScriptContext) => Promise<void>,
  topics: readonly string[],
  producers = 0,
): Promise<FinishedTrial> {
  let seen: FinishedTrial | undefined
  const workload = defineWorkload({
    name: 'own',
    producers,
    records: [6, 6],
    topics: topics.map(name => ({ name, partitions: 1 })),
    clients: { client },
    narrowCheck: true,
    check(trial) {
      seen = { history: trial.history, log: trial.log, database: trial.database }
      return []
    },
  })
  expect(await runTrials({ workload, ...one })).toMatchObject({ valid: 1, anomalies: {} })
  return seen!
}

describe("records of a user's own producer", () => {
  it('are no inventions beside those of the reference producers, which are still checked', async () => {
    const { log, history } = await finished(
      async context => {
        await context.producer().send({ topic: 'events', value: 'order 1' })
      },
      ['events'],
      1,
    )
    expect(log['events-0']).toHaveLength(7)
    expect(log['events-0']!.filter(({ id }) => typeof id === 'number')).toHaveLength(6)
    expect(log['events-0']!.find(({ id }) => typeof id !== 'number')).toMatchObject({ key: null, value: 'order 1' })
    const drained = history.filter(
      ({ f, type, drain, replica }) => f === 'poll' && type === 'ok' && drain === true && replica === undefined,
    )
    expect(
      drained.flatMap(({ value }) => Object.values((value as unknown as [[string, object]])[0][1]).flat()),
    ).toHaveLength(6)
  })

  it('are three when only their ends differ, and when they are no text', LONG, async () => {
    const { log } = await finished(
      async context => {
        const producer = context.producer()
        for (let order = 1; order <= 3; order++)
          await producer.send({
            topic: 'events',
            value: JSON.stringify({ type: 'OrderPlaced', version: 1, customer: 'somebody', order }),
          })
        for (let last = 200; last <= 202; last++)
          await producer.send({ topic: 'events', value: Uint8Array.from([...Array<number>(60).fill(255), last]) })
        await producer.close()
      },
      ['events'],
    )
    expect(new Set(log['events-0']!.map(({ id }) => id)).size).toBe(6)
    expect(log['events-0']!.slice(0, 3).map(({ value }) => (JSON.parse(value!) as { order: number }).order)).toEqual([
      1, 2, 3,
    ])
  })

  it('may be copies that keep the headers of the original, in another topic or the same', LONG, async () => {
    const { log } = await finished(
      async context => {
        const consumer = context.consumer({ groupId: 'copies' })
        const producer = context.producer()
        consumer.subscribe(['in'])
        let copied = 0
        while (!context.isStopping) {
          for (const { key, value, headers } of await consumer.poll(100)) {
            await producer.send({ topic: 'out', key, value, headers })
            if (copied++ < 2) await producer.send({ topic: 'in', key, value, headers })
          }
        }
      },
      ['in', 'out'],
      1,
    )
    const copies = (topic: string): number => log[topic]!.filter(({ id }) => typeof id !== 'number').length
    expect([copies('in-0'), copies('out-0')]).toEqual([2, log['in-0']!.length])
    expect(Object.values(log).flat()).toHaveLength(6 + 2 + log['in-0']!.length)
  })

  it('are not there when their transaction was aborted, or left open for longer than the trial', LONG, async () => {
    const { log } = await finished(
      async context => {
        const producer = context.producer({ transactionalId: 'shop', transactionTimeoutMs: 600_000 })
        await producer.initTransactions()
        for (const [value, end] of [
          ['kept', 'commit'],
          ['aborted', 'abort'],
          ['open', 'never'],
        ] as const) {
          producer.beginTransaction()
          await producer.send({ topic: 'events', value })
          if (end === 'commit') await producer.commitTransaction()
          if (end === 'abort') await producer.abortTransaction()
        }
      },
      ['events'],
    )
    expect(log['events-0']!.map(({ value }) => value)).toEqual(['kept'])
  })

  it('may be sent with acks=1 alone, which switches idempotence off as in Kafka', LONG, async () => {
    const { log } = await finished(
      async context => {
        await context.producer({ acks: 1 }).send({ topic: 'events', value: 'a' })
        await context.producer({ retries: 0 }).send({ topic: 'events', value: 'b' })
      },
      ['events'],
    )
    expect(log['events-0']!.map(({ value }) => value)).toEqual(['a', 'b'])
  })
})
