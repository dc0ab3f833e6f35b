/**
 * A broker's metadata in ZooKeeper mode, which only UpdateMetadata changes (Kafka: ZkMetadataCache). A request replaces
 * the live brokers and the controller, and is merged into the partitions without any comparison of epochs. The roles of
 * the broker's own replicas come from LeaderAndIsr, so the two can disagree.
 */
import type { ControllerLocator } from '../../../controller/controller-channel.ts'
import {
  type BrokerRegistration,
  MetadataImage,
  type PartitionImage,
  type TopicImage,
} from '../../../metadata/metadata-image.ts'
import { ZERO_UUID } from '../../../protocol/uuid.ts'
import type {
  UpdateMetadataRequest,
  UpdateMetadataRequestUpdateMetadataBroker,
  UpdateMetadataRequestUpdateMetadataPartitionState,
  UpdateMetadataRequestUpdateMetadataTopicState,
} from '../../../protocol/zookeeper/generated/types.ts'

/** The leader of a partition whose topic is being deleted (LeaderAndIsr#LeaderDuringDelete). */
const LEADER_DURING_DELETE = -2
const NONE: readonly never[] = Object.freeze([])

export interface ZkCachedPartition extends PartitionImage {
  readonly offlineReplicas: readonly number[]
}

export class ZkMetadataCache implements ControllerLocator {
  /** Its offset counts the changes, because responses are cached by it. */
  readonly image = new MetadataImage()
  readonly leaderAndEpoch = { leaderId: -1 }
  readonly knowsOnlyLiveBrokers = true

  get controllerId(): number {
    return this.leaderAndEpoch.leaderId
  }

  endpointOf(brokerId: number): BrokerRegistration | undefined {
    return this.image.brokers.get(brokerId)
  }

  /** Returns the topics that the request deletes, whether the cache had them or not. */
  update({ controllerId, liveBrokers, topicStates }: UpdateMetadataRequest): TopicImage[] {
    const { image } = this
    image.offset++
    this.leaderAndEpoch.leaderId = Math.max(controllerId, -1)
    image.brokers.clear()
    for (const broker of liveBrokers) image.brokers.set(broker.id, aliveBroker(broker))
    const deleted: TopicImage[] = []
    for (const state of topicStates) {
      const topic = this.merged(state)
      const cachedId = image.topicIds.get(topic.name)
      const isDeleted = topic.partitions.size === 0
      if (cachedId !== undefined && (isDeleted || cachedId !== topic.id)) image.topics.delete(cachedId)
      if (isDeleted) {
        image.topicIds.delete(topic.name)
        if (state.partitionStates.length > 0) deleted.push(topic)
      } else {
        image.topics.set(topic.id, topic)
        image.topicIds.set(topic.name, topic.id)
      }
    }
    return deleted
  }

  /** Kafka keeps partitions by the topic's name, so they stay when the name gets another id. */
  private merged({ topicName, topicId, partitionStates }: UpdateMetadataRequestUpdateMetadataTopicState): TopicImage {
    const cached = this.image.topicByName(topicName)
    const partitions = cached?.partitions ?? new Map<number, PartitionImage>()
    for (const state of partitionStates) {
      if (state.leader === LEADER_DURING_DELETE) partitions.delete(state.partitionIndex)
      else partitions.set(state.partitionIndex, cachedPartition(state))
    }
    return { id: topicId === ZERO_UUID ? (cached?.id ?? topicId) : topicId, name: topicName, partitions }
  }
}

/** UpdateMetadata has no broker epochs, and lists a broker in controlled shutdown like any other. */
function aliveBroker({ id, endpoints, rack }: UpdateMetadataRequestUpdateMetadataBroker): BrokerRegistration {
  return {
    brokerId: id,
    brokerEpoch: -1,
    incarnationId: ZERO_UUID,
    host: endpoints[0]?.host ?? '',
    port: endpoints[0]?.port ?? -1,
    rack,
    fenced: false,
    inControlledShutdown: false,
    logDirs: NONE,
    cordonedLogDirs: null,
    features: NONE,
  }
}

function cachedPartition(state: UpdateMetadataRequestUpdateMetadataPartitionState): ZkCachedPartition {
  return {
    replicas: state.replicas,
    isr: state.isr,
    elr: NONE,
    lastKnownElr: NONE,
    removingReplicas: NONE,
    addingReplicas: NONE,
    leader: state.leader,
    leaderEpoch: state.leaderEpoch,
    partitionEpoch: state.zkVersion,
    leaderRecoveryState: 'RECOVERED',
    directories: NONE,
    offlineReplicas: state.offlineReplicas,
  }
}
