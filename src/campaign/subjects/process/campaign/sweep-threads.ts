/**
 * Manages the worker threads of a sweep of real processes. One thread makes reference runs (a run's input without
 * faults), and each of the others runs shares (subsets of the experiments). A thread starts with its first request.
 */
import { Worker } from 'node:worker_threads'
import { IS_COMPILED, programFile } from '../../../../base/package-folder.ts'
import { addCredential, type RevealedCredentials } from '../../../../base/secrets/secrets.ts'
import type { ReferenceRequest, ReferenceThread } from '../../../../trial/process/parallel-reference.ts'
import type { ReferenceRun } from '../../../../trial/process/run-reference.ts'
import type { Share, ShareResult, ShareRunner } from '../run-share.ts'
import { MAX_RUNS } from '../parallel-runs.ts'
import type { SweepWorkerData } from './sweep-worker.ts'

const SCRIPT = programFile('src/campaign/subjects/process/campaign/sweep-worker.js')

interface Answer<Result> {
  readonly result?: Result
  readonly credentials: RevealedCredentials
}

function resultOf<Result>({ result, credentials }: Answer<Result>): Result | undefined {
  for (const credential of credentials) addCredential(...credential)
  return result
}

export class SweepThreads {
  readonly runners: readonly ShareRunner[] = []
  readonly references: ReferenceThread | undefined
  private readonly workers: Worker[] = []

  /** @param configFile if it is undefined, no other thread can load the workload, so there are no runners */
  constructor(workload: string, configFile: string | undefined) {
    if (configFile === undefined || !IS_COMPILED) return
    this.references = this.referenceThread({ workload, configFile })
    this.runners = Array.from({ length: MAX_RUNS - 1 }, () => {
      const run = this.requestSender<Share, ShareResult>({ workload, configFile })
      // If the thread fails, the result has no experiments, so the main thread runs them instead.
      return async (share, signal) => (await run(share, signal)) ?? { tried: [] }
    })
  }

  async close(): Promise<void> {
    await this.references?.stop()
    await Promise.all(this.workers.map(worker => worker.terminate()))
  }

  /** Creates the thread for reference runs. Its requests run one after the other. */
  private referenceThread(workerData: SweepWorkerData): ReferenceThread {
    const run = this.requestSender<ReferenceRequest, ReferenceRun>(workerData)
    const stopped = new AbortController()
    let lastRequest: Promise<ReferenceRun | undefined> = Promise.resolve(undefined)
    return {
      run: request => (lastRequest = lastRequest.then(() => run(request, stopped.signal)).catch(() => undefined)),
      async stop() {
        stopped.abort()
        await lastRequest
      },
    }
  }

  /** Returns a function that sends requests to a new thread. It gives undefined if that has failed or was stopped. */
  private requestSender<Request, Result>(workerData: SweepWorkerData) {
    let thread: { readonly worker: Worker; readonly exited: Promise<undefined> } | undefined
    return async (request: Request, signal: AbortSignal): Promise<Result | undefined> => {
      if (signal.aborted) return undefined
      const { worker, exited } = (thread ??= this.startWorker(workerData))
      const stop = (): void => worker.postMessage('stop')
      signal.addEventListener('abort', stop)
      worker.postMessage(request)
      const result = new Promise<Answer<Result>>(resolve => worker.once('message', resolve)).then(resultOf)
      return Promise.race([result, exited]).finally(() => signal.removeEventListener('abort', stop))
    }
  }

  private startWorker(workerData: SweepWorkerData) {
    const worker = new Worker(SCRIPT, { workerData }).on('error', () => {})
    this.workers.push(worker)
    return { worker, exited: new Promise<undefined>(resolve => worker.once('exit', () => resolve(undefined))) }
  }
}
