/**
 * The cluster metadata up to some offset of the metadata log (Kafka: MetadataImage, and the controller's replay
 * methods, which use the same rules). Controllers and brokers share this class. Records change an image one by one, and
 * `replaceBy` as a whole.
 *
 * Registrations, PartitionImages and the configuration of a resource are replaced, never mutated. A reference to one of
 * them therefore keeps its old state, and `clone` copies only the maps around them. Topics and partitions iterate in
 * order of creation.
 *
 * Unlike Kafka, there are no persistent data structures with snapshots. Code that needs an older image keeps a clone.
 */
import { InvariantError, defined, invariant } from '../../base/assert.ts'
import { isOnlineDirectory } from '../protocol/directory-id.ts'
import type { MetadataRecord, MetadataRecordData } from '../protocol/metadata-records.ts'
import { type ClientQuotasImage, withQuotaRecord } from './client-quota-image.ts'
import { brokerFromRecord, mergeBroker } from './broker-registration.ts'
import type { BrokerRegistration } from './broker-registration.ts'
import { controllerFromRecord } from './controller-registration.ts'
import type { ControllerRegistration } from './controller-registration.ts'
import { type ScramCredentials, withCredential } from './scram-image.ts'
import { mergePartition, partitionFromRecord, withoutElr } from './partition-image.ts'
import type { PartitionImage } from './partition-image.ts'

export type { BrokerRegistration } from './broker-registration.ts'
export type { PartitionImage } from './partition-image.ts'

export interface TopicImage {
  readonly id: string
  readonly name: string
  readonly partitions: Map<number, PartitionImage>
}

/** Resource types of ConfigRecord and the config APIs. */
export const TOPIC_RESOURCE = 2
export const BROKER_RESOURCE = 4
export const BROKER_LOGGER_RESOURCE = 8
export const CLIENT_METRICS_RESOURCE = 16
export const GROUP_RESOURCE = 32
export const RESOURCE_TYPES: readonly number[] = [
  TOPIC_RESOURCE,
  BROKER_RESOURCE,
  BROKER_LOGGER_RESOURCE,
  CLIENT_METRICS_RESOURCE,
  GROUP_RESOURCE,
]

export function resourceKey(type: number, name: string): string {
  return `${type}-${name}`
}

/** A batch of the metadata log. The active controller also applies batches that are not committed yet. */
export interface MetadataBatch {
  readonly baseOffset: number
  readonly lastOffset: number
  readonly epoch: number
  readonly records: readonly MetadataRecord[]
}

/** The metadata before `endOffset`, as records that restore it. */
export interface MetadataSnapshot {
  readonly endOffset: number
  readonly epoch: number
  readonly records: readonly MetadataRecord[]
}

const NO_CONFIG: ReadonlyMap<string, string> = new Map()

export class MetadataImage {
  readonly brokers = new Map<number, BrokerRegistration>()
  readonly controllers = new Map<number, ControllerRegistration>()
  /** By topic id. */
  readonly topics = new Map<string, TopicImage>()
  /** Topic id by name. */
  readonly topicIds = new Map<string, string>()
  /** By `resourceKey`; the inner maps are replaced on change. */
  readonly configs = new Map<string, ReadonlyMap<string, string>>()
  /** By entity key. Replaced whenever a quota changes. */
  quotas: ClientQuotasImage = new Map()
  scramCredentials: ScramCredentials = new Map()
  /** Finalized feature levels. */
  readonly features = new Map<string, number>()
  nextProducerId = 0
  /** Offset and epoch of the last applied batch; -1 before the first. */
  offset = -1
  epoch = -1

  static ofSnapshot({ endOffset, epoch, records }: MetadataSnapshot): MetadataImage {
    const image = new MetadataImage()
    for (const record of records) image.apply(record)
    image.offset = endOffset - 1
    image.epoch = epoch
    return image
  }

