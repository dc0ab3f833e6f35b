/** Decides in which threads the trials of a test run. */
import type { Workload } from '../../../workloads/contract.ts'
import { isShipped } from '../../../workloads/index.ts'
import { isInspected } from '../../base/runtime/debugging.ts'
import { wholeProcessors } from '../../base/runtime/machine-limits.ts'
import { afterThreadTime } from '../../base/runtime/time-limits.ts'
import { IS_COMPILED } from '../../base/package-folder.ts'
import type { CampaignRequest } from '../../campaign/campaign-request.ts'
import { isShortCampaign, optimiseLess } from '../../campaign/short-campaign.ts'
import type { Executor } from '../../campaign/subjects/simulation/executors/executor.ts'
import { inProcessExecutor } from '../../campaign/subjects/simulation/executors/in-process-executor.ts'
import { threadExecutor } from '../../campaign/subjects/simulation/executors/thread-executor.ts'
import { WorkerPool } from '../../campaign/subjects/simulation/executors/worker-pool.ts'
import type { SimulatedOptions } from '../../campaign/subjects/simulation/options.ts'
import { type SharedService, shareService } from '../../service/hosting/workload/portable-service.ts'
import { supports } from '../../config/service-runtimes.ts'
import { completeSeedOf } from '../../stored/seeds/portable-seed.ts'
import { guardThread } from '../../campaign/subjects/core/loop-guard.ts'
import { watchProcessEnd } from './process-end.ts'
import { ProcessorShare } from '../../campaign/subjects/simulation/executors/processor-share.ts'
import type { RunTrialsOptions } from './trial-options.ts'
import { asService } from '../../../workloads/kinds.ts'

/** The next test of a file begins within this much of the thread's time, and gets the threads with their compiled code. */
const KEPT_FOR_MS = 1_000

const isOwnObject = (workload: Workload | string): workload is Workload =>
  typeof workload !== 'string' && !isShipped(workload)

/** @returns a service for worker threads, undefined if they find the workload by its name, or why none can be used */
function sharedOf({ workload, at }: RunTrialsOptions): SharedService | string | undefined {
  // This thread has run the baseline already, and another would have to start the service again.
  if (at !== undefined) return 'the option `at` is set'
  if (!isOwnObject(workload)) return undefined
  if (supports(workload, 'real-processes')) return 'it is an object with a `command`'
  return isInspected() ? 'a debugger may be attached' : shareService(workload)
}

/** Undefined if the trials run in worker threads. */
export function whyInTestThread(options: RunTrialsOptions): string | undefined {
  const shared = sharedOf(options)
  return typeof shared === 'string' ? shared : undefined
}

export function threadsOf(
  options: RunTrialsOptions,
  request: CampaignRequest,
): Pick<SimulatedOptions, 'ownWorkloads' | 'executor'> {
  const shared = sharedOf(options)
  const own = shared !== undefined && { ownWorkloads: request.workloads }
  // Our own tests run the sources, which have no compiled workers.
  if (!IS_COMPILED) return { ...own }
  return { ...own, executor: typeof shared === 'string' ? inTestThread(request) : inWorkers(request, shared) }
}

function inTestThread({ workloads }: CampaignRequest): Executor {
  return async (...given) => {
    const share = new ProcessorShare()
    const { name } = workloads[0]!
    const guards = [guardThread(), watchProcessEnd()]
    const execute = inProcessExecutor(workloads, (job, origin) => {
      for (const guard of guards) guard.begins(`seed ${completeSeedOf({ ...job, origin })} of ${name}`)
    })
    await execute(...given).finally(() => {
      for (const guard of guards) guard.end()
      share.end()
    })
  }
}

function inWorkers(request: CampaignRequest, service: SharedService | undefined): Executor {
  const { jobs, trials, hasDefaultJobs, workloads } = request
  const threads = Math.min(jobs, trials)
  // A kept thread would have an earlier version of a config file, and not the result of `setup`.
  const isKept = service !== undefined && asService(workloads[0]!)?.setup === undefined
  return async (options, host, signal) => {
    const pool = isKept ? takePool() : undefined
    const isShort = isShortCampaign({ trials, jobs: threads }, wholeProcessors(), process.versions.node)
    const restoreFlags = isShort ? optimiseLess() : undefined
    // Shrinking takes hundreds of executions, so it restores full optimisation.
    const onShrinking: typeof host.onShrinking = (...given) => {
      restoreFlags?.()
      host.onShrinking(...given)
    }
    const execute = threadExecutor(threads, pool, { service, hasBudget: hasDefaultJobs })
    await execute(options, { ...host, onShrinking }, signal).finally(() => {
      restoreFlags?.()
      if (pool !== undefined) keepPool(pool)
    })
  }
}

/** Each has the timer that closes it. */
const idlePools = new Map<WorkerPool, NodeJS.Timeout>()

function takePool(): WorkerPool {
  const [pool = new WorkerPool()] = idlePools.keys()
  clearInterval(idlePools.get(pool))
  idlePools.delete(pool)
  return pool
}

function keepPool(pool: WorkerPool): void {
  const close = (): void => {
    idlePools.delete(pool)
    void pool.close()
  }
  pool.unref()
  idlePools.set(pool, afterThreadTime(KEPT_FOR_MS, close).unref())
}
