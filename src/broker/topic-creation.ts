/**
 * Creates topics that a request needs and that are missing (AutoTopicCreationManager): the coordinators' internal
 * topics, and the topics of Metadata requests. Sends at most one CreateTopics request per topic at a time. The client
 * gets a retriable error meanwhile.
 */
import type { ServerConfig } from '../config/cluster.ts'
import type { ControllerChannel } from '../controller/controller-channel.ts'
import { encodeEnvelope } from '../controller/envelope.ts'
import { GROUP_TOPIC, SHARE_GROUP_TOPIC, TRANSACTION_TOPIC } from '../coordinator/internal-topics.ts'
import { shareSettings } from '../config/share.ts'
import { ApiKey, apiVersions } from '../protocol/api-keys.ts'

interface TopicShape {
  readonly numPartitions: number
  readonly replicationFactor: number
  readonly configs: Readonly<Record<string, string>>
}

const REQUEST_TIMEOUT_MS = 30_000

/** In a request: the controller uses `num.partitions` or `default.replication.factor`. */
const DEFAULT_COUNT = -1

export class TopicCreation {
  private readonly server: ServerConfig
  private readonly channel: Pick<ControllerChannel, 'send'>
  private readonly inFlight = new Set<string>()

  constructor(server: ServerConfig, channel: Pick<ControllerChannel, 'send'>) {
    this.server = server
    this.channel = channel
  }

  /** Creates an internal topic. */
  create(topic: string): void {
    const names = this.begin([topic])
    if (names.length > 0) this.end(names, this.channel.send(ApiKey.CreateTopics, this.requestFor(names)))
  }

  /** Creates topics that a client has asked for. The envelope names the client, so the client's quota applies. */
  createFor(clientId: string | null, topics: readonly string[]): void {
    const names = this.begin(topics)
    if (names.length === 0) return
    const envelope = encodeEnvelope(
      {
        apiKey: ApiKey.CreateTopics,
        apiVersion: apiVersions(ApiKey.CreateTopics).max,
        correlationId: 0,
        clientId,
        body: this.requestFor(names),
      },
      this.server.exactResponses,
    )
    this.end(names, this.channel.send(ApiKey.Envelope, envelope))
  }

  /** Returns the topics that no other request is creating. */
  private begin(topics: readonly string[]): string[] {
    const names = topics.filter(topic => !this.inFlight.has(topic))
    for (const name of names) this.inFlight.add(name)
    return names
  }

  private end(names: readonly string[], reply: ReturnType<ControllerChannel['send']>): void {
    reply.onSettled(() => names.forEach(name => this.inFlight.delete(name)))
  }

  private requestFor(names: readonly string[]): object {
    const topics = names.map(name => {
      const { numPartitions, replicationFactor, configs } = shapeOf(name, this.server)
      return {
        name,
        numPartitions,
        replicationFactor,
        configs: Object.entries(configs).map(([key, value]) => ({ name: key, value })),
      }
    })
    return { timeoutMs: REQUEST_TIMEOUT_MS, topics }
  }
}

/**
 * The settings of the internal topics (GroupCoordinatorService#groupMetadataTopicConfigs,
 * TransactionStateManager#transactionTopicConfigs, ShareCoordinatorService#shareGroupStateTopicConfigs).
 */
function shapeOf(topic: string, server: ServerConfig): TopicShape {
  switch (topic) {
    case GROUP_TOPIC:
      return {
        numPartitions: server.offsetsTopicNumPartitions,
        replicationFactor: server.offsetsTopicReplicationFactor,
        configs: {
          'cleanup.policy': 'compact',
          'compression.type': 'producer',
          'segment.bytes': String(server.offsetsTopicSegmentBytes),
        },
      }
    case TRANSACTION_TOPIC:
      return {
        numPartitions: server.transactionStateLogNumPartitions,
        replicationFactor: server.transactionStateLogReplicationFactor,
        configs: {
          'unclean.leader.election.enable': 'false',
          'compression.type': 'uncompressed',
          'cleanup.policy': 'compact',
          'min.insync.replicas': String(server.transactionStateLogMinIsr),
          'segment.bytes': String(server.transactionStateLogSegmentBytes),
        },
      }
    case SHARE_GROUP_TOPIC: {
      const share = shareSettings(server)
      return {
        numPartitions: share.shareCoordinatorStateTopicNumPartitions,
        replicationFactor: share.shareCoordinatorStateTopicReplicationFactor,
        configs: {
          'cleanup.policy': 'delete',
          'retention.ms': '-1',
          'compression.type': 'uncompressed',
          'min.insync.replicas': String(share.shareCoordinatorStateTopicMinIsr),
          'segment.bytes': String(share.shareCoordinatorStateTopicSegmentBytes),
        },
      }
    }
    default:
      return { numPartitions: DEFAULT_COUNT, replicationFactor: DEFAULT_COUNT, configs: {} }
  }
}
