/**
 * What a definition and its check can say: whole records, topics of one's own, settings of brokers, and a loop that
 * ends.
 */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, describe, expect, it } from 'vitest'
import { type ConsumedRecord, defineWorkload, type JudgedTrial, type ScriptContext } from '../../../src/index.ts'
import { runTrials } from '../../../src/api/vitest/index.ts'
import { trialError } from '../../trial-error.ts'
import { LONG } from '../../long.ts'

const out = mkdtempSync(join(tmpdir(), 'kafka-trial-'))
afterAll(() => rmSync(out, { recursive: true, force: true }))
const one = { seed: 'x', seeds: 1, shrinkBudget: 0, faults: [], out } as const

describe('a check', () => {
  it('sees key, value and headers of a record whole, as text and as bytes', async () => {
    let seen: JudgedTrial['log'] = {}
    const value = 'a long text. '.repeat(100)
    const workload = defineWorkload({
      name: 'whole',
      topics: [{ name: 'orders', partitions: 1 }],
      writes: [{ name: 'bills', partitions: 1 }],
      records: [5, 5],
      clients: {
        async shop(context) {
          const headers = { type: 'bill', trace: Buffer.from([0, 255]), none: null, id: 'mine' }
          await context.producer().send({ topic: 'bills', key: 'Zoë', value, headers })
        },
      },
      narrowCheck: true,
      check({ log }) {
        seen = log
        return []
      },
    })
    expect(await runTrials({ workload, ...one })).toMatchObject({ valid: 1, anomalies: {} })
    // The reference producers fill `topics`, and leave `writes` alone.
    expect(seen['orders-0']).toHaveLength(5)
    expect(seen['bills-0']).toHaveLength(1)
    const [bill] = seen['bills-0']!
    expect(bill).toMatchObject({ key: 'Zoë', value, headers: { type: 'bill', none: null, id: 'mine' } })
    expect(bill!.record).toMatchObject({ topic: 'bills', partition: 0, offset: 0 })
    expect(bill!.record!.headers['trace']).toEqual(Buffer.from([0, 255]))
  })
})

describe('consumer.run', () => {
  const billing = (enableAutoCommit: boolean) => async (context: ScriptContext) => {
    const consumer = context.consumer({ groupId: 'billing', enableAutoCommit })
    consumer.subscribe(['orders'])
    await consumer.run({
      async eachMessage({ topic, partition, message }) {
        await context.transaction(tx => tx.put(`${topic}-${partition}/${message.offset}`, String(message.value)))
      },
    })
    await context.transaction(tx => tx.put(`ended/${context.host}`, 1))
  }
  const workload = (client: ReturnType<typeof billing>) =>
    defineWorkload({
      name: 'runs',
      topics: [{ name: 'orders', partitions: 2 }],
      clients: { one: client, two: client },
      *check({ log, database }) {
        for (const [partition, records] of Object.entries(log)) {
          for (const { offset, value } of records)
            if (database.get(`${partition}/${offset}`) !== value)
              yield { anomaly: 'never-billed', title: `${partition}/${offset} was never billed.` }
        }
        if ([...database.keys()].filter(key => key.startsWith('ended/')).length !== 2)
          yield { anomaly: 'never-ended', title: 'The loop of a client never ended.' }
      },
    })

  it('handles each record, also of clients that die, and ends by itself', LONG, async () => {
    const options = { ...one, seeds: 4, faults: ['crash'], simTime: '3s' } as const
    expect(await runTrials({ workload: workload(billing(true)), ...options })).toMatchObject({
      valid: 4,
      anomalies: {},
    })
  })

  it('leaves commits to the handler with enableAutoCommit: false', LONG, async () => {
    let committed: unknown
    const client = async (context: ScriptContext) => {
      await billing(false)(context)
      const consumer = context.consumer({ groupId: 'billing' })
      committed = await consumer.committed([{ topic: 'orders', partition: 0 }])
      await consumer.shutDown()
    }
    expect(await runTrials({ workload: workload(client), ...one })).toMatchObject({ valid: 1 })
    expect(committed).toEqual([null])
  })
})

