/** The plan for each condition, each way to state it, and each runtime. No service runs here. */
// @module-tag long
import { describe, expect, it } from 'vitest'
import type { ConditionName } from '../../src/config/conditions.ts'
import { CATALOGUE, conditionNamed } from '../../src/plan/conditions/catalogue.ts'
import { chooseConditions } from '../../src/plan/conditions/choose-conditions.ts'
import type { ConditionRuntime } from '../../src/plan/conditions/condition.ts'
import { type ConditionCase, type ConditionPlan, planConditions } from '../../src/plan/conditions/plan-conditions.ts'
import { EXPERIMENT_FAULTS, type ExperimentFault } from '../../src/plan/sweep/fault-catalogue.ts'
import { pointOfName } from '../../src/plan/sweep/scenario.ts'
import { resolveConditions } from '../../src/service/definition/resolve-conditions.ts'
import { defineService } from '../../src/service/hosting/workload/define-service.ts'
import { ofService } from '../workloads/of-kind.ts'

const { facts } = ofService(defineService({ name: 'shop', command: ['shop'], feeds: [{ name: 'orders' }] }))
const BASELINE = { points: ['before POST /send', 'after POST /send', 'before OffsetCommit'].map(pointOfName) }
const ALL_OFF = Object.fromEntries(CATALOGUE.map(({ name }) => [name, false]))
const ALL_ON = Object.fromEntries(CATALOGUE.map(one => [one.name, one.kind !== 'bounded' || one.scale!.least]))

/** This service can meet every condition. */
function planOf(runtime: ConditionRuntime, fields: object, faults: readonly ExperimentFault[] = EXPERIMENT_FAULTS) {
  const conditions = resolveConditions({ name: 'shop', ...fields })
  const input = { ...facts!.input, mayOvertake: () => true, withText: <T>(send: T) => send }
  return planConditions({ ...facts!, input, hasRequests: true, databases: ['db'], conditions }, BASELINE, {
    runtime,
    faults,
  })
}

const conditionsIn = (cases: readonly ConditionCase[]) => cases.map(({ conditions }) => conditions)

function severityIn(plan: ConditionPlan, name: ConditionName): string {
  const isIn = (cases: readonly (ConditionCase | undefined)[]) => cases.some(one => one?.conditions[name])
  // Every simulated trial checks a required order.
  if (isIn([...plan.ofInput, ...plan.withinBounds]) || (name === 'ordered' && name in plan.required)) return 'failure'
  if (isIn([...plan.probes, plan.forOrder])) return 'risk'
  return name in { ...plan.notTried, ...plan.unprobed } ? 'not tried' : 'off'
}

describe.each(['entry', 'command'] as const)('a service with %s', runtime => {
  it.each(CATALOGUE)('gets $name as its definition says', ({ name, kind, runtimes, scale }) => {
    const unstated = runtime === 'command' && ['lateTopics', 'addedPartitions'].includes(name) ? 'not tried' : 'risk'
    const usual = kind === 'always' || scale?.defaultBound !== undefined ? 'failure' : unstated
    const table = [
      [undefined, usual],
      [{}, usual],
      [{ [name]: ALL_ON[name] }, 'failure'],
      [{ [name]: false }, 'off'],
    ] as const
    for (const faults of [EXPERIMENT_FAULTS, ['kill'], []] as const)
      expect(table.map(([conditions]) => severityIn(planOf(runtime, { conditions }, faults), name))).toEqual(
        table.map(([, severity]) => (runtimes.includes(runtime) ? severity : 'not tried')),
      )
  })

  it('meets each bound exactly, and larger values only in probes', () => {
    const plan = planOf(runtime, { conditions: { ...ALL_OFF, backlog: 30, latency: '20ms' } })
    expect(conditionsIn(plan.withinBounds)).toEqual([{ backlog: 30, latency: 20 }])
    expect(plan.probes[0]!.conditions.latency).toBe(runtime === 'entry' ? 1_000 : 50)
  })

  it('gets no run in which one condition hides another', () => {
    const all = conditionsIn([...planOf(runtime, {}).probes, ...planOf(runtime, { conditions: ALL_ON }).withinBounds])
    const hiddenIn = (names: ConditionName[]) =>
      names.filter(name => names.some(other => conditionNamed(other).hides?.includes(name)))
    expect(all.flatMap(one => hiddenIn(Object.keys(one) as ConditionName[]))).toEqual([])
  })

  it.each([[['kill']], [['deploy']], [[]]] as const)('gets only the faults %j', faults => {
    const aimed = planOf(runtime, { conditions: ALL_ON }, faults).withinBounds.flatMap(one => one.experiments.flat())
    expect([...new Set(aimed.map(({ fault }) => fault))]).toEqual(faults)
  })
})

