/** A campaign of built-in workloads without any acknowledged write is unknown. */
import { afterAll, expect, it } from 'vitest'
import { ExitCode } from '../../src/base/exit-code.ts'
import { CampaignTally } from '../../src/campaign/campaign-tally.ts'
import { summaryOf } from '../../src/campaign/subjects/trial-summary.ts'
import { DEFAULT_GENERATE_OPTIONS } from '../../src/plan/generate-options.ts'
import { generatePlan } from '../../src/plan/generate-plan.ts'
import { runPlan } from '../../src/trial/run-plan.ts'
import type { TrialResult } from '../../src/trial/trial-result.ts'
import { runTrials } from '../../src/api/vitest/index.ts'
import { offsets } from '../../workloads/offsets.ts'
import { produceConsume } from '../../workloads/produce-consume.ts'
import { emptyFolder, removeFolders, trial } from '../cli/run-cli.ts'
import { GUARD } from '../long.ts'

afterAll(removeFolders)

function exitCodeOf(...results: readonly TrialResult[]): ExitCode {
  const tally = new CampaignTally(false)
  for (const [index, result] of results.entries()) {
    const { failure: _failure, clusterBug: _clusterBug, ...summary } = summaryOf(result, 0)
    tally.add({ index, seed: 's', workload: produceConsume.name, ...summary })
  }
  return tally.exitCode(false)
}

it.each(['acks-1', 'acks-0'] as const)('is unknown only if brokers refuse every write, with %s', GUARD, profile => {
  const options = { ...DEFAULT_GENERATE_OPTIONS, profile, families: [], operations: 10, chaosMs: 600 }
  const plan = generatePlan('s', options, produceConsume)
  const topics = plan.topics.map(topic => ({ ...topic, configs: { ...topic.configs, 'max.message.bytes': '1' } }))
  const refused = runPlan({ ...plan, topics }, produceConsume)
  expect(refused.verdict).toBe('valid')
  expect(exitCodeOf(refused, refused)).toBe(ExitCode.Unknown)
  expect(exitCodeOf(refused, runPlan(plan, produceConsume))).toBe(ExitCode.Valid)
})

it('is unknown in the command line and in runTrials', GUARD, async () => {
  // The only operation of this seed is a fetch.
  const args = 'run offsets --seed a --seeds 1 --ops 1 --faults none --jobs 1 --reporter json'.split(' ')
  const { code, stdout } = await trial(emptyFolder(), ...args)
  const { problems } = JSON.parse(stdout) as { problems: string[] }
  expect([code, problems.length]).toEqual([ExitCode.Unknown, 1])
  expect(JSON.parse(stdout)).toMatchObject({ unknownReasons: [{ reason: problems[0], reasonCode: 'nothing-checked' }] })
  const options = { workload: offsets, seed: 'a', seeds: 1, faults: 'none', out: emptyFolder() } as const
  await expect(runTrials({ ...options, ops: 1 })).rejects.toThrow(`${problems[0]} [nothing-checked]`)
  await expect(runTrials({ ...options, ops: 20 })).resolves.toMatchObject({ valid: 1 })
})
