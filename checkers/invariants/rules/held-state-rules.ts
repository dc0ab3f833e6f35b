/**
 * The state that a node holds for a role, a session or a lock ends only for a cause that the node has seen, and does
 * end when its basis is gone. Clients recover from both mistakes, so they seldom show at the end of a trial.
 *
 *   state                          ends only for a cause            does end
 *   role in the quorum             election, resignation            quorum-leader, election-timeout
 *   role of the active controller  controller-follows-quorum        controller-follows-quorum
 *   session of a broker            fencing, keeps-sessions          broker-session
 *   membership in an ISR           isr-shrink, partition-change     drops-lagging-follower
 *   partition of a coordinator     coordinator-follows-leader       coordinator-follows-leader
 *   membership in a group          member-removal                   member-session
 *   open transaction               transaction-abort                transaction-timeout
 *   lock of a record               holds-record-lock                holds-record-lock
 *   share session                  keeps-share-session              no rule: its locks expire
 *   fetch session                  no rule: a cache may evict it    no rule: it blocks nothing
 */
import type { Micros } from '../../../src/base/time.ts'
import { shareSettings } from '../../../src/config/share.ts'
import { ErrorCode } from '../../../src/kafka/protocol/errors.ts'
import type { ObservationOf } from '../../../src/simulator/api/observation.ts'
import type { Replica } from '../../../src/simulator/api/observations/replica.ts'
import { faultsView, isEarly, PREEMPTIONS_US, timeSince } from './faults.ts'
import { quorumView } from './quorum-view.ts'
import { replicaViews } from './replica-views.ts'
import type { Rule } from './rule-monitor.ts'
import { acknowledgementsOf, offsetsOf, RENEW, SHARE_REQUESTS, sharePartitionKey } from './share-rules.ts'
import { type Asked, entry, type Watch } from './watch.ts'

export const controllerFollowsQuorum: Rule = {
  id: 'controller-follows-quorum',
  says: 'A controller is not active after its epoch of the quorum, and does not stay inactive while it leads',
  watch(watch, broke) {
    const quorum = watch.view(quorumView)
    const faults = watch.view(faultsView)
    const claims = watch.perProcess(() => ({ isActive: false, epoch: -1, since: 0 }))
    for (const kind of ['controller-active', 'controller-inactive'] as const)
      watch.on(kind, ({ epoch }, node) =>
        Object.assign(claims(node), { isActive: kind === 'controller-active', epoch, since: watch.now }),
      )
    // A leader becomes active only once it has committed a record of its own epoch.
    const firstCommits = watch.perProcess(() => ({ epoch: -1, at: 0 }))
    watch.on('raft-high-watermark', ({ epoch, asLeader }, node) => {
      if (asLeader && epoch !== firstCommits(node).epoch) Object.assign(firstCommits(node), { epoch, at: watch.now })
      check(node)
    })
    watch.arrived('BrokerHeartbeat', ({ server }) => check(server))
    watch.serverSettled(check)
    function check(node: string): void {
      const claim = claims(node)
      const commit = firstCommits(node)
      const { role, epoch, since } = quorum.of(node)
      const mustBeActive = role === 'leader' && (epoch === claim.epoch || epoch === commit.epoch)
      const isWrong = claim.isActive ? epoch > claim.epoch : mustBeActive
      if (!isWrong || !faults.isOverdue(node, Math.max(claim.since, commit.at, since), 0)) return
      const state = claim.isActive ? `still the active controller of epoch ${claim.epoch}` : 'not the active controller'
      broke(node, `is ${state}, although it has been ${role} in epoch ${epoch} for ${timeSince(watch, since)}`)
    }
  },
}

