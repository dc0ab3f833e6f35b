/**
 * Runs the trials of a campaign on workers, in batches. Results arrive in any order and any number of times, but reach
 * the campaign once each and in the order of their trials. So the campaign decides as it would with one thread: which
 * of equal failures is shrunk, and at which trial it stops.
 */
import { setImmediate as nextTurn } from 'node:timers/promises'
import { without } from '../../base/without.ts'
import type { WorkerOptions } from '../subjects/simulation/options.ts'
import type { CampaignJob, TrialSummary } from '../subjects/trial-summary.ts'
import type { CampaignHost, Executor } from '../subjects/simulation/executors/executor.ts'
import { lostTrial } from '../subjects/simulation/executors/thread-executor.ts'
import { type TrialBatch, MAX_BATCH_TRIALS, sharedOptions } from './messages.ts'
import { readSummaries } from './result-schemas.ts'

/** What the executor needs of the queues. */
export interface JobQueue {
  /** Of all workers that take this campaign. */
  readonly threads: number
  /** From now on the queue calls `listener`. */
  open(listener: JobListener): void
  /** The job runs at least once. `isUrgent`: before those that wait. */
  add(id: string, batch: TrialBatch, isUrgent: boolean): void
  close(): void
}

export interface JobListener {
  onResults(id: string, summaries: string, wallMs: number): void
  onShrinking(id: string, executions: number): void
  /** The queue has given the job up. */
  onFailed(id: string, reason: string): void
  /** Called about once a second, and when the workers change. */
  onTick(): void
  /** Ends the campaign. */
  onError(error: unknown): void
}

/** A batch takes a second, and longer in a large fleet, so that the starter gets at most so many in a second. */
const BATCH_MS = 1_000
const MAX_BATCHES_A_SECOND = 200
/** Trials that may be handed out beyond the oldest one without a result, such as one of a dead worker. */
const MAX_AHEAD_FOR_THREAD = 1_000
const MAX_AHEAD = 500_000

interface Job {
  readonly id: string
  readonly trials: readonly CampaignJob[]
  /** Set for a job that shrinks this failure. */
  readonly failed?: TrialSummary
  /** Set if its trials were in a job that has failed. */
  readonly isRetry?: boolean
  /** Results stay packed until their turn. */
  results?: string | readonly TrialSummary[]
}

/** `planned`: the number of trials that are left to run. */
export function fleetExecutor(queue: JobQueue, planned: number): Executor {
  return (options, host, signal) => new FleetRun(queue, sharedOptions(options), host, planned).run(signal)
}

class FleetRun implements JobListener {
  private readonly queue: JobQueue
  private readonly options: WorkerOptions
  private readonly host: CampaignHost
  /** Batches that have not reached the campaign, in the order of their trials. */
  private line: Job[] = []
  /** Jobs without results, by id. */
  private readonly open = new Map<string, Job>()
  /** Failures that the campaign may hand out again to have them shrunk, by the index of their trial. */
  private readonly postponed = new Map<number, TrialSummary>()
  private readonly waiting: (() => void)[] = []
  private left: number
  private ahead = 0
  private jobs = 0
  /** Moving average; undefined until the first result. */
  private trialMs: number | undefined
  /** False once the campaign has no more trials to hand out. */
  private isFilling = true
  private error: { readonly cause: unknown } | undefined

  constructor(queue: JobQueue, options: WorkerOptions, host: CampaignHost, planned: number) {
    this.queue = queue
    this.options = options
    this.host = host
    this.left = planned
  }

  async run(signal: AbortSignal | undefined): Promise<void> {
    const wake = (): void => this.onTick()
    signal?.addEventListener('abort', wake)
    this.queue.open(this)
    try {
      // A postponed failure may become due only with the result of the last trial.
      if ((await this.runJobs(signal)) && this.postponed.size > 0) await this.runJobs(signal)
      for (const { failed } of this.open.values()) if (failed !== undefined) this.host.onResult(failed)
    } finally {
      this.isFilling = false
      this.open.clear()
      this.queue.close()
      signal?.removeEventListener('abort', wake)
    }
  }

  onResults(id: string, summaries: string, wallMs: number): void {
    const job = this.take(id)
    if (job === undefined) return
    if (job.failed !== undefined) return this.passShrunk(job, job.failed, summaries)
    const trialMs = wallMs / job.trials.length
    this.trialMs = 0.9 * (this.trialMs ?? trialMs) + 0.1 * trialMs
    job.results = summaries
  }

  onShrinking(id: string, executions: number): void {
    const failed = this.open.get(id)?.failed
    if (failed !== undefined) this.host.onShrinking(failed, executions)
  }

  onFailed(id: string, reason: string): void {
    const job = this.take(id)
    if (job !== undefined) this.retry(job, reason)
  }

  onTick(): void {
    for (const resolve of this.waiting.splice(0)) resolve()
  }

  onError(cause: unknown): void {
    this.error ??= { cause }
    this.onTick()
  }

