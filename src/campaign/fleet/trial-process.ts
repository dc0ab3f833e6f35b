/**
 * A child process of `trial worker`: runs one trial at a time on the thread executor, which stops trials that hang. A
 * trial that kills this process leaves the worker alive.
 */
import type { ShrunkFailure } from '../../trial/shrink-failure.ts'
import type { WorkerOptions } from '../subjects/simulation/options.ts'
import type { CampaignJob, TrialSummary } from '../subjects/trial-summary.ts'
import { threadExecutor } from '../subjects/simulation/executors/thread-executor.ts'
import { WorkerPool } from '../subjects/simulation/executors/worker-pool.ts'
import type { TrialBatch } from './messages.ts'

export type FromProcess =
  | { readonly result: TrialSummary }
  | { readonly executions: number }
  /** No trial can run with these options. */
  | { readonly problem: string }

const pool = new WorkerPool()
const send = (message: FromProcess): void => void process.send?.(message, undefined, {}, () => {})

let batch: TrialBatch | undefined
let waiting: CampaignJob[] = []
let wake = (): void => {}
/** Of the running trial. The starter needs it to choose which failure is shrunk. */
let early: TrialSummary['early']

/** The starter runs the plan again for its report, so it needs no history. */
function withoutHistory(failure: ShrunkFailure): ShrunkFailure {
  const { result } = failure
  const findings = result.findings.filter(({ isClusterBug }) => isClusterBug === true)
  return { ...failure, result: { ...result, findings, results: [], history: [], checkpoints: [], choicesFired: [] } }
}

function onResult({ failure, clusterBug, ...summary }: TrialSummary): void {
  send({
    result: {
      ...summary,
      ...(early && { early }),
      ...(failure === undefined ? {} : { failure: withoutHistory(failure) }),
      ...(clusterBug === undefined ? {} : { clusterBug: withoutHistory(clusterBug) }),
    },
  })
  early = undefined
}

async function hasTrial(): Promise<void> {
  while (waiting.length === 0) await new Promise<void>(resolve => (wake = resolve))
}

/** Runs batches until one has other options. */
function runWith(options: WorkerOptions): Promise<void> {
  const text = JSON.stringify(options)
  return threadExecutor(1, pool)(options, {
    nextJob: () => hasTrial().then(() => (JSON.stringify(batch!.options) === text ? waiting.shift() : undefined)),
    async onFailure(found) {
      early = found.early
      return batch!.shrinks
    },
    onShrinking: (_job, executions) => send({ executions }),
    onResult,
  })
}

process.on('message', (message: TrialBatch) => {
  batch = message
  waiting = [...message.trials]
  wake()
})
// Terminals and systemd signal all processes. The worker first hands the jobs back, and then ends this one.
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, () => {})
// `exit` would wait for a thread that is in a system call.
process.on('disconnect', () => process.kill(process.pid, 'SIGKILL'))

for (;;) {
  await hasTrial()
  await runWith(batch!.options).catch((error: unknown) => {
    waiting = []
    send({ problem: error instanceof Error ? error.message : String(error) })
  })
}
