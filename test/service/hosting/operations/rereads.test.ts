/** The records of generated operations have no ids, and a reading that repeats their work is a risk all the same. */
import fc from 'fast-check'
import { expect, it } from 'vitest'
import { defineService } from '../../../../src/index.ts'
import { DEFAULT_GENERATE_OPTIONS } from '../../../../src/plan/generate-options.ts'
import { killOf } from '../../../../src/plan/sweep/experiment-faults.ts'
import { runTrial } from '../../../../src/trial/run-plan.ts'
import { damageIn } from '../../../../src/trial/users/damage-risks.ts'
import { planOfSeed } from '../../../../src/trial/users/scenario-trial.ts'
import { LONG } from '../../../long.ts'

it.each([
  ['new-group-id', 'calls', true],
  ['never-commits', 'records', true],
  ['seeks-back', 'calls', true],
  ['committed', 'calls', false],
  ['new-group-id', 'memory', false],
  ['new-group-id', 'snapshots', false],
])('the position %s and the work "%s" make a risk: %s', LONG, async (POSITION, WORK, isRisk) => {
  const workload = defineService({
    name: 'notifier',
    entry: '../../programs/notifier.mjs',
    writes: ['notes', 'mails'].map(name => ({ name, partitions: 1 })),
    generator: fc.constant({ f: 'note' }),
    operations: [8, 8],
    instances: 1,
    check: () => true,
    env: { POSITION, WORK },
  })
  const plan = await planOfSeed('a', { ...DEFAULT_GENERATE_OPTIONS, families: [] }, workload)
  const { client: host } = plan.operations.find(({ f }) => f === 'run')!
  const kill = { id: 0, when: { at: 20_000_000 }, action: killOf({ host }) }
  const timing = { ...plan.timing, chaosUs: 25_000_000 }
  const { verdict, results } = await runTrial({ ...plan, timing, faults: [kill] }, workload)
  expect([verdict, damageIn(results)]).toMatchObject([
    'valid',
    isRisk ? [{ limit: 'rereadRecords', cause: POSITION }] : [],
  ])
})
