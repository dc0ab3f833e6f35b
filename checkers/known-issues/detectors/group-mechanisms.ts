/**
 * Detects known issues of Kafka's group coordinators: with static members, with commits, and in the responses of a
 * coordinator that lags behind. `issue`: the switch (`--fix`) that corrects the behaviour.
 */
import type { ObservationOf } from '../../../src/simulator/api/observation.ts'
import { isUnawareOfSuccessor } from '../deposed-leaders.ts'
import { type Detection, type Detectors, keyOf, type Until } from '../detector.ts'
import { assignedKey, GroupPreconditions } from './group-preconditions.ts'
import { joinDetectors, onlyIf } from '../join-detectors.ts'
import type { ClusterObservations } from '../observed-cluster.ts'
import type { PartitionRegistrations } from '../partition-registrations.ts'
import { groupKey } from '../subjects.ts'

export function groupMechanisms(cluster: ClusterObservations): Detectors {
  const { registrations } = cluster
  const known = new GroupPreconditions(registrations)
  return joinDetectors(
    known.detectors,
    staticMembers(known, cluster),
    commitsAndAssignments(known, registrations),
    omittedPartitions(registrations),
    laggingCoordinators(known, cluster),
    offlineCoordinators(),
  )
}

function staticMembers(known: GroupPreconditions, cluster: ClusterObservations): Detectors {
  return {
    'stranger-fenced': (event, node) => unrecordedJoin(event, node, known, cluster),
    'static-member-reverted': onlyIf(
      (event, node) => known.hasRebalancedSinceJoin(event, node),
      event => ({
        issue: 'static-member-reverted',
        keys: [groupKey(event.groupId)],
        text:
          `restores the old member id of ${event.instanceId}, a static member of group ${event.groupId}, although it ` +
          'has already joined with a new id,',
      }),
    ),
    'late-join-taken': onlyIf(
      event => known.isLateJoin(event),
      event => ({
        issue: 'late-join-fences',
        keys: [groupKey(event.groupId)],
        text: `accepts a delayed request of ${event.instanceId}, a static member of group ${event.groupId}, to join,`,
      }),
    ),
  }
}

function commitsAndAssignments(known: GroupPreconditions, registrations: PartitionRegistrations): Detectors {
  return {
    'late-commit-taken': onlyIf(
      (event, node) => known.isLateCommit(event, node),
      event => ({
        issue: 'late-commit-wins',
        keys: [groupKey(event.groupId)],
        text:
          `accepts a delayed commit of group ${event.groupId} that ${event.committer} sent before a commit that it ` +
          'has already accepted,',
      }),
    ),
    'former-member-commit-taken': onlyIf(
      (event, node) => known.isOfFormerMember(event, node),
      event => ({
        issue: 'former-member-commits',
        keys: [groupKey(event.groupId), ...event.partitions.map(keyOf)],
        text: `accepts a commit of a former member of group ${event.groupId}, which has no members now,`,
      }),
    ),
    'client-took-withdrawn': onlyIf(
      event => known.withdrawnOf(event).length > 0,
      (event, client) => ({
        issue: 'withdrawn-partitions-taken',
        until: untilRevokedBy(client),
        keys: [groupKey(event.groupId), ...known.withdrawnOf(event)],
        text: `takes over an assignment that group ${event.groupId} has withdrawn meanwhile,`,
      }),
    ),
    'client-offset-by-name': offsetsByName(registrations),
  }
}

/** A coordinator takes partitions from a member because a heartbeat lacked them, although the member has them. */
function omittedPartitions(registrations: PartitionRegistrations): Detectors {
  /** By member: the partitions that it has taken over last. */
  const taken = new Map<string, readonly string[]>()
  const omissions = new Map<string, { readonly client: string; readonly time: number; readonly keys: string[] }>()
  return {
    'client-rebalance': ({ memberId, change, partitions }) => {
      omissions.delete(memberId)
      taken.set(memberId, change === 'assigned' ? partitions.map(keyOf) : [])
    },
    'client-omitted-partitions': ({ memberId, partitions }, client, time) => {
      const keys = partitions.map(keyOf).filter(key => taken.get(memberId)?.includes(key))
      if (keys.length === 0) omissions.delete(memberId)
      // A heartbeat that has failed may still arrive.
      else if (!omissions.has(memberId)) omissions.set(memberId, { client, time, keys })
    },
    'member-assigned': ({ groupId, memberId, epoch, partitions, releasing }) => {
      const omission = omissions.get(memberId)
      if (omission === undefined || epoch < 0) return undefined
      const { client, time, keys } = omission
      const kept = [...partitions, ...releasing].map(name => assignedKey(name, registrations))
      const lost = keys.filter(key => !kept.includes(key))
      if (lost.length === 0) return undefined
      omissions.set(memberId, { ...omission, keys: keys.filter(key => kept.includes(key)) })
      return {
        issue: 'heartbeat-omits-partitions',
        node: client,
        since: time,
        until: untilRevokedBy(client),
        keys: [groupKey(groupId), ...lost],
        text: `has sent group ${groupId} a list of its partitions that lacks those which it is taking over,`,
      }
    },
  }
}

