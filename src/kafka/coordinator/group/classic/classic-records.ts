/**
 * Builds the records of classic groups (GroupCoordinatorRecordHelpers#newGroupMetadataRecord). Each group has a single
 * record.
 */
import { coordinatorRecord } from '../../coordinator-record.ts'
import type { CoordinatorRecord } from '../../coordinator-record.ts'
import type { ClassicGroup } from './classic-group.ts'
import { EMPTY_ASSIGNMENT } from './classic-member.ts'

/** Kafka writes version 3. Version 4 adds tagged fields, which matter for downgrades. */
const VALUE_VERSION = 3

/** The group's current state with the given assignments. */
export function groupMetadataRecord(
  group: ClassicGroup,
  assignments: ReadonlyMap<string, Uint8Array>,
): CoordinatorRecord {
  return coordinatorRecord(
    'GroupMetadata',
    { group: group.groupId },
    {
      protocolType: group.protocolType ?? '',
      generation: group.generationId,
      protocol: group.protocolName,
      leader: group.leaderId,
      currentStateTimestamp: group.stateTimestampMs,
      members: [...group.members.values()].map(member => ({
        memberId: member.memberId,
        groupInstanceId: member.groupInstanceId,
        clientId: member.clientId,
        clientHost: member.clientHost,
        rebalanceTimeout: member.rebalanceTimeoutMs,
        sessionTimeout: member.sessionTimeoutMs,
        subscription: member.metadata(group.protocolName),
        assignment: assignments.get(member.memberId) ?? EMPTY_ASSIGNMENT,
      })),
    },
    VALUE_VERSION,
  )
}

/** A record without members, which creates the group. */
export function emptyGroupRecord(group: ClassicGroup): CoordinatorRecord {
  return coordinatorRecord(
    'GroupMetadata',
    { group: group.groupId },
    {
      protocolType: '',
      generation: 0,
      protocol: null,
      leader: null,
      currentStateTimestamp: group.stateTimestampMs,
      members: [],
    },
    VALUE_VERSION,
  )
}

export function groupTombstone(groupId: string): CoordinatorRecord {
  return coordinatorRecord('GroupMetadata', { group: groupId }, null)
}
