/**
 * `npm run bench`: prints one JSON object. Each measurement runs in its own process, so that it has its own peak memory
 * and compiles its own code.
 *
 *   kernel        events per processor second of the kernel alone
 *   cluster       the standard trial with several fault schedules, one after another, on one core: virtual seconds per
 *                 wall second, and per processor second, which other work on the machine disturbs less; peak memory,
 *                 events, accepted records
 *   growth        time per record with 10 and 100 times the records, relative to the standard trial: by `rate` (in the
 *                 same 60 s) and by `duration` (10 and 100 minutes in one trial, relative to the same minutes in
 *                 separate trials). Includes the drain and the checkers. Wall or processor time, whichever is less:
 *                 other work on the machine increases wall time, threads of the garbage collector increase processor
 *                 time
 *   costs         processor time of the standard trial with invariants, coverage, messages as bytes, interleavings and
 *                 each batch codec, relative to the trial without
 *   groups        a group of 1000 members over 3000 partitions, by each protocol, until every partition has its owner
 *   transactions  the standard transactional trial: virtual seconds per processor second, and growth by number of
 *                 transactions
 *   trials        the default trials of a campaign on one core: trials per second and per processor second, and virtual
 *                 seconds per wall second
 *   services      a service that runs as it is, relative to the same service written with `defineWorkload`: processor
 *                 time of the same plans, median of pairs. A path after it measures another program that does the same
 *   state         only by name: the state comparison of a table, and of one with ten times the rows
 */
import { execFileSync } from 'node:child_process'
import { fileURLToPath } from 'node:url'
import { produceConsume } from '../workloads/produce-consume.ts'
import { WORKLOADS } from '../workloads/index.ts'
import { DEFAULT_GENERATE_OPTIONS } from '../src/plan/generate-options.ts'
import { generatePlan } from '../src/plan/generate-plan.ts'
import { trialSeed } from '../src/plan/seed-random.ts'
import { runPlan } from '../src/trial/run-plan.ts'
import type { TrialResult } from '../src/trial/trial-result.ts'
import { measureCosts } from './costs.ts'
import { benchGroups } from './groups.ts'
import { benchKernel } from './kernel.ts'
import { STANDARD, standardTrial } from './standard-trial.ts'
import { benchServices } from './services.ts'
import { benchTransactions } from './transactions.ts'

interface Measured {
  readonly wallSeconds: number
  /** Processor time of user code in this process. */
  readonly processorSeconds: number
  readonly virtualSeconds: number
  readonly events: number
  readonly records: number
  readonly verdict: string
  readonly peakMemoryMB: number
  /** Time per record, relative to short trials. */
  readonly growth: number
}

const clock = (): number => performance.now()
/** Milliseconds of user code in this process, garbage collection included. */
const processorClock = (): number => process.cpuUsage().user / 1000
const round = (value: number, digits = 2): number => Number(value.toFixed(digits))

/**
 * Number of fault schedules for the standard trial. Some hardly disturb the cluster, some keep it down for half a
 * minute.
 */
const SCHEDULES = 12

/** Runs the standard trial with each schedule, and returns the sums. */
function standardRuns(): Measured {
  const sum = { wall: 0, processor: 0, virtualUs: 0, events: 0 }
  const verdicts = new Set<string>()
  let sent = 0
  for (let firstMinute = 0; firstMinute < SCHEDULES; firstMinute++) {
    const from = clock()
    const processorFrom = processorClock()
    const result = runPlan(standardTrial({ ...STANDARD, firstMinute }), produceConsume)
    sum.wall += clock() - from
    sum.processor += processorClock() - processorFrom
    sum.virtualUs += result.virtualUs
    sum.events += result.digests.eventCount
    sent += result.history.filter(({ f, type }) => f === 'send' && type === 'ok').length
    verdicts.add(result.verdict)
  }
  return measured(
    sum.wall / 1000,
    sum.processor / 1000,
    { virtualUs: sum.virtualUs, events: sum.events, verdict: [...verdicts].join(', ') },
    sent,
    1,
  )
}

function measureStandard(): Measured {
  // The first round lets V8 compile the code.
  standardRuns()
  return standardRuns()
}

const SHORT_TRIALS = 20

/** Mean time of one-minute trials, with fault schedules spread evenly over the first `minutes`. */
function minuteByMinute(minutes: number): number {
  const from = clock()
  const processorFrom = processorClock()
  for (let i = 0; i < SHORT_TRIALS; i++)
    runPlan(standardTrial({ ...STANDARD, firstMinute: Math.floor((i * minutes) / SHORT_TRIALS) }), produceConsume)
  return Math.min(clock() - from, processorClock() - processorFrom) / 1000 / SHORT_TRIALS
}

/**
 * Measures a trial with `times` the records, by rate or by duration. Short trials with the same faults run before and
 * after it, so that a change in the speed of the machine is not taken for growth.
 */
function measureGrowth(by: 'rate' | 'duration', times: number): Measured {
  const size = { seconds: STANDARD.seconds * (by === 'duration' ? times : 1), records: STANDARD.records * times }
  const short = (): number => minuteByMinute(by === 'duration' ? times : 1)
  standardRuns()
  const before = short()
  const from = clock()
  const processorFrom = processorClock()
  const result = runPlan(standardTrial(size), produceConsume)
  const wall = (clock() - from) / 1000
  const processor = (processorClock() - processorFrom) / 1000
  const peak = process.resourceUsage().maxRSS
  const after = short()
  return {
    ...measured(
      wall,
      processor,
      { virtualUs: result.virtualUs, verdict: result.verdict, events: result.digests.eventCount },
      size.records,
      Math.min(wall, processor) / times / ((before + after) / 2),
    ),
    peakMemoryMB: Math.round(peak / 1024),
  }
}

