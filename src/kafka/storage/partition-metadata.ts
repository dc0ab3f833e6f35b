/**
 * `partition.metadata`: the topic id of a partition's directory. It distinguishes a topic from an earlier topic with
 * the same name.
 */
import { ApiError } from '../protocol/api-error.ts'
import { ErrorCode } from '../protocol/errors.ts'
import { CheckpointFile } from './checkpoint-file.ts'
import { PARTITION_METADATA } from './file-names.ts'
import type { Env } from '../../simulator/api/env.ts'

export class PartitionMetadata extends CheckpointFile {
  private readonly of: string

  constructor(env: Env, directory: string) {
    super(env, directory, PARTITION_METADATA)
    this.of = directory
  }

  /**
   * Writes the topic id into a new directory, and checks it in an existing directory.
   * @throws ApiError INCONSISTENT_TOPIC_ID when the directory belongs to another topic id
   */
  keep(topicId: string): void {
    const storedId = this.read()?.[0]
    if (storedId === undefined) this.write([topicId])
    else if (storedId !== topicId)
      throw new ApiError(ErrorCode.INCONSISTENT_TOPIC_ID, `${this.of} belongs to topic id ${storedId}, not ${topicId}`)
  }
}
