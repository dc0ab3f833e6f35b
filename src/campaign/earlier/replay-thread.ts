/**
 * Replays stored failures in a thread, which can be stopped if an edit has put an endless loop into the user's code.
 */
import { Worker } from 'node:worker_threads'
import { programFile } from '../../base/package-folder.ts'
import type { ReplayedPin } from '../../replay/replay-pin.ts'
import { watchThread } from '../subjects/core/stuck-threads.ts'
import { outcomeOfJob } from '../subjects/core/thread-job.ts'
import type { TrialSummary } from '../subjects/trial-summary.ts'
import type { CampaignRequest } from '../campaign-request.ts'
import type { StoredFailure } from './failure-store.ts'

const SCRIPT = programFile('src/campaign/earlier/replay-worker.js')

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
    let failed: ReplaySummary | undefined
    const result = await this.run(job, signal, message => {
      const { beforeReport } = Object(message) as { beforeReport?: ReplaySummary }
      failed = beforeReport ?? failed
      return beforeReport === undefined
    })
    // A failure stays one if its report does not finish.
    return typeof result === 'string' ? (failed ?? result) : result
  }

  private async run(job: ReplayJob, signal: AbortSignal, isResult: (message: object) => boolean) {
    const worker = (this.worker ??= new Worker(SCRIPT).on('error', () => void this.close()))
    worker.postMessage(job)
    const outcome = await outcomeOfJob<ReplaySummary | string>(worker, { signal, isResult, watch: watchThread }).catch(
      String,
    )
    if (typeof outcome !== 'string' && outcome.end === 'result') return outcome.result
    await this.close()
    if (typeof outcome === 'string') return outcome
    if (outcome.end === 'stuck') return outcome.stuck.reason
    return outcome.end === 'memory' ? 'the replay ran out of memory' : 'the replay did not finish'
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
