/**
 * Loops as people write them: a right consumer is valid however it ends, and a trial in which nothing was read proves
 * nothing.
 */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { readFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { afterAll, describe, expect, it } from 'vitest'
import { defineWorkload, type FinishedTrial, type ScriptContext, type UserFinding } from '../../../src/index.ts'
import { loadConfig } from '../../../src/trial/input/load-config.ts'
import { runTrials } from '../../../src/api/vitest/index.ts'
import { VIRTUAL_CONTEXT, type VirtualFunctions } from '../../../workloads/user/globals/replace-globals.ts'
import { GUARD, LONG } from '../../long.ts'

const out = mkdtempSync(join(tmpdir(), 'kafka-trial-'))
afterAll(() => rmSync(out, { recursive: true, force: true }))
const calm = { seed: 'x', seeds: 1, shrinkBudget: 0, faults: [], out } as const
const topics = [{ name: 'orders', partitions: 2 }]

/** A client gets such a timer from a module that has copied the function before the package was imported. */
function realTimer(start: (wake: () => void) => unknown): Promise<void> {
  const withoutFunctions = { ...VIRTUAL_CONTEXT.getStore()!, functions: {} as VirtualFunctions }
  return new Promise(resolve => void VIRTUAL_CONTEXT.run(withoutFunctions, start, resolve))
}

function* allWritten({ log, database }: FinishedTrial): Iterable<UserFinding> {
  for (const [partition, records] of Object.entries(log)) {
    for (const { offset } of records)
      if (!database.has(`${partition}/${offset}`))
        yield { anomaly: 'lost-order', title: `${partition}/${offset} was never written.` }
  }
}

type Client = (context: ScriptContext) => Promise<void>

const trialOf = (
  clients: Readonly<Record<string, Client>>,
  o: { readonly producers?: number; readonly check?: typeof allWritten; readonly narrowCheck?: boolean } = {},
) => runTrials({ workload: defineWorkload({ name: 'loop', topics, clients, ...o }), ...calm })
const messageOf = (run: Promise<unknown>): Promise<string> =>
  run.then(
    () => 'valid',
    (error: Error) => error.message,
  )

/** Polls once, and writes what came. */
const write = (context: ScriptContext) => {
  const consumer = context.consumer({ groupId: 'billing', enableAutoCommit: false })
  consumer.subscribe(['orders'])
  return async (): Promise<void> => {
    const records = await consumer.poll(100)
    await context.transaction(tx => {
      for (const { topic, partition, offset } of records) tx.put(`${topic}-${partition}/${offset}`, 1)
    })
    await consumer.commit()
  }
}

describe('a right consumer', () => {
  it('may loop for ever: its trial ends when it has read everything', LONG, async () => {
    expect(
      await trialOf(
        {
          async billing(context) {
            const step = write(context)
            while (true) await step()
          },
        },
        { check: allWritten },
      ),
    ).toMatchObject({ valid: 1 })
  })

  it('may loop until it is to stop, and has read the tail by then, also when processes die', LONG, async () => {
    const billing: Client = async context => {
      const step = write(context)
      while (!context.isStopping) await step()
    }
    expect(await trialOf({ billing }, { check: allWritten })).toMatchObject({ valid: 1 })
    const workload = defineWorkload({ name: 'loop', topics, clients: { billing, second: billing }, check: allWritten })
    expect(await runTrials({ workload, ...calm, seeds: 4, faults: ['crash'], simTime: '3s' })).toMatchObject({
      valid: 4,
    })
  })

  it('reads what another client writes until that one stops', LONG, async () => {
    expect(
      await trialOf(
        {
          async shop(context) {
            const producer = context.producer()
            while (!context.isStopping) {
              await producer.send({ topic: 'orders', value: 'an order' })
              await context.sleep(200)
            }
            await producer.send({ topic: 'orders', value: 'the last order' })
          },
          async billing(context) {
            const step = write(context)
            while (!context.isStopping) await step()
          },
        },
        { producers: 0, check: allWritten },
      ),
    ).toMatchObject({ valid: 1 })
  })

  it('may end with an error, as long as its supervisor starts it again', LONG, async () => {
    const billing: Client = async context => {
      // Its first incarnation ends after the faults have healed, with everything still to be done.
      while (context.incarnation === 0 && !context.isStopping) await context.sleep(100)
      if (context.incarnation === 0) throw new Error('out of memory')
      const step = write(context)
      while (!context.isStopping) await step()
    }
    const workload = defineWorkload({
      name: 'loop',
      topics,
      clients: { billing },
      check: allWritten,
      allowed: ['client-error'],
    })
    expect(await runTrials({ workload, ...calm })).toMatchObject({ valid: 1, anomalies: { 'client-error:allowed': 1 } })
  })

  it('is started again after the faults, also when they had ended it often', LONG, async () => {
    const billing: Client = async context => {
      if (context.incarnation < 5) throw new Error('no connection')
      while (context.incarnation === 5 && !context.isStopping) await context.sleep(100)
      if (context.incarnation === 5) throw new Error('out of memory')
      const step = write(context)
      while (!context.isStopping) await step()
    }
    const workload = defineWorkload({
      name: 'loop',
      topics,
      clients: { billing },
      check: allWritten,
      allowed: ['client-error'],
    })
    expect(await runTrials({ workload, ...calm, simTime: '4s' })).toMatchObject({ valid: 1 })
  })

  it('is given up after a few errors, which are no lack of progress', LONG, async () => {
    let lives = 0
    const workload = defineWorkload({
      name: 'loop',
      topics,
      clients: {
        async billing({ incarnation }) {
          lives = incarnation + 1
          throw new Error('a bug of mine')
        },
      },
      // Reads only the log, so it needs no work of the client.
      *check({ log }) {
        if (Object.keys(log).length === 0) yield { anomaly: 'empty', title: 'Nothing was sent.' }
      },
      allowed: ['client-error'],
    })
    expect(await runTrials({ workload, ...calm, simTime: '4s' })).toMatchObject({ valid: 1 })
    // Five restarts during the faults, the one of all machines when they have healed, and five after it.
    expect(lives).toBe(12)
  })

  it('gets records without further fields, because it may store them whole', LONG, async () => {
    const fields = new Set<string>()
    await trialOf({
      async billing(context) {
        const consumer = context.consumer({ groupId: 'billing' })
        consumer.subscribe(['orders'])
        while (!context.isStopping)
          for (const record of await consumer.poll(100)) fields.add(Object.keys(record).sort().join(' '))
      },
    })
    expect([...fields]).toEqual(['headers key leaderEpoch offset partition timestamp topic topicId value'])
  })

  it('keeps in its database and its history what it wrote, not what it changed in memory later', LONG, async () => {
    const state = { counts: [1], at: new Date(0), names: new Set(['a']) }
    let row: unknown
    let recorded: unknown
    await trialOf(
      {
        async counter(context) {
          const mine = { counts: [1], at: new Date(0), names: new Set(['a']) }
          await context.transaction(tx => tx.put('state', mine))
          const operation = context.record('count', mine.counts)
          mine.counts.push(2)
          mine.at.setTime(5)
          mine.names.add('b')
          await context.transaction(tx => (tx.get('state') as typeof state).counts.push(3))
          operation.ok(mine.counts)
          mine.counts.push(4)
        },
      },
      {
        narrowCheck: true,
        check: function* ({ database, history }) {
          row = database.get('state')
          recorded = history.filter(({ f }) => f === 'count').map(({ value }) => value)
        },
      },
    )
    expect([row, recorded]).toEqual([state, [[1], [1, 2]]])
  })

  it('is shown in the manual', LONG, async () => {
    const [, code] = /```ts shows=trial.config.ts\n([\s\S]*?)```/.exec(
      readFileSync(new URL('../../../docs/guides/property-suites.md', import.meta.url), 'utf8'),
    )!
    const config = join(out, 'trial.config.ts')
    writeFileSync(
      config,
      code!.replace("'kafka-trial'", `'${fileURLToPath(new URL('../../../dist/src/index.js', import.meta.url))}'`),
    )
    const { workloads } = await loadConfig(config)
    expect(
      await runTrials({ workload: workloads![0]!, ...calm, seeds: 2, faults: ['crash'], simTime: '3s' }),
    ).toMatchObject({ valid: 2 })
  })

  it('may make several calls at once, also out of a rebalance listener', LONG, async () => {
    const partitions = [0, 1].map(partition => ({ topic: 'orders', partition }))
    let positions: readonly number[] = []
    expect(
      await trialOf({
        async reader(context) {
          const consumer = context.consumer({ groupId: 'readers' })
          consumer.subscribe(['orders'], {
            async onPartitionsAssigned() {
              positions = await Promise.all(
                partitions.map(({ topic, partition }) => consumer.position(topic, partition)),
              )
            },
          })
          while (!context.isStopping) await Promise.all([consumer.poll(50), consumer.committed(partitions)])
          await Promise.all([
            consumer.commit(),
            ...partitions.map(({ topic, partition }) => consumer.position(topic, partition)),
          ])
        },
      }),
    ).toMatchObject({ valid: 1 })
    expect(positions).toEqual([0, 0])
  })
})

describe('a trial proves nothing, and says why, when', () => {
  it('the topic does not exist', GUARD, async () => {
    const reads =
      (topic: string | RegExp): Client =>
      async context => {
        const consumer = context.consumer({ groupId: 'billing' })
        consumer.subscribe(typeof topic === 'string' ? [topic] : topic)
        while (!context.isStopping) await consumer.poll(100)
      }
    expect(await messageOf(trialOf({ billing: reads('order') }))).toMatch(
      /group billing never read a record: topic 'order' does not exist; did you mean 'orders'\?/,
    )
    expect(await messageOf(trialOf({ billing: reads(/order/) }))).toMatch(/no topic matches/)
  })

  it('the topic does not exist, also where the check finds that nothing was written', LONG, async () => {
    const billing: Client = async context => {
      const consumer = context.consumer({ groupId: 'billing' })
      consumer.subscribe(['order'])
      while (!context.isStopping) await consumer.poll(100)
    }
    expect(await messageOf(trialOf({ billing }, { check: allWritten }))).toMatch(
      /lost-order[^]*why +Group billing never read a record: topic 'order' does not exist; did you mean 'orders'\?/,
    )
  })

  it('no client reads or does anything', GUARD, async () => {
    expect(await messageOf(trialOf({ idle: async () => {} }))).toMatch(/no client did anything/)
    expect(
      await messageOf(
        trialOf({
          async once(context) {
            const consumer = context.consumer()
            consumer.assign([{ topic: 'orders', partition: 0 }])
            await consumer.poll(0)
          },
        }),
      ),
    ).toMatch(/no record was ever read/)
  })

  it('a client goes on for ever and does not only read', LONG, async () => {
    expect(
      await messageOf(
        trialOf({
          async shop(context) {
            const producer = context.producer()
            for (;;) {
              await producer.send({ topic: 'orders', value: 'an order' })
              await context.sleep(500)
            }
          },
        }),
      ),
    ).toMatch(/client 'shop' never returned: end its loop when `context.isStopping` is true/)
  })

  it('a client waits for a real timer, but not when it reads a file, for which virtual time waits', LONG, async () => {
    const client =
      (wait: () => Promise<unknown>): Client =>
      async context => {
        const step = write(context)
        await step()
        await wait()
        while (!context.isStopping) await step()
      }
    const timer = client(() => realTimer(wake => setTimeout(wake, 20)))
    // Other code of the thread, such as the test runner, may read files all the while.
    const ended = new AbortController()
    const read = (): unknown => ended.signal.aborted || readFile(fileURLToPath(import.meta.url)).then(read)
    read()
    expect(await messageOf(trialOf({ timer }).finally(() => ended.abort()))).toMatch(/outside the simulation/)
    const file = client(() => readFile(fileURLToPath(import.meta.url)))
    expect(await trialOf({ file }, { check: allWritten })).toMatchObject({ valid: 1 })
  })

  it('a real timer wakes a client that then only returns', LONG, async () => {
    const timer: Client = async context => {
      await write(context)()
      await realTimer(setImmediate)
    }
    expect(await messageOf(trialOf({ timer }))).toMatch(/outside the simulation/)
  })

  it('but not when the check reads the log alone', LONG, async () => {
    expect(
      await trialOf(
        { idle: async () => {} },
        {
          *check({ log }) {
            if (log['orders-0'] === undefined) yield { anomaly: 'empty', title: 'nothing is there' }
          },
        },
      ),
    ).toMatchObject({ valid: 1 })
  })
})
