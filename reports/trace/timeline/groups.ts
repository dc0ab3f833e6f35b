/** Groups: their state, members with their assignments, and committed offsets. */
import { partitionName } from '../../../src/base/names/partition-name.ts'
import type { Frame } from '../../../src/simulator/api/network.ts'
import type { Observation, ObservationOf } from '../../../src/simulator/api/observation.ts'
import { ApiKey } from '../../../src/kafka/protocol/api-keys.ts'
import type { KnownNames } from '../words/known-names.ts'
import { orderNames } from './order-names.ts'
import { SharePartitionTracker } from './share-partition.ts'
import type { GroupTimeline } from './timeline.ts'
import { addValue, type GrowingTrack } from './track.ts'

type Assigned = GroupTimeline['members'][string]['assigned'][number][1]
type Committed = GroupTimeline['committed'][string][number][1]

interface Group {
  protocol: GroupTimeline['protocol']
  readonly state: GrowingTrack<GroupTimeline['state'][number][1]>
  readonly members: Map<string, GrowingTrack<Assigned>>
  readonly committed: Map<string, GrowingTrack<Committed>>
  readonly shares: Map<string, SharePartitionTracker>
}

/** Offsets of a transaction, which count once the marker of the transaction is in the log of the group. */
interface Pending {
  readonly group: Group
  readonly partition: string
  readonly value: Committed
}

interface ShareHeartbeat {
  readonly groupId?: string
  readonly memberId?: string
  readonly memberEpoch?: number
  readonly assignment?: {
    readonly topicPartitions: readonly { readonly topicId: string; readonly partitions: readonly number[] }[]
  } | null
}

const OFFSETS_TOPIC = '__consumer_offsets'
/** Epoch with which a member says that it leaves. */
const LEAVES = -1

export class Groups {
  private readonly all = new Map<string, Group>()
  private readonly pending = new Map<number, Pending[]>()
  /** Member of a share group -> its group, because responses do not name it. */
  private readonly shareGroups = new Map<string, string>()
  private readonly names: KnownNames

  constructor(names: KnownNames) {
    this.names = names
  }

  observe(event: Observation, time: number): void {
    switch (event.kind) {
      case 'group-state': {
        const { to: name, epoch, members } = event
        addValue(this.group(event.groupId).state, time, { name, epoch, members })
        return
      }
      case 'member-assigned':
        return this.assign(event, time)
      case 'member-left':
        addValue(tracked(this.group(event.groupId, event.protocol).members, event.memberId), time, null)
        return
      case 'offset-committed':
        return this.commit(event, time)
      case 'offsets-removed':
        return this.forget(event, time)
      case 'marker-written':
        if (event.topic === OFFSETS_TOPIC) this.endTransaction(event.producerId, event.commit, time)
        return
      case 'group-deleted': {
        const { state, members, shares } = this.group(event.groupId)
        addValue(state, time, null)
        for (const assigned of members.values()) addValue(assigned, time, null)
        for (const share of shares.values()) share.end(time)
        return
      }
      case 'share-records': {
        const { shares } = this.group(event.groupId, 'share')
        const name = partitionName(event.topic, event.partition)
        let share = shares.get(name)
        if (share === undefined) shares.set(name, (share = new SharePartitionTracker()))
        share.observe(event, time, this.names.member(event.memberId))
        return
      }
      default:
    }
  }

  /**
   * Takes the assignments of share groups from the heartbeat responses that carry them to the members, because the
   * trace has no other event for them.
   */
  frame({ apiKey, isResponse, body }: Frame, time: number): void {
    if (apiKey !== ApiKey.ShareGroupHeartbeat) return
    const { groupId, memberId, memberEpoch = 0, assignment } = body as ShareHeartbeat
    if (memberId === undefined || memberId === '') return
    if (!isResponse && groupId !== undefined) this.shareGroups.set(memberId, groupId)
    const joined = this.shareGroups.get(memberId)
    if (joined === undefined) return
    const { members } = this.group(joined, 'share')
    if (memberEpoch === LEAVES) addValue(tracked(members, memberId), time, null)
    else if (isResponse && assignment != null) {
      const partitions = assignment.topicPartitions.flatMap(({ topicId, partitions: indexes }) =>
        indexes.map(index => partitionName(this.names.topic(topicId), index)),
      )
      addValue(tracked(members, memberId), time, { epoch: memberEpoch, partitions })
    }
  }

  timelines(): Record<string, GroupTimeline> {
    return Object.fromEntries([...this.all].sort(byName).map(([id, group]) => [id, this.timeline(group)]))
  }

  private timeline({ protocol, state, members, committed, shares }: Group): GroupTimeline {
    return {
      protocol,
      state,
      members: Object.fromEntries(
        [...members].map(([id, assigned]) => [id, { host: this.names.member(id), assigned }]),
      ),
      committed: Object.fromEntries([...committed].sort(byName)),
      inFlight: Object.fromEntries([...shares].sort(byName).map(([name, share]) => [name, share.inFlight])),
    }
  }

  private group(id: string, protocol?: GroupTimeline['protocol']): Group {
    let group = this.all.get(id)
    if (group === undefined) {
      group = { protocol: 'classic', state: [], members: new Map(), committed: new Map(), shares: new Map() }
      this.all.set(id, group)
    }
    if (protocol !== undefined) group.protocol = protocol
    return group
  }

  private assign({ groupId, memberId, epoch, protocol, partitions }: ObservationOf<'member-assigned'>, time: number) {
    const value = epoch < 0 ? null : { epoch, partitions: partitions.map(name => this.names.partition(name)).sort() }
    addValue(tracked(this.group(groupId, protocol).members, memberId), time, value)
  }

  private commit({ groupId, memberId, producerId, offsets }: ObservationOf<'offset-committed'>, time: number): void {
    const group = this.group(groupId)
    const by = memberId === '' ? '' : this.names.member(memberId)
    for (const { topic, partition, offset } of offsets) {
      const commit = { group, partition: partitionName(topic, partition), value: { offset, by } }
      if (producerId < 0) addValue(tracked(group.committed, commit.partition), time, commit.value)
      else tracked(this.pending, producerId).push(commit)
    }
  }

  /** Offsets that a transaction has not committed yet go, too. */
  private forget({ groupId, partitions }: ObservationOf<'offsets-removed'>, time: number): void {
    const group = this.group(groupId)
    const names = new Set(partitions.map(({ topic, partition }) => partitionName(topic, partition)))
    for (const name of names) if (group.committed.has(name)) addValue(tracked(group.committed, name), time, null)
    for (const [producerId, pending] of this.pending)
      this.pending.set(
        producerId,
        pending.filter(one => one.group !== group || !names.has(one.partition)),
      )
  }

  private endTransaction(producerId: number, isCommitted: boolean, time: number): void {
    const pending = this.pending.get(producerId) ?? []
    this.pending.delete(producerId)
    if (!isCommitted) return
    for (const { group, partition, value } of pending) addValue(tracked(group.committed, partition), time, value)
  }
}

const byName = ([a]: readonly [string, unknown], [b]: readonly [string, unknown]): number => orderNames(a, b)

function tracked<K, V>(lists: Map<K, V[]>, key: K): V[] {
  let list = lists.get(key)
  if (list === undefined) lists.set(key, (list = []))
  return list
}
