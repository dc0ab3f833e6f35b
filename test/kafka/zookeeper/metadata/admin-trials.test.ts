/** Whole trials without faults in which admins change topics in ZooKeeper mode. */
import { describe, expect, it } from 'vitest'
import { Scan } from '../../../../checkers/kafka-log/scan.ts'
import type { OperationDraft, PlanOperation } from '../../../../src/config/workload.ts'
import { DEFAULT_GENERATE_OPTIONS } from '../../../../src/plan/generate-options.ts'
import { generatePlan } from '../../../../src/plan/generate-plan.ts'
import type { Plan } from '../../../../src/plan/plan.ts'
import { runAttributed } from '../../../../src/trial/attribution/attribute-findings.ts'
import { produceConsume } from '../../../../workloads/produce-consume.ts'
import { LONG } from '../../../long.ts'

const ADMINS = ['client-21', 'client-22', 'client-23']

function planOf(draw: (topic: string) => OperationDraft[]): Plan {
  const options = { ...DEFAULT_GENERATE_OPTIONS, metadata: 'zookeeper' as const, families: [], operations: 5 }
  const plan = generatePlan('admins', options, produceConsume)
  const { config } = plan.clients[0]!
  return {
    ...plan,
    clients: ADMINS.map(host => ({ host, kind: 'admin', config })),
    operations: draw(plan.topics[0]!.name).map((draft, id) => ({ ...draft, id })),
  }
}

describe('a trial in ZooKeeper mode', LONG, () => {
  it('creates a topic again, though its name is still taken when the deletion succeeds', async () => {
    const plan = planOf(topic => [{ at: 0, client: ADMINS[0]!, f: 'recreate-topic', topic }])
    const { history, verdict } = await runAttributed(plan, produceConsume, {})
    expect(history.filter(({ f }) => f === 'create-topic').map(({ type }) => type)).toEqual(['invoke', 'ok'])
    expect(verdict).toBe('valid')
  })

  it('checks the acknowledgements of the last incarnation of a topic', async () => {
    const admin = planOf(topic => [{ at: 500_000, client: ADMINS[0]!, f: 'recreate-topic', topic }])
    const topic = admin.topics[0]!.name
    const sends = [0, 2_000_000, 3_000_000].map((at, index): PlanOperation => {
      return { id: index + 1, at, client: 'client-1', f: 'send', topic, partition: 0, key: null, size: 20 }
    })
    const config = { ...admin.clients[0]!.config, acks: -1, metadataMaxAgeMs: 200 } as const
    const plan: Plan = {
      ...admin,
      clients: [...admin.clients, { host: 'client-1', kind: 'producer', config }],
      operations: [...admin.operations, ...sends],
    }
    const { history, verdict } = await runAttributed(plan, produceConsume, {})
    expect(verdict).toBe('valid')
    const acknowledged = Scan.of(history).partitions.get(`${topic}-0`)?.acknowledged
    expect(history.filter(({ f, type }) => f === 'send' && type === 'ok')).toHaveLength(3)
    expect(acknowledged?.length).toBe(2)
  })

  it('attributes a config that an overlapping change has lost to unconditional-znode-write', async () => {
    const names = ['segment.ms', 'index.interval.bytes', 'segment.bytes']
    const plan = planOf(topic =>
      names.map((name, at) => ({ at: 200_000, client: ADMINS[at]!, f: 'alter-config', topic, name, value: '7777' })),
    )
    const { findings } = await runAttributed(plan, produceConsume, {})
    expect(findings[0]).toMatchObject({ anomaly: 'lost-metadata', status: 'known' })
    expect(findings.filter(({ status }) => status === 'bad')).toEqual([])
    const fixed = await runAttributed({ ...plan, fixes: ['unconditional-znode-write'] }, produceConsume, {})
    expect(fixed.findings).toEqual([])
  })
})
