/** Transactional copiers: they are not stopped before their retry, and a checker compares their input and output. */
// @module-tag long
import { describe, expect, it } from 'vitest'
import {
  defineWorkload,
  KafkaError,
  type PipelineChecker,
  type ScriptContext,
  type WorkloadDefinition,
} from '../../../src/index.ts'
import { DEFAULT_GENERATE_OPTIONS } from '../../../src/plan/generate-options.ts'
import { generatePlan } from '../../../src/plan/generate-plan.ts'
import { traceRun } from '../../../src/replay/failure-report.ts'
import { runTrial } from '../../../src/trial/run-plan.ts'
import { withoutFaults } from '../../../src/trial/same-failure.ts'
import { firstBad } from '../../../src/trial/trial-result.ts'
import { checkPipeline } from '../../../workloads/user/scripts/check-pipeline.ts'
import { LONG } from '../../long.ts'

const checker: PipelineChecker = { name: 'exactly-once', input: 'orders', output: 'copies', id: 'value.id' }
const base = {
  name: 'copier',
  topics: [{ name: 'orders', partitions: 1 }],
  writes: [{ name: 'copies', partitions: 1 }],
  records: [1, 1],
  checkers: [checker],
} as const
const GROUP = { groupId: 'copiers', enableAutoCommit: false, isolationLevel: 'read_committed' } as const

function trialOf(copy: (context: ScriptContext) => Promise<void>, more: Partial<WorkloadDefinition> = {}) {
  const workload = defineWorkload({ ...base, clients: { copy }, ...more })
  const options = {
    ...DEFAULT_GENERATE_OPTIONS,
    workload: 'copier',
    profile: 'safe',
    brokers: 3,
    chaosMs: 300,
  } as const
  return [withoutFaults(generatePlan('1', options, workload)), workload] as const
}

const run = (...given: Parameters<typeof trialOf>) => runTrial(...trialOf(...given))

/** Its first attempt fails after the time for faults is over. */
const copier =
  (failure: 'at its start' | 'in a transaction' | 'with a restart' | 'after an early commit') =>
  async (context: ScriptContext): Promise<void> => {
    const failOnce = async (): Promise<void> => {
      if (await context.transaction(tx => tx.get('failed'))) return
      await context.transaction(tx => tx.put('failed', true))
      await context.sleep(4000)
      throw new KafkaError('TIMEOUT', false)
    }
    while (!context.isStopping) {
      const consumer = context.consumer(GROUP)
      const producer = context.producer({ transactionalId: 'copier' })
      try {
        if (failure === 'at its start') await failOnce()
        await producer.initTransactions()
        consumer.subscribe(['orders'])
        while (!context.isStopping)
          for (const { topic, partition, offset, value } of await consumer.poll(100)) {
            if (failure === 'after an early commit') await consumer.commit()
            producer.beginTransaction()
            await producer.send({ topic: 'copies', value })
            await failOnce()
            await producer.sendOffsetsToTransaction(
              [{ topic, partition, offset: offset + 1 }],
              consumer.groupMetadata(),
            )
            await producer.commitTransaction()
          }
      } catch (error) {
        if (!(error instanceof KafkaError) || failure === 'with a restart') throw error
      }
      await producer.close()
      await consumer.shutDown()
    }
  }

describe('the stop signal', () => {
  it.each(['at its start', 'in a transaction', 'with a restart'] as const)(
    'waits for a copier that fails %s',
    async failure => {
      const result = await run(copier(failure), {
        checkers: ['kafka-log'],
        check: ({ log }) => log['copies-0']?.length === 1,
      })
      expect(result.verdict).toBe('valid')
    },
  )

  it.each(['auto-commit', 'transaction', 'none'])('comes after a close only with a commit: %s', async commit => {
    let isStopping: boolean | undefined
    await run(
      async context => {
        const consumer = context.consumer({ ...GROUP, enableAutoCommit: commit === 'auto-commit' })
        const producer = context.producer({ transactionalId: 'copier' })
        await producer.initTransactions()
        consumer.subscribe(['orders'])
        while ((await consumer.poll(100)).length === 0);
        producer.beginTransaction()
        await producer.sendOffsetsToTransaction(
          [{ topic: 'orders', partition: 0, offset: 1 }],
          consumer.groupMetadata(),
        )
        await (commit === 'transaction' ? producer.commitTransaction() : producer.abortTransaction())
        await consumer.shutDown()
        await context.sleep(4000)
        isStopping = context.isStopping
      },
      { checkers: ['kafka-log'] },
    )
    expect(isStopping).toBe(commit !== 'none')
  })
})

