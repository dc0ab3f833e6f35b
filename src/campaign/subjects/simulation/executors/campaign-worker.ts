/** The worker thread of campaigns: receives the options of the campaign first, then its jobs, one at a time. */
import '../../../../register.ts'
import { getEnvironmentData, parentPort } from 'node:worker_threads'
import { setVariables } from '../../../../base/runtime/set-variables.ts'
import { reload } from '../../../../base/runtime/reload.ts'
import { PULSE } from '../../../../base/runtime/pulse.ts'
import { leaveChecksToWatcher } from '../../../../base/runtime/watched-check.ts'
import type { Plan } from '../../../../plan/plan.ts'
import type { WorkerOptions } from '../options.ts'
import type { CampaignJob, TrialSummary } from '../../trial-summary.ts'
import { createTrialRunner } from '../campaign-trial.ts'
import type { TrialHost } from '../trial-context.ts'
import { reportFileUses, WATCHED_THREADS } from './file-uses.ts'
import { callingStack, pathBelow, userPlace } from '../../../../../workloads/user/scripts/user-place.ts'
import type { Workload } from '../../../../../workloads/contract.ts'
import type { PortableService } from '../../../../service/hosting/workload/portable-service.ts'
import { allowSamples, noteStartOfJob } from '../../core/stuck-threads.ts'
import { callBlocking, type CallLine } from './blocking-calls.ts'
import { type OtherThreads, type SharedRun, shareRunsWith } from '../../../../trial/users/shared-runs.ts'
import type { SeedOrigin } from '../../../../stored/seeds/seed-origin.ts'

/** A service that a test has defined, and the line to its closures. */
interface OwnService {
  readonly service: PortableService
  readonly line: CallLine
}

export type ToWorker =
  /** Shared, since a busy thread reads no messages: `interrupted` becomes 1, `progress` rises with virtual time. */
  | {
      readonly options: WorkerOptions
      /** A thread has a copy of the variables, which may have changed since its last campaign. */
      readonly variables: NodeJS.ProcessEnv
      readonly interrupted: Int32Array
      readonly progress: Int32Array
      readonly own?: OwnService | undefined
    }
  | {
      readonly job: CampaignJob
      readonly explained: readonly string[]
      /** The reference runs of all threads so far. Absent if the campaign has only one thread. */
      readonly references: OtherThreads['runs'] | undefined
    }
  /** See `WorkerPool.probe`. It needs no options. */
  | { readonly probe: Plan }
  /** Reply to `failed`. */
  | { readonly mayShrink: boolean }
  /** Between campaigns: the source files of services may change. */
  | 'reload'
export type FromWorker =
  | 'ready'
  /** A failure, before its cause is looked for. */
  | { readonly verdict: TrialSummary }
  /** A failure before it is shrunk. The worker waits for `mayShrink`. */
  | { readonly failed: TrialSummary }
  /** Number of executions of smaller plans so far, while the failure is being shrunk. */
  | { readonly executions: number }
  /** The failure after shrinking, and again once its report is written. */
  | { readonly shrunk: TrialSummary }
  /** The result of the trial if its probe hangs. */
  | { readonly beforeProbe: TrialSummary }
  /** The origin of the plan that runs next. */
  | { readonly origin: SeedOrigin }
  /** A reference run that other threads may need. */
  | { readonly reference: SharedRun }
  /** The worker ends, because the user's code has made this call. */
  | { readonly exit: string }
  | { readonly result: TrialSummary }

let run: ((job: CampaignJob) => Promise<TrialSummary>) | undefined
/** A thread that is kept has one for each campaign. */
let onProgress = (): void => {}
let line: CallLine | undefined
let explained: readonly string[] = []
let decide: ((mayShrink: boolean) => void) | undefined

const send = (message: FromWorker): void => parentPort?.postMessage(message)

const host: TrialHost = {
  onVerdict: verdict => send({ verdict }),
  isExplained: likeness => explained.includes(likeness),
  onFailure: failed =>
    new Promise(resolve => {
      decide = resolve
      send({ failed })
    }),
  onExecution: executions => send({ executions }),
  onShrunk: shrunk => send({ shrunk }),
  onOrigin: origin => send({ origin }),
  onProbe: beforeProbe => send({ beforeProbe }),
}

async function workloadOf(own: OwnService): Promise<Workload> {
  const { copyOfService } = await import('../../../../service/hosting/workload/portable-service.ts')
  return copyOfService(own.service, call => callBlocking(own.line, call))
}

/** The listeners of `exit` run on the stack of the call. */
function tellExit(code: number): void {
  const place = userPlace(callingStack())
  const where = place === undefined ? '' : ` at ${pathBelow(process.cwd(), place.path)}:${place.line}`
  send({ exit: `process.exit(${code})${where}` })
}

async function handle(message: ToWorker): Promise<void> {
  if (message === 'reload') return reload()
  if ('mayShrink' in message) return decide?.(message.mayShrink)
  if ('probe' in message) {
    const { runProbe } = await import('../../cluster-config/run-probe.ts')
    const result = Promise.resolve(message.probe).then(runProbe)
    return parentPort?.postMessage(await result.catch(() => null))
  }
  if ('job' in message) {
    noteStartOfJob()
    explained = message.explained
    shareRunsWith(message.references && { runs: message.references, offer: reference => send({ reference }) })
    return send({ result: await run!(message.job) })
  }
  onProgress = () => void Atomics.add(message.progress, 0, 1)
  setVariables(message.variables)
  line?.port.close()
  line = message.own?.line
  run = await createTrialRunner(message.options, message.own ? [await workloadOf(message.own)] : [], {
    ...host,
    isInterrupted: () => Atomics.load(message.interrupted, 0) === 1,
  })
  send('ready')
}

if (getEnvironmentData(WATCHED_THREADS) === true) reportFileUses()
allowSamples()
leaveChecksToWatcher()
process.on('exit', tellExit)
PULSE.subscribe(() => onProgress())
parentPort?.on('message', (message: ToWorker) => void handle(message))
