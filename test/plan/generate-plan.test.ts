/**
 * Tests the generation of plans: the seed alone decides, every plan is valid plain data, options of the user are kept,
 * permanent faults leave enough servers running, and each feature is present in some plans and absent in others.
 */
import { describe, expect, it } from 'vitest'
import { TrialError } from '../../src/base/trial-error.ts'
import { topicConfigProblem } from '../../src/config/topic.ts'
import { CLUSTER_FAMILIES, FAULT_FAMILIES, CLUSTER_KINDS, type Fault, type FaultKind } from '../../src/nemesis/fault.ts'
import { DEFAULT_GENERATE_OPTIONS, PROFILE_NAMES } from '../../src/plan/generate-options.ts'
import { generatePlan } from '../../src/plan/generate-plan.ts'
import { settleBoundMs } from '../../src/plan/recovery-time.ts'
import type { Plan } from '../../src/plan/plan.ts'
import { trialSeed } from '../../src/plan/seed-random.ts'
import { lossyBudget } from '../../src/backend/plan-guarantees.ts'
import { findWorkload } from '../../workloads/index.ts'
import { SMALL, WORKLOAD_NAMES, drawn, drawnPlans, problemsOf } from './fixture.ts'
import { LONG } from '../long.ts'

/** Only the sweep of a service has the first three. The last has no cause in Kafka's source, and stays for stored plans. */
const NEVER_DRAWN: readonly FaultKind[] = ['stall-replication', 'delay-message', 'drop-message', 'index-write-error']
const AT_STEPS = ['slow completion of transactions', 'a repeated marker']
const brokersIn = (plan: Plan): number => plan.cluster.servers.filter(({ roles }) => roles.includes('broker')).length
const kindsIn = (plans: readonly Plan[]): Set<FaultKind> =>
  new Set(plans.flatMap(plan => plan.faults.map(({ action }) => action.kind)))
const producersIn = (plan: Plan) => plan.clients.flatMap(client => (client.kind === 'producer' ? [client.config] : []))

const SERVER_ERRORS = [
  'a coordinator without a new partition',
  'a disk that fails at a marker',
  'a damaged batch length',
  'a controller that throws',
  'a busy controller',
  'a fault during a request between servers',
]

describe('the seed', () => {
  it('decides the plan', () => {
    for (const workload of WORKLOAD_NAMES) expect(drawn(3, { workload })).toEqual(drawn(3, { workload }))
  })

  it('is a text of which every letter counts', () => {
    const workload = findWorkload('produce-consume')!
    const plans = ['1', '11', '2', 'a', 'A', ''].map(seed => generatePlan(seed, DEFAULT_GENERATE_OPTIONS, workload))
    expect(new Set(plans.map(plan => JSON.stringify({ ...plan, seed: '' }))).size).toBe(plans.length)
    expect(new Set(plans.map(({ rootKey }) => rootKey)).size).toBe(plans.length)
  })

  it('of a trial follows from base and index, and fits a token', () => {
    const seeds = ['x', 'y'].flatMap(base => Array.from({ length: 500 }, (_, index) => trialSeed(base, index)))
    expect(new Set(seeds).size).toBe(1_000)
    expect(trialSeed('x', 0)).toBe(seeds[0])
    for (const seed of seeds) expect(Number.parseInt(seed, 36)).toBeLessThan(2 ** 48)
    expect(Math.max(...seeds.map(seed => Number.parseInt(seed, 36)))).toBeGreaterThan(2 ** 47)
  })
})

describe('every plan', () => {
  it('is sound', LONG, () => {
    for (const plan of drawnPlans(120))
      expect({ seed: plan.seed, problems: problemsOf(plan) }).toEqual({ seed: plan.seed, problems: [] })
  })

  it('is plain JSON, and its topics have configurations that Kafka takes', () => {
    for (const plan of drawnPlans(20)) {
      expect(JSON.parse(JSON.stringify(plan))).toEqual(plan)
      for (const { configs } of plan.topics)
        for (const [name, value] of Object.entries(configs)) expect(topicConfigProblem(name, value)).toBeUndefined()
    }
  })

  it('has time to settle for every timeout that may have to expire', () => {
    const { server } = SMALL.cluster
    expect(settleBoundMs(server, 0, 0)).toBeGreaterThan(server.replicaLagTimeMaxMs + server.brokerSessionTimeoutMs)
    expect(settleBoundMs(server, 7_000, 100) - settleBoundMs(server, 0, 0)).toBe(7_400)
    for (const plan of drawnPlans(20))
      for (const config of producersIn(plan))
        expect(plan.timing.settleUs).toBeGreaterThan(config.deliveryTimeoutMs! * 1_000)
  })

  it('leaves features out, another one each time', LONG, () => {
    const plans = drawnPlans(80)
    const features = [
      'racks',
      'jitter',
      'long delays',
      'connection breaks',
      'tiny segments',
      'slow fsync',
      'machine crashes',
      'unclean election',
      'ELR',
    ]
    const used = Object.fromEntries(
      features.map(name => [name, plans.filter(({ swarm }) => swarm.includes(name)).length]),
    )
    for (const name of features) expect(used[name], name).toSatisfy(count => count > 0 && count < 80)
    for (const plan of plans) {
      if (!plan.swarm.includes('machine crashes'))
        expect(plan.faults.filter(({ action }) => action.kind === 'crash' && action.machine)).toEqual([])
      expect(plan.latency.kind).toBe(
        !plan.swarm.includes('jitter') ? 'constant' : plan.swarm.includes('latencies per path') ? 'per-path' : 'drawn',
      )
      expect(plan.choices).toMatchObject({
        delay: plan.swarm.includes('long delays') ? 0.002 : 0,
        break: plan.swarm.includes('connection breaks') ? 0.001 : 0,
      })
      expect(plan.cluster.server.eligibleLeaderReplicasEnable).toBe(plan.swarm.includes('ELR'))
    }
    const drawn = kindsIn(drawnPlans(240))
    expect(CLUSTER_KINDS.filter(kind => !drawn.has(kind))).toEqual(NEVER_DRAWN)
  })
})

