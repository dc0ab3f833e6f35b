/** What each group coordinator has said and heard about its groups since it has loaded them. */
import type { Micros } from '../../../src/base/time.ts'
import { ErrorCode } from '../../../src/kafka/protocol/errors.ts'
import { entry, type Watch } from './watch.ts'

interface MemberView {
  /** The arrival of the latest heartbeat that has extended the session; -1: none since the member joined. */
  heardAt: Micros
  /** When the coordinator removed it; -1: it did not, or the member may be back. */
  goneAt: Micros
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
  readonly members: Map<string, MemberView>
}

export interface GroupViews {
  group(host: string, groupId: string): GroupView
  member(host: string, groupId: string, memberId: string): MemberView
  /** The shortest and longest timeouts that any member of the group has asked for. */
  timeoutsOf(groupId: string): { leastSessionMs: number; mostSessionMs: number; leastRebalanceMs: number }
}

export const HEARTBEATS = ['Heartbeat', 'ConsumerGroupHeartbeat', 'ShareGroupHeartbeat'] as const

const newGroup = (): GroupView => ({ state: '', generation: -1, since: 0, completingAt: -1, members: new Map() })
const newMember = (): MemberView => ({ heardAt: -1, goneAt: -1, activeAt: -1, syncedIn: -1 })

export function groupViews(watch: Watch): GroupViews {
  const hosts = watch.perProcess(() => ({ since: 0, groups: new Map<string, GroupView>() }))
  const timeouts = new Map<string, ReturnType<GroupViews['timeoutsOf']>>()
  const views: GroupViews = {
    group: (host, groupId) => entry(hosts(host).groups, groupId, newGroup),
    member: (host, groupId, memberId) => entry(views.group(host, groupId).members, memberId, newMember),
    timeoutsOf: groupId =>
      entry(timeouts, groupId, () => ({ leastSessionMs: Infinity, mostSessionMs: 0, leastRebalanceMs: Infinity })),
  }
  for (const kind of ['coordinator-loaded', 'coordinator-unloaded'] as const)
    watch.on(kind, ({ topic }, node) => {
      if (topic === '__consumer_offsets') Object.assign(hosts(node), { since: watch.now, groups: new Map() })
    })
  watch.on('group-deleted', ({ groupId }, node) => hosts(node).groups.delete(groupId))
  for (const api of HEARTBEATS)
    watch.responded(api, ({ server, arrivedAt, request, response: { errorCode } }) => {
      const member = views.member(server, request.groupId, request.memberId)
      if ('memberEpoch' in request && request.memberEpoch < 0) member.heardAt = -1
      else if (errorCode !== ErrorCode.NONE && errorCode !== ErrorCode.REBALANCE_IN_PROGRESS) return
      else if (arrivedAt > hosts(server).since) member.heardAt = Math.max(member.heardAt, arrivedAt)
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
    if (isReplaced) for (const other of views.group(node, groupId).members.values()) other.goneAt = -1
    views.member(node, groupId, memberId).goneAt = watch.now
  })
  watch.on('member-assigned', ({ groupId, memberId, protocol, epoch }, node) => {
    if (protocol === 'consumer' && epoch === -1) views.member(node, groupId, memberId).goneAt = watch.now
  })
  watch.responded('SyncGroup', ({ server, request: { groupId, memberId, generationId }, response }) => {
    if (response.errorCode === ErrorCode.NONE) views.member(server, groupId, memberId).syncedIn = generationId
  })
}
