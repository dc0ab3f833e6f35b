/**
 * Admin calls about consumer groups (KafkaAdminClient#listGroups, #describeConsumerGroups, #deleteConsumerGroups,
 * #listConsumerGroupOffsets, #alterConsumerGroupOffsets, #deleteConsumerGroupOffsets). Requests about a group go to its
 * coordinator, ListGroups goes to each broker that the caller names.
 */
import { partitionName, type TopicPartition } from '../../../base/names/partition-name.ts'
import type { Task } from '../../../base/task.ts'
import { ApiKey } from '../../protocol/api-keys.ts'
import { ErrorCode } from '../../protocol/errors.ts'
import type { AdminCall, AdminCaller, AdminResult } from './admin-call.ts'
import { coordinatorNotReady, retryOn } from './admin-retries.ts'
import type { BrokerRpc } from '../broker-rpc.ts'
import type { ClusterMetadata } from '../cluster-metadata.ts'
import { CoordinatorLocations } from './coordinator-locations.ts'
import type { CommittedOffset } from '../group/committed-offsets.ts'
import { decodeAssignment } from '../../protocol/consumer-protocol.ts'
import type { OffsetToCommit } from '../group/group-metadata.ts'
import { byTopic, nameOf } from '../topic-partition.ts'

export interface ListedGroup {
  readonly groupId: string
  readonly protocolType: string
  /** Kafka's names: Empty, Stable, Assigning, ... */
  readonly state: string
  /** Kafka's names: Classic, Consumer, Share. */
  readonly type: string
}

export interface GroupDescription {
  readonly groupId: string
  readonly type: 'classic' | 'consumer'
  readonly state: string
  /** Empty without an assignor. */
  readonly assignor: string
  readonly members: readonly {
    readonly memberId: string
    readonly groupInstanceId: string | null
    readonly clientId: string
    readonly assignment: readonly TopicPartition[]
  }[]
}

/** Newest version of OffsetFetch and OffsetCommit with topic names; later versions have topic ids only. */
const NAMES_VERSION = 9

export class GroupAdmin {
  private readonly metadata: ClusterMetadata
  private readonly caller: AdminCaller
  /** Finds coordinators. The arguments of `routing` return the name of an item, and its group. */
  private readonly coordinators: CoordinatorLocations

  constructor(rpc: BrokerRpc, metadata: ClusterMetadata, caller: AdminCaller) {
    this.metadata = metadata
    this.caller = caller
    this.coordinators = new CoordinatorLocations('group', rpc, metadata)
  }

  /** The groups that each of these brokers coordinates. */
  *list(brokerIds: readonly number[]): Task<AdminResult<readonly ListedGroup[]>[]> {
    const call: AdminCall<'ListGroups', number, readonly ListedGroup[]> = {
      apiKey: ApiKey.ListGroups,
      isChange: false,
      retries: retryOn(ErrorCode.COORDINATOR_LOAD_IN_PROGRESS, ErrorCode.COORDINATOR_NOT_AVAILABLE),
      // Every broker gets its own request, so a request has exactly one item.
      nameOf: String,
      node: id => this.metadata.node(id),
      request: () => ({ statesFilter: [], typesFilter: [] }),
      *itemResults({ errorCode, groups }, [id]) {
        yield {
          name: String(id),
          errorCode,
          value: groups.map(({ groupId, protocolType, groupState, groupType }) => ({
            groupId,
            protocolType,
            state: groupState,
            type: groupType,
          })),
        }
      },
    }
    return yield* this.caller.run(call, brokerIds)
  }

  /**
   * First requests the descriptions of KIP-848 groups. Where the coordinator knows no such group, or not this request,
   * requests the description of a classic group (DescribeConsumerGroupsHandler).
   */
  *describe(groupIds: readonly string[]): Task<AdminResult<GroupDescription>[]> {
    const results = yield* this.caller.run(this.consumerGroupDescribe(), groupIds)
    const others = groupIds.filter((_, index) => {
      const result = results[index]!
      return !result.ok && (result.error === 'GROUP_ID_NOT_FOUND' || result.error === 'UNSUPPORTED_VERSION')
    })
    const classic = new Map<string, AdminResult<GroupDescription>>()
    for (const [index, result] of (yield* this.caller.run(this.describeGroups(), others)).entries())
      classic.set(others[index]!, result)
    return results.map((result, index) => classic.get(groupIds[index]!) ?? result)
  }

  private consumerGroupDescribe(): AdminCall<'ConsumerGroupDescribe', string, GroupDescription> {
    return {
      ...this.coordinators.routing<string>(
        id => id,
        id => id,
      ),
      apiKey: ApiKey.ConsumerGroupDescribe,
      isChange: false,
      retries: coordinatorNotReady(),
      request: ids => ({ groupIds: ids, includeAuthorizedOperations: false }),
      *itemResults({ groups }) {
        for (const { errorCode, groupId, groupState, assignorName, members } of groups) {
          yield {
            name: groupId,
            errorCode,
            value: {
              groupId,
              type: 'consumer',
              state: groupState,
              assignor: assignorName,
              members: members.map(({ memberId, instanceId, clientId, assignment }) => ({
                memberId,
                groupInstanceId: instanceId,
                clientId,
                assignment: assignment.topicPartitions.flatMap(({ topicName, partitions }) =>
                  partitions.map(partition => ({ topic: topicName, partition })),
                ),
              })),
            },
          }
        }
      },
    }
  }

