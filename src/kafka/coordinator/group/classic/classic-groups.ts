/**
 * The live classic groups of one state partition. A group exists if it has a record. The live group is created from
 * that record when first needed, and dropped when the record was deleted or replaced by a new group's record.
 *
 * A group created by a JoinGroup gets its record at the end of the same operation. If the log rejects the record, the
 * live group is dropped (Kafka rolls back its snapshot).
 *
 * A commit creates its group even if all its offsets are rejected. Such a group has no record, and exists only until
 * the coordinator moves. In Kafka 3.9 every group begins like this.
 */
import type { GroupMetadataValue } from '../../../protocol/generated/types.ts'
import type { ClassicRecord, GroupState } from '../group-state.ts'
import { ClassicGroup, type GroupHooks } from './classic-group.ts'
import { ClassicMember } from './classic-member.ts'

interface Live {
  readonly group: ClassicGroup
  /** undefined until the record that creates the group is in the log. */
  record: ClassicRecord | undefined
}

export class ClassicGroups {
  private readonly state: GroupState
  private readonly live = new Map<string, Live>()
  private readonly unrecorded = new Set<string>()

  private readonly hooksOf: (groupId: string) => GroupHooks

  constructor(state: GroupState, hooksOf: (groupId: string) => GroupHooks) {
    this.state = state
    this.hooksOf = hooksOf
  }

  find(groupId: string): ClassicGroup | undefined {
    const record = this.state.groups.get(groupId)
    if (record !== undefined) this.unrecorded.delete(groupId)
    else if (this.unrecorded.has(groupId)) return this.live.get(groupId)!.group
    if (record?.kind !== 'classic') {
      this.live.delete(groupId)
      return undefined
    }
    let live = this.live.get(groupId)
    if (live !== undefined) live.record ??= record
    // Another record object belongs to a new group with the same id (see ClassicRecord).
    if (live?.record !== record) {
      live = {
        group: fromRecord(groupId, record.value, this.hooksOf(groupId)),
        record,
      }
      this.live.set(groupId, live)
    }
    return live.group
  }

  create(groupId: string, nowMs: number): ClassicGroup {
    const group = new ClassicGroup(
      groupId,
      {
        state: 'Empty',
        generationId: 0,
        protocolType: null,
        protocolName: null,
        leaderId: null,
        stateTimestampMs: nowMs,
      },
      this.hooksOf(groupId),
    )
    this.live.set(groupId, { group, record: undefined })
    return group
  }

  createUnrecorded(groupId: string, nowMs: number): void {
    this.create(groupId, nowMs)
    this.unrecorded.add(groupId)
  }

  /** Ids of the groups that exist without a record. */
  unrecordedIds(): string[] {
    return [...this.unrecorded].filter(groupId => !this.state.groups.has(groupId))
  }

  /** For a group that is deleted: no tombstone can remove a group without a record. */
  forgetUnrecorded(groupId: string): void {
    this.unrecorded.delete(groupId)
  }

  /** Whether a group of any type has this id. */
  isTaken(groupId: string): boolean {
    return this.state.groups.has(groupId) || this.unrecorded.has(groupId)
  }

  /** Groups that have a record, in the order of the records. */
  all(): ClassicGroup[] {
    const groups: ClassicGroup[] = []
    for (const [groupId, record] of this.state.groups) if (record.kind === 'classic') groups.push(this.find(groupId)!)
    return groups
  }

  /** All live groups, including those without a record. */
  allLive(): ClassicGroup[] {
    return [...this.live.values()].map(({ group }) => group)
  }
}

/** Restores a group from its record, as a new coordinator does. */
function fromRecord(groupId: string, value: GroupMetadataValue, hooks?: GroupHooks): ClassicGroup {
  const group = new ClassicGroup(
    groupId,
    {
      state: value.members.length === 0 ? 'Empty' : 'Stable',
      generationId: value.generation,
      protocolType: value.protocolType === '' ? null : value.protocolType,
      protocolName: value.protocol,
      leaderId: value.leader,
      stateTimestampMs: value.currentStateTimestamp,
    },
    hooks,
  )
  for (const member of value.members) {
    group.add(
      new ClassicMember({
        memberId: member.memberId,
        groupInstanceId: member.groupInstanceId,
        clientId: member.clientId,
        clientHost: member.clientHost,
        // -1: records of version 0 have no rebalance timeout.
        rebalanceTimeoutMs: member.rebalanceTimeout === -1 ? member.sessionTimeout : member.rebalanceTimeout,
        sessionTimeoutMs: member.sessionTimeout,
        protocolType: value.protocolType,
        protocols: [{ name: value.protocol ?? '', metadata: member.subscription }],
        assignment: member.assignment,
      }),
    )
  }
  group.computeSubscribedTopics()
  return group
}
