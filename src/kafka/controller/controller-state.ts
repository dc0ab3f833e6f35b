/**
 * The replicated state of a controller: the metadata image, and the offset of each broker's registration record. A
 * broker must have read that record before it is unfenced. Only `apply` changes this state.
 */
import type { ServerConfig } from '../../config/cluster.ts'
import { effectiveTopicConfig } from '../metadata/effective-config.ts'
import { MetadataDelta } from '../metadata/metadata-delta.ts'
import { MetadataImage } from '../metadata/metadata-image.ts'
import type { MetadataBatch, MetadataSnapshot, PartitionImage, TopicImage } from '../metadata/metadata-image.ts'
import { ELR_FEATURE } from '../metadata/features.ts'

/** A partition with its topic and index. */
export interface LocatedPartition {
  readonly topic: TopicImage
  readonly index: number
  readonly partition: PartitionImage
}

export class ControllerState {
  readonly image: MetadataImage
  /** Offset of the latest RegisterBrokerRecord, by broker id. */
  readonly registrationOffsets: Map<number, number>

  constructor(image = new MetadataImage(), registrationOffsets = new Map<number, number>()) {
    this.image = image
    this.registrationOffsets = registrationOffsets
  }

  /**
   * Restores the state of a snapshot. As in Kafka, the snapshot's last record counts as the registration of each broker
   * (ClusterControlManager#replay).
   */
  static ofSnapshot(snapshot: MetadataSnapshot): ControllerState {
    const state = new ControllerState(MetadataImage.ofSnapshot(snapshot))
    for (const brokerId of state.image.brokers.keys()) state.registrationOffsets.set(brokerId, snapshot.endOffset - 1)
    return state
  }

  clone(): ControllerState {
    return new ControllerState(this.image.clone(), new Map(this.registrationOffsets))
  }

  apply(batch: MetadataBatch): MetadataDelta {
    let offset = batch.baseOffset
    for (const record of batch.records) {
      if (record.type === 'RegisterBrokerRecord') this.registrationOffsets.set(record.data.brokerId, offset)
      else if (record.type === 'UnregisterBrokerRecord') this.registrationOffsets.delete(record.data.brokerId)
      offset++
    }
    const delta = new MetadataDelta()
    delta.addBatch(this.image, batch)
    return delta
  }

  get elrEnabled(): boolean {
    return (this.image.features.get(ELR_FEATURE) ?? 0) > 0
  }

  /** min.insync.replicas, limited to the replication factor (ReplicationControlManager#getTopicEffectiveMinIsr). */
  minIsr(server: ServerConfig, topic: TopicImage): number {
    const replicationFactor = topic.partitions.get(0)?.replicas.length ?? 1
    return Math.min(effectiveTopicConfig(this.image, server, topic.name).minInsyncReplicas, replicationFactor)
  }

  hasLeaderships(brokerId: number): boolean {
    for (const { partition } of this.partitions()) if (partition.leader === brokerId) return true
    return false
  }

  /** All partitions, topic by topic, in order of creation. */
  *partitions(): Generator<LocatedPartition> {
    for (const topic of this.image.topics.values()) {
      for (const [index, partition] of topic.partitions) yield { topic, index, partition }
    }
  }
}
