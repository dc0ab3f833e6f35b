/**
 * `npm run bench:detection` measures two things. Searches: how many trials it takes to find each historical defect, as
 * the median over base seeds, with the black-box checkers alone and with the invariants alone. Rates: detections per
 * processor second, beside the released build. `npm run bench:detection` searches for the shallow defects and a
 * rotating subset of the deep defects, `npm run bench:detection:all` for all, with 30 minutes each.
 * `--metadata zookeeper` searches for the defects of ZooKeeper mode instead.
 */
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { Command } from 'commander'
import { PACKAGE } from '../src/base/package-folder.ts'
import { TrialError } from '../src/base/trial-error.ts'
import { metadataMode } from '../src/cli/metadata-option.ts'
import type { MetadataMode } from '../src/config/cluster.ts'
import { duration, oneOf, wholeNumber } from '../src/cli/suggest.ts'
import { type Defect, type DefectId, DEFECTS, historicalDefects, isDefectId } from '../src/catalogue/defects.ts'
import { FAULT_RATES, type FaultRate } from '../src/plan/generate-options.ts'
import { isMeans, MEANS } from '../src/plan/leave-out.ts'
import { buildId } from '../src/stored/build-id.ts'
import { defaultJobs } from '../src/campaign/subjects/simulation/executors/thread-budget.ts'
import { WorkerPool } from '../src/campaign/subjects/simulation/executors/worker-pool.ts'
import { SEARCHES } from '../src/campaign/subjects/simulation/search/blocks.ts'
import { comparisonLines } from './detect/compare-searches.ts'
import { MeasuredBuild } from './detect/measured-build.ts'
import { FREQUENT_DEFECTS, measureRates, rateLines, type RateOptions } from './detect/rates.ts'
import { SavedResults } from './detect/saved-results.ts'
import { HEADING, lineOf, summaryOf } from './detect/search-summary.ts'
import { DEFAULT_BASE_SEED, type Effort, type Oracle, Searches } from './detect/searches.ts'

interface Flags {
  readonly defect?: string[]
  readonly metadata: string
  readonly seeds: string
  readonly baseSeed: string
  readonly time: string
  readonly seedTime?: string
  readonly trials: string
  readonly jobs?: string
  readonly search: string
  readonly without?: string
  readonly faultRate: string
  readonly subset?: string
  readonly oracle?: string
  readonly maxDepth: string
  readonly requiredDepth: string
  readonly measure?: string[]
  readonly detections: string
  readonly coldTrials: string
  readonly results: string
  readonly anew?: boolean
  readonly summary?: boolean
  readonly json?: boolean
}

const MEASUREMENTS = ['searches', 'warm', 'cold'] as const
type Measurement = (typeof MEASUREMENTS)[number]
const RELEASED = join(PACKAGE, '.released')
const WARM_BATCH_TRIALS = 20

/** Clients cannot tell these from behaviour that the configuration allows. */
const ONLY_FOR_MONITORS: ReadonlySet<string> = new Set<DefectId>(['KAFKA-13790', 'KAFKA-14296', 'KAFKA-8335'])

/**
 * `fitting`: the invariants for a defect that clients cannot see, and what clients see for all others. In ZooKeeper mode
 * all checkers of a campaign, since most of its defects leave states that clients notice only at a later fault.
 */
const ORACLE_CHOICES: Readonly<Record<string, (defect: Defect) => readonly Oracle[]>> = {
  'black-box': () => ['black-box'],
  'white-box': () => ['white-box'],
  both: () => ['black-box', 'white-box'],
  campaign: () => ['campaign'],
  fitting: ({ id, only }) => [
    only === 'zookeeper' ? 'campaign' : ONLY_FOR_MONITORS.has(id) ? 'white-box' : 'black-box',
  ],
}

/** Always the shallow defects; with `--subset` only two of the deep defects, by turns. */
function chosen(flags: Flags): readonly Defect[] {
  if (flags.defect !== undefined) {
    for (const id of flags.defect)
      if (!isDefectId(id))
        throw new TrialError(
          'usage',
          `there is no defect called '${id}'`,
          `known: ${DEFECTS.map(defect => defect.id).join(', ')}`,
        )
    return DEFECTS.filter(({ id }) => flags.defect?.includes(id) === true)
  }
  const most = wholeNumber('--max-depth', flags.maxDepth, 1, 5)
  const all = historicalDefects(metadataMode(flags.metadata)).filter(({ depth }) => depth <= most)
  if (flags.subset === undefined) return all
  const deep = all.filter(({ depth }) => depth > 2)
  const turn = wholeNumber('--subset', flags.subset, 0, 1_000_000_000)
  return [
    ...all.filter(({ depth }) => depth <= 2),
    ...(deep.length === 0 ? [] : [deep[turn % deep.length]!, deep[(turn + 1) % deep.length]!]),
  ]
}

