/**
 * This is the entry point of a worker thread in a sweep of real processes. It receives shares (subsets of the
 * experiments) or requests for reference runs (a run's input without faults) from the main thread, and posts their
 * results back, with the credentials that these may show. After an error it posts no result, and the main
 * thread does the work itself.
 */
import '../../../../register.ts'
import { parentPort, workerData } from 'node:worker_threads'
import { revealedCredentials } from '../../../../base/secrets/secrets.ts'
import { type ReferenceRequest, runRequestedReference } from '../../../../trial/process/parallel-reference.ts'
import { type Share, type ShareRunner, shareRunner } from '../run-share.ts'
import { loadConfiguredWorkloads } from '../../../../trial/input/load-config.ts'
import { hasCommand } from '../../../../config/workload-kind.ts'

export interface SweepWorkerData {
  readonly configFile: string
  readonly workload: string
}

const { configFile, workload } = workerData as SweepWorkerData
const loadedWorkload = loadConfiguredWorkloads(configFile).then(all =>
  all.filter(hasCommand).find(({ name }) => name === workload)!,
)
const stopped = new AbortController()
let runShare: ShareRunner | undefined

async function run(request: Share | ReferenceRequest): Promise<void> {
  const result =
    'experiments' in request
      ? (runShare ??= shareRunner(await loadedWorkload))(request, stopped.signal)
      : runRequestedReference(await loadedWorkload, request, stopped.signal)
  parentPort!.postMessage({ result: await result, credentials: revealedCredentials() })
}

parentPort!.on('message', (message: Share | ReferenceRequest | 'stop') => {
  if (message === 'stop') stopped.abort()
  else run(message).catch(() => parentPort!.postMessage({ credentials: [] }))
})
