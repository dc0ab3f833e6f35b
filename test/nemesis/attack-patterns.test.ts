/** Attack patterns: each draws what it names, and runs and plans follow them. */
import { describe, expect, it } from 'vitest'
import { PARTITION_PATTERNS, QUORUM_PATTERNS } from '../../src/nemesis/attack-patterns.ts'
import { type FaultBounds, NO_COORDINATORS } from '../../src/nemesis/draw-action.ts'
import { drawRun } from '../../src/nemesis/draw-runs.ts'
import { CLUSTER_KINDS } from '../../src/nemesis/fault.ts'
import { eventOf } from '../../src/nemesis/moments.ts'
import { FaultChoices } from '../../src/nemesis/situation.ts'
import { DEFAULT_GENERATE_OPTIONS } from '../../src/plan/generate-options.ts'
import { generatePlan } from '../../src/plan/generate-plan.ts'
import { drawOne, rootOf } from '../../src/plan/seed-random.ts'
import { findWorkload } from '../../workloads/index.ts'
import { LONG } from '../long.ts'

const FOCUS = { topic: 'a', partition: 0 }
const BOUNDS: FaultBounds = {
  kinds: CLUSTER_KINDS,
  chaosUs: 4_000_000,
  topics: [{ name: 'a', partitions: 1 }],
  minFaults: 1,
  maxFaults: 9,
  maxOutageUs: 1_500_000,
  machineCrashes: true,
  expendable: [],
  underTest: [],
  coordinators: NO_COORDINATORS,
  voters: 3,
  runs: { shortest: 6, longest: 6, share: 8, mostGroups: 2, hasPatterns: true },
}

describe.each([...PARTITION_PATTERNS, ...QUORUM_PATTERNS])('$name', ({ steps }) => {
  it('does what its kinds say, at moments that there are', () => {
    const { random } = rootOf('attack-patterns')
    for (const step of steps) {
      for (const [kind, drawn] of step.choices(new FaultChoices(BOUNDS, FOCUS)))
        expect(drawOne(drawn, random).kind).toBe(kind)
      for (const moment of step.moments) expect(eventOf(moment, FOCUS).kind).not.toBe('')
    }
  })
})

describe('runs', () => {
  const lengths = (hasPatterns: boolean): Set<number> => {
    const { random } = rootOf('runs')
    return new Set(
      Array.from(
        { length: 200 },
        () => drawOne(drawRun({ ...BOUNDS, runs: { ...BOUNDS.runs, hasPatterns } }), random).length,
      ),
    )
  }

  it('follow attack patterns now and then, with steps left out, if that is wanted', LONG, () => {
    expect(lengths(false)).toEqual(new Set([6]))
    expect([...lengths(true)].sort()).toEqual([2, 3, 4, 5, 6])
  })
})

describe('plans', () => {
  it('aim in half of all: only those wait for a replica that must not be elected', LONG, () => {
    const workload = findWorkload('produce-consume')!
    const plans = Array.from({ length: 80 }, (_, n) => generatePlan(`s${n}`, DEFAULT_GENERATE_OPTIONS, workload))
    const aimed = plans.filter(({ swarm }) => swarm.includes('aimed faults'))
    // These situations have such faults of their own.
    const own = ['a quick succession of leaders', 'a restart during a stall', 'a late response of a leader']
    const waiting = plans
      .filter(({ swarm }) => !swarm.some(word => own.includes(word)))
      .filter(({ faults }) => faults.some(({ when }) => 'on' in when && when.on.kind === 'exposed'))
    expect(aimed.length).toBeGreaterThan(25)
    expect(aimed.length).toBeLessThan(55)
    expect(waiting.length).toBeGreaterThan(10)
    // Late messages of a broker's earlier process end with such faults of their own (late-messages.ts).
    for (const plan of waiting) if (!plan.swarm.includes('words of a former incarnation')) expect(aimed).toContain(plan)
  })
})
