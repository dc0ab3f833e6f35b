/**
 * Client quotas that the nemesis sets for a while: how it sets and removes them, in which plans they are drawn, and that
 * they slow the clients down.
 */
import { beforeAll, describe, expect, it } from 'vitest'
import type { FaultAction } from '../../src/nemesis/fault.ts'
import { QUOTA_NAMES, type QuotaName } from '../../src/nemesis/ports.ts'
import { DEFAULT_GENERATE_OPTIONS } from '../../src/plan/generate-options.ts'
import { generatePlan } from '../../src/plan/generate-plan.ts'
import type { Plan } from '../../src/plan/plan.ts'
import { runPlan } from '../../src/trial/run-plan.ts'
import { WORKLOADS } from '../../workloads/index.ts'
import { produceConsume } from '../../workloads/produce-consume.ts'
import { fault, SmallWorld } from './small-world.ts'
import { LONG } from '../long.ts'

const MS = 1_000
const REBALANCE = WORKLOADS.find(({ name }) => name === 'rebalance')!
const limit = (name: QuotaName, value: number, clientId: string | null = null): FaultAction => ({
  kind: 'alter-client-quota',
  clientId,
  name,
  value,
  durationUs: 20 * MS,
})

it('a quota is set, and lifted again in time or when everything heals', () => {
  const world = new SmallWorld([
    fault(limit('producer_byte_rate', 300, 'client-1')),
    fault({ ...limit('request_percentage', 1), durationUs: 10_000 * MS } as FaultAction, {
      id: 1,
      when: { at: 5 * MS },
    }),
  ])
  world.nemesis.activate()
  world.run(100)
  world.nemesis.healAll()
  expect(world.configChanges.map(text => text.slice(text.indexOf(' ') + 1))).toEqual([
    'client-1 producer_byte_rate=300',
    'every client request_percentage=1',
    'client-1 producer_byte_rate=none',
    'every client request_percentage=none',
  ])
  expect(world.faults[0]).toMatch(/start 0 producer_byte_rate of client-1 is set to 300 for 20 ms$/)
  expect(world.recorded[0]).toBe('producer_byte_rate=300 for client-1 for 20 ms')
})

describe('a plan in which clients are limited', LONG, () => {
  let drawn: readonly Plan[]
  beforeAll(() => {
    drawn = Array.from({ length: 200 }, (_, index) =>
      generatePlan(`quotas-${index}`, DEFAULT_GENERATE_OPTIONS, produceConsume),
    )
  })
  const quotasOf = ({ faults }: Plan) =>
    faults.flatMap(({ action }) => (action.kind === 'alter-client-quota' ? [action] : []))

  it('is drawn now and then, with every kind of quota, for one client or for all', () => {
    const quotas = drawn.flatMap(quotasOf)
    expect(new Set(quotas.map(({ name }) => name))).toEqual(new Set(QUOTA_NAMES))
    expect(new Set(quotas.map(({ clientId }) => clientId === null))).toEqual(new Set([true, false]))
    expect(quotas.length).toBeGreaterThan(15)
    expect(quotas.length).toBeLessThan(60)
  })

  it('limits members of groups, and all is well when it is lifted', () => {
    const groups = Array.from({ length: 120 }, (_, index) =>
      generatePlan(`quotas-${index}`, { ...DEFAULT_GENERATE_OPTIONS, workload: 'rebalance' }, REBALANCE),
    )
    const limited = groups.filter(plan =>
      quotasOf(plan).some(({ clientId }) =>
        plan.clients.some(({ host, kind }) => kind === 'app' && (clientId ?? host) === host),
      ),
    )
    expect(limited.length).toBeGreaterThan(3)
    for (const plan of limited.slice(0, 3)) expect(runPlan(plan, REBALANCE).verdict).toBe('valid')
  })

  it('leaves token buckets alone where clocks step', () => {
    for (const plan of drawn.filter(({ faults }) => faults.some(({ action }) => action.kind.startsWith('clock-')))) {
      expect(quotasOf(plan).map(({ name }) => name)).not.toContain('controller_mutation_rate')
    }
  })

  it.each([
    ['producer_byte_rate', 'produce-throttled'],
    ['consumer_byte_rate', 'fetch-throttled'],
    ['request_percentage', 'request-throttled'],
  ] as const)('%s: they feel it, and all is well when it is lifted', (name, mark) => {
    const marks = drawn
      .filter(plan => quotasOf(plan).some(quota => quota.name === name))
      .slice(0, 4)
      .map(plan => {
        const faults = plan.faults
          .filter(({ action }) => action.kind === 'alter-client-quota')
          .map(one => ({ ...one, when: { at: 0 } }))
        const result = runPlan({ ...plan, faults }, produceConsume)
        expect(result.verdict).toBe('valid')
        // Set, lifted, and lifted again when everything has healed.
        expect(result.marks[`config-altered-${name}`]).toBeGreaterThanOrEqual(2)
        return result.marks[mark] ?? 0
      })
    expect(
      marks.some(count => count > 0),
      marks.join(),
    ).toBe(true)
  })
})
