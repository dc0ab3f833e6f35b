/**
 * Thrown when an election considers a broker that is not a replica of the partition, which Kafka's controller does not
 * expect (PartitionRegistration#directory). A reassignment returns the error for its partition. Any other event fails
 * completely, and the controller gives up leadership.
 */
import type { TopicImage } from '../metadata/metadata-image.ts'
import { UnexpectedError } from './unexpected-error.ts'

export class UnassignedReplica extends UnexpectedError {
  readonly where: {
    readonly topicId: string
    readonly topic: string
    readonly partition: number
    readonly broker: number
  }

  constructor({ id, name }: TopicImage, partition: number, broker: number) {
    super(`broker ${broker} is no replica of ${name}-${partition}`)
    this.where = { topicId: id, topic: name, partition, broker }
  }
}