function effortOf(flags: Flags): Effort {
  const seeds = wholeNumber('--seeds', flags.seeds, 1, 100)
  if (flags.without !== undefined && !isMeans(flags.without))
    throw new TrialError('usage', `'${flags.without}' cannot be left out`, `one of ${MEANS.join(', ')}`)
  return {
    seeds,
    baseSeed: flags.baseSeed,
    timeMs:
      flags.seedTime === undefined
        ? Math.ceil(duration('--time', flags.time) / seeds)
        : duration('--seed-time', flags.seedTime),
    trials: flags.trials === '0' ? Number.POSITIVE_INFINITY : wholeNumber('--trials', flags.trials, 1, 1_000_000_000),
    jobs: flags.jobs === undefined ? defaultJobs() : wholeNumber('--jobs', flags.jobs, 1, 1_000),
    search: oneOf('search', flags.search, SEARCHES),
    faultRate: oneOf<FaultRate>('fault rate', flags.faultRate, FAULT_RATES),
    ...(flags.without === undefined ? {} : { without: flags.without }),
  }
}

/** Rates take minutes, so flags that ask a narrower question leave them out. */
function measurementsOf({ summary, measure, defect, without, json, metadata }: Flags): readonly Measurement[] {
  if (summary === true) return []
  if (measure !== undefined) return measure.map(name => oneOf('measurement', name, MEASUREMENTS))
  const isWhole = defect === undefined && without === undefined && json !== true && metadata === 'kraft'
  return isWhole ? MEASUREMENTS : ['searches']
}

/** @returns the number of required defects that were missed */
async function runSearches(flags: Flags, searches: Searches): Promise<number> {
  const { oracle: choice = flags.metadata === 'kraft' ? 'both' : 'campaign' } = flags
  const oraclesFor = ORACLE_CHOICES[oneOf('oracle', choice, Object.keys(ORACLE_CHOICES))]!
  const required = wholeNumber('--required-depth', flags.requiredDepth, 0, 5)
  const defects = chosen(flags)
  let missed = 0
  if (flags.json !== true) console.log(HEADING)
  for (const defect of defects) {
    for (const oracle of oraclesFor(defect)) {
      const row = await searches.measure(defect, oracle)
      const isMiss = row.trials.every(trials => trials === null)
      // Liveness is checked only after everything has healed, and most liveness defects stay undetected then. So a
      // missed liveness defect is only reported.
      if (isMiss && oracle === 'black-box' && defect.depth <= required && defect.oracle.includes('S')) missed++
      console.log(flags.json === true ? JSON.stringify(row) : lineOf(row))
    }
  }
  return missed
}

/** Of all saved searches by what clients see. For a defect that only monitors can see, their search counts. */
function printSearchSummary(searches: Searches, mode: MetadataMode): void {
  const oracleOf = (defect: Defect): Oracle => ORACLE_CHOICES['fitting']!(defect)[0]!
  const all = historicalDefects(mode).map(defect => ({
    defect,
    results: searches.savedFor(defect, oracleOf(defect)),
  }))
  if (all.every(({ results }) => results.length === 0)) return
  const { seeds, search } = searches.effort
  console.log(`\nSaved searches of build ${buildId()}, ${search}\n${summaryOf(all, seeds).join('\n')}`)
  const comparison = comparisonLines(
    historicalDefects(mode).flatMap(defect => searches.pairsFor(defect, oracleOf(defect))),
  )
  if (comparison.length > 0) console.log(`\n${comparison.join('\n')}`)
}

function rateOptionsOf(flags: Flags, { jobs }: Effort): RateOptions[] {
  const defects = flags.defect === undefined ? FREQUENT_DEFECTS : chosen(flags).map(({ id }) => id as DefectId)
  return [
    { start: 'warm', defects, trials: WARM_BATCH_TRIALS, jobs: 1 },
    // With more trials, `trial run` would vary plans, and only fresh plans count.
    { start: 'cold', defects, trials: wholeNumber('--cold-trials', flags.coldTrials, 1, 1_000), jobs },
  ]
}