  /** @returns false if it has ended before the campaign's jobs did */
  private async runJobs(signal: AbortSignal | undefined): Promise<boolean> {
    this.isFilling = true
    this.fill().catch((error: unknown) => this.onError(error))
    while (this.isFilling || this.line.length > 0 || this.open.size > 0) {
      if (this.error !== undefined) throw this.error.cause
      if (signal?.aborted === true) return false
      if (this.line[0]?.results !== undefined) await this.passFirst()
      else if (this.queue.threads === 0 && this.host.isTimeUp?.() === true) return false
      else await this.change()
    }
    return true
  }

  private change(): Promise<void> {
    return new Promise(resolve => this.waiting.push(resolve))
  }

  /** @returns undefined for a job that has its results already */
  private take(id: string): Job | undefined {
    const job = this.open.get(id)
    this.open.delete(id)
    this.onTick()
    return job
  }

  private add(parts: Omit<Job, 'id'>): Job {
    const job = { ...parts, id: `batch-${this.jobs++}` }
    const shrinks = job.failed !== undefined
    this.open.set(job.id, job)
    this.queue.add(job.id, { options: this.options, trials: job.trials, shrinks }, shrinks || job.isRetry === true)
    return job
  }

  /** Keeps a running and a waiting batch for each thread. */
  private async fill(): Promise<void> {
    while (this.isFilling) {
      const threads = Math.max(1, this.queue.threads)
      if (this.open.size >= 2 * threads + 1 || this.ahead >= Math.min(MAX_AHEAD, MAX_AHEAD_FOR_THREAD * threads)) {
        await this.change()
        continue
      }
      const trials: CampaignJob[] = []
      const size = this.batchSize(threads)
      while (trials.length < size) {
        const trial = await this.host.nextJob()
        if (trial === undefined) break
        const failed = this.postponed.get(trial.index)
        if (failed === undefined) trials.push(trial)
        else this.shrink(trial, failed)
      }
      if (!this.isFilling) return
      if (trials.length > 0) this.line.push(this.add({ trials }))
      this.ahead += trials.length
      this.left -= trials.length
      this.isFilling = trials.length === size
    }
    this.onTick()
  }

  private batchSize(threads: number): number {
    // The search that learns may need the result of one trial to choose the next.
    if (this.options.search === 'learning' || this.trialMs === undefined) return 1
    const batchMs = Math.max(BATCH_MS, (1_000 * threads) / MAX_BATCHES_A_SECOND)
    // Batches get smaller towards the end, so that all threads finish together.
    const size = Math.min(batchMs / this.trialMs, this.left / (2 * threads), MAX_BATCH_TRIALS)
    return Math.max(1, Math.floor(size))
  }

  private async passFirst(): Promise<void> {
    const job = this.line[0]!
    const summaries = typeof job.results === 'string' ? this.read(job, job.results) : job.results
    if (summaries === undefined) return
    this.line.shift()
    this.ahead -= summaries.length
    for (const [at, sent] of summaries.entries()) {
      // Only the campaign knows whether a failure equals an earlier one.
      const found = without(sent, ['isRepeated'])
      const summary = without(found, ['early'])
      if (this.host.isStopped?.() === true) return this.dropLine()
      if ((summary.failure ?? summary.clusterBug) === undefined) this.host.onResult(summary)
      else if (await this.host.onFailure(found)) this.shrink(job.trials[at]!, summary)
      else {
        if (summary.index < (found.early?.waitsUntil ?? 0)) this.postponed.set(summary.index, summary)
        this.host.onResult({ ...summary, isRepeated: true })
      }
    }
    this.onTick()
    await nextTurn()
  }

  private shrink(trial: CampaignJob, failed: TrialSummary): void {
    this.postponed.delete(trial.index)
    this.add({ trials: [trial], failed })
    this.host.onShrinking(failed, 0)
  }

  /** The campaign has stopped before these trials. Failures are still shrunk. */
  private dropLine(): void {
    for (const { id } of this.line) this.open.delete(id)
    this.line = []
    this.isFilling = false
  }

  private passShrunk(job: Job, failed: TrialSummary, packed: string): void {
    const [shrunk] = this.read(job, packed) ?? []
    if (shrunk === undefined) return
    // The process may have died, or users' code that is not deterministic may have passed this time.
    this.host.onResult((shrunk.failure ?? shrunk.clusterBug) === undefined ? failed : without(shrunk, ['early']))
  }

  /** @returns undefined for invalid results, whose job is then retried */
  private read(job: Job, packed: string): readonly TrialSummary[] | undefined {
    try {
      return readSummaries(packed, job.trials)
    } catch (error) {
      this.retry(job, `the result from Redis is invalid: ${(error as Error).message}`)
      return undefined
    }
  }

  /** Each trial of a failed job gets a job of its own. If that fails too, the trial has no verdict. */
  private retry(job: Job, reason: string): void {
    const { trials, failed, isRetry = false } = job
    if (failed !== undefined)
      return isRetry ? this.host.onResult(failed) : void this.add({ trials, failed, isRetry: true })
    if (isRetry) job.results = trials.map(trial => lostTrial(trial, reason))
    else this.line.splice(this.line.indexOf(job), 1, ...trials.map(one => this.add({ trials: [one], isRetry: true })))
  }
}
