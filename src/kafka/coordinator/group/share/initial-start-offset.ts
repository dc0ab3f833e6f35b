/** The start offset with which the group coordinator initializes the state of a share-partition. */
import type { SharePartitionId } from '../../share/share-partition-key.ts'
import type { GroupScope } from '../group-shard.ts'

/**
 * -1: the leader of the partition determines it later, by share.auto.offset.reset.
 *
 * Known issue KAFKA-20742: this also holds for a partition that is added to a topic which the group reads already,
 * so the group may skip its first records. With `--fix KAFKA-20742` such a partition begins at 0, as in Kafka 4.4.
 */
export function initialStartOffset(scope: GroupScope, id: SharePartitionId): number {
  const { env } = scope.shard
  const topic = scope.image.topics.get(id.topicId)?.name
  if (topic === undefined || scope.state.shareGroup(id.groupId)?.initialized.has(id.topicId) !== true) return -1
  if (env.fixes.has('KAFKA-20742')) return 0
  if (scope.shareSettingsOf(id.groupId).shareAutoOffsetReset !== 'earliest')
    env.observe({ kind: 'share-partition-added', ...id, topic })
  return -1
}
