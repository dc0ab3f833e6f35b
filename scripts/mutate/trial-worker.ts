/** A thread that runs trials as `trial run` does without options, but neither shrinks nor reports failures. */
import { parentPort, workerData } from 'node:worker_threads'
import type { Finding } from '../../checkers/contract.ts'
import { selectCheckers } from '../../checkers/index.ts'
import { PULSE } from '../../src/base/runtime/pulse.ts'
import { jobOf, planOfJob } from '../../src/campaign/subjects/simulation/jobs.ts'
import { belongsTo } from '../../src/config/metadata-modes.ts'
import { DEFAULT_GENERATE_OPTIONS } from '../../src/plan/generate-options.ts'
import { boundsOf } from '../../src/trial/follow/follow-violation.ts'
import { checkPlan } from '../../src/trial/check-plan.ts'
import { whyUnknown } from '../../src/trial/trial-result.ts'
import { findWorkload, WORKLOADS } from '../../workloads/index.ts'
import { connect, type Flags, isEndless, progress } from './switches.ts'
import type { Ending, Failed, Order } from './trials.ts'

const { flags, baseSeed } = workerData as { flags: Flags; baseSeed: string }
const NAMES = WORKLOADS.filter(workload => belongsTo(workload, 'kraft')).map(({ name }) => name)
const MONITORS = selectCheckers(['all']).monitors

/** What clients saw counts before what only monitors saw. */
function failureOf(bad: readonly Finding[]): Failed {
  const byOf = ({ checker }: Finding): Failed['by'] =>
    checker === 'broker-assertion' ? 'crash' : MONITORS.includes(checker) ? 'monitor' : 'clients'
  const crash = bad.find(finding => byOf(finding) === 'crash')
  // A process that dies of its own error explains what clients then see.
  const finding = crash ?? bad.find(one => byOf(one) === 'clients') ?? bad[0]!
  return { by: byOf(finding), what: `${finding.anomaly}: ${finding.title}`.slice(0, 240) }
}

async function run({ index, follows }: Order): Promise<Ending> {
  const job = jobOf(index, baseSeed, NAMES, undefined)!
  const workload = findWorkload(job.workload)!
  const name = `${job.workload} ${job.seed}`
  parentPort!.postMessage(name)
  const plan = planOfJob(job, { ...DEFAULT_GENERATE_OPTIONS, workload: job.workload }, workload)
  connect(flags)
  let ending: Ending
  try {
    const { result, failure } = await checkPlan(plan, workload, {
      shrinkBudget: 0,
      mayShrink: async () => follows,
      followWithin: boundsOf(DEFAULT_GENERATE_OPTIONS),
    })
    const bad = result.findings.filter(({ status }) => status === 'bad')
    const failed: Failed =
      bad.length > 0
        ? { ...failureOf(bad), ...(failure?.followed && { isFollowed: true }) }
        : { by: 'unknown', what: whyUnknown(result)?.reason ?? '' }
    const known = [...new Set(result.findings.flatMap(finding => finding.known?.fix ?? []))]
    ending = { name, digest: result.digests.events, known, ...(result.verdict === 'valid' ? {} : { failed }) }
  } catch (error) {
    ending = { name, digest: '', failed: { by: 'crash', what: `the harness failed: ${String(error)}`.slice(0, 240) } }
  }
  return isEndless() ? { name, digest: '', failed: { by: 'endless', what: 'a loop without end' } } : ending
}

PULSE.subscribe(() => progress())
parentPort!.on('message', (order: Order) => void run(order).then(ending => parentPort!.postMessage(ending)))