describe('the checker of two topics', () => {
  it('does not count an aborted output', async () => {
    expect((await run(copier('in a transaction'))).verdict).toBe('valid')
  })

  it('names the record that an early commit has lost', LONG, async () => {
    expect(firstBad(await run(copier('after an early commit')))).toMatchObject({
      anomaly: 'missing-output',
      records: [{ key: 'orders-0', offset: 0 }],
    })
  })

  it('names that record by its id in the marked steps of the story', LONG, async () => {
    const [plan, workload] = trialOf(copier('after an early commit'))
    const { story, inputs } = await traceRun({ plan, token: undefined }, workload)
    const names = story.flatMap(({ text, isOnChain }) => (isOnChain && text.match(/record (?:at offset )?\d+/g)) || [])
    expect(names.length).toBeGreaterThan(1)
    expect(new Set(names)).toEqual(new Set([`record ${inputs![0]!.id}`]))
  })

  const logOf = (topic: string, values: readonly (string | null)[]) =>
    values.map((text, offset) => {
      const value = text === null ? null : Buffer.from(text, 'latin1')
      return {
        offset,
        id: offset,
        record: {
          topic,
          partition: 0,
          offset,
          leaderEpoch: 0,
          timestamp: 0,
          key: null,
          value,
          headers: { from: value },
        },
      }
    })
  const one = '{"id":1}'
  const two = '{"id":2}'

  it.each<[(string | null)[], string[], Partial<PipelineChecker>, string[], string?]>([
    [[one, two, one, null], [two, one, one], {}, []],
    [[one, two], [one, one], {}, ['duplicate-output', 'missing-output']],
    [[one, two], [one, one], { semantics: 'at-least-once' }, ['missing-output']],
    [[one, two], [one, one], { semantics: 'at-most-once' }, ['duplicate-output']],
    [['{"id":9007199254740993}'], ['{"id":9007199254740992}'], {}, ['missing-output', 'unexpected-output']],
    [['\xfe'], ['\xff'], { id: 'value' }, ['missing-output', 'unexpected-output']],
    [[one], ['1'], { outputId: 'headers.from' }, []],
    [[one], ['1'], {}, [], 'malformed-history'],
    [[one, '{"id":1,"paid":true}'], [one, one], {}, [], 'malformed-history'],
    [[], [], {}, [], 'nothing-checked'],
    [[one], [one], { output: 'copy' }, [], 'nothing-checked'],
  ])('compares %j and %j with %j', (inputs, outputs, options, anomalies, code = undefined) => {
    const records = { 'orders-0': logOf('orders', inputs), 'copies-0': logOf('copies', outputs) }
    const { findings, reasonCode } = checkPipeline(
      { ...checker, ...options },
      { topics: ['orders', 'copies'], records },
    )
    expect([findings.map(({ anomaly }) => anomaly), reasonCode]).toEqual([anomalies, code])
  })

  it.each<object>([
    { id: 'id' },
    { output: undefined },
    { output: 'orders' },
    { output: 'state' },
    { semantics: 'once' },
    { outputID: 'key' },
  ])('refuses %o', mistake => {
    const writes = [{ name: 'state', configs: { 'cleanup.policy': 'compact' } }]
    expect(() => run(async () => {}, { writes, checkers: [{ ...checker, ...mistake }] })).toThrow(
      expect.objectContaining({ code: 'config' }),
    )
  })
})
