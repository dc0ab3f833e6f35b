/**
 * Notifies coordinators of metadata changes after the replicas have applied them
 * (BrokerMetadataPublisher#updateCoordinator): which partitions of their internal topic this broker now leads, and
 * which it no longer leads.
 */
import type { ElectedCoordinator } from '../../../coordinator/elected-coordinator.ts'
import type { MetadataDelta } from '../../../metadata/metadata-delta.ts'
import type { MetadataImage } from '../../../metadata/metadata-image.ts'

export function tellCoordinator(
  coordinator: ElectedCoordinator,
  image: MetadataImage,
  delta: MetadataDelta,
  brokerId: number,
): void {
  for (const topic of delta.deletedTopics.values()) {
    if (topic.name !== coordinator.topic) continue
    for (const partition of topic.partitions.keys()) coordinator.onResignation(partition, undefined)
  }
  const topic = image.topicByName(coordinator.topic)
  const changed = topic === undefined ? undefined : delta.changedTopics.get(topic.id)
  for (const partition of changed ?? []) {
    const registration = topic!.partitions.get(partition)
    if (registration === undefined) continue
    if (registration.leader === brokerId) coordinator.onElection(partition, registration.leaderEpoch)
    else
      coordinator.onResignation(
        partition,
        // Without an epoch the coordinator unloads the partition in any case, as for a deleted topic.
        registration.replicas.includes(brokerId) ? registration.leaderEpoch : undefined,
      )
  }
  coordinator.onMetadata(image, delta)
}
