/** What the monitors know of one partition: its replicas, its committed log, its leader and its registration. */
import type { ObservationOf } from '../../src/simulator/api/observation.ts'
import type { ObservedEvent } from '../contract.ts'
import { CommittedLog, ShadowLog } from './shadow-log.ts'

/** What was observed at a time, as a step of findings. */
export interface ObservedStep {
  readonly time: number
  readonly text: string
  /** The observed event; undefined for what the checks at the end of the trial find, which belongs to no event. */
  readonly observed: ObservedEvent | undefined
}

/** A move of the high watermark. Builds its text only for a finding, because the high watermark moves all the time. */
export class Commit implements ObservedStep {
  readonly time: number
  private readonly node: string
  private readonly event: ObservationOf<'high-watermark'>

  constructor(time: number, node: string, event: ObservationOf<'high-watermark'>) {
    this.time = time
    this.node = node
    this.event = event
  }

  get observed(): ObservedEvent {
    return { kind: this.event.kind, host: this.node }
  }

  get text(): string {
    const { leaderEpoch, topic, partition, offset } = this.event
    return `${this.node}, leader of epoch ${leaderEpoch}, moves the high watermark of ${topic}-${partition} to ${offset}.`
  }
}

export interface ShadowProducerBatch {
  readonly epoch: number
  readonly lastOffset: number
}

export class ReplicaShadow {
  readonly node: string
  readonly log = new ShadowLog()
  /** By producer: its last batch. */
  readonly producers = new Map<number, ShadowProducerBatch>()
  /** By producer: the end of the log when the replica last dropped its state, after expiry or retention. */
  private readonly forgottenAt = new Map<number, number>()
  /** The last event in which the replica may have lost records: a truncation or a restart. */
  lastLoss: ObservedStep | undefined = undefined

  constructor(node: string) {
    this.node = node
  }

  followProducers(): void {
    this.producers.clear()
    const { batches } = this.log
    for (let i = 0; i < batches.count; i++)
      this.followProducer(batches.producerId[i]!, batches.producerEpoch[i]!, batches.last[i]!)
    // Batches that replace lost ones are written after the state was dropped.
    for (const [producerId, offset] of this.forgottenAt)
      this.forgottenAt.set(producerId, Math.min(offset, this.log.end))
  }

  followProducer(producerId: number, epoch: number, lastOffset: number): void {
    if (producerId >= 0) this.producers.set(producerId, { epoch, lastOffset })
  }

  forgetProducer(producerId: number): void {
    this.forgottenAt.set(producerId, this.log.end)
  }

  /** True if the replica has dropped the state of the producer after it appended `offset`. */
  hasForgottenSince(producerId: number, offset: number): boolean {
    return offset < (this.forgottenAt.get(producerId) ?? -1)
  }
}

export interface Registration {
  readonly leader: number
  readonly leaderEpoch: number
  readonly partitionEpoch: number
  readonly replicas: readonly number[]
  readonly isr: readonly number[]
  readonly elr: readonly number[]
  readonly metadataOffset: number
  /** When it was observed: on the controller, or on the leader of the ZooKeeper ensemble. */
  readonly time: number
  readonly observed: ObservedEvent
}

export class PartitionShadow {
  readonly topic: string
  readonly topicId: string
  readonly partition: number
  readonly replicas = new Map<string, ReplicaShadow>()
  readonly committed = new CommittedLog()
  /** The last move of the high watermark that committed further records. */
  committedBy: ObservedStep | undefined = undefined
  /** The largest leader epoch in which a broker has led, and that broker. */
  leaderEpoch = -1
  leader: string | undefined = undefined
  registration: Registration | undefined = undefined
  /** The largest partition epoch that a broker has acted upon, and which is therefore committed. */
  confirmedEpoch = -1

  constructor(topic: string, topicId: string, partition: number) {
    this.topic = topic
    this.topicId = topicId
    this.partition = partition
  }

  get key(): string {
    return `${this.topic}-${this.partition}`
  }

  replica(node: string): ReplicaShadow {
    let replica = this.replicas.get(node)
    if (replica === undefined) {
      replica = new ReplicaShadow(node)
      this.replicas.set(node, replica)
    }
    return replica
  }

  /**
   * After a finding or an unclean election: records at or above `offset` no longer count as committed, and replicas are
   * compared again from there.
   */
  rebase(offset: number): void {
    this.committed.rebase(offset)
    for (const { log } of this.replicas.values())
      if (log.verified > this.committed.end) log.verified = this.committed.end
  }
}
