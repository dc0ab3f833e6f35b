/** Defines two workloads whose bug shows only when work passes from one client to another. */
import assert from 'node:assert'
import fc from 'fast-check'
import {
  checkLinearizability,
  linearizabilityChecker,
  defineWorkload,
  KafkaError,
  type Model,
  type ScriptContext,
} from '../../../src/index.ts'

const windowOf = (offset: number): number => Math.floor(offset / 5)

/** Sums amounts in windows of five offsets. Its bug is that it keeps the open window of a revoked partition. */
async function aggregator(context: ScriptContext): Promise<void> {
  while (!context.isStopping) {
    const open = new Map<number, { window: number; sum: number }>()
    const consumer = context.consumer({ groupId: 'sums', enableAutoCommit: false, isolationLevel: 'read_committed' })
    const producer = context.producer({ transactionalId: `sums-${context.host}` })
    try {
      await producer.initTransactions()
      consumer.subscribe(['amounts'], { onPartitionsRevoked() {} })
      while (!context.isStopping)
        for (const { topic, partition, offset, value } of await consumer.poll(100)) {
          let state = open.get(partition) ?? { window: windowOf(offset), sum: 0 }
          if (state.window < windowOf(offset)) {
            producer.beginTransaction()
            await producer.send({
              topic: 'sums',
              key: `amounts-${partition}/${state.window}`,
              value: String(state.sum),
            })
            await producer.sendOffsetsToTransaction([{ topic, partition, offset }], consumer.groupMetadata())
            await producer.commitTransaction()
            state = { window: windowOf(offset), sum: 0 }
          }
          state.sum += JSON.parse(String(value)).cents
          open.set(partition, state)
        }
    } catch (error) {
      if (!(error instanceof KafkaError)) throw error
    } finally {
      consumer.close()
      await producer.close()
    }
  }
}

export const windows = defineWorkload({
  name: 'windows-bug',
  topics: [{ name: 'amounts', partitions: 2 }],
  writes: [{ name: 'sums', partitions: 1 }],
  value: fc.record({ cents: fc.integer({ min: 1, max: 1000 }) }),
  clients: { a: aggregator, b: aggregator },
  check({ log }) {
    const expected = ['amounts-0', 'amounts-1'].flatMap(name => {
      const sums = new Map<number, number>()
      for (const { offset, value } of log[name] ?? [])
        sums.set(windowOf(offset), (sums.get(windowOf(offset)) ?? 0) + JSON.parse(value!).cents)
      return [...sums].slice(0, -1).map(([window, sum]) => `${name}/${window}=${sum}`)
    })
    assert.deepStrictEqual((log['sums-0'] ?? []).map(({ key, value }) => `${key}=${value}`).sort(), expected.sort())
  },
})

const tickets: Model<number> = {
  name: 'tickets',
  describes: 'each ticket is one above the last',
  functions: ['next'],
  init: 0,
  step: (state, _call, output) => [output === undefined || output === state + 1, state + 1],
}
const STATE = { topic: 'state', partition: 0 }

async function restore(context: ScriptContext): Promise<number> {
  const reader = context.consumer({ isolationLevel: 'read_committed' })
  const ends = context.consumer()
  try {
    reader.assign([STATE])
    const [end] = await ends.endOffsets([STATE])
    let last = 0
    while ((await reader.position('state', 0)) < end!)
      for (const { value } of await reader.poll(50)) last = Number(value)
    return last
  } finally {
    reader.close()
    ends.close()
  }
}

/** Issues tickets while it owns the topic `seat`. Its bug is that it restores state before fencing the old leader. */
async function candidate(context: ScriptContext): Promise<void> {
  const member = context.consumer({ groupId: 'election' })
  member.subscribe(['seat'])
  while (!context.isStopping) {
    await member.poll(50)
    if (member.assignment.length === 0) continue
    const producer = context.producer({ transactionalId: 'leader' })
    try {
      let last = await restore(context)
      await producer.initTransactions()
      while (!context.isStopping && member.assignment.length > 0) {
        const operation = context.record('next', null)
        try {
          producer.beginTransaction()
          await producer.send({ ...STATE, key: 'ticket', value: String(last + 1) })
          await producer.commitTransaction()
          operation.ok(++last)
        } catch (error) {
          operation.info('error')
          throw error
        }
        await member.poll(100)
      }
    } catch (error) {
      if (!(error instanceof KafkaError)) throw error
    } finally {
      await producer.close()
    }
  }
  await member.shutDown()
}

const LEASE = {
  name: 'lease-bug',
  topics: [{ name: 'seat', partitions: 1 }],
  producers: 0,
  writes: [{ name: 'state', partitions: 1, configs: { 'cleanup.policy': 'compact' } }],
  clients: { a: candidate, b: candidate, c: candidate },
}

export const leaseWithChecker = defineWorkload({ ...LEASE, checkers: [linearizabilityChecker(tickets)] })

export const lease = defineWorkload({
  ...LEASE,
  *check({ history }) {
    const operations = history.filter(({ f }) => f === 'next')
    for (const { impossible } of checkLinearizability(operations, { model: tickets }).counterexamples)
      yield { anomaly: 'wrong-ticket', title: `No order explains ${impossible.text}.` }
  },
})
