/**
 * This is the entry point of a worker thread that helps with the sweep of a service with a `command`. It receives
 * shares (subsets of the experiments) from the main thread, runs them, and posts their results back.
 */
import { parentPort, workerData } from 'node:worker_threads'
import { type Share, type ShareResult, shareRunner } from '../run-share.ts'
import { loadConfiguredWorkloads } from '../../../trial/input/load-config.ts'

export interface SweepWorkerData {
  readonly configFile: string
  readonly workload: string
}

const { configFile, workload } = workerData as SweepWorkerData
const runner = loadConfiguredWorkloads(configFile).then(all => shareRunner(all.find(({ name }) => name === workload)!))
const stopped = new AbortController()

async function run(share: Share): Promise<void> {
  const failed: ShareResult = { tried: [] }
  parentPort!.postMessage(await runner.then(runShare => runShare(share, stopped.signal)).catch(() => failed))
}

parentPort!.on('message', (message: Share | 'stop') => (message === 'stop' ? stopped.abort() : void run(message)))
