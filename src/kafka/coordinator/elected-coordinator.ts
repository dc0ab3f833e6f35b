/**
 * Through this interface a broker informs a coordinator about leadership and metadata. A coordinator serves those
 * partitions of its internal topic that its broker leads.
 */
import type { MetadataDelta } from '../metadata/metadata-delta.ts'
import type { MetadataImage } from '../metadata/metadata-image.ts'

export interface ElectedCoordinator {
  /** Name of the coordinator's internal topic. */
  readonly topic: string
  /** This broker now leads the partition. Called again for each new leader epoch. */
  onElection(partition: number, leaderEpoch: number): void
  /**
   * This broker does not lead the partition. `leaderEpoch`: the current leader's epoch; undefined when the topic was
   * deleted or this broker has no replica any more.
   */
  onResignation(partition: number, leaderEpoch: number | undefined): void
  /** New metadata was published: topics may have been created, deleted or given more partitions. */
  onMetadata(image: MetadataImage, delta: MetadataDelta): void
}
