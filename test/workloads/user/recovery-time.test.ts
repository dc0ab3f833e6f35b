/** The time for recovery counts the timeouts of users' clients, and findings name settings that are likely causes. */
import { expect, it } from 'vitest'
import { defineService, defineWorkload, KafkaError, type ScriptContext } from '../../../src/index.ts'
import type { Fault } from '../../../src/nemesis/fault.ts'
import { DEFAULT_GENERATE_OPTIONS } from '../../../src/plan/generate-options.ts'
import { generatePlan } from '../../../src/plan/generate-plan.ts'
import { ApiKey } from '../../../src/kafka/protocol/api-keys.ts'
import { runTrial } from '../../../src/trial/run-plan.ts'
import type { Workload } from '../../../workloads/contract.ts'
import { LONG } from '../../long.ts'

const IN = [{ topic: 'in', partition: 0 }]

function run(workload: Workload, ...faults: Fault[]) {
  const options = {
    ...DEFAULT_GENERATE_OPTIONS,
    families: [],
    profile: 'idempotent',
    nodes: 3,
    chaosMs: 3_000,
  } as const
  return runTrial({ ...generatePlan('a', options, workload), faults }, workload)
}

/** Copies records in transactions, and reports a restart after which it waited long for its first record. */
function copier(idOf: (context: ScriptContext) => string, transactionTimeoutMs: number): Workload {
  async function copy(context: ScriptContext): Promise<void> {
    const begun = context.wallClock()
    const consumer = context.consumer({ groupId: 'copiers', autoOffsetReset: 'earliest', enableAutoCommit: false })
    const producer = context.producer({ transactionalId: idOf(context), transactionTimeoutMs })
    await producer.initTransactions()
    consumer.subscribe(['in'])
    let waitedMs: number | undefined
    while (!context.isStopping || waitedMs === undefined) {
      const records = await consumer.poll(100)
      if (records.length === 0) continue
      waitedMs ??= context.wallClock() - begun
      producer.beginTransaction()
      for (const { value } of records) void producer.send({ topic: 'out', value })
      const offsets = IN.map(one => ({ ...one, offset: records.at(-1)!.offset + 1 }))
      await producer.sendOffsetsToTransaction(offsets, consumer.groupMetadata())
      await context.sleep(200)
      await producer.commitTransaction()
    }
    await context.transaction(tx => tx.put('waited', waitedMs))
  }
  return defineWorkload({
    name: 'copier',
    topics: [{ name: 'in', partitions: 1 }],
    writes: [{ name: 'out', partitions: 1 }],
    records: [6, 6],
    clients: { copy },
    *check({ database }) {
      if (Number(database.get('waited')) > 20_000) yield { anomaly: 'stuck-after-restart', title: 'It waited long.' }
    },
  })
}

const IN_TRANSACTION: Fault = {
  id: 0,
  when: { on: { kind: 'request-sent', apiKey: ApiKey.TxnOffsetCommit, host: 'client-3' }, nth: 1, after: 150_000 },
  action: { kind: 'crash', machine: false, target: { host: 'client-3' }, durationUs: 10_000 },
}

it(
  "waits for the timeout of a transaction that a restart has left open, and gives the user's own finding",
  LONG,
  async () => {
    const { findings } = await run(
      copier(({ incarnation }) => `copier-${incarnation}`, 60_000),
      IN_TRANSACTION,
    )
    expect(findings).toMatchObject([{ anomaly: 'stuck-after-restart', status: 'bad' }])
    expect(findings[0]!.causes).toMatchObject([
      {
        code: 'new-transactional-id',
        evidence: { transactionalId: 'copier-0', successor: 'copier-1', timeoutMs: 60_000 },
      },
    ])
    expect(
      (
        await run(
          copier(() => 'copier', 60_000),
          IN_TRANSACTION,
        )
      ).verdict,
    ).toBe('valid')
  },
)

it('waits for the session of a crashed service, as long as its JoinGroup has said', LONG, async () => {
  const service = defineService({
    name: 'copier',
    entry: '../../service/programs/copier.cjs',
    instances: 1,
    env: { KAFKA_BROKERS: '{kafka}', SESSION_MS: '240000' },
    feeds: [{ name: 'orders', partitions: 1 }],
    writes: [{ name: 'bills', partitions: 1 }],
    records: [6, 6],
    allowed: ['handled-twice'],
  })
  const when = { on: { kind: 'request-sent', apiKey: ApiKey.Produce, host: 'client-3' }, nth: 1, after: 0 } as const
  const { verdict, virtualUs } = await run(service, { ...IN_TRANSACTION, when })
  expect([verdict, virtualUs > 240_000_000]).toEqual(['valid', true])
})

/** A member with a fixed instance id that runs for this time, and notes whether it was fenced. */
const pod = (startsAfter: number, runsFor: number) => async (context: ScriptContext) => {
  await context.sleep(startsAfter)
  const until = context.wallClock() + runsFor
  const consumer = context.consumer({ groupId: 'gateway', groupInstanceId: 'gateway-0', autoOffsetReset: 'earliest' })
  consumer.subscribe(['events'])
  try {
    while (context.wallClock() < until) await consumer.poll(100)
  } catch (error) {
    if (!(error instanceof KafkaError)) throw error
  }
  await consumer.shutDown()
}

it.each([
  [1_000, true],
  [5_000, false],
])('with a second pod after %i ms, a finding names the shared group.instance.id: %s', LONG, async (after, isNamed) => {
  const { findings } = await run(
    defineWorkload({
      name: 'pods',
      records: [6, 6],
      clients: { old: pod(0, 3_000), new: pod(after, 3_000) },
      check: () => [{ anomaly: 'fenced', title: 'A pod was fenced.' }],
    }),
  )
  const named = { code: 'shared-instance-id', evidence: { instanceId: 'gateway-0' } }
  expect(findings.map(({ causes = [] }) => causes)).toMatchObject([isNamed ? [named] : []])
})
