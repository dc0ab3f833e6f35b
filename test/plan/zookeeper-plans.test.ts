/** Plans of ZooKeeper mode: what they have and lack, what is refused, and how they are checked, packed and shrunk. */
import { describe, expect, it } from 'vitest'
import { ensembleOf } from '../../src/config/cluster.ts'
import { eventsOf, targetsOf } from '../../src/nemesis/fault.ts'
import { DEFAULT_GENERATE_OPTIONS, type GenerateOptions } from '../../src/plan/generate-options.ts'
import { generatePlan } from '../../src/plan/generate-plan.ts'
import { checkMetadata } from '../../src/plan/metadata-mode.ts'
import type { Plan } from '../../src/plan/plan.ts'
import { elementsOf, keepElements } from '../../src/plan/shrink/elements.ts'
import { packPlan, unpackPlan } from '../../src/stored/tokens/pack-plan.ts'
import { variedPlan } from '../../src/plan/vary-plan.ts'
import { ApiKey } from '../../src/kafka/protocol/api-keys.ts'
import { planProblem } from '../../src/stored/plans/plan-problems.ts'
import { findWorkload, WORKLOADS } from '../../workloads/index.ts'
import { itScaled } from '../long.ts'

const OPTIONS: GenerateOptions = { ...DEFAULT_GENERATE_OPTIONS, metadata: 'zookeeper' }
const PLAIN = findWorkload('produce-consume')!
const FITTING = WORKLOADS.filter(({ only }) => only !== 'kraft')
const planOf = (seed: string, options: Partial<GenerateOptions> = {}): Plan =>
  generatePlan(seed, { ...OPTIONS, ...options }, PLAIN)

function termsOfKraft({ faults }: Plan): unknown[] {
  const requests: readonly unknown[] = [ApiKey.Vote, ApiKey.BrokerHeartbeat]
  return faults.flatMap(fault => [
    ...eventsOf(fault).filter(({ kind, apiKey }) => kind.startsWith('raft-') || requests.includes(apiKey)),
    ...targetsOf(fault.action).filter(target => 'role' in target && /^(?:standby|third)-controller/.test(target.role)),
    ...('shape' in fault.action && /^(?:controller-only|voters-only|survivor)/.test(fault.action.shape) ? [fault] : []),
  ])
}

describe('a generated plan', () => {
  itScaled('is valid, and has nothing of KRaft, also when the search has varied it', 130, count => {
    for (let n = 0; n < count; n++) {
      const workload = FITTING[n % FITTING.length]!
      const variations = n % 3 === 0 ? [{ kind: 'reschedule', dice: n } as const] : []
      const plan = variedPlan('varied', { seed: `zk${n}`, variations }, OPTIONS, workload)
      expect(planProblem(plan), `zk${n}`).toBeUndefined()
      expect([3, 5]).toContain(ensembleOf(plan.cluster).length)
      expect(termsOfKraft(plan), `zk${n}`).toEqual([])
    }
  })

  it('is the same with a defect of this mode, which implies the mode', () => {
    const implied = generatePlan('a', { ...DEFAULT_GENERATE_OPTIONS, defects: ['KAFKA-6082'] }, PLAIN)
    expect({ ...implied, defects: [] }).toEqual(planOf('a'))
  })

  it('survives a token, which is hardly longer than with KRaft', () => {
    const small = { small: 'isolated-leader' } as const
    const plan = planOf('a', small)
    const kraft = planOf('a', { ...small, metadata: 'kraft' })
    expect(unpackPlan(packPlan(plan))).toEqual({ ...plan, swarm: [] })
    expect(packPlan(plan).length - packPlan(kraft).length).toBeLessThan(120)
  })
})

it.each<Partial<GenerateOptions>>([
  { workload: 'share-queue' },
  { profile: 'transactions-tv2' },
  { families: ['crash', 'membership'] },
  { fixes: ['elr-outlives-replica'] },
  { metadata: 'kraft', defects: ['KAFKA-6082'] },
])('%j is refused', options => {
  const asked = { ...OPTIONS, ...options }
  const check = (): void => checkMetadata(asked, [findWorkload(asked.workload)!])
  expect(check).toThrow(expect.objectContaining({ code: 'config', hint: expect.stringContaining('--metadata') }))
})

it('a plan file names the field that does not fit its mode', () => {
  const plan = planOf('a', { families: [] })
  const withServer = (server: object): Plan => ({
    ...plan,
    cluster: { ...plan.cluster, server: { ...plan.cluster.server, ...server } },
  })
  const { metadata: _, ...withoutMode } = plan.cluster
  const action = { kind: 'remove-voter', target: { host: 'zookeeper-201' }, durationUs: 1 }
  expect(planProblem({ ...plan, cluster: withoutMode })).toContain('plan.cluster.metadata')
  expect(planProblem(withServer({ transactionVersion: 2 }))).toContain('server.transactionVersion')
  expect(planProblem(withServer({ zookeeper: { tickTimeMs: 0 } }))).toContain('zookeeper.tickTimeMs')
  expect(planProblem(withServer({ zookeeper: { tickTimeMs: 10 } }))).toContain('zookeeper.sessionTimeoutMs')
  expect(planProblem({ ...plan, faults: [{ id: 0, when: { at: 0 }, action }] })).toContain('plan.faults[0]')
})

it('shrinking goes from three ZooKeeper servers to one, and never to none', () => {
  const plan = planOf('a', { small: 'no-faults' })
  const elements = elementsOf(plan)
  const without = (hosts: RegExp): Plan | undefined =>
    keepElements(
      plan,
      elements,
      elements.map(element => element.kind !== 'server' || !hosts.test(element.host)),
    )
  expect(ensembleOf(without(/201/)!.cluster).map(({ nodeId }) => nodeId)).toEqual([202])
  expect(without(/zookeeper/)).toBeUndefined()
})