describe('brokerConfig', () => {
  const handle = (context: ScriptContext, records: readonly ConsumedRecord[]): Promise<void> =>
    context.transaction(tx => {
      for (const { offset } of records) tx.put(`${offset}`, Number(tx.get(`${offset}`) ?? 0) + 1)
    })
  /** Reads everything, and comes back when the offsets of its group have expired, if they do. */
  const trialWith = (brokerConfig: Readonly<Record<string, string>>) =>
    runTrials({
      workload: defineWorkload({
        name: 'twice',
        topics: [{ name: 'orders', partitions: 1 }],
        brokerConfig,
        clients: {
          async job(context) {
            for (let run = 0; run < 2; run++) {
              const consumer = context.consumer({ groupId: 'job' })
              consumer.subscribe(['orders'])
              // Twice, the second time when the reference producers are done.
              while (!context.isStopping) await handle(context, await consumer.poll(100))
              for (let polls = 0; polls < 10; polls++) await handle(context, await consumer.poll(100))
              await consumer.shutDown()
              await context.sleep(3_000)
            }
          },
        },
        *check({ database }) {
          if ([...database.values()].some(times => times !== 1)) yield { anomaly: 'twice', title: 'Read twice.' }
        },
      }),
      ...one,
    }).then(
      () => 'valid',
      (error: Error) => error.message,
    )

  it('gives brokers their settings under the names of server.properties', LONG, async () => {
    const check = { 'offsets.retention.check.interval.ms': '200' }
    expect(await trialWith({ 'offsets.retention.minutes': '0.02', ...check })).toContain('twice')
    expect(await trialWith({ 'offsets.retention.minutes': '10', ...check })).toBe('valid')
  })

  it('is refused with the name of the workload when no broker takes it', () => {
    const define = (brokerConfig: object) => () =>
      defineWorkload({
        name: 'shop',
        clients: { async none() {} },
        brokerConfig: brokerConfig as Record<string, string>,
      })
    expect(define({ 'offsets.retention.minute': '1' })).toThrow(
      trialError('config', "'shop'", 'brokerConfig', "'offsets.retention.minute'", "'offsets.retention.minutes'"),
    )
    expect(define({ 'offsets.retention.minutes': '-1' })).toThrow(/cannot be '-1'; it takes a number above 0/)
    expect(define({ 'offsets.retention.minutes': 5 })).toThrow(/has offsets.retention.minutes: 5 in `brokerConfig`/)
  })
})

it.each([
  [{ generator: () => ({ f: 'read', value: null }) }, 'client'],
  [{ client: () => async () => null }, 'generator'],
])('half of the fields of generated operations are refused beside `clients` (%#)', (half, missing) => {
  const definition = { name: 'half', clients: { async idle() {} }, check: () => true, ...half }
  expect(() => defineWorkload(definition as never)).toThrow(new RegExp(`has .*${missing}`))
})

it.each([
  [{ owner: 'payments' }, "has an unknown field 'owner'", 'known are name, describes'],
  [{ chek: () => true }, "has an unknown field 'chek'", "did you mean 'check'?"],
  [{ topics: [{ name: 'a', partition: 2 }] }, "field 'partition' in topics[0], 'a'", "did you mean 'partitions'?"],
  [{ writes: [{ name: 'a', compacted: true }] }, "field 'compacted' in writes[0], 'a'", 'known are name, partitions'],
  [{ concurrency: 2 }, 'has `concurrency`, but no generator', 'add `generator` and `client`'],
])('a field that nothing would read is refused: %o', (more, message, hint) => {
  expect(() => defineWorkload({ name: 'shop', clients: { async idle() {} }, ...more })).toThrow(
    expect.objectContaining({
      code: 'config',
      message: expect.stringContaining(message),
      hint: expect.stringContaining(hint),
    }),
  )
})
