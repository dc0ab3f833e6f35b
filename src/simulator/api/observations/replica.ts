/**
 * Identifies the partition of a replica in observations. The topic id distinguishes a recreated topic from its
 * predecessor.
 */
export interface Replica {
  readonly topicId: string
  readonly topic: string
  readonly partition: number
}
