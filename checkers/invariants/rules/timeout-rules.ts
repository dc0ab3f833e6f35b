/**
 * Every timeout takes effect. A silent peer usually returns when the faults heal, so a timer that never fires leaves no
 * trace at the end of a trial. These rules look when the peer returns: by then it must have been given up. They look
 * again at the end, for peers that never return. `server-timeouts.ts` names the rule for each setting.
 */
import { partitionForId } from '../../../src/base/java-hash.ts'
import type { Micros } from '../../../src/base/time.ts'
import { shareSettings } from '../../../src/config/share.ts'
import { ErrorCode } from '../../../src/kafka/protocol/errors.ts'
import { controllerView } from './controller-view.ts'
import { faultsView, timeSince } from './faults.ts'
import { groupViews, HEARTBEATS } from './group-views.ts'
import { quorumView } from './quorum-view.ts'
import { type ReplicaView, replicaViews } from './replica-views.ts'
import type { Rule } from './rule-monitor.ts'
import { entry } from './watch.ts'

const brokerSession: Rule = {
  id: 'broker-session',
  says: 'The controller fences a broker that sends no heartbeat for a session',
  watch(watch, broke) {
    const controllers = watch.view(controllerView)
    const faults = watch.view(faultsView)
    const pending = watch.pending('BrokerHeartbeat')
    const activeAt = watch.perProcess(() => new Map<number, Micros>())
    watch.responded('BrokerHeartbeat', ({ server, request }) => activeAt(server).set(request.brokerId, watch.now))
    const { brokerSessionTimeoutMs: sessionMs } = watch.setting.server
    const deleted = watch.perProcess(() => new Set<string>())
    watch.on('topic-deleted', ({ topicId }, node) => deleted(node).add(topicId))
    const hasSession = (host: string, brokerId: number): boolean => {
      const { heardAt, fencedAt, registeredAt, epoch } = controllers.broker(host, brokerId)
      if (heardAt > Math.max(fencedAt, registeredAt)) return true
      if (fencedAt >= 0 || epoch >= 0) return false
      // A new controller starts a session for each unfenced broker. Only its partitions show which those are.
      return [...controllers.of(host).partitions.values()].some(
        ({ now: { topicId, leader, isr, inactive } }) =>
          leader >= 0 && isr.includes(brokerId) && !inactive.includes(brokerId) && !deleted(host).has(topicId),
      )
    }
    /** Describes the overdue session of a broker, if it has one. The request `arriving` comes too late to extend it. */
    const overdueSession = (host: string, brokerId: number, arriving?: object): string | undefined => {
      const since = Math.max(activeAt(host).get(brokerId) ?? 0, controllers.of(host).since)
      if (!faults.isOverdue(host, since, sessionMs) || !hasSession(host, brokerId)) return undefined
      if (pending(host).some(({ request }) => request !== arriving && request.brokerId === brokerId)) return undefined
      return (
        `has not fenced broker ${brokerId} after ${timeSince(watch, since)} without a heartbeat, although ` +
        `broker.session.timeout.ms is ${sessionMs}`
      )
    }
    const silent = new WeakMap<object, string>()
    watch.arrived('BrokerHeartbeat', ({ server, request }) => {
      const what = overdueSession(server, request.brokerId, request)
      if (what !== undefined) silent.set(request, what)
    })
    watch.responded('BrokerHeartbeat', ({ server, request, response }) => {
      if (silent.has(request) && response.errorCode === ErrorCode.NONE)
        broke(server, silent.get(request)!, { brokerId: request.brokerId })
    })
    watch.serverSettled(host => {
      const inSync = [...controllers.of(host).partitions.values()].flatMap(({ now }) => now.isr)
      for (const brokerId of new Set([...activeAt(host).keys(), ...inSync])) {
        const what = overdueSession(host, brokerId)
        if (what !== undefined) broke(host, what, { brokerId })
      }
    })
  },
}

