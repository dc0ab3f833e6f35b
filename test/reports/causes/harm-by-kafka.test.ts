/** Tests the reports of users' code that has failed because Kafka lost a record or appended it twice. */
import { describe, expect, it } from 'vitest'
import type { TracedRun } from '../../../src/replay/failure-report.ts'
import { ApiKey } from '../../../src/kafka/protocol/api-keys.ts'
import type { Plan } from '../../../src/plan/plan.ts'
import { LONG } from '../../long.ts'
import { billedOnce, billing, ledger, storedPlan, tracedRun } from '../own-workloads.ts'
import { KILL, reportOf, run, sent, SERVICE, service } from '../planted-mistakes.ts'

const ACKS_1 = { acks: 1, enableIdempotence: false } as const

const eventsOf = ({ story, timeline }: TracedRun) => story.map(({ event }) => timeline.events[event ?? -1]?.code)
const decisiveOf = (traced: TracedRun) => eventsOf(traced).filter((_, at) => traced.story[at]!.isDecisive)
const neededIn = ({ model }: Pick<TracedRun, 'model'>) =>
  model.verdict.settings?.needed.map(({ name, value }) => `${name}=${value}`)

describe("a user's own check", () => {
  it('gets the cause that acks=1 has lost the record', LONG, async () => {
    const traced = await tracedRun(storedPlan('ledger-acks-1'), ledger('ledger', ACKS_1))
    expect(traced.model.verdict.causes).toMatchObject([
      {
        code: 'acknowledged-unreplicated',
        source: expect.stringMatching(/own-workloads\.ts:\d+$/),
        evidence: { acks: 1, partition: 'payments-0', offset: 1, client: 'context.producer()' },
      },
    ])
    expect(neededIn(traced)).toEqual(['acks=1'])
    expect(eventsOf(traced)).toEqual(expect.arrayContaining(['fault', 'call-begun', 'leader-elected']))
    expect(decisiveOf(traced)).toEqual(['log-truncate'])
  })

  it('gets the cause that acks=0 has lost the record', LONG, async () => {
    const traced = await tracedRun(storedPlan('ledger-acks-1'), ledger('ledger', { ...ACKS_1, acks: 0 }))
    expect(traced.model.verdict.causes).toMatchObject([{ code: 'acknowledged-unreplicated', evidence: { acks: 0 } }])
  })

  it('gets the cause that the only replica has lost the record with its disk', LONG, async () => {
    const stored = storedPlan('ledger-acks-1')
    const target = { role: 'leader', pick: 0, topic: 'payments', partition: 0 } as const
    const plan: Plan = {
      ...stored,
      beyondBudget: true,
      topics: stored.topics.map(topic => ({ ...topic, replicationFactor: 1, configs: {} })),
      faults: [{ id: 0, when: { at: 700_000 }, action: { kind: 'replace-disk', target, durationUs: 100_000 } }],
    }
    const traced = await tracedRun(plan, ledger('ledger', ACKS_1))
    expect(traced.model.verdict.causes).toMatchObject([{ code: 'too-few-copies', evidence: { offset: 0 } }])
  })

  it('gets an unclean election as its cause, although another record has the offset now', LONG, async () => {
    const traced = await tracedRun(storedPlan('ledger-unclean'), ledger('ledger-unclean', { acks: -1 }))
    expect(traced.model.verdict.causes).toMatchObject([{ code: 'unclean-election', evidence: { offset: 1 } }])
    expect(neededIn(traced)).toEqual(['unclean.leader.election.enable=true'])
    const elections = traced.story.filter(({ code }) => code === 'elected')
    expect(elections.map(({ event }) => traced.timeline.events[event!]!.fields)).toMatchObject([{ reason: 'unclean' }])
    expect(decisiveOf(traced)).toEqual(['log-truncate'])
  })

  it.each([
    ['a record that has stayed', { title: 'pay-0 is wrong.' }],
    ['no record', { title: 'The sum is off.' }],
    ['the heir of a lost offset', { title: 'Wrong.', records: [{ topic: 'payments', partition: 0, offset: 1 }] }],
  ])('does not blame Kafka for a finding about %s', LONG, async (_, finding) => {
    const workload = ledger('ledger-unclean', { acks: -1 }, () => [{ anomaly: 'lost-write', ...finding }])
    expect((await tracedRun(storedPlan('ledger-unclean'), workload)).model.verdict.causes).toBeUndefined()
  })

  it('gets a retry without idempotence as its cause, with the fault and both appends', LONG, async () => {
    const traced = await tracedRun(storedPlan('billed-twice'), billing('dups', 'after', billedOnce))
    expect(traced.model.verdict.causes).toMatchObject([
      { code: 'retry-without-idempotence', evidence: { offsets: [3, 4], client: 'producerConfig' } },
    ])
    expect(neededIn(traced)).toEqual(['enable.idempotence=false'])
    expect(eventsOf(traced)).toContain('random-choice')
    expect(traced.story.map(({ code }) => code)).toContain('sent')
    const appends = traced.story.filter(({ code }) => code === 'appended')
    expect(appends.map(({ isDecisive }) => isDecisive)).toEqual([undefined, true])
  })

  it('does not blame a second copy for which nothing was written', LONG, async () => {
    const records = [{ topic: 'orders', partition: 0, offset: 4 }]
    const workload = billing('dups', 'after', () => [{ anomaly: 'duplicate', title: 'No mail was sent.', records }])
    expect((await tracedRun(storedPlan('billed-twice'), workload)).model.verdict.causes).toBeUndefined()
  })
})

describe('a service', LONG, () => {
  it('is not blamed for a result that acks=1 has lost', async () => {
    const workload = service({
      name: 'relay',
      entry: '../service/programs/relay.cjs',
      instances: 2,
      feeds: [{ name: 'orders', value: id => ({ orderId: id }) }],
      writes: [{ name: 'shipments' }],
    })
    const { anomaly, causes, model, result } = await reportOf(storedPlan('relay-acks-1'), workload)
    expect(anomaly).toBe('never-handled')
    expect(causes).toMatchObject([
      { code: 'acknowledged-unreplicated', evidence: { acks: 1, partition: 'shipments-1', client: 'kafkajs' } },
    ])
    expect(neededIn({ model })).toEqual(['acks=1'])
    expect(model.verdict.whatBroke).not.toBe(result.findings[0]!.title)
    expect(model.verdict.whatHappened.at(-1)).toMatchObject({ isDecisive: true })
  })

  it('gets the cause that acks=0 has lost an awaited send on its way', async () => {
    const writes = [{ name: 'shipments', partitions: 1 }]
    const workload = service({ entry: '../service/programs/relay.cjs', env: { ACKS: '0' }, writes })
    const target = { role: 'leader', pick: 0, topic: 'shipments', partition: 0 } as const
    const faults = [{ when: sent(ApiKey.Produce, 2, 0), action: { ...KILL, target } }]
    const { anomaly, causes, model } = await run('a', faults, workload)
    expect(anomaly).toBe('never-handled')
    expect(causes).toMatchObject([{ code: 'acknowledged-unreplicated', evidence: { acks: 0 } }])
    expect(model.verdict.isLostByKafka).toBeUndefined()
  })

  it('gets a retry as its cause, although kafkajs encodes its batch anew', async () => {
    const faults = [{ when: sent(ApiKey.Produce, 2, 700), action: { kind: 'break', target: SERVICE } } as const]
    expect((await run('right', faults)).causes).toMatchObject([
      { code: 'retry-without-idempotence', evidence: { offsets: [1, 2], client: 'kafkajs' } },
    ])
  })
})
