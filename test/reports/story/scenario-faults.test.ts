/** Tests the report of a scenario that pauses one client until another client sends a certain request. */
import { expect, it } from 'vitest'
import { DEFAULT_GENERATE_OPTIONS } from '../../../src/plan/generate-options.ts'
import { LONG } from '../../long.ts'
import { tracedRun } from '../own-workloads.ts'
import { leaseWithChecker } from './handover-workloads.ts'
import { scenarioOf } from '../../../src/plan/sweep/scenario.ts'
import { planOfSeed } from '../../../src/trial/users/scenario-trial.ts'

it(
  'the report of a timed pause shows the two requests that bound it, and the line that fences the producer',
  LONG,
  async () => {
    const scenario = scenarioOf('pause before InitProducerId until after EndTxn')
    const options = { ...DEFAULT_GENERATE_OPTIONS, workload: leaseWithChecker.name, scenario }
    const { story, model } = await tracedRun(await planOfSeed('a', options, leaseWithChecker), leaseWithChecker)
    expect
      .soft(model.picture!.bars.filter(({ isFault }) => isFault).map(({ f }) => f))
      .toEqual([expect.stringContaining('InitProducerId'), expect.stringContaining('EndTxn')])
    const { source } = story.find(({ code }) => code === 'producer-initialized')!
    expect(source).toMatch(/handover-workloads\.ts:102$/)
  },
)
