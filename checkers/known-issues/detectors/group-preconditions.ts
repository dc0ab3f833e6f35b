/**
 * Verifies the preconditions of known issues of group coordinators from requests, states of groups and high watermarks.
 * A coordinator's mark only says where to look: a new bug near that code would emit the same mark.
 */
import type { ObservationOf } from '../../../src/simulator/api/observation.ts'
import { CoordinatorRequests } from '../coordinator-requests.ts'
import { type Detectors, keyOf } from '../detector.ts'
import type { PartitionRegistrations } from '../partition-registrations.ts'

const GROUP_TOPIC = '__consumer_offsets'

/** A group at one coordinator. */
interface Group {
  /** Absent: the group has not changed since the coordinator loaded it. */
  state?: ObservationOf<'group-state'>
  /** When the group last was in a rebalance. */
  rebalancedAt: number
  /** The static members that got a new id while the group was stable. A rebalance must follow at the same time. */
  joined: { readonly memberId: string; readonly time: number }[]
  /** The former ids of static members, and when they were replaced. */
  readonly replaced: { readonly memberId: string; readonly time: number }[]
}

export class GroupPreconditions {
  private readonly registrations: PartitionRegistrations
  private readonly requests = new CoordinatorRequests(['static-join', 'commit'])
  /** By coordinator and group. */
  private readonly groups = new Map<string, Map<string, Group>>()
  /** By id that a static member got in a rebalance, before the log had it: the coordinator epoch. */
  private readonly unrecordedJoins = new Map<string, number>()
  /** By KIP-848 member: its partitions, as `topicId-index`. */
  private readonly assigned = new Map<string, readonly string[]>()
  /** `memberId topic-partition` if a coordinator has assigned the partition to the member, and taken it back. */
  private readonly withdrawn = new Set<string>()
  /** By broker and partition of an internal topic. */
  private readonly highWatermarks = new Map<string, number>()
  private readonly loadedOffsets = new Map<string, number>()
  /** By partition of an internal topic: the highest high watermark of any leader. */
  private readonly committedEnds = new Map<string, number>()

  readonly detectors: Detectors = {
    'coordinator-request': event => this.requests.add(event),
    'group-state': (event, node, time) => this.followState(event, node, time),
    'member-left': ({ groupId, memberId, isReplaced }, node, time) => {
      if (isReplaced) this.group(node, groupId).replaced.push({ memberId, time })
    },
    'static-member-joined': ({ groupId, memberId }, node, time) => {
      const { state, joined } = this.group(node, groupId)
      if (state !== undefined && isRebalance(state.to)) this.unrecordedJoins.set(memberId, state.coordinatorEpoch)
      else joined.push({ memberId, time })
    },
    'member-assigned': (event, node) => this.followAssignment(event, node),
    'became-leader': (event, node) => void this.highWatermarks.set(`${node} ${keyOf(event)}`, event.highWatermark),
    'high-watermark': (event, node) => {
      if (!event.asLeader || !event.topic.startsWith('__')) return
      const key = keyOf(event)
      this.highWatermarks.set(`${node} ${key}`, event.offset)
      this.committedEnds.set(key, Math.max(event.offset, this.committedEnds.get(key) ?? 0))
    },
    'coordinator-loaded': (event, node) => {
      this.loadedOffsets.set(`${node} ${keyOf(event)}`, event.lastOffset)
      if (event.topic !== GROUP_TOPIC) return
      // States of this epoch belong to the loaded groups.
      for (const group of this.groups.get(node)?.values() ?? []) {
        const { partition, coordinatorEpoch } = group.state ?? {}
        if (partition === event.partition && coordinatorEpoch !== event.coordinatorEpoch) delete group.state
      }
    },
    'process-stopped': (_event, node) => void this.groups.delete(node),
  }

  constructor(registrations: PartitionRegistrations) {
    this.registrations = registrations
  }

  /** late-join-fences: a static member's JoinGroup without a member id, which a later one has overtaken. */
  isLateJoin({ groupId, instanceId, sendOrder }: ObservationOf<'late-join-taken'>): boolean {
    return this.requests.findOvertaken('static-join', groupId, sendOrder)?.sender === instanceId
  }

