/**
 * Reports what a real server does between one start and its exit, so that faults can find their targets and triggers,
 * and the HTML report can show logs and leaders. Kafka is not instrumented: everything is read from its files and from
 * the frames that pass through its relay. The files are read before each frame is forwarded, so an append is reported
 * before the response that acknowledges it.
 */
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Frame } from '../../../simulator/api/network.ts'
import type { Observation, ObservationKind } from '../../../simulator/api/observation.ts'
import type { Replica } from '../../../simulator/api/observations/replica.ts'
import { ApiKey, type ResponseOf } from '../../../kafka/protocol/api-keys.ts'
import { isRequest } from '../../../kafka/protocol/frame-bytes.ts'
import { MetadataCopy } from './metadata-copy.ts'
import { ReplicaObserver } from './replica-observer.ts'

const METADATA_LOG = '__cluster_metadata-0'
const PARTITION_FOLDER = /^(.+)-(\d+)$/

/** The events that can trigger a fault on real servers. The simulated machines and network report the last six. */
export const VISIBLE_KINDS: ReadonlySet<ObservationKind> = new Set([
  'broker-registered',
  'broker-fenced',
  'broker-unfenced',
  'controller-active',
  'topic-deleted',
  'partition-registered',
  'leader-elected',
  'became-leader',
  'became-follower',
  'isr-proposed',
  'isr-committed',
  'high-watermark',
  'log-append',
  'log-truncate',
  'transaction-opened',
  'marker-written',
  'process-started',
  'process-stopped',
  'request-sent',
  'message-held',
  'held-message-delivered',
  'fault',
] as const)

export interface ObservedServer {
  readonly nodeId: number
  readonly logDir: string
  /** The highest end offset that any copy of the metadata log has reached. All servers share this object. */
  readonly metadata: { endOffset: number }
  readonly observe: (event: Observation) => void
}

type NamedTopic = { readonly topicId: string; readonly topic?: string; readonly name?: string }

export class ServerObserver {
  private readonly server: ObservedServer
  private readonly metadata: MetadataCopy
  /** The replicas, keyed by the name of their folder. */
  private readonly replicas = new Map<string, ReplicaObserver>()
  /** A broker leads or follows only after it has read its own registration, which is at this offset or later. */
  private readonly startedAt: number

  /** Call it before the JVM starts. */
  constructor(server: ObservedServer) {
    const { nodeId, logDir, observe } = server
    this.server = server
    this.startedAt = server.metadata.endOffset
    this.metadata = new MetadataCopy(nodeId, join(logDir, METADATA_LOG), observe)
    const isClean = existsSync(join(logDir, '.kafka_cleanshutdown'))
    for (const name of readdirSync(logDir)) {
      const replica = storedReplica(logDir, name)
      if (replica !== undefined) this.observerOf(replica).load(isClean)
    }
  }

  scan(): void {
    if (this.metadata.scan()) this.followMetadata()
    for (const replica of this.replicas.values()) replica.scan()
  }

  /** The server has sent this request to another server. */
  requested(request: Frame): void {
    if (!isRequest(request, ApiKey.AlterPartition)) return
    for (const topic of request.body.topics)
      for (const { partitionIndex, leaderEpoch, newIsr, newIsrWithEpochs } of topic.partitions) {
        const isr = [...newIsr, ...newIsrWithEpochs.map(({ brokerId }) => brokerId)]
        this.find(topic, partitionIndex)?.proposed(leaderEpoch, isr)
      }
  }

  responded(request: Frame, response: Frame): void {
    for (const [replica, offset] of this.watermarksIn(response)) replica.sentWatermark(offset)
    if (!isRequest(request, ApiKey.Produce) || request.body.acks !== -1 || response.apiKey !== ApiKey.Produce) return
    for (const topic of (response.body as ResponseOf<typeof ApiKey.Produce>).responses)
      for (const { index, errorCode, baseOffset } of topic.partitionResponses)
        if (errorCode === 0) this.find(topic, index)?.acknowledged(baseOffset)
  }

  /** The server has got this response from another server. */
  received(response: Frame): void {
    for (const [replica, offset] of this.watermarksIn(response)) replica.receivedWatermark(offset)
  }

  private *watermarksIn({ apiKey, body }: Frame): Generator<readonly [ReplicaObserver, number]> {
    if (apiKey !== ApiKey.Fetch) return
    for (const topic of (body as ResponseOf<typeof ApiKey.Fetch>).responses)
      for (const { partitionIndex, errorCode, highWatermark } of topic.partitions) {
        const replica = this.find(topic, partitionIndex)
        if (replica !== undefined && errorCode === 0) yield [replica, highWatermark]
      }
  }

  private find({ topicId, topic, name = topic }: NamedTopic, partition: number): ReplicaObserver | undefined {
    for (const one of this.replicas.values())
      if (one.replica.partition === partition && (one.replica.topicId === topicId || one.replica.topic === name))
        return one
    return undefined
  }

  private followMetadata(): void {
    const { metadata, server } = this
    server.metadata.endOffset = Math.max(server.metadata.endOffset, metadata.endOffset)
    if (metadata.registeredAt < this.startedAt) return
    // Earlier appends are reported first, because they happened in the replica's previous role.
    for (const replica of this.replicas.values()) replica.scan()
    for (const [name, { replica }] of this.replicas) {
      const known = metadata.partitions.get(`${replica.topicId}-${replica.partition}`)
      if (known?.image.replicas.includes(server.nodeId) === true) continue
      this.replicas.delete(name)
      server.observe({ kind: 'log-deleted', ...replica })
    }
    for (const { replica, image } of metadata.partitions.values())
      if (image.replicas.includes(server.nodeId)) this.observerOf(replica).assign(image)
  }

  private observerOf(replica: Replica): ReplicaObserver {
    const { nodeId: brokerId, logDir, observe } = this.server
    const name = `${replica.topic}-${replica.partition}`
    if (!this.replicas.has(name))
      this.replicas.set(name, new ReplicaObserver({ replica, folder: join(logDir, name), brokerId, observe }))
    return this.replicas.get(name)!
  }
}

function storedReplica(logDir: string, name: string): Replica | undefined {
  const [, topic, partition] = PARTITION_FOLDER.exec(name) ?? []
  const file = join(logDir, name, 'partition.metadata')
  if (topic === undefined || name === METADATA_LOG || !existsSync(file)) return undefined
  const topicId = /topic_id: (\S+)/.exec(readFileSync(file, 'utf8'))?.[1]
  return topicId === undefined ? undefined : { topicId, topic, partition: Number(partition) }
}
