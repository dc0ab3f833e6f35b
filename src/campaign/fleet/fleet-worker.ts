/** `trial worker`: joins every campaign on a Redis that has its fingerprint, and runs its jobs until it is stopped. */
import { randomBytes } from 'node:crypto'
import { setMaxListeners } from 'node:events'
import { hostname } from 'node:os'
import { setTimeout as sleep } from 'node:timers/promises'
import type { Job, Worker } from 'bullmq'
import {
  type Announcement,
  announcements,
  campaignIdOf,
  CampaignQueues,
  HEARTBEAT_EVERY_MS,
  LOOK_EVERY_MS,
} from './campaign-queues.ts'
import { differenceOf, type Fingerprint, hashOf, storedFingerprint } from './fingerprint.ts'
import { type FleetMessage, readBatch } from './messages.ts'
import { pack } from './packing.ts'
import type { RedisConnection } from './redis.ts'
import type { BatchRunner } from './trial-processes.ts'

/** A starter that is silent for two minutes is dead, and its queues are removed. One that was only slow refills them. */
const MAX_SILENT_LOOKS = 120_000 / LOOK_EVERY_MS
/** A job that has lost more workers than this fails, and the starter tries each of its trials alone. */
const MAX_STALLS = 2
const SHRINKING_EVERY_MS = 1_000
const LEAVE_WITHIN_MS = 5_000

export interface FleetWorker {
  readonly redis: RedisConnection
  readonly runner: BatchRunner
  readonly fingerprint: Fingerprint
  /** Why the worker must take no new campaign, such as files that have changed since it loaded them. */
  readonly staleness: () => string | undefined
  readonly note: (sentence: string) => void
  readonly warn: (sentence: string) => void
}

export async function runWorker(worker: FleetWorker, signal: AbortSignal): Promise<void> {
  const { redis, runner } = worker
  // Containers of one machine may share the host name and the process id.
  const name = `${hostname()}/${process.pid}/${randomBytes(2).toString('hex')}`
  const joined = new Map<string, Membership>()
  const look = async (): Promise<void> => {
    const running = new Map((await announcements(redis)).map(campaign => [campaign.name, campaign]))
    for (const [key, membership] of joined) {
      if (membership.goesOn(running.get(key))) continue
      joined.delete(key)
      running.delete(key)
      await membership.end()
    }
    for (const [key, campaign] of running) {
      if (joined.has(key)) continue
      const refusal = await refusalOf(worker, campaign)
      if (!signal.aborted) joined.set(key, new Membership(worker, name, campaign, refusal))
    }
  }
  const stopped = new Promise(resolve => signal.addEventListener('abort', resolve))
  void (async () => {
    for (; !signal.aborted; await sleep(LOOK_EVERY_MS)) await look().catch(redis.report)
  })()
  if (!signal.aborted) await stopped
  await redis.within(LEAVE_WITHIN_MS, Promise.all([...joined.values()].map(membership => membership.leave())))
  runner.close()
}

async function refusalOf(worker: FleetWorker, campaign: Announcement): Promise<string | undefined> {
  if (campaign.fingerprint === hashOf(worker.fingerprint)) return worker.staleness()
  const theirs = await storedFingerprint(worker.redis, campaignIdOf(campaign.name))
  const difference = theirs && differenceOf(theirs, worker.fingerprint, 'the worker')
  return worker.staleness() ?? difference ?? 'the worker has another build or other code'
}

/** The part of a worker in one campaign. */
class Membership {
  private readonly worker: FleetWorker
  private readonly name: string
  private readonly title: string
  private readonly refusal: string | undefined
  private readonly queues: CampaignQueues
  private readonly consumer: Worker | undefined
  private readonly stop = new AbortController()
  private readonly heartbeat: NodeJS.Timeout
  private isLeaving = false
  private beat: number
  private silentLooks = 0