export const coordinatorFollowsLeader: Rule = {
  id: 'coordinator-follows-leader',
  says: 'A coordinator keeps the state of a partition while its broker leads it, and unloads it as a follower',
  watch(watch, broke) {
    const replicas = watch.view(replicaViews)
    const leaderEpochs = new Map<string, number>()
    watch.on('partition-registered', ({ topic, partition, leaderEpoch }) => {
      const key = `${topic}-${partition}`
      leaderEpochs.set(key, Math.max(leaderEpoch, leaderEpochs.get(key) ?? -1))
    })
    const loaded = watch.perProcess(() => new Map<string, ObservationOf<'coordinator-loaded'>>())
    watch.on('coordinator-loaded', (event, node) => loaded(node).set(`${event.topic}-${event.partition}`, event))
    watch.on('coordinator-unloaded', ({ topic, partition, coordinatorEpoch }, node) => {
      loaded(node).delete(`${topic}-${partition}`)
      const view = replicas.find(node, topic, '', partition)
      // A replica that a shutdown has closed takes no new role, although its broker applies the later epoch.
      if ((leaderEpochs.get(`${topic}-${partition}`) ?? -1) > coordinatorEpoch) return
      if (view?.isLeader === true && view.leaderEpoch === coordinatorEpoch)
        broke(node, `unloads ${view.key}, although it still leads it in epoch ${coordinatorEpoch}`, view.names)
    })
    // A broker tells its coordinators last, after its replicas have taken their roles.
    watch.on('broker-metadata-applied', (_event, node) => {
      for (const { topic, partition, coordinatorEpoch } of loaded(node).values()) {
        const view = replicas.find(node, topic, '', partition)
        if (view?.isLeader === false && view.leaderEpoch > coordinatorEpoch)
          broke(node, `still coordinates ${view.key}, although it follows in epoch ${view.leaderEpoch}`, view.names)
      }
    })
  },
}

/** The epoch of a request that closes its share session. */
const FINAL_EPOCH = -1

/** Whether a broker may have had a cause to end the share session of a member at some time since `since`. */
function shareSessionEnds(watch: Watch): (host: string, memberId: string | null, since: Micros) => boolean {
  /** By member: when the broker has last ended its session, at the latest. */
  const endedAt = watch.perProcess(() => new Map<string | null, Micros>())
  const noteEnd = (host: string, memberId: string | null, at: Micros): void =>
    void endedAt(host).set(memberId, Math.max(at, endedAt(host).get(memberId) ?? -1))
  const open = SHARE_REQUESTS.map(api => watch.pending(api))
  watch.on('mark', ({ name, memberId = null }, node) => {
    if (name === 'share-session-disconnected') noteEnd(node, memberId, watch.now + PREEMPTIONS_US)
  })
  for (const api of SHARE_REQUESTS)
    watch.responded(api, ({ server, request }) => {
      if (request.shareSessionEpoch === FINAL_EPOCH) noteEnd(server, request.memberId, watch.now)
    })
  return (host, memberId, since) =>
    (endedAt(host).get(memberId) ?? -1) >= since ||
    open.some(pending =>
      pending(host).some(({ request }) => request.memberId === memberId && request.shareSessionEpoch === FINAL_EPOCH),
    )
}

export const keepsShareSession: Rule = {
  id: 'keeps-share-session',
  says: 'A broker keeps a share session until its member closes it or disconnects',
  watch(watch, broke) {
    const mayHaveEnded = watch.view(shareSessionEnds)
    const served = watch.perProcess(() => new Map<string | null, { arrivedAt: Micros; respondedAt: Micros }>())
    for (const api of SHARE_REQUESTS)
      watch.responded(api, ({ server, arrivedAt, request: { groupId, memberId }, response: { errorCode } }) => {
        const last = served(server).get(memberId)
        if (errorCode === ErrorCode.NONE) served(server).set(memberId, { arrivedAt, respondedAt: watch.now })
        if (errorCode !== ErrorCode.SHARE_SESSION_NOT_FOUND || last === undefined) return
        if (last.respondedAt < arrivedAt && !mayHaveEnded(server, memberId, last.arrivedAt))
          broke(server, `has lost the share session of ${memberId}, which has neither closed it nor disconnected`, {
            groupId,
          })
      })
  },
}

/** When a broker may last have dropped the locks of a partition, or passed over them, without releasing them. */
function lockDrops(watch: Watch): (host: string, replica: Replica) => Micros {
  const hosts = watch.perProcess(() => ({ fencedAt: -1, changedAt: new Map<string, Micros>() }))
  const keyOf = ({ topicId, partition }: Replica): string => `${topicId} ${partition}`
  const note = (replica: Replica, node: string): void => void hosts(node).changedAt.set(keyOf(replica), watch.now)
  for (const kind of ['became-leader', 'became-follower', 'log-start', 'log-deleted', 'replica-offline'] as const)
    watch.on(kind, note)
  watch.on('share-records', (event, node) => event.change === 'initialized' && note(event, node))
  watch.on('mark', ({ name }, node) => name === 'share-partition-fenced' && (hosts(node).fencedAt = watch.now))
  return (host, replica) => Math.max(hosts(host).fencedAt, hosts(host).changedAt.get(keyOf(replica)) ?? -1)
}