describe('what the user fixes', () => {
  it('is kept: brokers, operations, length, defects, fixes, wire, budget', () => {
    for (const workload of WORKLOAD_NAMES) {
      const plan = drawn(1, {
        workload,
        brokers: 4,
        operations: 37,
        chaosMs: 1_234,
        defects: ['KIP-101'],
        fixes: ['KAFKA-14359'],
        wire: 'bytes',
        beyondBudget: true,
      })
      expect(brokersIn(plan)).toBe(4)
      // The main operations of a workload. Some workloads also have other operations.
      const counts = [['send'], ['transact'], ['transfer'], ['commit-offset', 'fetch-offset']].map(
        kinds => plan.operations.filter(({ f }) => kinds.includes(f)).length,
      )
      expect(counts, workload).toContain(37)
      expect(plan.timing.chaosUs).toBe(1_234_000)
      expect(plan).toMatchObject({
        workload,
        defects: ['KIP-101'],
        fixes: ['KAFKA-14359'],
        wire: 'bytes',
        beyondBudget: true,
      })
    }
  })

  it('is drawn otherwise', LONG, () => {
    const plans = drawnPlans(40)
    expect([...new Set(plans.map(brokersIn))].sort()).toEqual([3, 4, 5])
    expect(new Set(plans.map(({ timing }) => timing.chaosUs)).size).toBeGreaterThan(30)
  })

  it.each(CLUSTER_FAMILIES)('faults of the family %s only', LONG, family => {
    const plans = drawnPlans(60, { families: [family] })
    // A broker that stays down belongs to the shape of the cluster, not to the requested faults.
    const kinds = kindsIn(
      plans.map(plan => ({ ...plan, faults: plan.faults.filter(({ permanent }) => permanent !== true) })),
    )
    // These are drawn only in a few situations, most of them with faults of other families, so they may be missing.
    const seldom: readonly FaultKind[] = ['hold-message', 'move-leader', 'stall']
    const expected = FAULT_FAMILIES[family]
      .filter(kind => !NEVER_DRAWN.includes(kind))
      .filter(kind => kinds.has(kind) || !seldom.includes(kind))
    expect([...kinds].sort()).toEqual([...expected].sort())
  })

  it('no faults at all', LONG, () => {
    for (const plan of drawnPlans(60, { families: [] }))
      expect(plan.faults.filter(({ permanent }) => permanent !== true)).toEqual([])
  })

  it('the rate of faults', LONG, () => {
    // Plans with scripts have additional faults for the machines of the scripts. Takeovers have additional faults, too.
    const isOfTakeover = ({ when }: Fault): boolean => 'on' in when && when.on.phase === 'takeover'
    const isWithoutScripts = ({ operations }: Plan): boolean => !operations.some(({ f }) => f === 'run')
    const most = (faultRate: 'low' | 'normal' | 'high'): number =>
      Math.max(
        ...drawnPlans(120, { faultRate })
          .filter(isWithoutScripts)
          // Faults at the steps of transactions come on top, except at the low rate.
          .filter(({ swarm }) => faultRate === 'low' || !swarm.some(word => AT_STEPS.includes(word)))
          // The faults that keep a coordinator away depend on each other, and do not count either.
          .filter(({ swarm }) => !swarm.includes('a coordinator that stays away'))
          // Neither do those of a prelude, which ends with a mere moment. The low rate has no preludes.
          .filter(({ faults }) => faultRate === 'low' || !faults.some(({ isMoment }) => isMoment))
          .filter(({ swarm }) => !swarm.includes('end offset watched'))
          // Coincidences and bad requests come on top, except at the low rate.
          .filter(({ swarm }) => faultRate === 'low' || !swarm.some(word => /^(coincidences|bad requests)$/.test(word)))
          .filter(({ swarm }) => !swarm.includes('an administrator'))
          // So do the causes of errors between servers.
          .filter(({ swarm }) => faultRate === 'low' || !swarm.some(word => SERVER_ERRORS.includes(word)))
          // Nor do stalls, interrupted restarts and the faults around them.
          .filter(
            ({ faults }) =>
              faultRate === 'low' || !faults.some(({ when, action }) => action.kind === 'stall' || 'onStruck' in when),
          )
          .map(
            ({ faults }) =>
              faults.filter(
                fault =>
                  fault.permanent !== true &&
                  !fault.action.kind.endsWith('-voter') &&
                  !['rolling-restart', 'move-replica'].includes(fault.action.kind) &&
                  !isOfTakeover(fault),
              ).length,
          ),
      )
    expect([most('low'), most('normal'), most('high')]).toEqual([3, 9, 18])
  })

  it.each(PROFILE_NAMES)('the configuration %s', LONG, profile => {
    for (const plan of drawnPlans(16, { profile })) {
      const [topic] = plan.topics
      const producers = producersIn(plan)
      if (profile === 'acks-0') expect(producers.map(({ acks }) => acks)).toEqual(producers.map(() => 0))
      if (profile === 'acks-all-min-1') expect(topic!.configs['min.insync.replicas']).toBe('1')
      if (profile === 'acks-all-min-2')
        expect(topic).toMatchObject({
          replicationFactor: 3,
          configs: { 'min.insync.replicas': '2', 'unclean.leader.election.enable': 'false' },
        })
      if (profile === 'unclean') expect(topic!.configs['unclean.leader.election.enable']).toBe('true')
      if (profile === 'follower-reads') expect(plan.cluster.server.rackAwareReplicaSelector).toBe(true)
      if (['acks-all-min-2', 'idempotent', 'clock-skew'].includes(profile))
        expect(producers.every(({ enableIdempotence }) => enableIdempotence)).toBe(true)
      expect(problemsOf(plan)).toEqual([])
    }
  })

  it('is refused, with a hint, when it cannot be', () => {
    const attempt = (): Plan => drawn(0, { profile: 'acks-1', brokers: 2 })
    expect(attempt).toThrow(TrialError)
    expect(attempt).toThrow(
      expect.objectContaining({
        code: 'config',
        message: '2 brokers cannot hold 3 replicas',
        hint: 'ask for more brokers',
      }),
    )
  })
})

