/** Settings that permit a loss permit a finding of a user's check only if Kafka has lost its records. */
import { describe, expect, it } from 'vitest'
import { defineService, defineWorkload, type ScriptContext, type UserFinding } from '../../../src/index.ts'
import type { Fault } from '../../../src/nemesis/fault.ts'
import { DEFAULT_GENERATE_OPTIONS } from '../../../src/plan/generate-options.ts'
import { generatePlan } from '../../../src/plan/generate-plan.ts'
import type { Plan } from '../../../src/plan/plan.ts'
import { ApiKey } from '../../../src/kafka/protocol/api-keys.ts'
import { runTrial } from '../../../src/trial/run-plan.ts'
import type { Workload } from '../../../workloads/contract.ts'
import { GUARD, LONG } from '../../long.ts'

/** The only replica of the partition comes back with nothing. */
const LOSS: Fault = {
  id: 0,
  when: { at: 2_000_000 },
  action: {
    kind: 'replace-disk',
    target: { role: 'leader', topic: 'orders', partition: 0, pick: 0 },
    durationUs: 100_000,
  },
}

function planOf(workload: Workload, ...faults: Fault[]): Plan {
  const options = { ...DEFAULT_GENERATE_OPTIONS, families: [], profile: 'unclean', nodes: 3, chaosMs: 4_000 } as const
  const plan = generatePlan('a', options, workload)
  const topics = plan.topics.map(topic =>
    topic.name === 'orders'
      ? { ...topic, replicationFactor: 1, configs: { ...topic.configs, 'min.insync.replicas': '1' } }
      : topic,
  )
  return { ...plan, topics, faults, beyondBudget: true }
}

const run = (workload: Workload, ...faults: Fault[]) => runTrial(planOf(workload, ...faults), workload)

async function reader(context: ScriptContext): Promise<void> {
  const consumer = context.consumer({ groupId: 'readers', autoOffsetReset: 'earliest' })
  consumer.subscribe(['orders'])
  while (!context.isStopping) await consumer.poll(100)
}

const finding = (...records: [partition: number, offset: number][]): UserFinding => ({
  anomaly: 'never-billed',
  title: 'An order was never billed.',
  records: records.map(([partition, offset]) => ({ topic: 'orders', partition, offset })),
})

async function outcome(found: UserFinding, faults: Fault[], allowed: string[] = []) {
  const topics = [{ name: 'orders', partitions: 2 }]
  const workload = defineWorkload({
    name: 'mine',
    topics,
    records: [20, 20],
    clients: { reader },
    check: () => [found],
    allowed,
  })
  const { verdict, findings } = await run(workload, ...faults)
  return [
    verdict,
    ...findings.filter(({ isUsers }) => isUsers).map(({ status, guarantee }) => `${status} ${guarantee}`),
  ]
}

describe("a finding of a user's check", () => {
  it('is a failure if Kafka has lost nothing', async () => {
    expect(await outcome(finding(), [])).toEqual(['invalid', 'bad null'])
  })

  it('is permitted if Kafka has lost its record', LONG, async () => {
    expect(await outcome(finding([0, 1]), [LOSS])).toEqual(['valid', 'allowed read-stays'])
  })

  it('is a failure if one of its records is in a partition that has lost nothing', GUARD, async () => {
    expect(await outcome(finding([0, 1], [1, 1]), [LOSS])).toEqual(['invalid', 'bad null'])
  })

  it('makes the verdict unknown if it names no record, or another one of that partition', GUARD, async () => {
    expect(await outcome(finding(), [LOSS])).toEqual(['unknown'])
    expect(await outcome(finding([0, 99]), [LOSS])).toEqual(['unknown'])
  })

  it('leaves the verdict valid if the workload accepts it anyway', LONG, async () => {
    expect(await outcome(finding(), [LOSS], ['never-billed'])).toEqual(['valid', 'allowed null'])
  })
})

describe('the default check of services', () => {
  const copier = (moods: string): Workload =>
    defineService({
      name: 'copier',
      entry: '../../service/programs/copier.cjs',
      instances: 1,
      env: { KAFKA_BROKERS: '{kafka}', MOODS: moods },
      feeds: [{ name: 'orders', partitions: 1 }],
      writes: [{ name: 'bills', partitions: 1 }],
      records: [16, 16],
      allowed: ['handled-twice'],
    })

  it('fails a service that drops a record, although the settings would let Kafka lose it', GUARD, async () => {
    const { verdict, findings } = await run(copier('drops'))
    expect([verdict, findings]).toMatchObject(['invalid', [{ anomaly: 'never-handled', status: 'bad' }]])
  })

  it('does not blame a service for records that took the offsets of lost ones', LONG, async () => {
    // kafkajs does not notice the loss if the log has grown beyond its position when it fetches again.
    const on = { kind: 'request-sent', apiKey: ApiKey.Produce, host: 'client-3' } as const
    const pause = { kind: 'pause', target: { host: 'client-3' }, durationUs: 4_000_000 } as const
    const workload = copier('')
    const when = { on, nth: 2, after: 0 }
    const plan = planOf(workload, { ...LOSS, when }, { id: 1, when, action: pause })
    // Two records come before the loss, and the others while the service is paused.
    let nth = 0
    const operations = plan.operations.map(one =>
      one.f === 'send' ? { ...one, at: nth++ < 2 ? 0 : 3_000_000 + 50_000 * nth } : one,
    )
    const { verdict, findings } = await runTrial({ ...plan, operations }, workload)
    expect(findings.filter(({ isUsers }) => isUsers)).toContainEqual(
      expect.objectContaining({ anomaly: 'never-handled', status: 'allowed', guarantee: 'read-stays' }),
    )
    expect(verdict).toBe('valid')
  })
})

it('is unknown whether Kafka has caused the finding of a checker, unless `requires` is empty', GUARD, async () => {
  const verdictWith = async (more: { readonly requires?: [] }) => {
    const client = (context: ScriptContext) => (context.record('read', null).ok(7), reader(context))
    const workload = defineWorkload({
      name: 'mine',
      topics: [{ name: 'orders', partitions: 2 }],
      records: [20, 20],
      clients: { client },
      checkers: [{ name: 'linearizable', model: 'register', initial: 0 }],
      ...more,
    })
    return (await run(workload, LOSS)).verdict
  }
  expect([await verdictWith({}), await verdictWith({ requires: [] })]).toEqual(['unknown', 'invalid'])
})
