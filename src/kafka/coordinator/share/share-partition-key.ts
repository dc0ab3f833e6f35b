/** The key of a share-partition's state (SharePartitionKey#asCoordinatorKey), also used in FindCoordinator. */

export interface SharePartitionId {
  readonly groupId: string
  readonly topicId: string
  readonly partition: number
}

export function sharePartitionKey({ groupId, topicId, partition }: SharePartitionId): string {
  return `${groupId}:${topicId}:${partition}`
}
