/**
 * A worker whose trials return at once, with the results of real trials that it has run at its start. The queues, the
 * packing and the starter are the real ones.
 */
import { WORKLOADS } from '../../workloads/index.ts'
import type { TrialSummary } from '../../src/campaign/subjects/trial-summary.ts'
import { createTrialRunner } from '../../src/campaign/subjects/simulation/campaign-trial.ts'
import { runWorker } from '../../src/campaign/fleet/fleet-worker.ts'
import { parseRedisUrl, RedisConnection } from '../../src/campaign/fleet/redis.ts'
import type { BatchRunner } from '../../src/campaign/fleet/trial-processes.ts'
import { jobOf } from '../../src/campaign/subjects/simulation/jobs.ts'
import { DEFAULT_GENERATE_OPTIONS } from '../../src/plan/generate-options.ts'
import { buildId } from '../../src/stored/build-id.ts'
import type { InstantWorker } from './local-fleet.ts'

const {
  threads,
  samples: count,
  wallMs,
  generate = {},
  search = 'random',
} = JSON.parse(process.argv[2]!) as InstantWorker
const workloads = generate.workload === undefined ? WORKLOADS.map(({ name }) => name) : [generate.workload]
const run = await createTrialRunner({
  generate: { ...DEFAULT_GENERATE_OPTIONS, ...generate },
  search,
  shrinkBudget: 0,
  verifyEvery: 0,
})
const samples: TrialSummary[] = []
for (let index = 0; index < count; index++)
  samples.push({ ...(await run(jobOf(index, 'samples', workloads, undefined)!)), wallMs })

const runner: BatchRunner = {
  threads,
  run: async ({ trials }) => trials.map(trial => ({ ...samples[trial.index % count]!, ...trial })),
  close: () => {},
}
const redis = await RedisConnection.open(parseRedisUrl(process.env['TRIAL_REDIS']!, {}), console.error)
console.log('waiting for campaigns')
const fingerprint = { build: buildId(), parts: {} }
const worker = { redis, runner, fingerprint, staleness: () => undefined, note: console.log, warn: console.error }
await runWorker(worker, new AbortController().signal)