const quorumLeader: Rule = {
  id: 'quorum-leader',
  says: 'A voter gives up a leader that does not respond, and a leader resigns when no other voter fetches',
  watch(watch, broke) {
    const quorum = watch.view(quorumView)
    const faults = watch.view(faultsView)
    const heard = watch.perProcess(() => ({ at: 0 }))
    const check = (host: string, role: string, timeouts: number): void => {
      const member = quorum.of(host)
      if (member.role !== role) return
      const since = Math.max(heard(host).at, member.votersSince)
      heard(host).at = watch.now
      if (
        member.isVoter &&
        quorum.voterCount(host) > 1 &&
        faults.isOverdue(host, since, timeouts * watch.setting.server.quorumFetchTimeoutMs)
      )
        broke(
          host,
          `is still ${role} in the metadata quorum after ${timeSince(watch, since)} without a fetch, although ` +
            `its timeout is ${timeouts * watch.setting.server.quorumFetchTimeoutMs} ms`,
        )
    }
    for (const api of ['QuorumFetch', 'FetchSnapshot'] as const) {
      watch.delivered(api, ({ client }) => check(client, 'follower', 1))
      watch.arrived(api, ({ server }) => check(server, 'leader', 1.5))
    }
    watch.serverSettled(host => {
      check(host, 'follower', 1)
      check(host, 'leader', 1.5)
    })
  },
}

/** A member, with the API of its heartbeats. */
interface Member {
  readonly api: (typeof HEARTBEATS)[number]
  readonly groupId: string
  readonly memberId: string
}

const MEMBER_APIS = [...HEARTBEATS, 'JoinGroup', 'SyncGroup', 'OffsetCommit'] as const

const memberSession: Rule = {
  id: 'member-session',
  says: 'A coordinator removes a member that sends nothing for a session',
  watch(watch, broke) {
    const groups = watch.view(groupViews)
    const faults = watch.view(faultsView)
    const { server: settings } = watch.setting
    const open = MEMBER_APIS.map(api => watch.pending(api))
    const sessionMs = ({ api, groupId }: Member): number =>
      api === 'ConsumerGroupHeartbeat'
        ? settings.groupConsumerSessionTimeoutMs
        : api === 'ShareGroupHeartbeat'
          ? shareSettings(settings).groupShareSessionTimeoutMs
          : groups.timeoutsOf(groupId).mostSessionMs
    /** When the session of a member has last begun, at the latest. Infinity: it may have none. */
    const sessionStart = (host: string, { groupId, memberId }: Member, claimsMembership: boolean): Micros => {
      const { heardAt, assignedAt, goneAt, activeAt } = groups.member(host, groupId, memberId)
      // A new generation starts the sessions of all its members anew.
      const since = Math.max(activeAt, assignedAt, groups.group(host, groupId).since)
      if (Math.max(heardAt, assignedAt) > goneAt) return since
      // A loaded member of a classic or share group shows only when the coordinator accepts its heartbeat.
      return claimsMembership && goneAt < 0 ? Math.max(since, groups.loadedAt(host, groupId)) : Infinity
    }
    /** Describes the overdue session of a member, if it has one. The heartbeat `arriving` is too late to extend it. */
    const overdueSession = (host: string, member: Member, arriving?: object): string | undefined => {
      const isJoining = arriving !== undefined && 'memberEpoch' in arriving && arriving.memberEpoch === 0
      const since = sessionStart(host, member, arriving !== undefined && !isJoining)
      if (!faults.isOverdue(host, since, sessionMs(member))) return undefined
      const waiting = open.flatMap(pending => pending(host).map(other => other.request))
      if (waiting.some(other => other !== arriving && other.memberId === member.memberId)) return undefined
      return (
        `has kept ${member.memberId} in group ${member.groupId} for ${timeSince(watch, since)} without a heartbeat, ` +
        `although its session timeout is at most ${sessionMs(member)} ms`
      )
    }
    /** By the view of a member, which ends with the loaded group. A later request may overtake the heartbeat. */
    const silent = new WeakMap<object, { readonly request: object; readonly what: string }>()
    for (const api of MEMBER_APIS) {
      watch.arrived(api, ({ server, request }) =>
        silent.delete(groups.member(server, request.groupId, request.memberId)),
      )
      watch.responded(api, ({ server, request, response }) => {
        const given = 'memberId' in response ? response.memberId : null
        for (const memberId of [request.memberId, given ?? request.memberId])
          groups.member(server, request.groupId, memberId).activeAt = watch.now
      })
    }
    const members = watch.perProcess(() => new Map<string, Member>())
    const note = (host: string, member: Member): void =>
      void members(host).set(`${member.groupId} ${member.memberId}`, member)
    watch.on('member-assigned', ({ groupId, memberId, protocol }, node) => {
      if (protocol === 'consumer') note(node, { api: 'ConsumerGroupHeartbeat', groupId, memberId })
    })
    for (const api of HEARTBEATS) {
      watch.arrived(api, ({ server, request }) => {
        const { groupId, memberId } = request
        const what = overdueSession(server, { api, groupId, memberId }, request)
        if (what !== undefined) silent.set(groups.member(server, groupId, memberId), { request, what })
      })
      watch.responded(api, ({ server, request, response }) => {
        const { groupId, memberId } = request
        note(server, { api, groupId, memberId })
        const late = silent.get(groups.member(server, groupId, memberId))
        if (late?.request === request && response.errorCode === ErrorCode.NONE) broke(server, late.what, { groupId })
      })
    }
    watch.serverSettled(host => {
      for (const member of members(host).values()) {
        const what = overdueSession(host, member)
        if (what !== undefined) broke(host, what, { groupId: member.groupId })
      }
    })
  },
}

