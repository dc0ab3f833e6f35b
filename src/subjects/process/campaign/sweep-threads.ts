/**
 * Manages the worker threads that run shares (subsets of the experiments) of a service's sweep. A thread is started
 * when it gets its first share.
 */
import { SHARE_ENV, Worker } from 'node:worker_threads'
import { IS_COMPILED, programFile } from '../../../base/package-folder.ts'
import type { ShareResult, ShareRunner } from '../run-share.ts'
import { MAX_RUNS } from '../sweep-helpers.ts'
import type { SweepWorkerData } from './sweep-worker.ts'

const SCRIPT = programFile('src/subjects/process/campaign/sweep-worker.js')

export class SweepThreads {
  readonly runners: readonly ShareRunner[]
  private readonly workers: Worker[] = []

  /** @param configFile if it is undefined, no other thread can load the workload, so there are no runners */
  constructor(workload: string, configFile: string | undefined) {
    const length = configFile === undefined || !IS_COMPILED ? 0 : MAX_RUNS - 1
    this.runners = Array.from({ length }, () => this.runner({ workload, configFile: configFile! }))
  }

  async close(): Promise<void> {
    await Promise.all(this.workers.map(worker => worker.terminate()))
  }

  private runner(workerData: SweepWorkerData): ShareRunner {
    let thread: { readonly worker: Worker; readonly ended: Promise<ShareResult> } | undefined
    return (share, signal) => {
      const { worker, ended } = (thread ??= this.start(workerData))
      const stop = (): void => worker.postMessage('stop')
      signal.addEventListener('abort', stop)
      worker.postMessage(share)
      const result = new Promise<ShareResult>(resolve => worker.once('message', resolve))
      return Promise.race([result, ended]).finally(() => signal.removeEventListener('abort', stop))
    }
  }

  /** If the thread dies, `ended` reports that nothing was tried, so its experiments return to the sweep. */
  private start(workerData: SweepWorkerData) {
    const worker = new Worker(SCRIPT, { env: SHARE_ENV, workerData }).on('error', () => {})
    this.workers.push(worker)
    return { worker, ended: new Promise<ShareResult>(resolve => worker.once('exit', () => resolve({ tried: [] }))) }
  }
}
