/** Publishes changes of the active controller's uncommitted state to observers. */
import type { Env } from '../../simulator/api/env.ts'
import { CLUSTER_DEFAULT } from '../metadata/effective-config.ts'
import type { MetadataDelta } from '../metadata/metadata-delta.ts'
import type { BrokerRegistration, MetadataImage, PartitionImage, TopicImage } from '../metadata/metadata-image.ts'
import { BROKER_RESOURCE, resourceKey, TOPIC_RESOURCE } from '../metadata/metadata-image.ts'
import type { MetadataRecord } from '../protocol/metadata-records.ts'

/**
 * Call after each batch. Publishes created and deleted topics, fenced and unfenced brokers, and changed partitions.
 * `brokersBefore`: the registrations before the batch.
 */
export function observeChanges(
  env: Env,
  image: MetadataImage,
  brokersBefore: ReadonlyMap<number, BrokerRegistration>,
  delta: MetadataDelta,
  records: readonly MetadataRecord[],
): void {
  for (const { id, name } of delta.deletedTopics.values())
    env.observe({ kind: 'topic-deleted', topic: name, topicId: id })
  for (const id of delta.createdTopics) {
    const topic = image.topics.get(id)!
    env.observe({ kind: 'topic-created', topic: topic.name, topicId: id, partitions: topic.partitions.size })
  }
  for (const key of delta.changedConfigs) observeConfigs(env, key, image, records)
  for (const [id, indexes] of delta.changedTopics) {
    const topic = image.topics.get(id)!
    for (const index of indexes) observePartition(env, topic, index, topic.partitions.get(index)!, image)
  }
  for (const brokerId of delta.changedBrokers) {
    const before = brokersBefore.get(brokerId)
    const after = image.brokers.get(brokerId)
    if (before === undefined || after === undefined || before.fenced === after.fenced) continue
    const { brokerEpoch } = after
    env.observe(
      after.fenced
        ? { kind: 'broker-fenced', brokerId, brokerEpoch }
        : { kind: 'broker-unfenced', brokerId, brokerEpoch },
    )
  }
}

function observeConfigs(env: Env, key: string, image: MetadataImage, records: readonly MetadataRecord[]): void {
  const configs = Object.fromEntries(image.configs.get(key) ?? [])
  const names = records.flatMap(({ type, data }) =>
    type === 'ConfigRecord' && resourceKey(data.resourceType, data.resourceName) === key ? [data.name] : [],
  )
  const change = { kind: 'configs-changed', topic: null, configs, batch: { lastOffset: image.offset, names } } as const
  if (key.startsWith(TOPICS)) env.observe({ ...change, topic: key.slice(TOPICS.length) })
  else if (key === CLUSTER_DEFAULTS) env.observe(change)
  else if (key.startsWith(BROKERS)) env.observe({ ...change, brokerId: Number(key.slice(BROKERS.length)) })
}

const TOPICS = resourceKey(TOPIC_RESOURCE, '')
const BROKERS = resourceKey(BROKER_RESOURCE, '')
const CLUSTER_DEFAULTS = resourceKey(BROKER_RESOURCE, CLUSTER_DEFAULT)

/**
 * Call at activation. Publishes all partitions as the new controller knows them, because uncommitted changes of its
 * predecessor are lost.
 */
export function observePartitions(env: Env, image: MetadataImage): void {
  for (const topic of image.topics.values()) {
    for (const [index, partition] of topic.partitions) observePartition(env, topic, index, partition, image)
  }
}

function observePartition(
  env: Env,
  topic: TopicImage,
  index: number,
  partition: PartitionImage,
  image: MetadataImage,
): void {
  const offline = partition.replicas.filter((id, at) => !image.hasOnlineDirectory(id, partition.directories[at]))
  env.observe({
    kind: 'partition-registered',
    topicId: topic.id,
    topic: topic.name,
    partition: index,
    leader: partition.leader,
    leaderEpoch: partition.leaderEpoch,
    partitionEpoch: partition.partitionEpoch,
    replicas: partition.replicas,
    isr: partition.isr,
    elr: partition.elr,
    lastKnownElr: partition.lastKnownElr,
    recovering: partition.leaderRecoveryState === 'RECOVERING',
    metadataOffset: image.offset,
    inactive: [...new Set([partition.leader, ...partition.isr])].filter(id => id >= 0 && !image.isActive(id)),
    ...(offline.length > 0 && { offline }),
  })
}
