/**
 * Creates topics that a request needs and that are missing (AutoTopicCreationManager): the coordinators' internal
 * topics, and the topics of Metadata requests. The client gets a retriable error meanwhile.
 */
import type { Future } from '../../base/task.ts'
import type { ServerConfig } from '../../config/cluster.ts'
import { GROUP_TOPIC, SHARE_GROUP_TOPIC, TRANSACTION_TOPIC } from '../coordinator/internal-topics.ts'
import { shareSettings } from '../../config/share.ts'

export interface TopicShape {
  readonly numPartitions: number
  readonly replicationFactor: number
  readonly configs: Readonly<Record<string, string>>
}

/** In a request: the controller uses `num.partitions` or `default.replication.factor`. */
const DEFAULT_COUNT = -1

/** What Metadata says of the topics that its request has tried to create, by name. Others are unknown. */
export type CreationErrors = ReadonlyMap<string, number>

export interface TopicCreation {
  /** Creates an internal topic. */
  create(topic: string): void
  /** Creates topics that a client has asked for. Returns undefined if the response does not wait for that. */
  createFor(clientId: string | null, topics: readonly string[]): Future<CreationErrors> | undefined
}

/**
 * The settings of the internal topics (GroupCoordinatorService#groupMetadataTopicConfigs,
 * TransactionStateManager#transactionTopicConfigs, ShareCoordinatorService#shareGroupStateTopicConfigs).
 */
export function shapeOf(topic: string, server: ServerConfig): TopicShape {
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
