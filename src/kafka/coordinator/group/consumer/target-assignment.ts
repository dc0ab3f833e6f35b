/**
 * Computes the target assignment for the next assignment epoch, and the records for the targets that changed (Kafka:
 * TargetAssignmentBuilder).
 *
 * As in Kafka, heartbeats call this at most once per group.consumer.assignment.interval.ms. Unlike Kafka, which can use
 * a background thread (KIP-1263), the heartbeat waits for the result.
 */
import type { CoordinatorRecord } from '../../coordinator-record.ts'
import type { GroupScope } from '../group-shard.ts'
import { sameAssignment } from './assignment.ts'
import type { Assignment } from './assignment.ts'
import type { AssignedMember, ServerAssignor } from './assignor.ts'
import type { ConsumerGroup } from './consumer-group.ts'
import { targetEpochRecord, targetRecord } from './consumer-records.ts'
import { rangeAssignor } from './range-assignor.ts'
import { subscribedTopicImages } from './subscription-metadata.ts'
import { uniformAssignor } from './uniform-assignor.ts'

/** The first assignor is the default (group.consumer.assignors). */
export const ASSIGNORS: readonly ServerAssignor[] = [uniformAssignor, rangeAssignor]

export interface TargetMember {
  readonly memberId: string
  readonly instanceId: string | null
  readonly topics: readonly string[]
  readonly current: Assignment
  /** Name of the assignor that the member requests. */
  readonly serverAssignor: string | null
}

export interface ComputedTarget {
  readonly targets: ReadonlyMap<string, Assignment>
  readonly records: readonly CoordinatorRecord[]
}

export function computeTarget(
  { image, shard }: GroupScope,
  group: ConsumerGroup,
  members: readonly TargetMember[],
  epoch: number,
  nowMs: number,
): ComputedTarget {
  const counts = new Map<string, number>()
  const specs: AssignedMember[] = members.map(({ memberId, instanceId, topics, current }) => {
    const images = subscribedTopicImages(image, topics)
    for (const topic of images) counts.set(topic.id, topic.partitions.size)
    return { memberId, instanceId, current, topicIds: images.map(({ id }) => id) }
  })
  const partitionCounts = new Map([...counts].sort(([a], [b]) => (a < b ? -1 : 1)))
  const assignor = preferredAssignor(members)
  const targets = specs.length === 0 ? new Map<string, Assignment>() : assignor.assign(specs, partitionCounts)
  shard.env.observe({
    kind: 'assignment-computed',
    groupId: group.groupId,
    assignor: assignor.name,
    partitionCounts: [...partitionCounts].map(([id, count]) => [image.topics.get(id)!.name, count]),
    members: members.map(({ memberId, topics }) => ({
      memberId,
      topics,
      partitions: [...(targets.get(memberId) ?? [])].flatMap(([id, partitions]) =>
        partitions.map(partition => [image.topics.get(id)?.name ?? id, partition] as const),
      ),
    })),
    owned: [],
  })
  const records: CoordinatorRecord[] = []
  for (const [memberId, target] of targets) {
    const before = group.targets.get(memberId)
    if (before === undefined || !sameAssignment(before, target))
      records.push(targetRecord(group.groupId, memberId, target))
  }
  records.push(targetEpochRecord(group.groupId, epoch, nowMs))
  return { targets, records }
}

/** Whether the group prefers another assignor once `wanted` has taken the place of member `replaced`. */
export function changesAssignor(group: ConsumerGroup, replaced: string, wanted: AssignorVote): boolean {
  const before = [...group.members.values()]
  const after = [...before.filter(({ memberId }) => memberId !== replaced), wanted]
  return preferredAssignor(after) !== preferredAssignor(before)
}

type AssignorVote = Pick<TargetMember, 'serverAssignor'>

/** The assignor that most members request. In a tie the first in ASSIGNORS wins. */
function preferredAssignor(members: readonly AssignorVote[]): ServerAssignor {
  const votes = ASSIGNORS.map(({ name }) => members.filter(({ serverAssignor }) => serverAssignor === name).length)
  return ASSIGNORS[votes.indexOf(Math.max(...votes))]!
}
