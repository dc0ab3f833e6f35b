/**
 * The changes made by a sequence of records or by a snapshot, as keys into the resulting image (Kafka: MetadataDelta).
 * As in Kafka, only the last state is visible when something changes several times.
 */
import type { MetadataRecord } from '../protocol/metadata-records.ts'
import { MetadataImage, resourceKey, TOPIC_RESOURCE } from './metadata-image.ts'
import type { MetadataBatch, MetadataSnapshot, TopicImage } from './metadata-image.ts'
import { withoutElr } from './partition-image.ts'

export class MetadataDelta {
  /** Changed or created partitions of topics that still exist, by topic id. */
  readonly changedTopics = new Map<string, Set<number>>()
  /** Ids of created topics that still exist. */
  readonly createdTopics = new Set<string>()
  /** Deleted topics in their last state, including topics that were also created in this delta. */
  readonly deletedTopics = new Map<string, TopicImage>()
  /** Ids of brokers that were registered, changed or unregistered. Unregistered brokers are absent from the image. */
  readonly changedBrokers = new Set<number>()
  /** Resource keys (`2-name` for a topic) with changed entries, and those of deleted topics. */
  readonly changedConfigs = new Set<string>()
  featuresChanged = false

  /** Applies `records` to `image` and returns the changes. */
  static applying(image: MetadataImage, records: readonly MetadataRecord[]): MetadataDelta {
    const delta = new MetadataDelta()
    for (const record of records) delta.add(image, record)
    return delta
  }

  /** Applies a batch to `image`, advances its offset and epoch, and adds the changes. */
  addBatch(image: MetadataImage, batch: MetadataBatch): void {
    for (const record of batch.records) this.add(image, record)
    image.offset = batch.lastOffset
    image.epoch = batch.epoch
  }

  /** Applies a record to `image` and adds its changes. */
  add(image: MetadataImage, record: MetadataRecord): void {
    switch (record.type) {
      case 'RemoveTopicRecord': {
        const topic = image.topics.get(record.data.topicId)
        if (topic !== undefined) {
          this.deletedTopics.set(topic.id, topic)
          this.changedTopics.delete(topic.id)
          this.createdTopics.delete(topic.id)
          this.changedConfigs.add(resourceKey(TOPIC_RESOURCE, topic.name))
        }
        break
      }
      case 'TopicRecord':
        this.createdTopics.add(record.data.topicId)
        this.changedTopics.set(record.data.topicId, new Set())
        break
      case 'PartitionRecord':
      case 'PartitionChangeRecord':
        this.partitionChanged(record.data.topicId, record.data.partitionId)
        break
      case 'ClearElrRecord':
        for (const topic of image.topicsOfClearElr(record.data.topicName)) {
          for (const [index, partition] of topic.partitions) {
            // `withoutElr` returns the same object for a partition that does not change.
            if (withoutElr(partition) !== partition) this.partitionChanged(topic.id, index)
          }
        }
        break
      case 'RegisterBrokerRecord':
      case 'BrokerRegistrationChangeRecord':
      case 'UnregisterBrokerRecord':
        this.changedBrokers.add(record.data.brokerId)
        break
      case 'FenceBrokerRecord':
      case 'UnfenceBrokerRecord':
        this.changedBrokers.add(record.data.id)
        break
      case 'ConfigRecord':
        this.changedConfigs.add(resourceKey(record.data.resourceType, record.data.resourceName))
        break
      case 'FeatureLevelRecord':
        this.featuresChanged = true
        break
    }
    image.apply(record)
  }

  /**
   * Replaces the state of `image` by a snapshot and adds the differences (Kafka: MetadataDelta#finishSnapshot finds the
   * deletions). Intermediate states are not visible, nor is anything that was created and deleted in between.
   */
  load(image: MetadataImage, snapshot: MetadataSnapshot): void {
    const next = MetadataImage.ofSnapshot(snapshot)
    for (const topic of image.topics.values()) {
      if (next.topics.has(topic.id)) continue
      this.deletedTopics.set(topic.id, topic)
      this.changedTopics.delete(topic.id)
      this.createdTopics.delete(topic.id)
    }
    for (const topic of next.topics.values()) {
      const before = image.topics.get(topic.id)
      if (before === undefined) {
        this.createdTopics.add(topic.id)
        if (!this.changedTopics.has(topic.id)) this.changedTopics.set(topic.id, new Set())
      }
      for (const [index, partition] of topic.partitions) {
        if (before?.partitions.get(index)?.partitionEpoch !== partition.partitionEpoch)
          this.partitionChanged(topic.id, index)
      }
    }
    for (const id of new Set([...image.brokers.keys(), ...next.brokers.keys()])) {
      const before = image.brokers.get(id)
      const after = next.brokers.get(id)
      if (
        before?.brokerEpoch !== after?.brokerEpoch ||
        before?.fenced !== after?.fenced ||
        before?.inControlledShutdown !== after?.inControlledShutdown
      )
        this.changedBrokers.add(id)
    }
    for (const key of new Set([...image.configs.keys(), ...next.configs.keys()]))
      if (!isSameMap(image.configs.get(key), next.configs.get(key))) this.changedConfigs.add(key)
    if (!isSameMap(image.features, next.features)) this.featuresChanged = true
    image.replaceBy(next)
  }

  private partitionChanged(topicId: string, partition: number): void {
    const partitions = this.changedTopics.get(topicId)
    if (partitions === undefined) this.changedTopics.set(topicId, new Set([partition]))
    else partitions.add(partition)
  }
}

function isSameMap<V>(a: ReadonlyMap<string, V> | undefined, b: ReadonlyMap<string, V> | undefined): boolean {
  if (a === undefined || b === undefined) return a === b
  return a.size === b.size && Array.from(a).every(([key, value]) => b.get(key) === value)
}
