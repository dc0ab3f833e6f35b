/**
 * Keeps worker threads busy with the trials of a campaign. When a worker dies or hangs, its trial is given up and the
 * worker replaced; a failure is kept as the worker has last sent it.
 */
import { setMaxListeners } from 'node:events'
import { readFileSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import type { Worker } from 'node:worker_threads'
import { isInspected } from '../../../../base/runtime/debugging.ts'
import { sourceStack } from '../../../../base/runtime/source-stack.ts'
import { without } from '../../../../base/without.ts'
import { TrialError } from '../../../../base/trial-error.ts'
import type { WorkerOptions } from '../options.ts'
import { type CampaignJob, type TrialSummary, withoutResult } from '../../trial-summary.ts'
import type { FromWorker, ToWorker } from './campaign-worker.ts'
import type { CampaignHost, Executor } from './executor.ts'
import { WorkerPool } from './worker-pool.ts'
import { coded } from '../../../../../checkers/verdict.ts'
import { findWorkload } from '../../../../../workloads/index.ts'
import type { ClosureCall, SharedService } from '../../../../service/hosting/workload/portable-service.ts'
import { type Stuck, type StuckLimits, watchThread } from '../../core/stuck-threads.ts'
import { serveCalls } from './blocking-calls.ts'
import { Progress } from './progress.ts'
import { RunningAlone } from './running-alone.ts'
import { ThreadBudget } from './thread-budget.ts'
import { OfferedRuns } from '../../../../trial/users/shared-runs.ts'
import { ProcessorShare } from './processor-share.ts'

interface JobLoop extends ThreadOptions {
  readonly pool: WorkerPool
  /** Number of the worker's place in the pool. */
  readonly place: number
  readonly options: WorkerOptions
  readonly host: CampaignHost
  readonly budget: ThreadBudget | undefined
  readonly references: OfferedRuns | undefined
  /** Shared with the workers: see `ToWorker`. */
  readonly interrupted: Int32Array
  /** Is aborted when one worker has got no further job. */
  readonly ending: AbortSignal
}

/** What is known of a trial whose worker is lost. */
type Loss = Pick<TrialSummary, 'reason' | 'reasonCode' | 'crash' | 'mistake' | 'endsCampaign'>

/**
 * After an interrupt, a trial is stopped when virtual time stands still for this long. It also does while a failure is
 * checked, so `look` adds four times the duration of the slowest trial to this limit and to MAX_INTERRUPTED_MS.
 */
const INTERRUPTED_MS = 1_000
/** After an interrupt a trial is stopped after this time even if virtual time advances. */
const MAX_INTERRUPTED_MS = 5_000
const LOOK_EVERY_MS = 250
/** A worker that makes progress is never interrupted for a look at its stack. */
const SAMPLED_AFTER_MS = 1_000

const OUT_OF_MEMORY =
  'its thread ran out of memory: the tested code may keep more and more objects. If it needs that many, raise the ' +
  'limit with NODE_OPTIONS=--max-old-space-size=MB'

/** The campaigns of a process share it, because they share the process's count of processor time. */
const ALONE = new RunningAlone()

export interface ThreadOptions {
  /** A service that the workers cannot find by its name. */
  readonly service?: SharedService | undefined
  /** True: the number of threads is only the most, and `ThreadBudget` decides. */
  readonly hasBudget?: boolean | undefined
  readonly limits?: Partial<StuckLimits>
}

/** `kept`: threads to use and to keep running; absent: the executor starts threads and ends them. */
export function threadExecutor(threads: number, kept?: WorkerPool, more: ThreadOptions = {}): Executor {
  return async (options, given, signal) => {
    const pool = kept ?? new WorkerPool()
    const interrupted = new Int32Array(new SharedArrayBuffer(4))
    const interrupt = (): void => void Atomics.store(interrupted, 0, 1)
    let hasFailed = false
    const host = { ...given, nextJob: () => (hasFailed ? Promise.resolve(undefined) : given.nextJob()) }
    const remaining = host.remaining ?? (() => ({ trials: Infinity, ms: Infinity }))
    const budget = more.hasBudget === true ? new ThreadBudget(threads, pool.size, remaining) : undefined
    // Other campaigns leave room for one whose number of threads is fixed, too.
    const share = budget ?? (host.remaining && new ProcessorShare())
    const references = threads > 1 ? new OfferedRuns() : undefined
    const ending = new AbortController()
    setMaxListeners(threads, ending.signal)
    const runAt = (place: number): Promise<void> =>
      new Promise<void>((resolve, reject) =>
        new WorkerLoop(
          { ...more, pool, place, options, host, budget, references, interrupted, ending: ending.signal },
          resolve,
          reject,
        ).launch(),
      ).finally(() => ending.abort())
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
      share?.end()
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
  /** The worker makes traced runs for the cause or the report of `failed`. */
  private isTracing = false
  /** The campaign's response to the failure of the current job. A second run of the job gets the same. */
  private mayShrink: Promise<boolean> | undefined
  /** The job that the next worker runs again. */
  private repeated: CampaignJob | undefined
  /** Another thread has worked while this one was sampled. */
  private haveOthersWorked = false
  /** The result of the current job, while its probe runs. */
  private beforeProbe: TrialSummary | undefined
  private begun: Pick<TrialSummary, 'origin'> = {}
  /** The call with which the worker is ending, and its place. */
  private exitCall = 'process.exit()'
  private progress = new Progress()
  private watchdog: NodeJS.Timeout | undefined
  private stopSampling: (() => void) | undefined
  private interruptedAt: number | undefined
  /** Wall time of the slowest trial, without the time for shrinking. */
  private slowestMs = 0

  constructor(loop: JobLoop, resolve: () => void, reject: (error: unknown) => void) {
    this.loop = loop
    this.resolve = resolve
    this.reject = reject
  }

  get isWorking(): boolean {
    return !this.progress.isWaiting && (this.job ?? this.repeated) !== undefined
  }

  launch(): void {
    const { pool, place, options, interrupted, service } = this.loop
    if (this.isSurplus && this.repeated === undefined) return void this.pause().catch(this.reject)
    this.job = undefined
    ALONE.threads.add(this)
    this.progress = new Progress()
    this.watchdog = setInterval(this.look, LOOK_EVERY_MS)
    this.worker = pool.at(place)
    this.worker.on('message', this.onMessage)
    this.worker.on('error', this.onError)
    this.worker.on('exit', this.onExit)
    const { progress } = this
    const own = service && {
      service: service.portable,
      line: serveCalls((call: ClosureCall) => progress.waitsFor(service.respond(call))),
    }
    const message: ToWorker = { options, variables: { ...process.env }, interrupted, progress: progress.steps, own }
    this.worker.postMessage(message, own && [own.line.port])
  }

  /** At the end every worker stays until it gets no job, because its last trial may have postponed one. */
  private get isSurplus(): boolean {
    const { place, budget, ending } = this.loop
    return !ending.aborted && place >= (budget?.threads ?? Infinity)
  }

  /** Gives up the thread and its memory while the budget has no room for it. */
  private async pause(): Promise<void> {
    const { ending } = this.loop
    await this.discard()
    while (this.isSurplus) await sleep(LOOK_EVERY_MS, undefined, { signal: ending }).catch(() => {})
    if (ending.aborted) this.resolve()
    else this.launch()
  }

  private readonly onMessage = (message: FromWorker): void => {
    const { host } = this.loop
    if (message === 'ready') return this.sendNextJob()
    if ('executions' in message) host.onShrinking(this.job!, message.executions)
    else if ('exit' in message) this.exitCall = message.exit
    else if ('beforeProbe' in message) this.beforeProbe = message.beforeProbe
    else if ('reference' in message) this.loop.references?.add(message.reference)
    else if ('origin' in message) this.begun = message
    else if ('verdict' in message) {
      this.keep(message.verdict, true)
      host.onVerdict?.(message.verdict)
    } else if ('shrunk' in message) {
      this.keep(message.shrunk, true)
      host.onShrunk?.(message.shrunk)
    } else if ('failed' in message) {
      this.keep(message.failed, false)
      // After an interrupt, the shrinker needs a few more runs to confirm the smallest plan so far.
      this.slowestMs = Math.max(this.slowestMs, message.failed.wallMs)
      // The worker may be replaced before the response comes.
      const { worker, progress } = this
      this.mayShrink ??= host.onFailure(message.failed)
      progress.waitsFor(this.mayShrink).then(mayShrink => this.send({ mayShrink }, worker), this.fail)
    } else {
      const { result } = message
      if ((result.failure ?? result.clusterBug) === undefined) this.slowestMs = Math.max(this.slowestMs, result.wallMs)
      this.loop.budget?.onResult(this.loop.place)
      host.onResult(result)
      this.sendNextJob()
    }
  }

  private keep(failed: TrialSummary, isTracing: boolean): void {
    this.failed = failed
    this.isTracing = isTracing
    this.beforeProbe = undefined
  }

  private readonly onError = (error: Error): void => {
    // Without a job, the set-up of the worker has failed. A new worker would fail, too.
    if (this.job === undefined) return this.fail(error)
    const isOfUser = this.loop.service !== undefined || findWorkload(this.job.workload) === undefined
    if (isOfUser && (error as NodeJS.ErrnoException).code === 'ERR_WORKER_OUT_OF_MEMORY')
      this.giveUp({ ...coded('trial-error', OUT_OF_MEMORY), endsCampaign: true })
    else this.giveUp({ ...coded('trial-error', 'the worker died'), crash: sourceStack(error, readFileSync) })
  }

  private readonly onExit = (): void => {
    const message = `your code called ${this.exitCall}`
    const hint = 'throw an error instead'
    if (this.job === undefined) this.fail(new TrialError('config', message, hint))
    else this.giveUp({ ...coded('trial-error', message), mistake: { message, hint } })
  }

  private readonly onStuck = ({ reason, loopsAt, mistake, isExact }: Stuck): void => {
    const loss = mistake
      ? { ...coded('trial-error', reason), mistake }
      : { ...coded('client-stuck', reason), ...(loopsAt !== undefined && { endsCampaign: true as const }) }
    if (isExact || !this.haveOthersWorked) this.giveUp(loss)
    else this.repeatAlone(loss).catch(this.fail)
  }

  private async repeatAlone(loss: Loss): Promise<void> {
    const { host, interrupted } = this.loop
    const job = this.job!
    this.leave()
    await this.discard()
    await ALONE.inTurn(this, job.index, () => {
      const isInterrupted = Atomics.load(interrupted, 0) === 1
      if (!isInterrupted && (host.isStopped?.() !== true || this.mayShrink !== undefined)) this.repeated = job
      else {
        ALONE.endTurn(this)
        if (!isInterrupted || this.failed !== undefined) host.onResult(this.summaryAfter(loss))
      }
      this.launch()
    })
  }

  private readonly fail = (error: unknown): void => {
    this.leave()
    ALONE.endTurn(this)
    void this.discard().then(() => this.reject(error), this.reject)
  }

  private readonly look = (): void => {
    const stillMs = this.progress.stillMs()
    if (Atomics.load(this.loop.interrupted, 0) === 0) return this.lookForHang(stillMs)
    this.interruptedAt ??= Date.now()
    const extraMs = 4 * this.slowestMs
    const isSoonOver =
      stillMs < INTERRUPTED_MS + extraMs && Date.now() - this.interruptedAt < MAX_INTERRUPTED_MS + extraMs
    if (isSoonOver) return
    // The trial gets no result, unless it has failed.
    this.leave()
    ALONE.endTurn(this)
    if (this.failed !== undefined) this.loop.host.onResult(this.beforeProbe ?? this.failed)
    void this.discard().then(this.resolve, this.reject)
  }

  private lookForHang(stillMs: number): void {
    if (this.job === undefined || stillMs < SAMPLED_AFTER_MS || isInspected()) return this.endSampling()
    if (this.stopSampling === undefined) this.haveOthersWorked = false
    this.haveOthersWorked ||= !ALONE.isAlone(this)
    this.stopSampling ??= watchThread(this.worker.threadId, this.onStuck, this.loop.limits)
  }

  private sendNextJob(): void {
    const { repeated } = this
    this.repeated = undefined
    if (repeated !== undefined) return this.begin(repeated)
    ALONE.endTurn(this)
    this.failed = this.beforeProbe = this.job = this.mayShrink = undefined
    if (this.isSurplus) {
      this.leave()
      return this.launch()
    }
    ALONE.untilFree()
      .then(this.loop.host.nextJob)
      .then(job => this.begin(job), this.fail)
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
    const { host, references } = this.loop
    this.send({ job: this.job, explained: host.explained?.(this.job) ?? [], references: references?.runs })
  }

  private giveUp(loss: Loss): void {
    this.leave()
    ALONE.endTurn(this)
    this.loop.host.onResult(this.summaryAfter(loss))
    this.failed = undefined
    void this.discard().then(() => this.launch(), this.reject)
  }

  private summaryAfter(loss: Loss): TrialSummary {
    const { beforeProbe, failed, isTracing } = this
    if (failed === undefined) return beforeProbe ?? { ...withoutResult(this.job!, 0), ...this.begun, ...loss }
    const unexplained = { why: loss.reason!, isUntraceable: isTracing && beforeProbe === undefined }
    return { ...without(beforeProbe ?? failed, ['early']), unexplained }
  }

  private leave(): void {
    ALONE.threads.delete(this)
    clearInterval(this.watchdog)
    this.worker.off('message', this.onMessage)
    this.worker.off('error', this.onError)
    this.worker.off('exit', this.onExit)
    this.endSampling()
  }

  private endSampling(): void {
    this.stopSampling?.()
    this.stopSampling = undefined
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
