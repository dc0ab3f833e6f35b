/**
 * Converts a metadata image into the records of a snapshot (Kafka: MetadataImage#write). Applied to an empty image, the
 * records create an equal image with the same order. Equal images therefore give equal bytes.
 */
import { mix } from '../../base/random.ts'
import { hashOfMetadataRecord, metadataRecord, type MetadataRecord } from '../protocol/metadata-records.ts'
import type { ControllerRegistration } from './controller-registration.ts'
import type { BrokerRegistration, MetadataImage, PartitionImage } from './metadata-image.ts'
import { recoveryStateValue } from './partition-image.ts'

export function imageRecords(image: MetadataImage): MetadataRecord[] {
  const records: MetadataRecord[] = []
  for (const [name, featureLevel] of image.features)
    records.push(metadataRecord('FeatureLevelRecord', { name, featureLevel }))
  for (const broker of image.brokers.values()) records.push(brokerRecord(broker))
  for (const controller of image.controllers.values()) records.push(controllerRecord(controller))
  for (const topic of image.topics.values()) {
    records.push(metadataRecord('TopicRecord', { name: topic.name, topicId: topic.id }))
    for (const [index, partition] of topic.partitions) records.push(partitionRecord(topic.id, index, partition))
  }
  for (const [key, config] of image.configs) {
    const dash = key.indexOf('-')
    const resource = { resourceType: Number(key.slice(0, dash)), resourceName: key.slice(dash + 1) }
    for (const [name, value] of config) records.push(metadataRecord('ConfigRecord', { ...resource, name, value }))
  }
  for (const { entity, values } of image.quotas.values())
    for (const [key, value] of values)
      records.push(
        metadataRecord('ClientQuotaRecord', { entity: entity.map(part => ({ ...part })), key, value, remove: false }),
      )
  for (const credentials of image.scramCredentials.values())
    for (const credential of credentials.values())
      records.push(metadataRecord('UserScramCredentialRecord', { ...credential }))
  if (image.nextProducerId > 0)
    records.push(
      metadataRecord('ProducerIdsRecord', { brokerId: -1, brokerEpoch: -1, nextProducerId: image.nextProducerId }),
    )
  return records
}

function brokerRecord(broker: BrokerRegistration): MetadataRecord {
  const { brokerId, brokerEpoch, incarnationId, host, port, rack, fenced, inControlledShutdown } = broker
  return metadataRecord('RegisterBrokerRecord', {
    brokerId,
    brokerEpoch,
    incarnationId,
    endPoints: [{ name: 'PLAINTEXT', host, port, securityProtocol: 0 }],
    features: broker.features.map(feature => ({ ...feature })),
    rack,
    fenced,
    inControlledShutdown,
    logDirs: [...broker.logDirs],
    cordonedLogDirs: broker.cordonedLogDirs,
  })
}

function controllerRecord(controller: ControllerRegistration): MetadataRecord {
  const { controllerId, incarnationId, endPoints, features } = controller
  return metadataRecord('RegisterControllerRecord', {
    controllerId,
    incarnationId,
    zkMigrationReady: false,
    endPoints: endPoints.map(each => ({ ...each })),
    features: features.map(feature => ({ ...feature })),
  })
}

function partitionRecord(topicId: string, partitionId: number, partition: PartitionImage): MetadataRecord {
  const { elr, lastKnownElr, leader, leaderEpoch, partitionEpoch } = partition
  return metadataRecord('PartitionRecord', {
    partitionId,
    topicId,
    replicas: [...partition.replicas],
    isr: [...partition.isr],
    removingReplicas: [...partition.removingReplicas],
    addingReplicas: [...partition.addingReplicas],
    leader,
    leaderEpoch,
    partitionEpoch,
    leaderRecoveryState: recoveryStateValue(partition.leaderRecoveryState),
    directories: [...partition.directories],
    eligibleLeaderReplicas: elr.length === 0 ? null : [...elr],
    lastKnownElr: lastKnownElr.length === 0 ? null : [...lastKnownElr],
  })
}

/** Checksum of an image, from its `imageRecords`. Equal images have equal checksums. */
export function checksumOfRecords(records: readonly MetadataRecord[]): number {
  return records.reduce((checksum, record) => mix(checksum, hashOfMetadataRecord(record)), 0) >>> 0
}
