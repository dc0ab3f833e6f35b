/** Tests that a varied plan keeps to the options of its campaign, and that a branch keeps the run until its moment. */
// @module-tag long
import { expect, it } from 'vitest'
import { fits } from '../../src/base/schema.ts'
import type { Observation } from '../../src/simulator/api/observation.ts'
import { FAULT_FAMILIES, faultSchema } from '../../src/nemesis/fault.ts'
import { DEFAULT_GENERATE_OPTIONS, type GenerateOptions } from '../../src/plan/generate-options.ts'
import { generatePlan } from '../../src/plan/generate-plan.ts'
import type { Plan } from '../../src/plan/plan.ts'
import { isCloseUpSeed } from '../../src/plan/swarm.ts'
import { type Variation, variedPlan } from '../../src/plan/vary-plan.ts'
import { runPlan } from '../../src/trial/run-plan.ts'
import { situationsOf } from '../../src/trial/coverage/situations.ts'
import { produceConsume } from '../../workloads/produce-consume.ts'
import { LONG } from '../long.ts'

const SEEDS = Array.from({ length: 30 }, (_, at) => `vary-${at}`)
const isCloseUp = (seed: string): boolean => isCloseUpSeed(seed, produceConsume.name)
const drawn = (seed: string, options = DEFAULT_GENERATE_OPTIONS): Plan => generatePlan(seed, options, produceConsume)
const varied = (seed: string, variations: readonly Variation[], options = DEFAULT_GENERATE_OPTIONS): Plan =>
  variedPlan(seed, { seed, variations }, options, produceConsume)
const branch = (dice: number): Variation => ({ kind: 'branch', dice, atUs: 500_000, server: dice % 4, struck: [0] })

it('knows the size of a plan from its seed', () => {
  expect(SEEDS.map(isCloseUp)).toEqual(SEEDS.map(seed => drawn(seed).swarm.includes('close-up')))
})

it('changes only faults and latencies, with valid faults of the allowed families', LONG, () => {
  const options: GenerateOptions = { ...DEFAULT_GENERATE_OPTIONS, families: ['partition'] }
  for (const [dice, seed] of SEEDS.entries()) {
    const plan = drawn(seed, options)
    const { faults, redraw, ...rest } = varied(seed, [{ kind: 'reschedule', dice }, branch(dice)], options)
    expect({ ...rest, faults: plan.faults }).toEqual(plan)
    expect({ faults, redraw }).not.toEqual({ faults: plan.faults })
    expect(faults.filter(fault => !fits(faultSchema, fault))).toEqual([])
    expect(new Set(faults.map(({ id }) => id)).size).toBe(faults.length)
    expect(faults.filter(({ action }) => !FAULT_FAMILIES.partition.includes(action.kind))).toEqual([])
  }
})

it('adds no fault to a campaign without faults', () => {
  const plan = varied('none', [branch(1)], { ...DEFAULT_GENERATE_OPTIONS, families: [] })
  expect(plan).toMatchObject({ faults: [], redraw: 2 })
})

it('leaves the run unchanged until the moment of a branch, and changes it afterwards', LONG, () => {
  const run = (plan: Plan) => {
    const seen: { readonly time: number; readonly event: Observation }[] = []
    const observe = (event: Observation, _node: string, _incarnation: number, time: number) =>
      void seen.push({ time, event })
    const wants = (kind: string): boolean => kind === 'high-watermark' || kind === 'fault'
    return { seen, ...runPlan(plan, produceConsume, { situations: true, observers: [{ wants, observe }] }) }
  }
  const seed = SEEDS.filter(isCloseUp).find(one => run(drawn(one)).reached!.struck.length >= 2)!
  const parent = run(drawn(seed))
  const [[first, firstAtUs], [, secondAtUs]] = parent.reached!.struck as unknown as [number[], number[]]
  const startUs = parent.seen.find(({ event }) => event.kind === 'fault')!.time - firstAtUs!
  const atUs = Math.floor((firstAtUs! + secondAtUs!) / 2)
  const child = run(varied(seed, [{ kind: 'branch', dice: 1, atUs, server: -1, struck: [first!] }]))
  const before = ({ seen }: typeof parent) => seen.filter(({ time }) => time <= startUs + atUs)
  expect(before(child)).toEqual(before(parent))
  expect(child.digests.events).not.toBe(parent.digests.events)
  expect(situationsOf(parent.reached!)).toContainEqual(expect.objectContaining({ atUs: firstAtUs }))
})