const watermarkCheckpoint: Rule = {
  id: 'watermark-checkpoint',
  says: 'A broker writes its high watermarks to a checkpoint at the configured interval',
  watch(watch, broke) {
    const replicas = watch.view(replicaViews)
    const faults = watch.view(faultsView)
    const { replicaHighWatermarkCheckpointIntervalMs: intervalMs } = watch.setting.server
    /** By host, then by topic id and partition: the replicas that a process has led, and what its checkpoint has. */
    const led = new Map<string, Map<string, ReplicaView>>()
    const due = new Map<string, Map<string, number>>()
    watch.on('became-leader', (event, node) =>
      entry(led, node, () => new Map()).set(`${event.topicId} ${event.partition}`, replicas.of(node, event)),
    )
    watch.on('process-stopped', ({ how }, node) => {
      const old = [...(led.get(node) ?? [])].filter(
        ([, view]) =>
          view.leaderEpoch >= 0 && faults.isOverdue(node, Math.max(view.roleSince, view.watermarkSince), intervalMs),
      )
      due.set(node, new Map(how === 'crash' ? old.map(([id, view]) => [id, view.highWatermark]) : []))
      led.delete(node)
    })
    watch.on('machine-crash-loss', (_event, node) => due.delete(node))
    watch.on('log-loaded', ({ topic, topicId, partition, highWatermark, endOffset }, node) => {
      const offset = Math.min(endOffset, due.get(node)?.get(`${topicId} ${partition}`) ?? 0)
      // A later load is a move to another directory, which does not read the checkpoint.
      due.get(node)?.delete(`${topicId} ${partition}`)
      if (highWatermark < offset && !faults.mayHaveHarmedFilesOf(node))
        broke(
          node,
          `loads ${topic}-${partition} with the high watermark ${highWatermark}, although it had reached ` +
            `${offset} more than a checkpoint interval of ${intervalMs} ms before the crash`,
          {
            topic,
            partition,
          },
        )
    })
  },
}