  /** Takes over the state of `other`. */
  replaceBy(other: MetadataImage): void {
    refill(this.brokers, other.brokers)
    refill(this.controllers, other.controllers)
    refill(this.topics, other.topics)
    refill(this.topicIds, other.topicIds)
    refill(this.configs, other.configs)
    refill(this.features, other.features)
    this.quotas = other.quotas
    this.scramCredentials = other.scramCredentials
    this.nextProducerId = other.nextProducerId
    this.offset = other.offset
    this.epoch = other.epoch
  }

  topicByName(name: string): TopicImage | undefined {
    const id = this.topicIds.get(name)
    return id === undefined ? undefined : this.topics.get(id)
  }

  partition(topicId: string, partition: number): PartitionImage | undefined {
    return this.topics.get(topicId)?.partitions.get(partition)
  }

  /** The topic's own config entries, without defaults. */
  topicConfig(name: string): ReadonlyMap<string, string> {
    return this.configs.get(resourceKey(TOPIC_RESOURCE, name)) ?? NO_CONFIG
  }

  /** The settings of a group; undefined: it has none of its own. */
  groupConfig(groupId: string): ReadonlyMap<string, string> | undefined {
    return this.configs.get(resourceKey(GROUP_RESOURCE, groupId))
  }

  /** Registered, unfenced and not shutting down (ClusterControlManager#isActive). */
  isActive(brokerId: number): boolean {
    const broker = this.brokers.get(brokerId)
    return broker !== undefined && !broker.fenced && !broker.inControlledShutdown
  }

  /**
   * Whether the broker has this log directory online. `directory` is undefined for a replica that does not exist yet.
   */
  hasOnlineDirectory(brokerId: number, directory: string | undefined): boolean {
    const broker = this.brokers.get(brokerId)
    return broker !== undefined && (directory === undefined || isOnlineDirectory(directory, broker.logDirs))
  }

  /** An independent copy. Its cost is linear in brokers, partitions and configured resources. */
  clone(): MetadataImage {
    const copy = new MetadataImage()
    for (const [id, broker] of this.brokers) copy.brokers.set(id, broker)
    for (const [id, controller] of this.controllers) copy.controllers.set(id, controller)
    for (const [id, topic] of this.topics) copy.topics.set(id, { ...topic, partitions: new Map(topic.partitions) })
    for (const [name, id] of this.topicIds) copy.topicIds.set(name, id)
    for (const [key, config] of this.configs) copy.configs.set(key, config)
    for (const [name, level] of this.features) copy.features.set(name, level)
    copy.quotas = this.quotas
    copy.scramCredentials = this.scramCredentials
    copy.nextProducerId = this.nextProducerId
    copy.offset = this.offset
    copy.epoch = this.epoch
    return copy
  }

  /** Applies one record. Throws InvariantError for a record that no correct controller writes. */
  apply(record: MetadataRecord): void {
    switch (record.type) {
      case 'PartitionChangeRecord':
        return this.changePartition(record.data)
      case 'PartitionRecord':
        return this.createPartition(record.data)
      case 'TopicRecord':
        return this.createTopic(record.data)
      case 'RemoveTopicRecord':
        return this.removeTopic(record.data)
      case 'RegisterBrokerRecord':
        return void this.brokers.set(record.data.brokerId, brokerFromRecord(record.data))
      case 'BrokerRegistrationChangeRecord':
        return this.changeBroker(record.data)
      case 'FenceBrokerRecord':
        return this.setFenced(record.data, true)
      case 'UnfenceBrokerRecord':
        return this.setFenced(record.data, false)
      case 'UnregisterBrokerRecord':
        return this.unregisterBroker(record.data)
      case 'ConfigRecord':
        return this.changeConfig(record.data)
      case 'ClearElrRecord':
        return this.clearElr(record.data)
      case 'ClientQuotaRecord':
        this.quotas = withQuotaRecord(this.quotas, record.data)
        return
      case 'UserScramCredentialRecord':
        this.scramCredentials = withCredential(this.scramCredentials, record.data, record.data)
        return
      case 'RemoveUserScramCredentialRecord':
        this.scramCredentials = withCredential(this.scramCredentials, record.data)
        return
      case 'FeatureLevelRecord':
        return this.setFeatureLevel(record.data)
      case 'ProducerIdsRecord':
        return this.advanceProducerIds(record.data)
      case 'RegisterControllerRecord':
        return void this.controllers.set(record.data.controllerId, controllerFromRecord(record.data))
      case 'NoOpRecord':
        return
      default:
        throw new InvariantError(`a ${record.type} has no place in this cluster's metadata`)
    }
  }

