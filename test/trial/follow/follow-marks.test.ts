/** The marks of follow-ups need an invalid trial, so their threshold is in a campaign with defects. */
import { expect, it } from 'vitest'
import { DEFAULT_GENERATE_OPTIONS } from '../../../src/plan/generate-options.ts'
import { runCampaign } from '../../../src/campaign/subjects/simulation/simulated-subject.ts'
import { LONG } from '../../long.ts'

it('a campaign with defects follows violations, and reaches clients', LONG, async () => {
  const marks = new Set<string>()
  await runCampaign({
    generate: { ...DEFAULT_GENERATE_OPTIONS, defects: ['KAFKA-16540', 'KIP-903'] },
    workloads: ['produce-consume'],
    baseSeed: 'floors',
    search: 'random',
    trials: 40,
    jobs: 1,
    timeMs: 0,
    maxFailures: 1,
    shrinkBudget: 0,
    verifyEvery: 0,
    follows: true,
    onResult: summary => Object.keys(summary.marks).forEach(name => marks.add(name)),
  })
  expect([...marks]).toEqual(expect.arrayContaining(['violation-followed', 'violation-reached-clients']))
})
