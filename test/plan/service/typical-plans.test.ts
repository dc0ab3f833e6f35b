/** Tests the plans that services get by default, and the options that ask for more. */
import { expect, it } from 'vitest'
import { type GenerateFlags, generateOptionsOf } from '../../../src/replay/generate-settings.ts'
import { CLUSTER_KINDS, definitionOf } from '../../../src/nemesis/fault.ts'
import { generatePlan } from '../../../src/plan/generate-plan.ts'
import type { Plan } from '../../../src/plan/plan.ts'
import { ApiKey } from '../../../src/kafka/protocol/api-keys.ts'
import { defineService } from '../../../src/service/hosting/workload/define-service.ts'
import { LONG } from '../../long.ts'

const service = defineService({
  name: 'copier',
  entry: '../../service/programs/copier.cjs',
  feeds: [{ name: 'orders' }],
  writes: [{ name: 'bills' }],
  records: [2, 2],
})
const plans = (count: number, flags: GenerateFlags = {}): readonly Plan[] =>
  Array.from({ length: count }, (_, index) =>
    generatePlan(`typical-${index}`, generateOptionsOf(flags, 'copier', true), service),
  )
const kindsOf = (all: readonly Plan[]) => new Set(all.flatMap(({ faults }) => faults.map(({ action }) => action.kind)))
const isFirst = ({ operations }: Plan): boolean => operations.some(one => one.f === 'run' && one.deployment === 'first')

it('have a safe cluster, faults in each plan, and few first deployments', LONG, () => {
  const all = plans(100)
  for (const { cluster, topics, faults } of all) {
    expect(cluster.servers).toHaveLength(4)
    expect(topics[0]).toMatchObject({ replicationFactor: 3, configs: { 'min.insync.replicas': '2' } })
    expect(faults.length).toBeGreaterThan(0)
  }
  expect(
    [...kindsOf(all)]
      .filter(kind => CLUSTER_KINDS.includes(kind))
      .sort()
      .join(' '),
  ).toBe('break clog crash half-open move-leader partition pause restart')
  expect(all.filter(isFirst).length).toBeGreaterThan(5)
  expect(all.filter(isFirst).length).toBeLessThan(25)
})

it('hold a commit and kill its sender, also beside a long pause', () => {
  const all = plans(20, { faults: 'partition,network,crash' })
  for (const { faults } of all) {
    const [held, kill] = faults.slice(-2)
    expect(held).toMatchObject({ when: { on: { apiKey: ApiKey.OffsetCommit }, after: 0 }, action: { kind: 'clog' } })
    expect(kill).toMatchObject({ when: { since: held!.id }, action: { kind: 'crash', machine: true } })
  }
  const paused = all.filter(({ faults: [first] }) => first!.action.kind === 'pause' && first!.action.durationUs > 30e6)
  expect(paused.length).toBeGreaterThan(0)
  // A kill that came earlier might hit the process that is to be paused.
  for (const { faults } of paused) for (const { when } of faults.slice(1)) expect(when).toHaveProperty('since')
})

it('keep to --brokers, --faults and --sim-time', () => {
  const all = plans(10, { brokers: '5', faults: 'network', simTime: '3s' })
  for (const { cluster, timing } of all) expect([cluster.servers.length, timing.chaosUs]).toEqual([6, 3_000_000])
  expect(new Set([...kindsOf(all)].map(kind => definitionOf(kind).family))).toEqual(new Set(['network']))
  for (const plan of plans(10, { faults: 'none' })) expect([plan.faults, isFirst(plan)]).toEqual([[], false])
})

it.each<[GenerateFlags, boolean]>([
  [{}, true],
  [{ faults: 'crash', configuration: 'safe' }, true],
  [{ exotic: true }, false],
  [{ faults: 'all' }, false],
  [{ faults: 'crash,disk' }, false],
  [{ configuration: 'any' }, false],
  [{ configuration: 'acks-1' }, false],
])('with %o are typical: %s', (flags, isTypical) => {
  expect(plans(1, flags)[0]!.swarm.includes('typical cluster')).toBe(isTypical)
})
