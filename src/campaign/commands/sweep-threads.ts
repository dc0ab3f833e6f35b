/** The threads that help with the sweep of a service. Each starts at its first share. */
import { SHARE_ENV, Worker } from 'node:worker_threads'
import { IS_COMPILED, programFile } from '../../base/package-folder.ts'
import type { ShareResult, ShareRunner } from '../../service/injection/live/run-share.ts'
import type { SweepWorkerData } from './sweep-worker.ts'

const SCRIPT = programFile('src/campaign/commands/sweep-worker.js')
/** A sweep has too few experiments for more. */
const MAX_THREADS = 4

export class SweepThreads {
  readonly runners: readonly ShareRunner[]
  private readonly workers: Worker[] = []

  /** @param configFile undefined: no other thread can load the workload */
  constructor(workload: string, configFile: string | undefined, jobs: number) {
    const length = configFile === undefined || !IS_COMPILED ? 0 : Math.min(jobs, MAX_THREADS) - 1
    this.runners = Array.from({ length }, () => this.runner({ workload, configFile: configFile! }))
  }

  async close(): Promise<void> {
    await Promise.all(this.workers.map(worker => worker.terminate()))
  }

  private runner(workerData: SweepWorkerData): ShareRunner {
    let worker: Worker | undefined
    return (share, signal) => {
      if (worker === undefined) this.workers.push((worker = new Worker(SCRIPT, { env: SHARE_ENV, workerData })))
      const thread = worker
      const stop = (): void => thread.postMessage('stop')
      signal.addEventListener('abort', stop)
      thread.removeAllListeners('error').removeAllListeners('exit').postMessage(share)
      return new Promise<ShareResult>((resolve, reject) =>
        thread.once('message', resolve).on('error', reject).once('exit', reject),
      ).finally(() => signal.removeEventListener('abort', stop))
    }
  }
}
