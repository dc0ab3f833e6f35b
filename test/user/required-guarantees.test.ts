/** A trial that has no verdict only because of its random settings gets the verdict of a run with safe settings. */
import { expect, it } from 'vitest'
import { defineWorkload, type WorkloadDefinition } from '../../src/index.ts'
import { DEFAULT_GENERATE_OPTIONS, type GenerateOptions } from '../../src/plan/generate-options.ts'
import { readPortableSeed } from '../../src/replay/portable-seed.ts'
import type { SeededFailure } from '../../src/replay/run-store/report-failure.ts'
import { runCampaign } from '../../src/subjects/simulation/simulated-subject.ts'
import type { TrialSummary } from '../../src/subjects/trial-summary.ts'
import { LONG } from '../long.ts'

/** The first trial of this seed has settings that lack `monotonic-end`. */
const baseSeed = 'k'

/** Without `kafka-log`, a finding has no known cause whenever the settings lack `monotonic-end`. */
async function trialOf(
  failures: number,
  more: Partial<WorkloadDefinition> = {},
  profile: GenerateOptions['profile'] = 'any',
) {
  const workload = defineWorkload({
    name: 'mine',
    topics: [],
    writes: [{ name: 'words', partitions: 1 }],
    requires: ['monotonic-end'],
    checkers: [],
    clients: {
      async writer(context) {
        await context.producer().send({ topic: 'words', value: 'a' })
      },
    },
    check: () => failures-- <= 0,
    ...more,
  })
  let trial!: TrialSummary
  const { notes = [] } = await runCampaign({
    generate: { ...DEFAULT_GENERATE_OPTIONS, workload: 'mine', families: [], chaosMs: 300, profile },
    ownWorkloads: [workload],
    baseSeed,
    trials: 1,
    jobs: 1,
    timeMs: 0,
    maxFailures: 0,
    shrinkBudget: 0,
    verifyEvery: 0,
    onResult: summary => void (trial = summary),
  })
  const warnedOf = notes.map(({ kind, portableSeed }) => [
    kind,
    readPortableSeed(portableSeed!).options.profile ?? 'any',
  ])
  const origin = (trial.failure as SeededFailure | undefined)?.origin ?? trial.origin
  return { verdict: trial.verdict, profile: origin?.options.profile, warnedOf }
}

it('passes with a warning that has the seed of the first run', LONG, async () => {
  expect(await trialOf(1)).toEqual({ verdict: 'valid', profile: 'safe', warnedOf: [['guarantee', 'any']] })
})

it('fails if the finding remains', LONG, async () => {
  expect(await trialOf(Infinity)).toMatchObject({ verdict: 'invalid', profile: 'safe' })
})

it('stays unknown if the user has stated the weak settings', LONG, async () => {
  const unknown = { verdict: 'unknown', warnedOf: [] }
  const writes = [{ name: 'words', partitions: 1, configs: { 'unclean.leader.election.enable': 'true' } }]
  expect(await trialOf(1, { writes })).toMatchObject(unknown)
  expect(await trialOf(1, {}, 'unclean')).toMatchObject(unknown)
})
