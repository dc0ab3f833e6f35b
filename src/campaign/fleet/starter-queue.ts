/**
 * The starter's side of the queues. BullMQ recovers the jobs of dead workers; jobs and results that Redis itself has
 * lost are added again from here, since the starter knows which jobs are open.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import { fits } from '../../base/schema.ts'
import { count } from '../../base/text/words.ts'
import { type Announcement, CampaignQueues, HEARTBEAT_EVERY_MS, LOOK_EVERY_MS } from './campaign-queues.ts'
import type { JobListener, JobQueue } from './fleet-executor.ts'
import { type TrialBatch, messageSchema, type FleetMessage } from './messages.ts'
import type { RedisConnection } from './redis.ts'

const TICK_MS = 1_000
const RECONCILE_EVERY_TICKS = 3
/** In ticks, which also stand still while this process is busy or Redis is down. */
const WORKER_TIMEOUT_TICKS = (3 * HEARTBEAT_EVERY_MS) / TICK_MS
/** Workers need a moment to find a new campaign. */
const NO_WORKER_AFTER_TICKS = 5
const STALLED = 'job stalled more than allowable limit'

export interface StarterHooks {
  /** Called before each announcement. @returns an error that ends the campaign */
  readonly save: () => Promise<Error | undefined>
  /** The workers, in words for the progress line. */
  readonly onWorkers: (text: string) => void
  readonly warn: (sentence: string) => void
}

export class StarterQueue implements JobQueue {
  threads = 0
  private readonly redis: RedisConnection
  private readonly queues: CampaignQueues
  private readonly campaign: Omit<Announcement, 'beat'>
  private readonly hooks: StarterHooks
  /** Jobs without results, by id. */
  private readonly batches = new Map<string, TrialBatch>()
  private readonly workers = new Map<string, { threads: number; refusal?: string | undefined; seenAt: number }>()
  private readonly refusals = new Set<string>()
  private listener: JobListener | undefined
  private ticks = 0
  private ticksWithoutWorker = 0
  private withdrawn: Promise<unknown> | undefined

  constructor(redis: RedisConnection, campaign: Omit<Announcement, 'beat'>, hooks: StarterHooks) {
    this.redis = redis
    this.campaign = campaign
    this.hooks = hooks
    this.queues = new CampaignQueues(redis, campaign.name)
  }

  open(listener: JobListener): void {
    this.listener = listener
    const receive = async ({ data }: { readonly data: unknown }): Promise<void> => {
      try {
        // A job whose message is invalid counts as lost.
        if (fits(messageSchema, data)) this.receive(data)
      } catch (error) {
        listener.onError(error)
      }
    }
    this.queues.consume(this.queues.results, receive, { concurrency: 8, maxStalledCount: Number.MAX_SAFE_INTEGER })
    const showing = setInterval(() => (this.listener === undefined ? clearInterval(showing) : this.show()), TICK_MS)
    void (async () => {
      for (; this.listener !== undefined; await sleep(TICK_MS)) await this.tick().catch(this.redis.report)
    })()
  }

  add(id: string, batch: TrialBatch, isUrgent: boolean): void {
    this.batches.set(id, batch)
    this.queues.trials.add('trials', batch, { jobId: id, lifo: isUrgent }).catch(this.redis.report)
  }

  close(): void {
    this.listener = undefined
    this.withdrawn ??= Promise.all([this.queues.withdraw(), this.queues.stopConsuming()])
      // Workers may write until they see that the campaign is over.
      .then(() => sleep(this.workers.size === 0 ? 0 : 1.5 * LOOK_EVERY_MS))
      .catch(this.redis.report)
  }

  async remove(): Promise<void> {
    this.close()
    await this.withdrawn
    await this.queues.remove()
  }

  private receive(message: FleetMessage): void {
    if (message.kind === 'shrinking') return this.listener?.onShrinking(message.job, message.executions)
    if (message.kind === 'results') {
      this.batches.delete(message.job)
      return this.listener?.onResults(message.job, message.summaries, message.wallMs)
    }
    const { worker, threads, refusal } = message
    const before = this.workers.get(worker)?.threads
    this.workers.set(worker, { ...message, seenAt: this.ticks })
    if (refusal !== undefined && !this.refusals.has(refusal)) {
      this.refusals.add(refusal)
      this.hooks.warn(`worker ${worker} takes no trials: ${refusal}`)
    }
    if (threads !== before) this.show()
  }

  /** Counts the workers, and tells the progress line and the executor. */
  private show(): void {
    const all = [...this.workers.values()]
    const working = all.filter(({ threads }) => threads > 0).length
    const refusing = all.filter(({ refusal }) => refusal !== undefined).length
    this.threads = all.reduce((sum, { threads }) => sum + threads, 0)
    const workers = working === 0 ? 'no worker' : `${count(working, 'worker')} with ${count(this.threads, 'thread')}`
    if (this.listener === undefined) return
    this.hooks.onWorkers(
      this.redis.isConnected ? `${workers}${refusing === 0 ? '' : ` (${refusing} refusing)`}` : 'waiting for Redis',
    )
    this.listener.onTick()
  }

  private async tick(): Promise<void> {
    const error = await this.hooks.save()
    if (error !== undefined) return this.listener?.onError(error)
    if (this.listener === undefined) return
    await this.queues.announce({ ...this.campaign, beat: ++this.ticks })
    for (const [name, { seenAt }] of this.workers)
      if (this.ticks - seenAt > WORKER_TIMEOUT_TICKS) this.workers.delete(name)
    this.ticksWithoutWorker = this.threads === 0 ? this.ticksWithoutWorker + 1 : 0
    if (this.ticksWithoutWorker === NO_WORKER_AFTER_TICKS)
      this.hooks.warn(`no worker takes this campaign; it waits for \`trial worker --redis ${this.redis.shown}\``)
    if (this.ticks % RECONCILE_EVERY_TICKS === 0) await this.reconcile()
  }

  private async reconcile(): Promise<void> {
    const { trials, results } = this.queues
    const expected = [...this.batches.keys()]
    // In this order: a worker adds its results, under the id of their job, before the job is removed.
    const present = new Set(await trials.getRanges(['wait', 'active', 'failed'], 0, -1))
    for (const id of await results.getRanges(['wait', 'active'], 0, -1)) present.add(id)
    for (const id of expected.reverse()) {
      const batch = this.batches.get(id)
      if (batch !== undefined && !present.has(id) && this.listener !== undefined) this.add(id, batch, true)
    }
    for (const job of await trials.getFailed()) {
      const reason = job.failedReason === STALLED ? 'its workers died again and again' : String(job.failedReason)
      this.batches.delete(job.id!)
      this.listener?.onFailed(job.id!, reason)
      await job.remove()
    }
    // A worker that took this starter for dead may itself have died while it removed the queues.
    for (const queue of [trials, results]) if (await queue.isPaused()) await queue.resume()
  }
}
