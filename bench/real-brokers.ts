/**
 * `npm run bench:brokers`: runs the plans of `trial run all --backend kafka` on real brokers, and each again in the
 * simulator with the same checkers. The real side includes the start of its JVMs and their processor time. Linux only.
 */
import { readFileSync } from 'node:fs'
import { Command } from 'commander'
import { openKafka } from '../src/backend/kafka/jvm/open-kafka.ts'
import { rehearsalBackend } from '../src/backend/kafka/rehearsal.ts'
import { jobOf, planOfJob } from '../src/campaign/subjects/simulation/jobs.ts'
import { DEFAULT_GENERATE_OPTIONS } from '../src/plan/generate-options.ts'
import type { Plan } from '../src/plan/plan.ts'
import { runDrawnPlan } from '../src/trial/confirm/drawn-trial.ts'
import { runTrial } from '../src/trial/run-plan.ts'
import { firstBad, type TrialResult, whyUnknown } from '../src/trial/trial-result.ts'
import type { Workload } from '../workloads/contract.ts'
import { WORKLOADS } from '../workloads/index.ts'
import { processorSeconds, sumOf } from './detect/processor-time.ts'
import { figure } from './figures.ts'

const flags = new Command('bench:brokers')
  .description('run the same plans in the simulator and on real brokers')
  .option('--seed <SEED>', 'base seed', '1')
  .option('--seeds <N>', 'number of plans', Number, 10)
  .parse()
  .opts<{ seed: string; seeds: number }>()

const TICKS_PER_SECOND = 100

/** Node has no call for the time of child processes that have ended. It is in fields 16 and 17 of `stat`. */
function secondsWithChildren(): number {
  const fromThirdField = readFileSync('/proc/self/stat', 'utf8').split(') ').at(-1)!.split(' ')
  return processorSeconds() + sumOf(fromThirdField.slice(13, 15).map(Number)) / TICKS_PER_SECOND
}

interface Times {
  readonly wall: number
  readonly processor: number
}

async function timed<T>(work: () => Promise<T>): Promise<T & Times> {
  const wallFrom = performance.now()
  const processorFrom = secondsWithChildren()
  const outcome = await work()
  return { ...outcome, wall: (performance.now() - wallFrom) / 1000, processor: secondsWithChildren() - processorFrom }
}

async function onRealBrokers(drawn: Plan, workload: Workload) {
  const group = await openKafka()
  return runDrawnPlan(drawn, workload, { group }).finally(() => group.close())
}

async function inSimulator(plan: Plan, workload: Workload) {
  return { result: await runTrial(plan, workload, { backend: rehearsalBackend(0), checkers: ['black-box'] }) }
}

function verdictOf(result: TrialResult): string {
  if (result.verdict === 'valid') return 'valid'
  return `${result.verdict}: ${firstBad(result)?.anomaly ?? whyUnknown(result)?.reason}`
}

const timesOf = ({ wall, processor }: Times): string =>
  `${figure(wall, 3)} s of wall time, ${figure(processor, 3)} s of processor time`

const totalOf = (all: readonly Times[]): Times => ({
  wall: sumOf(all.map(({ wall }) => wall)),
  processor: sumOf(all.map(({ processor }) => processor)),
})

// The download of the jars and the first start of Kafka happen once on a machine, so they are not measured.
const prepared = await openKafka({ note: text => console.error(text) })
await prepared.close()
console.log(`Apache Kafka ${prepared.kafka.version}, seed ${flags.seed}`)

const names = WORKLOADS.map(({ name }) => name)
const pairs: { readonly real: Times; readonly simulated: Times; readonly agrees: boolean }[] = []
for (let index = 0; index < flags.seeds; index++) {
  const job = jobOf(index, flags.seed, names, undefined)!
  const workload = WORKLOADS[names.indexOf(job.workload)]!
  const drawn = planOfJob(job, { ...DEFAULT_GENERATE_OPTIONS, workload: workload.name }, workload)
  const real = await timed(() => onRealBrokers(drawn, workload))
  // This is the plan as the brokers got it: with longer times, and without the faults that they cannot have.
  const simulated = await timed(() => inSimulator(real.plan, workload))
  console.log(
    `${job.seed} ${workload.name}: ${real.plan.cluster.servers.length} servers, ${real.plan.faults.length} faults`,
  )
  console.log(`  real       ${timesOf(real)}; ${verdictOf(real.result)}`)
  console.log(`  simulated  ${timesOf(simulated)}; ${verdictOf(simulated.result)}`)
  pairs.push({ real, simulated, agrees: real.result.verdict === simulated.result.verdict })
}

const real = totalOf(pairs.map(pair => pair.real))
const simulated = totalOf(pairs.map(pair => pair.simulated))
console.log(`${pairs.length} plans, ${pairs.filter(({ agrees }) => agrees).length} with the same verdict`)
console.log(`  real       ${timesOf(real)}`)
console.log(`  simulated  ${timesOf(simulated)}`)
console.log(
  `  ratio      ${figure(real.wall / simulated.wall)} in wall time, ` +
    `${figure(real.processor / simulated.processor)} in processor time`,
)