  private changePartition(data: MetadataRecordData<'PartitionChangeRecord'>): void {
    const topic = this.existingTopic(data.topicId)
    const old = topic.partitions.get(data.partitionId)
    invariant(old !== undefined, 'change of an unknown partition')
    topic.partitions.set(data.partitionId, mergePartition(old, data))
  }

  private createPartition(data: MetadataRecordData<'PartitionRecord'>): void {
    this.existingTopic(data.topicId).partitions.set(data.partitionId, partitionFromRecord(data))
  }

  private createTopic({ name, topicId }: MetadataRecordData<'TopicRecord'>): void {
    invariant(!this.topicIds.has(name), `topic ${name} exists already`)
    this.topics.set(topicId, { id: topicId, name, partitions: new Map() })
    this.topicIds.set(name, topicId)
  }

  private removeTopic({ topicId }: MetadataRecordData<'RemoveTopicRecord'>): void {
    const { id, name } = this.existingTopic(topicId)
    this.topics.delete(id)
    this.topicIds.delete(name)
    this.configs.delete(resourceKey(TOPIC_RESOURCE, name))
  }

  private changeBroker(data: MetadataRecordData<'BrokerRegistrationChangeRecord'>): void {
    this.brokers.set(data.brokerId, mergeBroker(this.existingBroker(data.brokerId, data.brokerEpoch), data))
  }

  private setFenced({ id, epoch }: MetadataRecordData<'FenceBrokerRecord'>, fenced: boolean): void {
    this.brokers.set(id, { ...this.existingBroker(id, epoch), fenced })
  }

  private unregisterBroker({ brokerId, brokerEpoch }: MetadataRecordData<'UnregisterBrokerRecord'>): void {
    this.brokers.delete(this.existingBroker(brokerId, brokerEpoch).brokerId)
  }

  private changeConfig({ resourceType, resourceName, name, value }: MetadataRecordData<'ConfigRecord'>): void {
    const key = resourceKey(resourceType, resourceName)
    const config = new Map(this.configs.get(key))
    if (value === null) config.delete(name)
    else config.set(name, value)
    if (config.size === 0) this.configs.delete(key)
    else this.configs.set(key, config)
  }

  private clearElr({ topicName }: MetadataRecordData<'ClearElrRecord'>): void {
    for (const topic of this.topicsOfClearElr(topicName))
      for (const [index, partition] of topic.partitions) topic.partitions.set(index, withoutElr(partition))
  }

  private setFeatureLevel({ name, featureLevel }: MetadataRecordData<'FeatureLevelRecord'>): void {
    if (featureLevel === 0) this.features.delete(name)
    else this.features.set(name, featureLevel)
  }

  private advanceProducerIds({ nextProducerId }: MetadataRecordData<'ProducerIdsRecord'>): void {
    invariant(nextProducerId > this.nextProducerId, 'producer ids must rise')
    this.nextProducerId = nextProducerId
  }

  /** The topics that a ClearElrRecord affects: a single topic, or all topics for the empty name. */
  topicsOfClearElr(topicName: string): Iterable<TopicImage> {
    return topicName === ''
      ? this.topics.values()
      : [defined(this.topicByName(topicName), `no topic ${topicName} to clear the ELR of`)]
  }

  private existingTopic(topicId: string): TopicImage {
    return defined(this.topics.get(topicId), 'record names an unknown topic id')
  }

  private existingBroker(brokerId: number, brokerEpoch: number): BrokerRegistration {
    const broker = defined(this.brokers.get(brokerId), 'record names an unknown broker')
    invariant(broker.brokerEpoch === brokerEpoch, 'record names another epoch of its broker')
    return broker
  }
}

function refill<K, V>(map: Map<K, V>, from: ReadonlyMap<K, V>): void {
  map.clear()
  for (const [key, value] of from) map.set(key, value)
}