  constructor(worker: FleetWorker, name: string, campaign: Announcement, refusal: string | undefined) {
    const { redis, runner } = worker
    this.worker = worker
    this.name = name
    this.title = `campaign ${campaignIdOf(campaign.name)} (base seed ${campaign.baseSeed})`
    this.refusal = refusal
    this.beat = campaign.beat
    this.queues = new CampaignQueues(redis, campaign.name)
    setMaxListeners(0, this.stop.signal)
    if (refusal === undefined) {
      worker.note(`joined ${this.title}`)
      const options = { concurrency: runner.threads, maxStalledCount: MAX_STALLS }
      this.consumer = this.queues.consume(this.queues.trials, (job, token) => this.process(job, token), options)
    } else worker.warn(`taking no trials of ${this.title}: ${refusal}`)
    const greet = (): void => void this.greet(refusal === undefined ? runner.threads : 0).catch(redis.report)
    this.heartbeat = setInterval(() => redis.isConnected && greet(), HEARTBEAT_EVERY_MS)
    greet()
  }

  /** False when the campaign has ended, or its starter is dead. */
  goesOn(campaign: Announcement | undefined): boolean {
    if (campaign === undefined) return false
    this.silentLooks = campaign.beat === this.beat ? this.silentLooks + 1 : 0
    this.beat = campaign.beat
    return this.silentLooks < MAX_SILENT_LOOKS
  }

  async end(): Promise<void> {
    clearInterval(this.heartbeat)
    const closed = this.queues.stopConsuming()
    this.stop.abort()
    await closed
    await this.queues.remove()
    if (this.refusal === undefined) this.worker.note(`left ${this.title}`)
  }

  /** Hands the running jobs back to the queue, without counting that as a stall. */
  async leave(): Promise<void> {
    clearInterval(this.heartbeat)
    this.isLeaving = true
    const paused = this.consumer?.pause()
    this.stop.abort()
    await paused
    await this.greet(0)
    const goesOn = (await announcements(this.worker.redis)).some(({ name }) => name === this.queues.name)
    await (goesOn ? this.queues.stopConsuming() : this.queues.remove())
  }

  private greet(threads: number): Promise<unknown> {
    const { name: worker, refusal } = this
    const heartbeat: FleetMessage = {
      kind: 'heartbeat',
      worker,
      threads,
      ...(refusal === undefined ? {} : { refusal }),
    }
    return this.send(heartbeat, `heartbeat-${worker.replaceAll(':', '-')}-${threads}`)
  }

  /** BullMQ drops a job whose id it has, so messages do not pile up while the starter is away. */
  private send(message: FleetMessage, jobId: string): Promise<unknown> {
    return this.queues.results.add(message.kind, message, { jobId })
  }

  private async process(job: Job, token: string | undefined): Promise<void> {
    const { redis, runner, warn } = this.worker
    const { signal } = this.stop
    const id = job.id!
    let toldAt = 0
    const onShrinking = (executions: number): void => {
      if (Date.now() - toldAt < SHRINKING_EVERY_MS || !redis.isConnected || signal.aborted) return
      toldAt = Date.now()
      this.send({ kind: 'shrinking', job: id, executions }, `shrinking-${id}`).catch(redis.report)
    }
    let results: FleetMessage
    try {
      const summaries = await runner.run(readBatch(job.data), signal, onShrinking)
      const wallMs = summaries.reduce((sum, summary) => sum + summary.wallMs, 0)
      results = { kind: 'results', job: id, summaries: pack(summaries).toString('base64'), wallMs }
    } catch (error) {
      if (this.isLeaving) await job.moveToWait(token).catch(redis.report)
      if (signal.aborted) throw new redis.bullmq.WaitingError()
      warn(`cannot run job ${id} of ${this.title}: ${redis.describe(error)}`)
      throw new Error(`worker ${this.name} cannot run it: ${redis.describe(error)}`)
    }
    // If Redis refuses the results, the starter misses the job and adds it again.
    await this.send(results, id).catch(redis.report)
  }
}
