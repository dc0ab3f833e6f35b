/** The sweep loses a write with acks=1, whichever broker coordinates the group. */
import { fileURLToPath } from 'node:url'
import { expect, it } from 'vitest'
import { defineService } from '../../../../src/index.ts'
import { DEFAULT_GENERATE_OPTIONS } from '../../../../src/plan/generate-options.ts'
import { planSweep } from '../../../../src/plan/sweep/plan-sweep.ts'
import { runTrial } from '../../../../src/trial/run-plan.ts'
import { planOfSeed, surveyPoints } from '../../../../src/trial/users/scenario-trial.ts'
import { LONG } from '../../../long.ts'

it('a move of its topic loses the write in each trial', LONG, async () => {
  const workload = defineService({
    name: 'relay',
    entry: fileURLToPath(new URL('../../programs/relay.cjs', import.meta.url)),
    feeds: [{ name: 'orders' }],
    writes: [{ name: 'shipments' }],
    sinks: { 'topic shipments': { delivery: 'at-least-once' } },
    records: [6, 6],
  })
  const { singles } = planSweep((await surveyPoints(workload)).points, { faults: ['move-leader'], seed: '' })
  const scenario = singles.find(([aimed]) => aimed!.point === 'after Produce shipments')!
  expect(scenario).toBeDefined()
  for (const seed of 'abcdef') {
    const plan = await planOfSeed(seed, { ...DEFAULT_GENERATE_OPTIONS, workload: workload.name, scenario }, workload)
    expect((await runTrial(plan, workload)).findings[0]?.anomaly, seed).toBe('never-handled')
  }
})