async function main(flags: Flags, pool: WorkerPool, builds: readonly MeasuredBuild[]): Promise<number> {
  const effort = effortOf(flags)
  const wanted = measurementsOf(flags)
  const rateOptions = rateOptionsOf(flags, effort)
  const detections = wholeNumber('--detections', flags.detections, 1, 1_000_000)
  const saved = new SavedResults(flags.results, buildId(), flags.anew)
  const searches = new Searches(effort, saved, pool)
  const missed = wanted.includes('searches') ? await runSearches(flags, searches) : 0
  await pool.close()
  if (flags.json !== true) printSearchSummary(searches, metadataMode(flags.metadata))
  if (builds.length === 1 && wanted.some(name => name !== 'searches'))
    console.error('hint: after `npm run build:releases`, rates are compared with those of the released build')
  for (const options of rateOptions) {
    const isWanted = wanted.includes(options.start)
    const rates = await measureRates(builds, options, isWanted ? detections : 0, saved)
    const lines = rateLines(options, rates)
    if (lines.length === 0) continue
    if (flags.json !== true) console.log(`\nDetections per processor second, ${lines.join('\n')}`)
    else if (isWanted || flags.summary === true) console.log(JSON.stringify({ ...options, rates }))
  }
  return missed
}

const program = new Command('detection')
  .description(
    'trials until each historical defect is found, and detections per processor second; ' +
      'exit code 1 when a required defect is missed by what clients see',
  )
  .option('--defect <ID...>', 'only these')
  .option('--metadata <MODE>', 'kraft, or zookeeper: the defects that only this mode has', 'kraft')
  .option('--seeds <N>', 'base seeds', '5')
  .option('--base-seed <NAME>', 'the base seeds are NAME-1, NAME-2 and so on', DEFAULT_BASE_SEED)
  .option('--time <TIME>', 'wall time a defect and oracle, shared by the base seeds', '120s')
  .option('--seed-time <TIME>', 'wall time for each base seed, instead of --time')
  .option('--trials <N>', 'trials at most for each base seed; 0: as many as there is time for', '0')
  .option('--jobs <N>', 'worker threads; default: one a processor')
  .option('--search <KIND>', 'learning or random', 'learning')
  .option(
    '--without <MEANS>',
    `leave one means of going deep out of the same plans, to see what it is worth: ${MEANS.join(', ')}`,
  )
  .option('--fault-rate <RATE>', FAULT_RATES.join(', '), 'normal')
  .option('--subset <TURN>', 'depth 1 and 2, and two of the deeper ones, by turns')
  .option(
    '--oracle <NAME>',
    'black-box, white-box, both, campaign (all checkers at once), or fitting: the one that can see the defect; default: both, with ZooKeeper campaign',
  )
  .option('--max-depth <N>', 'nothing deeper', '5')
  .option('--required-depth <N>', 'a miss of a safety defect up to this depth is a failure; others are reported', '2')
  .option(
    '--measure <WHAT...>',
    'searches, warm, cold; default: all three, but only searches with --defect, --without or --json',
  )
  .option('--detections <N>', 'detections of each build for a rate, warm and cold', '20')
  .option('--cold-trials <N>', 'trials of each cold `trial run`', '40')
  .option(
    '--results <FILE>',
    'keeps results; those of this build are not measured again',
    'reports/runs/detection.jsonl',
  )
  .option('--anew', 'measure again what the file has')
  .option('--summary', 'print the figures of the saved results, and measure nothing')
  .option('--json', 'one JSON line a row')
program.action(async (flags: Flags) => {
  const pool = new WorkerPool()
  const builds = [new MeasuredBuild('this build', PACKAGE)]
  if (existsSync(join(RELEASED, 'dist/build-id.json'))) builds.push(new MeasuredBuild('released', RELEASED))
  try {
    process.exitCode = (await main(flags, pool, builds)) > 0 ? 1 : 0
  } catch (error) {
    if (!(error instanceof TrialError)) throw error
    console.error(`error: ${error.message}\nhint: ${error.hint ?? ''}`)
    process.exitCode = 64
  } finally {
    for (const build of builds) build.close()
    await pool.close()
  }
})
await program.parseAsync()
