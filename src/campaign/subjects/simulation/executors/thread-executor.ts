/**
 * Keeps worker threads busy with the trials of a campaign. When a worker dies or hangs, its trial is given up and the
 * worker replaced; a failure is kept as the worker has last sent it.
 */
import { readFileSync } from 'node:fs'
import type { Worker } from 'node:worker_threads'
import { isInspected } from '../../../../base/debugging.ts'
import { sourceStack } from '../../../../base/source-stack.ts'
import type { WorkerOptions } from '../options.ts'
import { type CampaignJob, type TrialSummary, withoutResult } from '../../trial-summary.ts'
import type { FromWorker, ToWorker } from './campaign-worker.ts'
import type { CampaignHost, Executor } from './executor.ts'
import { WorkerPool } from './worker-pool.ts'
import { coded, type UnknownReason } from '../../../../../checkers/verdict.ts'

interface JobLoop {
  readonly pool: WorkerPool
  /** Number of the worker's place in the pool. */
  readonly place: number
  readonly options: WorkerOptions
  readonly host: CampaignHost
  /** Shared with the workers: see `ToWorker`. */
  readonly interrupted: Int32Array
}

/**
 * When virtual time has not advanced for this long, the trial hangs and is stopped together with its worker. The total
 * duration of a trial has no limit, because a busy machine may slow it down. Virtual time is also paused while the
 * history is checked, so a trial that ran for longer than this may be checked for as long as it ran.
 */
const HANGS_AFTER_MS = 90_000
/**
 * The same limit after an interrupt. Virtual time is also paused while a failure is checked, so `look` adds four
 * times the duration of the slowest trial to this limit and to MAX_INTERRUPTED_MS.
 */
const INTERRUPTED_MS = 1_000
/** After an interrupt a trial is stopped after this time even if virtual time advances. */
const MAX_INTERRUPTED_MS = 5_000
const LOOK_EVERY_MS = 250

/** Measures for how long the virtual time of a worker has stood still. */
class Progress {
  readonly steps = new Int32Array(new SharedArrayBuffer(4))
  private seen = 0
  private started = Date.now()
  private since = Date.now()

  begin(): void {
    this.started = this.since = Date.now()
  }

  /** Wall time from `begin` to the last advance of virtual time. */
  get ranMs(): number {
    return this.since - this.started
  }

  /** Wall time since `begin` or the last advance of virtual time. */
  stillMs(): number {
    const steps = Atomics.load(this.steps, 0)
    if (steps !== this.seen) this.since = Date.now()
    this.seen = steps
    return Date.now() - this.since
  }
}

/** `kept`: threads to use and to keep running; absent: the executor starts threads and ends them. */
export function threadExecutor(threads: number, kept?: WorkerPool): Executor {
  return async (options, given, signal) => {
    const pool = kept ?? new WorkerPool()
    const interrupted = new Int32Array(new SharedArrayBuffer(4))
    const interrupt = (): void => void Atomics.store(interrupted, 0, 1)
    let hasFailed = false
    const host = { ...given, nextJob: () => (hasFailed ? Promise.resolve(undefined) : given.nextJob()) }
    const runAt = (place: number): Promise<void> =>
      new Promise((resolve, reject) =>
        new WorkerLoop({ pool, place, options, host, interrupted }, resolve, reject).launch(),
      )
    signal?.addEventListener('abort', interrupt)
    if (signal?.aborted === true) interrupt()
    const loops = Array.from({ length: threads }, (_, place) => runAt(place))
    try {
      await Promise.all(loops)
    } catch (error) {
      // The next campaign of a kept pool must not get a thread that still works for this one, or is about to fail.
      hasFailed = true
      interrupt()
      await Promise.allSettled(loops)
      throw error
    } finally {
      signal?.removeEventListener('abort', interrupt)
      if (kept === undefined) await pool.close()
    }
  }
}

class WorkerLoop {
  private readonly loop: JobLoop
  private readonly resolve: () => void
  private readonly reject: (error: unknown) => void
  private worker!: Worker
  private job: CampaignJob | undefined
  /** The failure of the current job, while it is being shrunk and reported. */
  private failed: TrialSummary | undefined
  /** The result of the current job, while its probe runs. */
  private beforeProbe: TrialSummary | undefined
  private begun: Pick<TrialSummary, 'origin'> = {}
  private progress = new Progress()
  private watchdog: NodeJS.Timeout | undefined
  private interruptedAt: number | undefined
  /** Wall time of the slowest trial, without the time for shrinking. */
  private slowestMs = 0

  constructor(loop: JobLoop, resolve: () => void, reject: (error: unknown) => void) {
    this.loop = loop
    this.resolve = resolve
    this.reject = reject
  }

