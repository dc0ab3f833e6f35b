/**
 * The two BullMQ queues of a running campaign, and the list in which workers find them. Each starter of a campaign has
 * queues of its own, so nothing that a dead starter has left reaches its successor.
 */
import type { JobsOptions, Processor, Queue, Worker, WorkerOptions } from 'bullmq'
import * as z from 'zod/mini'
import { count, fits, text } from '../../base/schema.ts'
import { parsed } from './packing.ts'
import type { RedisConnection } from './redis.ts'

export const PREFIX = 'kafka-trial'
const RUNNING = `${PREFIX}:running`
/** Workers read the list this often. */
export const LOOK_EVERY_MS = 500
/** Workers tell each campaign this often that they are there. */
export const HEARTBEAT_EVERY_MS = 5_000

/**
 * The jobs of a dead worker run again after 15 to 20 s. Trials run in other processes than the one that renews the
 * locks, so a long trial does not lose its lock.
 */
const LOCKS = { lockDuration: 15_000, lockRenewTime: 5_000, stalledInterval: 2_500, runRetryDelay: 1_000 }
const REMOVED: JobsOptions = { removeOnComplete: true, stackTraceLimit: 0 }

export interface Announcement {
  /** The id of the campaign, a hyphen, and the incarnation of its starter. */
  readonly name: string
  readonly baseSeed: string
  /** `hashOf` the starter's fingerprint. */
  readonly fingerprint: string
  /** Rises every second while the starter lives. Clocks of machines may differ. */
  readonly beat: number
}

const announcementSchema = z.object({
  name: z.string('a name').check(z.regex(/^[0-9a-f]{12}-\d{1,9}$/)),
  baseSeed: text,
  fingerprint: text,
  beat: count,
})

export const campaignIdOf = (name: string): string => name.split('-')[0]!

export async function announcements({ client }: RedisConnection): Promise<Announcement[]> {
  return (await client.hvals(RUNNING))
    .map(parsed)
    .filter(one => fits(announcementSchema, one)) as unknown as Announcement[]
}

export class CampaignQueues {
  /** From the starter to the workers. */
  readonly trials: Queue
  /** From the workers to the starter. */
  readonly results: Queue
  readonly name: string
  private readonly redis: RedisConnection
  private readonly consumers: Worker[] = []

  constructor(redis: RedisConnection, name: string) {
    this.redis = redis
    this.name = name
    const open = (kind: string, defaultJobOptions: JobsOptions): Queue =>
      new redis.bullmq.Queue(`${name}-${kind}`, {
        connection: redis.client,
        prefix: PREFIX,
        defaultJobOptions,
        // Nobody reads the events.
        streams: { events: { maxLen: 10 } },
      }).on('error', redis.report)
    this.trials = open('trials', REMOVED)
    this.results = open('results', { ...REMOVED, removeOnFail: true })
  }

  consume(queue: Queue, process: Processor, options: Pick<WorkerOptions, 'concurrency' | 'maxStalledCount'>): Worker {
    const { bullmq, client, report } = this.redis
    const worker = new bullmq.Worker(queue.name, process, { connection: client, prefix: PREFIX, ...LOCKS, ...options })
    this.consumers.push(worker.on('error', report))
    return worker
  }

  async announce(announcement: Omit<Announcement, 'name'>): Promise<void> {
    await this.redis.client.hset(RUNNING, this.name, JSON.stringify({ name: this.name, ...announcement }))
  }

  async withdraw(): Promise<void> {
    await this.redis.client.hdel(RUNNING, this.name)
  }

  /** Takes no more jobs, and does not wait for those that run. */
  async stopConsuming(): Promise<void> {
    await Promise.all(this.consumers.splice(0).map(worker => worker.close(true)))
  }

  /** Removes all keys. Workers do this too when they leave, since they may have written after the starter's end. */
  async remove(): Promise<void> {
    await Promise.all([this.stopConsuming(), this.withdraw()])
    await Promise.all([this.trials, this.results].map(queue => obliterate(queue).finally(() => queue.close())))
  }
}

/** BullMQ first pauses the queue. If it is no longer paused after that, another process has just removed it. */
async function obliterate(queue: Queue): Promise<void> {
  await queue.obliterate({ force: true }).catch((error: Error) => {
    if (!error.message.includes('non-paused')) throw error
  })
}
