/** A failure that was pinned while a client of the user's was wrong: what its token says once that client is fixed. */
// @module-tag long
import { generateKeySync } from 'node:crypto'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { defineWorkload, type ScriptContext, type Workload } from '../../../src/index.ts'
import { replayToken, runTrials } from '../../../src/api/vitest/index.ts'
import { LONG } from '../../long.ts'

const out = mkdtempSync(join(tmpdir(), 'kafka-trial-'))
afterAll(() => rmSync(out, { recursive: true, force: true }))

type Keep = (context: ScriptContext, orders: readonly string[]) => Promise<void>

/** Copies orders into a database, by `keep`; each must be there. */
const copier = (keep: Keep): Workload =>
  defineWorkload({
    name: 'copier',
    topics: [{ name: 'orders', partitions: 1 }],
    records: [5, 5],
    clients: {
      async writer(context) {
        const consumer = context.consumer()
        consumer.assign([{ topic: 'orders', partition: 0 }])
        while (
          !context.isStopping ||
          (await consumer.position('orders', 0)) < (await consumer.endOffsets([{ topic: 'orders', partition: 0 }]))[0]!
        ) {
          await keep(
            context,
            (await consumer.poll(50)).map(({ value }) => String(value)),
          )
        }
        consumer.close()
      },
    },
    *check({ log, database }) {
      const missing = Object.values(log).flat().length - database.size
      if (missing > 0) yield { anomaly: 'lost-order', title: `${missing} orders are missing` }
    },
  })

const put = (context: ScriptContext, orders: readonly string[]): Promise<void> =>
  context.transaction(tx => {
    for (const order of orders) tx.put(order, 1)
  })
const broken = copier((context, orders) => put(context, orders.slice(1)))
const fixed = copier(async (context, orders) => {
  for (const order of orders) await put(context, [order])
})

describe('a token of a client that was wrong', () => {
  let token = ''
  beforeAll(async () => {
    const message = await runTrials({
      workload: broken,
      seeds: 1,
      seed: 'mended',
      faults: [],
      shrinkBudget: 0,
      out,
    }).then(
      () => '',
      (error: Error) => error.message,
    )
    token = /\bt6\w{40,}/.exec(message)?.[0] ?? message
  })

  it('is valid with the fixed client, although its digests are others', LONG, async () => {
    expect((await replayToken(token, { expect: 'valid', workloads: [fixed], out })).verdict).toBe('valid')
  })

  it('still fails with the wrong client, with its report', async () => {
    await expect(replayToken(token, { expect: 'valid', workloads: [broken], out })).rejects.toThrow(
      /^This replay was expected to be valid.\nFAIL lost-order .*orders are missing/,
    )
  })

  it('is refused when real randomness decides what the client does, and says where that is', LONG, async () => {
    const workload = copier(async (context, orders) => {
      await context.sleep(generateKeySync('hmac', { length: 8 }).export()[0]!)
      await put(context, orders)
    })
    await expect(replayToken(token, { expect: 'valid', workloads: [workload], out })).rejects.toThrow(
      /differ: look at test\/workloads\/user\/fixed-code\.test\.ts:\d+/,
    )
  })
})