const electionTimeout: Rule = {
  id: 'election-timeout',
  says: 'A voter gives up an election that it has not won within the election timeout',
  watch(watch, broke) {
    const quorum = watch.view(quorumView)
    const faults = watch.view(faultsView)
    // Each election gets a random timeout between the setting and twice as much.
    const longestMs = 2 * watch.setting.server.quorumElectionTimeoutMs
    const check = (node: string, { role, since }: { role: string | undefined; since: Micros }): void => {
      if ((role === 'prospective' || role === 'candidate') && faults.isOverdue(node, since, longestMs))
        broke(node, `was ${role} for ${timeSince(watch, since)}, although an election lasts at most ${longestMs} ms`)
    }
    watch.on('raft-role', (_event, node) => check(node, quorum.of(node).previous!))
    watch.serverSettled(host => check(host, quorum.of(host)))
  },
}

const transactionTimeout: Rule = {
  id: 'transaction-timeout',
  says: 'A coordinator aborts an open transaction whose producer sends nothing for transaction.timeout.ms',
  watch(watch, broke) {
    const faults = watch.view(faultsView)
    const { server: settings, hasSteadyClock } = watch.setting
    /** By transactional id: the longest timeout that a producer has asked for. */
    const timeoutsMs = new Map<string | null, number>()
    /** By id with an open transaction: its latest request or write. A pending write postpones the abort. */
    const activeAt = watch.perProcess(() => new Map<string | null, Micros>())
    watch.on('transaction-state', ({ transactionalId, state }, node) => {
      if (state === 'Ongoing') activeAt(node).set(transactionalId, watch.now)
      else activeAt(node).delete(transactionalId)
    })
    watch.on('transaction-timed-out', ({ transactionalId }, node) => activeAt(node).delete(transactionalId))
    for (const kind of ['coordinator-unloaded', 'became-leader', 'coordinator-loaded'] as const)
      watch.on(kind, ({ topic, partition }, node) => {
        if (topic !== '__transaction_state') return
        for (const id of activeAt(node).keys())
          if (partitionForId(id!, settings.transactionStateLogNumPartitions) === partition) activeAt(node).delete(id)
      })
    const check = (node: string, transactionalId: string | null): void => {
      const since = activeAt(node).get(transactionalId)
      if (since === undefined) return
      activeAt(node).set(transactionalId, watch.now)
      const timeoutMs = timeoutsMs.get(transactionalId) ?? Infinity
      if (!faults.isOverdue(node, since, timeoutMs + settings.transactionAbortTimedOutTransactionCleanupIntervalMs))
        return
      // The transaction may have got its start time from the clock of an earlier coordinator.
      if (!watch.cluster.brokerSpecs.every(({ host }) => hasSteadyClock(host))) return
      const kept = `has kept the transaction of ${transactionalId} open for ${timeSince(watch, since)}`
      broke(node, `${kept} without a request, although transaction.timeout.ms is ${timeoutMs}`, { transactionalId })
    }
    watch.arrived('InitProducerId', ({ request: { transactionalId, transactionTimeoutMs } }) =>
      timeoutsMs.set(transactionalId, Math.max(transactionTimeoutMs, timeoutsMs.get(transactionalId) ?? 0)),
    )
    for (const api of ['InitProducerId', 'AddOffsetsToTxn', 'EndTxn'] as const)
      watch.at('read', api, ({ server, request }) => check(server, request.transactionalId))
    watch.at('read', 'AddPartitionsToTxn', ({ server, request }) => {
      check(server, request.v3AndBelowTransactionalId)
      for (const { transactionalId } of request.transactions) check(server, transactionalId)
    })
    watch.serverSettled(host => activeAt(host).forEach((_since, transactionalId) => check(host, transactionalId)))
  },
}

export const TIMEOUT_RULES: readonly Rule[] = [
  brokerSession,
  quorumLeader,
  memberSession,
  watermarkCheckpoint,
  electionTimeout,
  transactionTimeout,
]