  /** late-commit-wins: a later commit has overtaken this one, and a classic group is still in its generation. */
  isLateCommit({ groupId, committer, sendOrder }: ObservationOf<'late-commit-taken'>, node: string): boolean {
    const request = this.requests.findOvertaken('commit', groupId, sendOrder)
    if (request?.sender !== committer) return false
    const { state } = this.group(node, groupId)
    // Only classic groups report their previous state. A KIP-848 group accepts some commits of older epochs.
    return state === undefined || state.from === '' || request.epoch < 0 || request.epoch >= state.epoch
  }

  /** former-member-commits: the commit has a member id but no epoch, and the group has no members. */
  isOfFormerMember(event: ObservationOf<'former-member-commit-taken'>, node: string): boolean {
    const request = this.requests.find('commit', event.groupId, event.sendOrder)
    if (request === undefined || request.sender === '' || request.epoch >= 0) return false
    return (this.group(node, event.groupId).state?.members ?? 0) <= 0
  }

  /** unrecorded-join: the member got its id in a rebalance at a coordinator of another epoch. */
  hasJoinedElsewhere({ memberId, coordinatorEpoch }: ObservationOf<'stranger-fenced'>): boolean {
    return (this.unrecordedJoins.get(memberId) ?? coordinatorEpoch) !== coordinatorEpoch
  }

  /** static-member-reverted: the group has rebalanced since the member got its new id. */
  hasRebalancedSinceJoin({ groupId, instanceId }: ObservationOf<'static-member-reverted'>, node: string): boolean {
    const { replaced, rebalancedAt } = this.group(node, groupId)
    const last = replaced.findLast(({ memberId }) => memberId.startsWith(`${instanceId}-`))
    return last !== undefined && rebalancedAt >= last.time
  }

  /** withdrawn-partitions-taken: the partitions that a coordinator has really taken back from the member. */
  withdrawnOf({ memberId, partitions }: ObservationOf<'client-took-withdrawn'>): readonly string[] {
    return partitions.map(keyOf).filter(key => this.withdrawn.has(`${memberId} ${key}`))
  }

  /**
   * coordinator-reads-stale-watermark: the high watermark hides a record that the coordinator has loaded, and that an
   * earlier leader had committed.
   */
  isBehindLoadedRecords(event: ObservationOf<'coordinator-read-stale'>, node: string): boolean {
    const replica = `${node} ${keyOf(event)}`
    const firstHidden = this.highWatermarks.get(replica) ?? 0
    return (
      firstHidden <= (this.loadedOffsets.get(replica) ?? -1) &&
      firstHidden < (this.committedEnds.get(keyOf(event)) ?? 0)
    )
  }

  private followState(event: ObservationOf<'group-state'>, node: string, time: number): void {
    const group = this.group(node, event.groupId)
    group.state = event
    if (!isRebalance(event.to)) return
    group.rebalancedAt = time
    for (const one of group.joined)
      if (one.time === time) this.unrecordedJoins.set(one.memberId, event.coordinatorEpoch)
    group.joined = []
  }

  private followAssignment(event: ObservationOf<'member-assigned'>, node: string): void {
    const { protocol, groupId, memberId, epoch, partitions } = event
    if (protocol !== 'consumer') return
    // A KIP-848 group reports no state after it has removed a member whose session has expired.
    const group = this.group(node, groupId)
    if (epoch < 0 && group.state !== undefined) group.state = { ...group.state, members: group.state.members - 1 }
    for (const name of this.assigned.get(memberId) ?? []) {
      if (partitions.includes(name)) continue
      const key = assignedKey(name, this.registrations)
      if (key !== undefined) this.withdrawn.add(`${memberId} ${key}`)
    }
    this.assigned.set(memberId, partitions)
  }

  private group(node: string, groupId: string): Group {
    let groups = this.groups.get(node)
    if (groups === undefined) this.groups.set(node, (groups = new Map()))
    let group = groups.get(groupId)
    if (group === undefined) groups.set(groupId, (group = { rebalancedAt: -1, joined: [], replaced: [] }))
    return group
  }
}

/** A KIP-848 coordinator names a partition `topicId-index`. */
export function assignedKey(name: string, registrations: PartitionRegistrations): string | undefined {
  const dash = name.lastIndexOf('-')
  return registrations.keyById(name.slice(0, dash), Number(name.slice(dash + 1)))
}

function isRebalance(state: string): boolean {
  return state.endsWith('Rebalance')
}