interface RecordLock {
  readonly acquisition: ObservationOf<'share-records'>
  readonly memberId: string
  readonly since: Micros
  /** The broker has dropped its state during an earlier lock of the record, whose end may still be reported. */
  readonly isAmbiguous: boolean
  /** Whether the lock should have expired before its first acknowledgement arrived. Absent: none has arrived. */
  wasOverdue?: boolean
  /** When the lock has begun again, at the latest. Infinity: a decision about the record may still be pending. */
  renewedAt?: Micros
}

export const holdsRecordLock: Rule = {
  id: 'holds-record-lock',
  says:
    'A member of a share group holds a record until it acknowledges it, its session ends or the lock expires, ' +
    'and no longer',
  watch(watch, broke) {
    const faults = watch.view(faultsView)
    const mayHaveEnded = watch.view(shareSessionEnds)
    const { groupShareRecordLockDurationMs: lockMs } = shareSettings(watch.setting.server)
    const hosts = watch.perProcess(() => new Map<string, Map<number, RecordLock>>())
    const open = SHARE_REQUESTS.map(api => watch.pending(api))
    const locksIn = (exchange: Asked<(typeof SHARE_REQUESTS)[number]>): { lock: RecordLock; type: number }[] =>
      acknowledgementsOf(exchange).flatMap(({ key, offset, type }) => {
        const lock = hosts(exchange.server).get(key)?.get(offset)
        return lock?.memberId === exchange.request.memberId ? { lock, type } : []
      })
    for (const api of SHARE_REQUESTS) {
      watch.arrived(api, exchange => {
        for (const { lock } of locksIn(exchange))
          lock.wasOverdue ??= faults.isOverdue(exchange.server, lock.since, lockMs)
      })
      watch.responded(api, exchange => {
        // Only this response does not wait until the decisions are stored or undone.
        const isAbandoned = exchange.response.errorCode === ErrorCode.UNKNOWN_SERVER_ERROR
        for (const { lock, type } of locksIn(exchange))
          if (isAbandoned) lock.renewedAt = Infinity
          else if (type === RENEW) lock.renewedAt = Math.max(lock.renewedAt ?? 0, watch.now)
      })
    }
    watch.on('share-records', (event, node) => {
      const { change, groupId, topicId, topic, partition, memberId } = event
      if (change === 'initialized' || change === 'start') return
      const key = sharePartitionKey(groupId, topicId, partition)
      const locks = entry(hosts(node), key, () => new Map())
      if (change === 'acquired') {
        // The acknowledgement of an earlier delivery to this member may be waiting, and then applies to this one.
        const requests = open.flatMap(pending => pending(node).filter(({ request }) => request.memberId === memberId))
        const waiting = requests.flatMap(acknowledgementsOf).filter(one => one.key === key)
        for (const offset of offsetsOf(event)) {
          const lock = { acquisition: event, memberId, since: watch.now, isAmbiguous: locks.has(offset) }
          locks.set(offset, waiting.some(one => one.offset === offset) ? { ...lock, wasOverdue: false } : lock)
        }
        return
      }
      for (const offset of offsetsOf(event)) {
        const lock = locks.get(offset)
        if (lock?.memberId !== memberId || lock.isAmbiguous) continue
        locks.delete(offset)
        const { since, wasOverdue } = lock
        const isLate = change === 'acknowledged' && wasOverdue === true
        const isUncaused =
          wasOverdue === undefined && isEarly(watch, node, since, lockMs) && !mayHaveEnded(node, memberId, since)
        if (!isLate && !isUncaused) continue
        const what = isLate
          ? `lets ${memberId} acknowledge offset ${offset}`
          : `takes offset ${offset} from ${memberId}`
        const evidence = { groupId, topic, partition }
        broke(node, `${what} after ${timeSince(watch, since)}, although its lock lasts ${lockMs} ms`, evidence)
      }
    })
    const droppedAt = watch.view(lockDrops)
    watch.serverSettled(host => {
      const waiting = new Set(open.flatMap(pending => pending(host).flatMap(locksIn)).map(({ lock }) => lock))
      for (const [offset, lock] of [...hosts(host).values()].flatMap(locks => [...locks])) {
        const { acquisition, memberId, since, renewedAt = since } = lock
        if (lock.isAmbiguous || waiting.has(lock) || !faults.isOverdue(host, renewedAt, lockMs)) continue
        if (droppedAt(host, acquisition) >= since || mayHaveEnded(host, memberId, since)) continue
        const { groupId, topic, partition } = acquisition
        const what = `still lets ${memberId} hold offset ${offset} after ${timeSince(watch, renewedAt)}`
        broke(host, `${what}, although its lock lasts ${lockMs} ms`, { groupId, topic, partition })
      }
    })
  },
}