it.each([
  [{ backlog: 40 }, { backlog: 40 }],
  [{ brokenRecords: true }, { brokenRecords: 1 }],
  [{ brokenRecords: ['tombstone'] }, { brokenRecords: 1 }],
  [{ lateTopics: ['orders'] }, { lateTopics: 1 }],
])('gives the field %j a run of its own only in real time', (field, conditions) => {
  const { withinBounds } = planOf('command', {})
  expect(planOf('command', field)).toMatchObject({ ofInput: [{ conditions, experiments: [[]] }], withinBounds })
  expect(planOf('entry', field)).toMatchObject({ ofInput: [], withinBounds: planOf('entry', {}).withinBounds })
})

it.each([
  [{}, false],
  [{ ordered: true }, true],
  [{ conditions: { ordered: true } }, true],
  [{ ordered: ['orders'], conditions: { ordered: true } }, ['orders']],
])('resolves the order of %j', (fields, ordered) => {
  expect(resolveConditions({ name: 'shop', ...fields }).ordered).toEqual(ordered)
})

it('separates a large backlog from slow calls in real time', () => {
  const plan = planOf('command', { conditions: { ...ALL_OFF, backlog: 2_000, latency: '500ms', kafkaOutage: '3m' } })
  expect(conditionsIn(plan.withinBounds)).toEqual([{ kafkaOutage: 180_000 }, { backlog: 2_000 }, { latency: 500 }])
  expect(plan.probes).toEqual([])
})

it.each([
  [[10_000], 130, false],
  [[10_000, 300_000], 130, true],
  [[30_000, 60_000], undefined, true],
  [[45_000, 300_000], undefined, true],
])('follows the timeouts %j of a real client as far as a minute allows', (groupTimeoutsMs, latency, isListed) => {
  const { probes, unprobed } = planConditions(
    facts,
    { ...BASELINE, groupTimeoutsMs },
    { runtime: 'command', faults: [] },
  )
  expect(conditionsIn(probes).filter(one => one.backlog)).toEqual([{ backlog: 200, latency }])
  expect('backlog' in unprobed!).toBe(isListed)
})

it('lets the batch of each program outlast its timeout', () => {
  const points = ['orders', 'mail'].map(program => ({ ...BASELINE.points[0]!, program }))
  const { probes } = planConditions(facts, { points, groupTimeoutsMs: [10_000] }, { runtime: 'command', faults: [] })
  expect(conditionsIn(probes)).toContainEqual({ backlog: 200, latency: 130 })
})

it('gives a client library each of its conditions alone', () => {
  expect(conditionsIn(planConditions(undefined, BASELINE, { runtime: 'client', faults: [] }).withinBounds)).toEqual([
    { backlog: 3_000 },
    ...['transactionMarkers', 'offsetGaps', 'logStartOffset', 'abortedRecords'].map(name => ({ [name]: 1 })),
    { kafkaOutage: 10_000 },
  ])
})

it('keeps random conditions within the bounds', () => {
  const { required } = planOf('entry', { conditions: { latency: 70, jitter: false } })
  const chosen = Array.from({ length: 100 }, (_, seed) => chooseConditions(required, String(seed), 'random'))
  expect(chosen).toContainEqual({})
  expect(chosen.some(({ latency }) => latency)).toBe(true)
  expect(chosen.filter(({ latency = 0, jitter, backlog = 0 }) => latency > 70 || jitter || backlog > 100)).toEqual([])
})
