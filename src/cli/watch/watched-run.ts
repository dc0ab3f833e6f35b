/** The process that runs the campaigns of `trial run --watch`. It keeps its worker threads from one to the next. */
import { once } from 'node:events'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { setEnvironmentData } from 'node:worker_threads'
import type { Workload } from '../../../workloads/contract.ts'
import { isReloadable, reload } from '../../base/runtime/reload.ts'
import type { CampaignRequest } from '../../campaign/campaign-request.ts'
import type { EarlierOptions } from '../../campaign/earlier/earlier-failures.ts'
import { ReplayThread } from '../../campaign/earlier/replay-thread.ts'
import type { Executor } from '../../campaign/subjects/simulation/executors/executor.ts'
import {
  reportFileUses,
  reportRead,
  reportWritten,
  WATCHED_THREADS,
} from '../../campaign/subjects/simulation/executors/file-uses.ts'
import { threadExecutor } from '../../campaign/subjects/simulation/executors/thread-executor.ts'
import { WorkerPool } from '../../campaign/subjects/simulation/executors/worker-pool.ts'
import { isShortCampaign, optimiseLess } from '../../campaign/short-campaign.ts'
import { commandFiles } from './command-files.ts'
import { commandOf } from '../../service/hosting/workload/command-workload.ts'
import { supports } from '../../config/service-runtimes.ts'
import { hasCommand, isService } from '../../config/workload-kind.ts'

/** Environment variable that gives the runs their common base seed, for a campaign that names none. */
export const WATCHED = 'KAFKA_TRIAL_WATCHED'

/** With `--no-report`, failures are kept in this folder until the watch ends. */
export const temporaryStore = (seed: string): string => join(tmpdir(), `kafka-trial-watch-${seed}`)

export const seedOfWatch = (): string | undefined => process.env[WATCHED]

let current: { readonly pool: WorkerPool; readonly thread: ReplayThread; staysWarm: boolean } | undefined
/** What real processes read and write cannot be observed, so their inputs are chosen by file name. */
let hasRealProcesses = false
let isWarm = false

/** Runs the command once, or in a watched process whenever it is asked to. */
export async function repeatIfWatched(runCommand: () => Promise<void>): Promise<void> {
  if (seedOfWatch() === undefined || process.send === undefined) return runCommand()
  setEnvironmentData(WATCHED_THREADS, true)
  reportFileUses(() => hasRealProcesses)
  const pool = new WorkerPool()
  const thread = new ReplayThread()
  const interrupt = (): void => void process.kill(process.pid, 'SIGINT')
  const disconnected = once(process, 'disconnect')
  while (process.connected) {
    process.channel?.ref()
    // Sending fails only after the watching process has ended, which also ends this one.
    process.send('awaits-campaign', () => {})
    const [message] = (await Promise.race([once(process, 'message'), disconnected])) as ['run'?]
    if (message === undefined) break
    current = { pool, thread, staysWarm: false }
    process.once('disconnect', interrupt)
    // An empty event loop is how a config file that never finishes is detected.
    process.channel?.unref()
    await runCommand()
    process.off('disconnect', interrupt)
    if (!current.staysWarm) break
    reload()
    pool.reload()
    thread.reload()
    isWarm = true
  }
  await Promise.all([pool.close(), thread.close()])
}

/** Real processes start anew in any case, and only new threads get the result of `setup`. */
const canStayWarm = (workload: Workload): boolean =>
  !isService(workload) ||
  (supports(workload, 'loaded-modules') && isReloadable(workload) && workload.setup === undefined)

/** The executor for a campaign in a watched process; undefined in any other. */
export function watchedExecutor({
  workloads,
  jobs,
  hasDefaultJobs,
  trials,
  out,
}: CampaignRequest): Executor | undefined {
  const run = current
  if (run === undefined) return undefined
  reportWritten(resolve(out))
  for (const service of workloads.filter(hasCommand).map(commandOf)) {
    hasRealProcesses = true
    for (const file of commandFiles(service)) reportRead(file, 'checksum', true)
  }
  return async (options, host, signal) => {
    // A warm worker has optimised the hot code. As without a user's code, optimising the rest costs more than it saves.
    const isShort = isWarm && isShortCampaign({ trials, jobs }, jobs, process.versions.node)
    if (isShort) optimiseLess()
    await threadExecutor(Math.min(Math.max(1, jobs), trials), run.pool, { hasBudget: hasDefaultJobs })(
      options,
      host,
      signal,
    )
  }
}

/** A watched process replays failures whatever its seed is. Undefined in any other process. */
export function watchedFailures({ writesReports, out }: CampaignRequest): EarlierOptions | undefined {
  if (current === undefined) return undefined
  const folder = writesReports ? out : temporaryStore(seedOfWatch()!)
  reportWritten(resolve(folder))
  return { folder, replays: true, thread: current.thread }
}

/** Lets a watched process run the next campaign too, after this one has ended without an error. */
export function keepWarm({ kafka, workloads }: CampaignRequest): void {
  if (current !== undefined) current.staysWarm = kafka === undefined && workloads.every(canStayWarm)
}