const untilRevokedBy = (client: string): Until => ({
  'client-rebalance': ({ change }, node) => node === client && change !== 'assigned',
  'process-stopped': (_event, node) => node === client,
})

function laggingCoordinators(known: GroupPreconditions, cluster: ClusterObservations): Detectors {
  return {
    'coordinator-read': (event, node) => {
      if (!isUnawareOfSuccessor(cluster, event, event.coordinatorEpoch, node)) return undefined
      const leaderEpoch = cluster.registrations.leaderEpochOf(event)
      return {
        issue: event.isHeartbeat === true ? 'deposed-coordinator-keeps-members' : 'deposed-coordinator-answers',
        keys: [keyOf(event)],
        affectsCoordinator: true,
        text:
          `responds for partition ${event.partition} of ${event.topic} as coordinator of epoch ` +
          `${event.coordinatorEpoch}, although epoch ${leaderEpoch} has another coordinator,`,
      }
    },
    'coordinator-read-stale': onlyIf(
      (event, node) => known.isBehindLoadedRecords(event, node),
      event => ({
        issue: 'coordinator-reads-stale-watermark',
        keys: [keyOf(event)],
        affectsCoordinator: true,
        text:
          `responds from ${keyOf(event)} only up to its high watermark, although it has loaded offset ` +
          `${event.loadedOffset}, too: what its predecessor acknowledged last is missing from the response`,
      }),
    ),
  }
}

/**
 * A transaction coordinator whose log is offline goes on until the controller has chosen its successor. It cannot
 * complete a decided transaction, and then takes the producer's next EndTxn for that of a fenced one.
 */
function offlineCoordinators(): Detectors {
  /** By host: the partitions that have gone offline in its current process. */
  const offline = new Map<string, readonly string[]>()
  return {
    'replica-offline': (event, node) => void offline.set(node, [...(offline.get(node) ?? []), keyOf(event)]),
    'process-stopped': (_event, node) => void offline.delete(node),
    'coordinator-read': onlyIf(
      (event, node) => isNextEnd(event) && offline.get(node)?.includes(keyOf(event)) === true,
      event => ({
        issue: 'deposed-coordinator-answers',
        keys: [keyOf(event)],
        affectsCoordinator: true,
        text: `rejects a producer as coordinator of ${keyOf(event)}, although its log directory has failed,`,
      }),
    ),
  }
}

/**
 * With transaction version 2, the decision has given the producer the current epoch. Until the completion is written,
 * Kafka accepts only the epoch before it (`isValidEpoch` in TransactionCoordinator#endTransaction).
 */
function isNextEnd({ fencedEnd: end }: ObservationOf<'coordinator-read'>): boolean {
  return (
    end?.clientVersion === 2 && end.hasCurrentEpoch && (end.state === 'PrepareCommit' || end.state === 'PrepareAbort')
  )
}

function offsetsByName(registrations: PartitionRegistrations): NonNullable<Detectors['client-offset-by-name']> {
  /** By group, partition and committed offset: the id of the topic that was read, and the time of the commit. */
  const origins = new Map<string, { readonly topicId: string; readonly time: number }>()
  return (event, _node, time) => {
    const { use, groupId, topic, topicId, offset } = event
    const key = `${groupId} ${keyOf(event)} ${offset}`
    const origin = origins.get(key)
    // Of the repetitions of a commit, any may be the one that the coordinator accepts.
    if (use === 'commit') return void (origin?.topicId === topicId || origins.set(key, { topicId, time }))
    if (origin === undefined || origin.topicId === (use === 'read' ? topicId : registrations.topicIdOf(topic)))
      return undefined
    return {
      issue: 'offsets-by-name',
      offsets: [0, offset - 1],
      keys: [keyOf(event)],
      since: origin.time,
      text:
        `begins at offset ${offset} of ${keyOf(event)}, which group ${groupId} committed for a deleted topic of that ` +
        'name,',
    }
  }
}

function unrecordedJoin(
  event: ObservationOf<'stranger-fenced'>,
  node: string,
  known: GroupPreconditions,
  cluster: ClusterObservations,
): Detection | undefined {
  const { groupId, memberId, partition, coordinatorEpoch } = event
  const isDeposed = isUnawareOfSuccessor(cluster, { topic: '__consumer_offsets', partition }, coordinatorEpoch, node)
  if (!isDeposed && !known.hasJoinedElsewhere(event)) return undefined
  const admission = isDeposed ? 'the next coordinator' : 'another coordinator that wrote no record of it'
  return {
    issue: 'unrecorded-join',
    keys: [groupKey(groupId)],
    text: `fences ${memberId} of group ${groupId}, which has joined at ${admission},`,
  }
}
