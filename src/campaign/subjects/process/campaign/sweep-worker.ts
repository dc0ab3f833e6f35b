/**
 * This is the entry point of a worker thread that helps with the sweep of a service with a `command`. It receives
 * shares (subsets of the experiments) or reference runs from the main thread, and posts their results back.
 */
import { parentPort, workerData } from 'node:worker_threads'
import { type ReferenceRequest, runRequestedReference } from '../parallel-reference.ts'
import { type Share, type ShareRunner, shareRunner } from '../run-share.ts'
import { loadConfiguredWorkloads } from '../../../../trial/input/load-config.ts'

export interface SweepWorkerData {
  readonly configFile: string
  readonly workload: string
}

const { configFile, workload } = workerData as SweepWorkerData
const loaded = loadConfiguredWorkloads(configFile).then(all => all.find(({ name }) => name === workload)!)
const stopped = new AbortController()
let runShare: ShareRunner | undefined

async function run(request: Share | ReferenceRequest): Promise<void> {
  const result =
    'experiments' in request
      ? (runShare ??= shareRunner(await loaded))(request, stopped.signal)
      : runRequestedReference(await loaded, request, stopped.signal)
  parentPort!.postMessage(await result)
}

parentPort!.on('message', (message: Share | ReferenceRequest | 'stop') => {
  if (message === 'stop') stopped.abort()
  else run(message).catch(() => parentPort!.postMessage(undefined))
})
