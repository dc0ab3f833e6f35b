/**
 * Replays stored failures in a thread, which can be stopped if an edit has put an endless loop into the user's code.
 */
import { Worker } from 'node:worker_threads'
import { programFile } from '../../base/package-folder.ts'
import { workerResult } from '../../base/worker-result.ts'
import type { ReplayedPin } from '../../replay/replay-pin.ts'
import { loopText, watchForLoop } from '../subjects/core/endless-loops.ts'
import type { TrialSummary } from '../subjects/trial-summary.ts'
import type { CampaignRequest } from '../campaign-request.ts'
import type { StoredFailure } from './failure-store.ts'

const SCRIPT = programFile('src/campaign/earlier/replay-worker.js')
const TIMEOUT_MS = 300_000

type ReplayOptions = Pick<CampaignRequest, 'configFile' | 'out' | 'writesReports' | 'keepsTraces' | 'switches'>

export interface ReplayJob extends ReplayOptions {
  readonly stored: StoredFailure
  readonly workload: string
  /** Printed commands begin as the user's did. */
  readonly startedAs: string
}

export type ReplaySummary = Omit<TrialSummary, 'index'> & Pick<ReplayedPin, 'hasMissedFaults'>

export class ReplayThread {
  private worker: Worker | undefined

  /** @returns a sentence if the replay has no result */
  async replay(job: ReplayJob, signal: AbortSignal): Promise<ReplaySummary | string> {
    const worker = (this.worker ??= new Worker(SCRIPT).on('error', () => void this.close()))
    const timer = setTimeout(() => void this.close(), TIMEOUT_MS)
    let why = 'the replay did not finish'
    const stopWatching = watchForLoop(worker.threadId, place => {
      why = `your code ${loopText(place)}`
      void this.close()
    })
    worker.postMessage(job)
    try {
      const summary = await workerResult<ReplaySummary | string>(worker, signal)
      if (summary === undefined) throw new Error(why)
      return summary
    } catch (error) {
      await this.close()
      return String(error)
    } finally {
      clearTimeout(timer)
      stopWatching()
    }
  }

  /** The next replay sees the source files of services as they are then. */
  reload(): void {
    this.worker?.postMessage('reload')
  }

  async close(): Promise<void> {
    const { worker } = this
    this.worker = undefined
    await worker?.terminate()
  }
}
