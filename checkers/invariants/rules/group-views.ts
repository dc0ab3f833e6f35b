/** What each group coordinator has said and heard about its groups since it has loaded them. */
import { partitionForId } from '../../../src/base/java-hash.ts'
import type { Micros } from '../../../src/base/time.ts'
import { ErrorCode } from '../../../src/kafka/protocol/errors.ts'
import { entry, type Watch } from './watch.ts'

interface MemberView {
  /** The arrival of the latest heartbeat that has extended the session; -1: none since the member joined. */
  heardAt: Micros
  /** KIP-848: when the coordinator last loaded or changed the member; -1: never. */
  assignedAt: Micros
  /** When the coordinator last removed it; -1: never. A member of a KIP-848 or share group may have joined since. */
  goneAt: Micros
  /** Classic: that removal gave a static member a new id. `perhaps-undone`: the old id may be back. */
  replacement: 'none' | 'done' | 'perhaps-undone'
  /** The latest arrival or response of a request that may have extended the session. */
  activeAt: Micros
  /** Classic: the generation of its latest successful SyncGroup. */
  syncedIn: number
}

interface GroupView {
  /** Of a classic group; empty: not known. */
  state: string
  generation: number
  since: Micros
  /** When the latest generation began. */
  completingAt: Micros
  /** When an earlier group of this name was deleted; -1: none was. */
  readonly deletedAt: Micros
  readonly members: Map<string, MemberView>
}

export interface GroupViews {
  group(host: string, groupId: string): GroupView
  member(host: string, groupId: string, memberId: string): MemberView
  /** When the host has loaded the partition of the group; Infinity: it is not loaded. */
  loadedAt(host: string, groupId: string): Micros
  /** The shortest and longest timeouts that any member of the group has asked for. */
  timeoutsOf(groupId: string): { leastSessionMs: number; mostSessionMs: number; leastRebalanceMs: number }
}

export const HEARTBEATS = ['Heartbeat', 'ConsumerGroupHeartbeat', 'ShareGroupHeartbeat'] as const

const newGroup = (deletedAt = -1): GroupView => ({
  state: '',
  generation: -1,
  since: 0,
  completingAt: -1,
  deletedAt,
  members: new Map(),
})
const newMember = (): MemberView => ({
  heardAt: -1,
  assignedAt: -1,
  goneAt: -1,
  replacement: 'none',
  activeAt: -1,
  syncedIn: -1,
})

export function groupViews(watch: Watch): GroupViews {
  const hosts = watch.perProcess(() => ({
    /** By partition of the offsets topic: its latest loading or unloading. */
    changes: new Map<number, { readonly at: Micros; readonly isLoaded: boolean }>(),
    groups: new Map<string, GroupView>(),
  }))
  const partitionOf = (groupId: string): number =>
    partitionForId(groupId, watch.setting.server.offsetsTopicNumPartitions)
  const changeOf = (host: string, groupId: string) =>
    hosts(host).changes.get(partitionOf(groupId)) ?? { at: 0, isLoaded: false }
  const timeouts = new Map<string, ReturnType<GroupViews['timeoutsOf']>>()
  const views: GroupViews = {
    group: (host, groupId) => entry(hosts(host).groups, groupId, newGroup),
    member: (host, groupId, memberId) => entry(views.group(host, groupId).members, memberId, newMember),
    loadedAt(host, groupId) {
      const { at, isLoaded } = changeOf(host, groupId)
      return isLoaded ? at : Infinity
    },
    timeoutsOf: groupId =>
      entry(timeouts, groupId, () => ({ leastSessionMs: Infinity, mostSessionMs: 0, leastRebalanceMs: Infinity })),
  }
  for (const kind of ['coordinator-loaded', 'coordinator-unloaded'] as const)
    watch.on(kind, ({ topic, partition }, node) => {
      if (topic !== '__consumer_offsets') return
      const { changes, groups } = hosts(node)
      changes.set(partition, { at: watch.now, isLoaded: kind === 'coordinator-loaded' })
      for (const groupId of groups.keys()) if (partitionOf(groupId) === partition) groups.delete(groupId)
    })
  watch.on('group-deleted', ({ groupId }, node) => hosts(node).groups.set(groupId, newGroup(watch.now)))
  for (const api of HEARTBEATS)
    watch.responded(api, ({ server, arrivedAt, request, response: { errorCode } }) => {
      const member = views.member(server, request.groupId, request.memberId)
      const since = Math.max(changeOf(server, request.groupId).at, views.group(server, request.groupId).deletedAt)
      if ('memberEpoch' in request && request.memberEpoch < 0) member.heardAt = -1
      else if (errorCode !== ErrorCode.NONE && errorCode !== ErrorCode.REBALANCE_IN_PROGRESS) return
      else if (arrivedAt > since) member.heardAt = Math.max(member.heardAt, arrivedAt)
    })
  watch.arrived('JoinGroup', ({ request: { groupId, sessionTimeoutMs, rebalanceTimeoutMs } }) => {
    const known = views.timeoutsOf(groupId)
    known.leastSessionMs = Math.min(known.leastSessionMs, sessionTimeoutMs)
    known.mostSessionMs = Math.max(known.mostSessionMs, sessionTimeoutMs)
    known.leastRebalanceMs = Math.min(known.leastRebalanceMs, rebalanceTimeoutMs)
  })
  watch.arrived('ConsumerGroupHeartbeat', ({ request: { groupId, rebalanceTimeoutMs } }) => {
    const known = views.timeoutsOf(groupId)
    if (rebalanceTimeoutMs >= 0) known.leastRebalanceMs = Math.min(known.leastRebalanceMs, rebalanceTimeoutMs)
  })
  followMembers(watch, views)
  return views
}

function followMembers(watch: Watch, views: GroupViews): void {
  watch.on('group-state', ({ groupId, from, to, epoch }, node) => {
    const group = views.group(node, groupId)
    Object.assign(group, { state: from === '' ? '' : to, generation: from === '' ? -1 : epoch, since: watch.now })
    if (to === 'CompletingRebalance') group.completingAt = watch.now
  })
  watch.on('member-left', ({ groupId, memberId, isReplaced }, node) => {
    // After a failed write, the replaced id of a static member comes back.
    for (const other of isReplaced ? views.group(node, groupId).members.values() : [])
      if (other.replacement === 'done') other.replacement = 'perhaps-undone'
    const member = views.member(node, groupId, memberId)
    member.goneAt = watch.now
    member.replacement = isReplaced ? 'done' : 'none'
  })
  watch.on('member-assigned', ({ groupId, memberId, protocol, epoch }, node) => {
    if (protocol === 'consumer')
      views.member(node, groupId, memberId)[epoch === -1 ? 'goneAt' : 'assignedAt'] = watch.now
  })
  watch.responded('SyncGroup', ({ server, request: { groupId, memberId, generationId }, response }) => {
    if (response.errorCode === ErrorCode.NONE) views.member(server, groupId, memberId).syncedIn = generationId
  })
}