  launch(): void {
    const { pool, place, options, interrupted } = this.loop
    this.job = undefined
    this.progress = new Progress()
    this.watchdog = setInterval(this.look, LOOK_EVERY_MS)
    this.worker = pool.at(place)
    this.worker.on('message', this.onMessage)
    this.worker.on('error', this.onError)
    this.send({ options, interrupted, progress: this.progress.steps })
  }

  private readonly onMessage = (message: FromWorker): void => {
    const { host } = this.loop
    if (message === 'ready') return this.sendNextJob()
    if ('executions' in message) host.onShrinking(this.job!, message.executions)
    else if ('beforeProbe' in message) this.beforeProbe = message.beforeProbe
    else if ('origin' in message) this.begun = message
    else if ('shrunk' in message) {
      this.failed = message.shrunk
      host.onShrunk?.(message.shrunk)
    } else if ('failed' in message) {
      this.failed = message.failed
      // After an interrupt, the shrinker needs a few more runs to confirm the smallest plan so far.
      this.slowestMs = Math.max(this.slowestMs, message.failed.wallMs)
      this.beforeProbe = undefined
      // The worker may be replaced before the response comes.
      const { worker, progress } = this
      // A worker that waits for earlier trials does not hang.
      const waiting = setInterval(() => Atomics.add(progress.steps, 0, 1), LOOK_EVERY_MS).unref()
      host
        .onFailure(message.failed)
        .finally(() => clearInterval(waiting))
        .then(mayShrink => this.send({ mayShrink }, worker), this.fail)
    } else {
      const { result } = message
      if ((result.failure ?? result.clusterBug) === undefined) this.slowestMs = Math.max(this.slowestMs, result.wallMs)
      host.onResult(result)
      this.sendNextJob()
    }
  }

  private readonly onError = (error: Error): void => {
    if (this.job !== undefined)
      return this.giveUp(coded('trial-error', 'the worker died'), sourceStack(error, readFileSync))
    // Without a job, the set-up of the worker has failed. A new worker would fail, too.
    this.fail(error)
  }

  private readonly fail = (error: unknown): void => {
    this.leave()
    void this.discard().then(() => this.reject(error), this.reject)
  }

  private readonly look = (): void => {
    const stillMs = this.progress.stillMs()
    if (Atomics.load(this.loop.interrupted, 0) === 0) {
      if (this.job !== undefined && stillMs >= Math.max(HANGS_AFTER_MS, this.progress.ranMs) && !isInspected())
        this.giveUp(
          coded(
            'client-stuck',
            `virtual time has not advanced for ${Math.floor(stillMs / 1000)} s: does a client run in a loop that ` +
              'awaits nothing?',
          ),
        )
      return
    }
    this.interruptedAt ??= Date.now()
    const extraMs = 4 * this.slowestMs
    const isSoonOver =
      stillMs < INTERRUPTED_MS + extraMs && Date.now() - this.interruptedAt < MAX_INTERRUPTED_MS + extraMs
    if (isSoonOver) return
    // The trial gets no result, unless it has failed.
    this.leave()
    if (this.failed !== undefined) this.loop.host.onResult(this.beforeProbe ?? this.failed)
    void this.discard().then(this.resolve, this.reject)
  }

  private sendNextJob(): void {
    this.failed = this.beforeProbe = this.job = undefined
    this.loop.host.nextJob().then(job => this.begin(job), this.fail)
  }

  private begin(job: CampaignJob | undefined): void {
    this.progress.begin()
    this.job = job
    this.begun = {}
    if (this.job === undefined) {
      this.leave()
      this.resolve()
      return
    }
    this.send({ job: this.job })
  }

  private giveUp(why: UnknownReason, crash?: string): void {
    this.leave()
    this.loop.host.onResult(
      this.beforeProbe ?? this.failed ?? { ...lostTrial(this.job!, why.reason, crash), ...this.begun, ...why },
    )
    this.failed = undefined
    void this.discard().then(() => this.launch(), this.reject)
  }

  private leave(): void {
    clearInterval(this.watchdog)
    this.worker.off('message', this.onMessage)
    this.worker.off('error', this.onError)
  }

  private discard(): Promise<void> {
    return this.loop.pool.discard(this.loop.place)
  }

  private send(message: ToWorker, worker = this.worker): void {
    worker.postMessage(message)
  }
}

export function lostTrial(job: CampaignJob, reason: string, crash?: string): TrialSummary {
  return { ...withoutResult(job, 0), ...coded('trial-error', reason), ...(crash === undefined ? {} : { crash }) }
}
