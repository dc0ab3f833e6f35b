/**
 * A child process that runs trials of one build for `rates.ts`, this build or the released one. It keeps its worker
 * thread, and so its compiled code. A process of its own lets each build be charged for its own compiler and garbage.
 */
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import type { DefectId } from '../../src/catalogue/defects.ts'
import type { TrialSummary } from '../../src/campaign/subjects/trial-summary.ts'
import { processorSeconds } from './processor-time.ts'

/** Fresh plans of the default workload. */
export interface Batch {
  readonly baseSeed: string
  readonly defect: DefectId
  readonly trials: number
}

/** `jobs`: worker threads of `trial run`; warm trials have one. */
export interface ColdBatch extends Batch {
  readonly jobs: number
}

export interface TimedTrial extends Pick<TrialSummary, 'index' | 'seed' | 'verdict'> {
  readonly seconds: number
}

/** Sums over trials of one size. */
export interface Tally {
  trials: number
  detections: number
  seconds: number
}

export interface Tallies {
  readonly closeUp: Tally
  readonly wide: Tally
}

export interface TrialRequest {
  readonly batch: Batch
  /** Trials that have run elsewhere and are only counted; absent: the batch runs here. */
  readonly ran?: readonly TimedTrial[]
}

type Build = typeof import('../for-scripts.ts')

/** The released build has a file for each source. */
const RELEASED_MODULES = [
  'src/trial/campaign.js',
  'src/trial/worker-pool.js',
  'src/plan/generate-options.js',
  'src/plan/generate-plan.js',
  'workloads/index.js',
]

async function load(dist: string): Promise<Build> {
  const paths = existsSync(join(dist, 'bench/for-scripts.js')) ? ['bench/for-scripts.js'] : RELEASED_MODULES
  const modules = await Promise.all(paths.map(path => import(pathToFileURL(join(dist, path)).href)))
  return Object.assign({}, ...modules) as Build
}

const build = await load(join(process.argv[2]!, 'dist'))
const options = build.DEFAULT_GENERATE_OPTIONS
const workload = build.findWorkload(options.workload)!
const pool = new build.WorkerPool()

/** `only`: runs only the trial with this index. */
async function run({ baseSeed, trials }: Batch, defects: readonly DefectId[], only?: number): Promise<TimedTrial[]> {
  const ran: TimedTrial[] = []
  let last = processorSeconds()
  await build.runCampaign({
    generate: { ...options, defects },
    baseSeed,
    trials,
    ...(only === undefined ? {} : { shard: { index: only, of: trials } }),
    checkers: ['black-box'],
    pool,
    jobs: 1,
    timeMs: 0,
    maxFailures: 0,
    shrinkBudget: 0,
    verifyEvery: 0,
    onResult: ({ index, seed, verdict }) => {
      const now = processorSeconds()
      ran.push({ index, seed, verdict, seconds: now - last })
      last = now
    },
  })
  return ran
}

/** A failure is a detection only if the same plan passes without the defect. That run is not timed. */
async function count({ batch, ran }: TrialRequest): Promise<Tallies> {
  const [closeUp, wide] = [0, 1].map(() => ({ trials: 0, detections: 0, seconds: 0 })) as [Tally, Tally]
  for (const { index, seed, verdict, seconds } of ran ?? (await run(batch, [batch.defect]))) {
    const tally = build.generatePlan(seed, options, workload).swarm.includes('close-up') ? closeUp : wide
    tally.trials++
    tally.seconds += seconds
    if (verdict !== 'invalid') continue
    const [faithful] = await run(batch, [], index)
    if (faithful?.seed !== seed) throw new Error(`trial ${index} of ${batch.baseSeed} is not a fresh plan`)
    if (faithful.verdict !== 'valid') continue
    // `trial run` may also report the failure of a plan that it has derived from the fresh one.
    if (ran === undefined || (await run(batch, [batch.defect], index))[0]?.verdict === 'invalid') tally.detections++
  }
  return { closeUp, wide }
}

process.on('message', (request: TrialRequest) => void count(request).then(tallies => process.send!(tallies)))
process.on('disconnect', () => process.exit())
process.send!('ready')
