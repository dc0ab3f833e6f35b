/** A partition on broker 1 of three brokers, with a real log. The test sends the controller's responses. */
import { resolveTopicConfig } from '../../../../src/config/topic.ts'
import { DEFAULT_SERVER_CONFIG } from '../../../../src/config/cluster.ts'
import type { DefectId } from '../../../../src/catalogue/defects.ts'
import type { KnownIssueId } from '../../../../src/catalogue/known-issues/known-issues.ts'
import type { IsrChange, IsrChangeReply } from '../../../../src/kafka/broker/replication/alter-partition-sender.ts'
import { maybeShrinkIsr } from '../../../../src/kafka/broker/replication/isr-changes.ts'
import { Partition } from '../../../../src/kafka/broker/replication/partition.ts'
import type { PartitionHost } from '../../../../src/kafka/broker/replication/partition-host.ts'
import { Purgatory } from '../../../../src/kafka/broker/purgatory.ts'
import { MetadataImage } from '../../../../src/kafka/metadata/metadata-image.ts'
import type { PartitionImage } from '../../../../src/kafka/metadata/metadata-image.ts'
import type { AlterPartitionResponsePartitionData } from '../../../../src/kafka/protocol/generated/types.ts'
import type { Log } from '../../../../src/kafka/storage/log.ts'
import { FakeEnv } from '../../storage/fake-env.ts'
import { TOPIC_ID, batch, openLog } from '../../storage/log-fixture.ts'

export const LAG_MS = 30_000
const BROKER_EPOCH = 10

export function brokerEpochOf(id: number): number {
  return BROKER_EPOCH + id
}

export class Fixture {
  readonly env: FakeEnv
  readonly image = new MetadataImage()
  readonly log: Log
  minIsr: number
  readonly partition: Partition
  readonly host: PartitionHost
  readonly submitted: { readonly change: IsrChange; readonly onReply: (reply: IsrChangeReply) => void }[] = []
  registration: PartitionImage = {
    replicas: [1, 2, 3],
    isr: [1, 2, 3],
    elr: [],
    lastKnownElr: [],
    removingReplicas: [],
    addingReplicas: [],
    leader: 1,
    leaderEpoch: 5,
    partitionEpoch: 7,
    leaderRecoveryState: 'RECOVERED',
    directories: [],
  }

  constructor(o: { defects?: readonly DefectId[]; fixes?: readonly KnownIssueId[]; minIsr?: number } = {}) {
    this.env = new FakeEnv(undefined, { defects: new Set(o.defects), fixes: new Set(o.fixes) })
    for (const id of [1, 2, 3]) this.setBroker(id, {})
    this.log = openLog(this.env)
    this.minIsr = o.minIsr ?? 1
    const config = resolveTopicConfig(DEFAULT_SERVER_CONFIG, new Map())
    this.host = {
      env: this.env,
      brokerId: 1,
      server: { ...DEFAULT_SERVER_CONFIG, replicaLagTimeMaxMs: LAG_MS },
      image: this.image,
      delayedProduce: new Purgatory(this.env),
      delayedFetch: new Purgatory(this.env),
      delayedDeleteRecords: new Purgatory(this.env),
      brokerEpoch: () => brokerEpochOf(1),
      topicConfig: () => ({ ...config, minInsyncReplicas: this.minIsr }),
      submitIsrChange: (change, onReply) => this.submitted.push({ change, onReply }),
    }
    this.partition = new Partition(this.host, { topic: 'orders', topicId: TOPIC_ID, partition: 0, log: this.log })
  }

  setBroker(id: number, o: { epoch?: number; fenced?: boolean; inControlledShutdown?: boolean; rack?: string }): void {
    this.image.brokers.set(id, {
      brokerId: id,
      brokerEpoch: o.epoch ?? brokerEpochOf(id),
      incarnationId: `i${id}`,
      host: `broker-${id}`,
      port: 9092,
      rack: o.rack ?? null,
      fenced: o.fenced ?? false,
      inControlledShutdown: o.inControlledShutdown ?? false,
      logDirs: [],
      cordonedLogDirs: null,
      features: [],
    })
  }

  /** `epochs[i]` is the leader epoch of the record at offset i. */
  fill(...epochs: readonly number[]): void {
    for (const epoch of epochs) this.log.appendAsLeader(batch(['x']), epoch, 'client')
  }

  lead(change: Partial<PartitionImage> = {}): void {
    this.registration = { ...this.registration, ...change }
    this.partition.makeLeader(this.registration)
  }

  append(count = 1): void {
    for (let i = 0; i < count; i++) this.partition.appendAsLeader(batch(['x']), 1)
  }

  /** Records a validated fetch of a follower at `offset`. */
  fetch(id: number, offset: number, brokerEpoch = brokerEpochOf(id), logStartOffset = 0): void {
    this.env.run(
      this.partition.recordFollowerFetch(this.partition.remoteReplica(id)!, {
        fetchOffset: offset,
        logStartOffset,
        timeMs: this.env.wallClock(),
        leaderEndOffset: this.log.logEndOffset,
        brokerEpoch,
      }),
    )
  }

  shrink(): void {
    this.env.run(maybeShrinkIsr(this.partition))
  }

  /** Sends the controller's response to the last proposal. */
  reply(change: Partial<AlterPartitionResponsePartitionData> = {}): void {
    const { change: asked, onReply } = this.submitted.at(-1)!
    onReply({
      ok: true,
      partition: {
        partitionIndex: 0,
        errorCode: 0,
        leaderId: 1,
        leaderEpoch: asked.leaderEpoch,
        isr: asked.isr.map(member => member.brokerId),
        leaderRecoveryState: 0,
        partitionEpoch: asked.partitionEpoch + 1,
        ...change,
      },
    })
  }

  refuse(errorCode: number): void {
    this.submitted.at(-1)!.onReply({ ok: false, errorCode })
  }

  get highWatermark(): number {
    return this.log.highWatermark
  }
}
