/** By default, a user's workload gets only cluster settings that give the guarantees in its `requires`. */
import fc from 'fast-check'
import { expect, it } from 'vitest'
import { GUARANTEES, type GuaranteeId, guaranteesFor } from '../../../checkers/guarantees.ts'
import { guaranteeConfigOf } from '../../../src/backend/plan-guarantees.ts'
import { originOfFlags } from '../../../src/cli/seed-flags.ts'
import { defineWorkload } from '../../../src/index.ts'
import { generatePlan } from '../../../src/plan/generate-plan.ts'
import { seedArguments } from '../../../src/replay/seed-arguments.ts'
import { originOf, planOfOrigin } from '../../../src/replay/plan-of-origin.ts'
import { TestOutput } from '../../../src/api/vitest/test-output.ts'
import { testRequestOf } from '../../../src/api/vitest/test-request.ts'
import type { RunTrialsOptions } from '../../../src/api/vitest/trial-options.ts'
import type { Workload } from '../../../workloads/contract.ts'
import { produceConsume } from '../../../workloads/produce-consume.ts'
import { LONG } from '../../long.ts'

const adder = (requires?: readonly GuaranteeId[]) =>
  defineWorkload({
    name: 'adder',
    generator: id => fc.constant({ f: 'add', value: id }),
    operations: [2, 2],
    client: () => async () => {},
    check: () => true,
    ...(requires && { requires }),
  })

/** With all settings, this seed gives `adder` unclean leader elections. */
const UNCLEAN_SEED = 's2'

const optionsOf = async (workload: Workload, more: Partial<RunTrialsOptions> = {}) =>
  (await testRequestOf({ workload, ...more }, new TestOutput())).generate

const isUnclean = async (workload: Workload, more?: Partial<RunTrialsOptions>) =>
  guaranteeConfigOf(generatePlan(UNCLEAN_SEED, await optionsOf(workload, more), workload)).uncleanLeaderElection

it('default plans give every guarantee that a workload requires', LONG, async () => {
  const all = GUARANTEES.map(({ id }) => id as GuaranteeId)
  const workload = adder(all)
  const options = await optionsOf(workload)
  const missing = Array.from({ length: 100 }, (_, seed) => {
    const { owed } = guaranteesFor(guaranteeConfigOf(generatePlan(`s${seed}`, options, workload)))
    return all.filter(id => !owed.has(id))
  })
  expect(missing.flat()).toEqual([])
})

it('a workload gets unclean elections only if it asks for them, or requires nothing that they break', async () => {
  expect(await isUnclean(adder())).toBe(false)
  expect(await isUnclean(adder(), { configuration: 'any' })).toBe(true)
  expect(await isUnclean(adder(['integrity']))).toBe(true)
})

it('a built-in workload keeps its plans and seeds in a campaign with a workload of the user', async () => {
  const mixed = await optionsOf(adder())
  const alone = await optionsOf(produceConsume)
  const seed = 's14'
  expect(generatePlan(seed, mixed, produceConsume)).toEqual(generatePlan(seed, alone, produceConsume))
  expect(originOf({ seed }, { generate: mixed }, produceConsume).options).toEqual({})
})

it('a replay has the default settings of a campaign, and a printed command names its settings', async () => {
  const workload = adder()
  const origin = originOf({ seed: UNCLEAN_SEED }, { generate: await optionsOf(workload) }, workload)
  expect(seedArguments(origin).slice(-2)).toEqual(['--configuration', 'required'])
  const ofAny = originOfFlags(UNCLEAN_SEED, { workload: 'adder', configuration: 'any' }, [workload])
  expect(seedArguments(ofAny).slice(-2)).toEqual(['--configuration', 'any'])
  const replayed = async (flags: object) => {
    const plan = await planOfOrigin(originOfFlags(UNCLEAN_SEED, { workload: 'adder', ...flags }, [workload]), workload)
    return guaranteeConfigOf(plan).uncleanLeaderElection
  }
  expect([await replayed({}), await replayed({ configuration: 'any' })]).toEqual([false, true])
})