function measured(
  wallSeconds: number,
  processorSeconds: number,
  result: Pick<Measured, 'events' | 'verdict'> & Pick<TrialResult, 'virtualUs'>,
  records: number,
  growth: number,
): Measured {
  return {
    wallSeconds: round(wallSeconds),
    processorSeconds: round(processorSeconds),
    virtualSeconds: round(result.virtualUs / 1e6, 1),
    events: result.events,
    records,
    verdict: result.verdict,
    peakMemoryMB: Math.round(process.resourceUsage().maxRSS / 1024),
    growth: round(growth),
  }
}

function measureTrials(count: number): {
  readonly trialsPerSecond: number
  readonly trialsPerProcessorSecond: number
  readonly virtualSecondsPerWallSecond: number
} {
  let virtualUs = 0
  let begin = 0
  let processorBegin = 0
  for (let index = -10; index < count; index++) {
    if (index === 0) [begin, processorBegin] = [clock(), processorClock()]
    const workload = WORKLOADS[Math.abs(index) % WORKLOADS.length]!
    const result = runPlan(
      generatePlan(
        trialSeed('bench', Math.abs(index)),
        { ...DEFAULT_GENERATE_OPTIONS, workload: workload.name },
        workload,
      ),
      workload,
    )
    if (index >= 0) virtualUs += result.virtualUs
  }
  const seconds = (clock() - begin) / 1000
  return {
    trialsPerSecond: round(count / seconds),
    trialsPerProcessorSecond: round(count / ((processorClock() - processorBegin) / 1000)),
    virtualSecondsPerWallSecond: round(virtualUs / 1e6 / seconds, 1),
  }
}

const [name, entry] = process.argv.slice(2)

const MEASUREMENTS: Readonly<Record<string, () => unknown>> = {
  kernel: () => benchKernel(processorClock),
  standard: measureStandard,
  'rate-10': () => measureGrowth('rate', 10),
  'rate-100': () => measureGrowth('rate', 100),
  'duration-10': () => measureGrowth('duration', 10),
  'duration-100': () => measureGrowth('duration', 100),
  costs: () => measureCosts(() => process.cpuUsage().user / 1000),
  trials: () => measureTrials(60),
  groups: () => benchGroups(),
  transactions: () => benchTransactions(),
  services: () => benchServices(20, entry),
  state: async () => (await import('./state-comparison.ts')).benchStateComparison(Number(entry ?? 1_000)),
}

/**
 * The histories of long trials fill the heap. A larger young generation then reduces the number of garbage collections,
 * which take most of the collector's time.
 */
const FOR_LONG_TRIALS = ['--max-old-space-size=8192', '--max-semi-space-size=64']

function inOwnProcess<T>(name: string, flags: readonly string[] = []): T {
  return JSON.parse(
    execFileSync(process.execPath, [...flags, fileURLToPath(import.meta.url), name], {
      encoding: 'utf8',
      stdio: ['ignore', 'pipe', 'inherit'],
    }),
  ) as T
}

function all(): unknown {
  const standard = inOwnProcess<Measured>('standard')
  const sizes = Object.fromEntries(
    ['rate-10', 'rate-100', 'duration-10', 'duration-100'].map(name => [
      name,
      inOwnProcess<Measured>(name, FOR_LONG_TRIALS),
    ]),
  )
  const growth = (name: string): number => sizes[name]!.growth
  return {
    kernel: { eventsPerSecond: inOwnProcess<{ eventsPerSecond: number }>('kernel').eventsPerSecond },
    cluster: {
      virtualSecondsPerWallSecond: round(standard.virtualSeconds / standard.wallSeconds, 1),
      virtualSecondsPerProcessorSecond: round(standard.virtualSeconds / standard.processorSeconds, 1),
      eventsPerSecond: Math.round(standard.events / standard.wallSeconds),
      eventsPerVirtualSecond: Math.round(standard.events / standard.virtualSeconds),
      peakMemoryMB: standard.peakMemoryMB,
      verdict: standard.verdict,
      growth: {
        x10: Math.max(growth('rate-10'), growth('duration-10')),
        x100: Math.max(growth('rate-100'), growth('duration-100')),
        rate: { x10: growth('rate-10'), x100: growth('rate-100') },
        duration: { x10: growth('duration-10'), x100: growth('duration-100') },
      },
      sizes,
    },
    costs: inOwnProcess('costs'),
    trials: inOwnProcess('trials'),
    groups: inOwnProcess('groups'),
    transactions: inOwnProcess('transactions'),
    services: inOwnProcess('services'),
  }
}

const measure = name === undefined ? all : MEASUREMENTS[name]
if (measure === undefined) {
  const known = Object.keys(MEASUREMENTS).join(', ')
  console.error(`error: there is no measurement called '${name ?? ''}'\nhint: known: ${known}; none: all of them`)
  process.exitCode = 64
} else console.log(JSON.stringify(await measure(), null, name === undefined ? 2 : undefined))