describe('survivability', () => {
  it('at most one broker stays down, never one with a vote, and only where replicas are to spare', LONG, () => {
    const plans = drawnPlans(400)
    const permanent = plans.filter(({ faults }) =>
      faults.some(({ permanent: isPermanent, action }) => isPermanent === true && action.kind !== 'partition'),
    )
    expect(permanent.length).toBeGreaterThan(3)
    for (const plan of permanent) {
      const forever = plan.faults.filter(fault => fault.permanent === true)
      expect(forever).toHaveLength(1)
      expect(forever[0]!.action).toMatchObject(
        forever[0]!.action.kind === 'restart' ? { kind: 'restart' } : { kind: 'crash', machine: false },
      )
      expect(
        plan.cluster.servers
          .filter(({ roles }) => roles.includes('broker'))
          .every(({ roles }) => !roles.includes('controller')),
      ).toBe(true)
      const { minInsyncReplicas, defaultReplicationFactor } = plan.cluster.server
      expect(defaultReplicationFactor - minInsyncReplicas).toBeGreaterThan(0)
    }
  })

  it('as many brokers may lose data as min.insync.replicas has to spare, and none without ELR', () => {
    const plan = (minIsr: string, elr: boolean): Plan => ({
      ...SMALL,
      topics: SMALL.topics.map(topic => ({
        ...topic,
        replicationFactor: 3,
        configs: { 'min.insync.replicas': minIsr },
      })),
      cluster: { ...SMALL.cluster, server: { ...SMALL.cluster.server, eligibleLeaderReplicasEnable: elr } },
    })
    expect(['1', '2', '3', '5'].map(minIsr => lossyBudget(plan(minIsr, true)))).toEqual([0, 1, 2, 2])
    expect(lossyBudget(plan('3', false))).toBe(0)
  })
})

it('draws both group protocols for offsets without group metadata (KAFKA-18060)', () => {
  const workload = findWorkload('copy-exactly-once')!
  const options = { ...DEFAULT_GENERATE_OPTIONS, workload: workload.name, profile: 'no-group-metadata' } as const
  const protocols = Array.from({ length: 12 }, (_, seed) => generatePlan(`p${seed}`, options, workload).clients)
    .flat()
    .flatMap(client => (client.kind === 'app' && client.withoutGroupMetadata ? [client.consumer.groupProtocol] : []))
  expect(new Set(protocols)).toEqual(new Set(['classic', 'consumer']))
})
