/**
 * Reports to the controller in which log directory each replica is stored (KIP-858; Kafka: AssignmentsManager). Waiting
 * assignments are batched, with one AssignReplicasToDirs request in flight at a time. Rejected and failed assignments
 * are sent again, unless the replica has left this broker.
 */
import { unit } from '../../../../base/random.ts'
import type { Task } from '../../../../base/task.ts'
import { msToUs } from '../../../../base/time.ts'
import type { Millis } from '../../../../base/time.ts'
import { partitionName } from '../../../../base/names/partition-name.ts'
import type { ControllerChannel } from '../../../controller/controller-channel.ts'
import type { Env, Timer } from '../../../../simulator/api/env.ts'
import { limit } from '../../../../simulator/api/limit.ts'
import type { MetadataImage } from '../../../metadata/metadata-image.ts'
import { ApiKey } from '../../../protocol/api-keys.ts'
import { ErrorCode } from '../../../protocol/errors.ts'

/**
 * Delay after a failed request, like Kafka's ExponentialBackoff(100, 2, 10000, 0.02). Without failures,
 * FIRST_BACKOFF_MS is the time for which assignments are collected before a request.
 */
const FIRST_BACKOFF_MS = 100
const LONGEST_BACKOFF_MS = 10_000
const BACKOFF_JITTER = 0.02
const MAX_ASSIGNMENTS_PER_REQUEST = 2_250

interface Assignment {
  readonly topicId: string
  readonly partition: number
  readonly directoryId: string
  readonly onAccepted: (() => void) | undefined
}

export class DirectoryAssignments {
  private readonly env: Env
  private readonly brokerId: number
  private readonly brokerEpoch: () => number
  private readonly image: MetadataImage
  private readonly channel: Pick<ControllerChannel, 'send'>
  /** By partition. A later assignment replaces an earlier assignment that was not sent yet. */
  private readonly ready = new Map<string, Assignment>()
  private isInFlight = false
  private failures = 0
  /** Number of drawn delays: each gets its own draw. */
  private attempts = 0
  private next: Timer | undefined = undefined
  /** Time of the next request; Infinity: none is scheduled. */
  private due = Infinity

  constructor(
    env: Env,
    o: { brokerId: number; brokerEpoch: () => number; image: MetadataImage; channel: Pick<ControllerChannel, 'send'> },
  ) {
    this.env = env
    this.brokerId = o.brokerId
    this.brokerEpoch = o.brokerEpoch
    this.image = o.image
    this.channel = o.channel
  }

  /** `onAccepted`: called when the controller has stored the assignment. */
  assign(topicId: string, partition: number, directoryId: string, onAccepted?: () => void): void {
    this.ready.set(partitionName(topicId, partition), { topicId, partition, directoryId, onAccepted })
    this.schedule()
  }

  private get maxAssignments(): number {
    return limit(this.env, MAX_ASSIGNMENTS_PER_REQUEST, 1)
  }

  /**
   * Schedules the next request. May move it to an earlier time, never to a later time
   * (AssignmentsManagerDeadlineFunction).
   */
  private schedule(): void {
    const isFull = this.failures === 0 && !this.isInFlight && this.ready.size > this.maxAssignments
    const due = this.env.now() + (isFull ? 0 : msToUs(this.backoffMs()))
    if (due >= this.due) return
    this.due = due
    this.next?.cancel()
    this.next = this.env.timer(due - this.env.now(), () => {
      this.due = Infinity
      if (!this.isInFlight) this.sendAll()
    })
  }

  private backoffMs(): Millis {
    if (this.failures === 0) return FIRST_BACKOFF_MS
    let delayMs = FIRST_BACKOFF_MS
    for (let i = 0; i < this.failures && delayMs < LONGEST_BACKOFF_MS; i++) delayMs *= 2
    const jitter =
      1 + BACKOFF_JITTER * (2 * unit(this.env.draw('assignment-backoff', this.env.incarnation, this.attempts++)) - 1)
    return Math.min(delayMs, LONGEST_BACKOFF_MS) * jitter
  }

  private sendAll(): void {
    const sent: Assignment[] = []
    for (const [key, assignment] of this.ready) {
      if (sent.length === this.maxAssignments) break
      this.ready.delete(key)
      if (this.image.partition(assignment.topicId, assignment.partition)?.replicas.includes(this.brokerId) === true)
        sent.push(assignment)
    }
    if (sent.length === 0) return
    this.isInFlight = true
    this.env.spawn('assign-replicas-to-dirs', this.send(sent))
  }

  private *send(sent: readonly Assignment[]): Task<void> {
    const reply = yield* this.channel
      .send(ApiKey.AssignReplicasToDirs, {
        brokerId: this.brokerId,
        brokerEpoch: this.brokerEpoch(),
        directories: byDirectory(sent),
      })
      .wait()
    this.isInFlight = false
    const response = reply.ok ? reply.body : undefined
    const isAnswered = response?.errorCode === ErrorCode.NONE
    this.failures = isAnswered ? 0 : this.failures + 1
    const accepted = new Set<string>()
    for (const { topics } of isAnswered ? response.directories : []) {
      for (const { topicId, partitions } of topics) {
        for (const { partitionIndex, errorCode } of partitions)
          if (errorCode === ErrorCode.NONE) accepted.add(partitionName(topicId, partitionIndex))
      }
    }
    for (const assignment of sent) {
      const key = partitionName(assignment.topicId, assignment.partition)
      if (accepted.has(key)) assignment.onAccepted?.()
      else if (!this.ready.has(key)) this.ready.set(key, assignment)
    }
    if (this.ready.size > 0) this.schedule()
  }
}

function byDirectory(assignments: readonly Assignment[]): object[] {
  const directories = new Map<string, Map<string, { partitionIndex: number }[]>>()
  for (const { topicId, partition, directoryId } of assignments) {
    let topics = directories.get(directoryId)
    if (topics === undefined) directories.set(directoryId, (topics = new Map()))
    let partitions = topics.get(topicId)
    if (partitions === undefined) topics.set(topicId, (partitions = []))
    partitions.push({ partitionIndex: partition })
  }
  return [...directories].map(([id, topics]) => ({
    id,
    topics: [...topics].map(([topicId, partitions]) => ({ topicId, partitions })),
  }))
}