  private describeGroups(): AdminCall<'DescribeGroups', string, GroupDescription> {
    return {
      ...this.coordinators.routing<string>(
        id => id,
        id => id,
      ),
      apiKey: ApiKey.DescribeGroups,
      isChange: false,
      retries: coordinatorNotReady(),
      request: ids => ({ groups: ids, includeAuthorizedOperations: false }),
      *itemResults({ groups }) {
        for (const { errorCode, groupId, groupState, protocolData, members } of groups) {
          yield {
            name: groupId,
            errorCode,
            value: {
              groupId,
              type: 'classic',
              state: groupState,
              assignor: protocolData,
              members: members.map(({ memberId, groupInstanceId, clientId, memberAssignment }) => ({
                memberId,
                groupInstanceId,
                clientId,
                assignment: decodeAssignment(memberAssignment),
              })),
            },
          }
        }
      },
    }
  }

  /** The coordinator deletes only groups without members. */
  *delete(groupIds: readonly string[]): Task<AdminResult[]> {
    const call: AdminCall<'DeleteGroups', string, null> = {
      ...this.coordinators.routing<string>(
        id => id,
        id => id,
      ),
      apiKey: ApiKey.DeleteGroups,
      isChange: true,
      retries: coordinatorNotReady(),
      request: ids => ({ groupsNames: ids }),
      *itemResults({ results }) {
        for (const { groupId, errorCode } of results) yield { name: groupId, errorCode, value: null }
      },
    }
    return yield* this.caller.run(call, groupIds)
  }

  /**
   * Committed offsets by partition name. Partitions with an error are left out, so with `requireStable` also those with
   * an offset in an open transaction (ListConsumerGroupOffsetsHandler).
   */
  *listOffsets(groupId: string, requireStable = false): Task<AdminResult<ReadonlyMap<string, CommittedOffset>>> {
    const call: AdminCall<'OffsetFetch', string, ReadonlyMap<string, CommittedOffset>> = {
      ...this.coordinators.routing<string>(
        id => id,
        id => id,
      ),
      apiKey: ApiKey.OffsetFetch,
      version: NAMES_VERSION,
      isChange: false,
      retries: coordinatorNotReady(),
      request: () => ({
        groupId,
        requireStable,
        topics: null,
        groups: [{ groupId, memberId: null, memberEpoch: -1, topics: null }],
      }),
      *itemResults({ groups }) {
        for (const group of groups) {
          const offsets = new Map<string, CommittedOffset>()
          for (const { name, partitions } of group.topics) {
            for (const partition of partitions) {
              if (partition.errorCode === ErrorCode.NONE && partition.committedOffset >= 0) {
                offsets.set(partitionName(name, partition.partitionIndex), {
                  offset: partition.committedOffset,
                  leaderEpoch: partition.committedLeaderEpoch,
                  metadata: partition.metadata ?? '',
                })
              }
            }
          }
          yield { name: group.groupId, errorCode: group.errorCode, value: offsets }
        }
      },
    }
    return (yield* this.caller.run(call, [groupId]))[0]!
  }

  /** Commits offsets for a group without members. */
  *alterOffsets(groupId: string, offsets: readonly OffsetToCommit[]): Task<AdminResult[]> {
    const call: AdminCall<'OffsetCommit', OffsetToCommit, null> = {
      ...this.coordinators.routing<OffsetToCommit>(nameOf, () => groupId),
      apiKey: ApiKey.OffsetCommit,
      version: NAMES_VERSION,
      isChange: true,
      retries: coordinatorNotReady(ErrorCode.REBALANCE_IN_PROGRESS),
      request: items => ({
        groupId,
        // The coordinator accepts a commit without a member only while the group is empty.
        generationIdOrMemberEpoch: -1,
        memberId: '',
        groupInstanceId: null,
        topics: byTopic(items, ({ partition, offset, leaderEpoch = -1, metadata = '' }) => ({
          partitionIndex: partition,
          committedOffset: offset,
          committedLeaderEpoch: leaderEpoch,
          committedMetadata: metadata,
        })).map(([name, partitions]) => ({ name, partitions })),
      }),
      *itemResults({ topics }) {
        for (const { name, partitions } of topics) {
          for (const { partitionIndex, errorCode } of partitions)
            yield { name: partitionName(name, partitionIndex), errorCode, value: null }
        }
      },
    }
    return yield* this.caller.run(call, offsets)
  }

  /** Deletes committed offsets. The coordinator refuses it for topics to which a member subscribes. */
  *deleteOffsets(groupId: string, partitions: readonly TopicPartition[]): Task<AdminResult[]> {
    const call: AdminCall<'OffsetDelete', TopicPartition, null> = {
      ...this.coordinators.routing<TopicPartition>(nameOf, () => groupId),
      apiKey: ApiKey.OffsetDelete,
      isChange: true,
      retries: coordinatorNotReady(),
      request: items => ({
        groupId,
        topics: byTopic(items, ({ partition }) => ({ partitionIndex: partition })).map(([name, indexes]) => ({
          name,
          partitions: indexes,
        })),
      }),
      overallError: ({ errorCode }) => errorCode,
      *itemResults({ topics }) {
        for (const topic of topics) {
          for (const { partitionIndex, errorCode } of topic.partitions)
            yield { name: partitionName(topic.name, partitionIndex), errorCode, value: null }
        }
      },
    }
    return yield* this.caller.run(call, partitions)
  }
}
