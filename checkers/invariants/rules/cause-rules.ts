/**
 * Every disturbance has a cause. Whoever fences, expires, aborts or elects must have been asked to, or must have heard
 * nothing for the whole timeout. These rules hold under any faults; `calm.ts` checks the silence itself.
 */
import { type Micros, US_PER_MS } from '../../../src/base/time.ts'
import { shareSettings } from '../../../src/config/share.ts'
import { ErrorCode } from '../../../src/kafka/protocol/errors.ts'
import { namesOf, stateOf } from './controller-rules.ts'
import { controllerView } from './controller-view.ts'
import { isEarly, timeSince } from './faults.ts'
import { groupViews } from './group-views.ts'
import { producedBatches } from './producer-rules.ts'
import { quorumView } from './quorum-view.ts'
import { replicaIdOf, type ReplicaView, replicaViews } from './replica-views.ts'
import type { Rule } from './rule-monitor.ts'
import { onTransition } from './transaction-rules.ts'
import { entry } from './watch.ts'

const { NONE } = ErrorCode

const election: Rule = {
  id: 'election',
  says: 'A voter gives up its leader only when that has resigned, or after the fetch timeout',
  watch(watch, broke) {
    const quorum = watch.view(quorumView)
    // A response counts if its request was made in this role, and once the next request shows that it was handled.
    const contacts = watch.perProcess(() => ({ responses: 0, deliveredAt: -1, handledAt: -1, endedEpoch: -1 }))
    watch.delivered('QuorumFetch', ({ client, server, response }) => {
      const contact = contacts(client)
      if (watch.cluster.idOf(server) !== quorum.of(client).leaderId) return
      if (contact.responses++ > 0 && response.responses[0]?.partitions[0]?.errorCode === NONE)
        contact.deliveredAt = watch.now
    })
    watch.sent('QuorumFetch', ({ client }) => {
      const contact = contacts(client)
      contact.handledAt = contact.deliveredAt
    })
    watch.arrived('EndQuorumEpoch', ({ server, request }) => {
      const contact = contacts(server)
      contact.endedEpoch = Math.max(contact.endedEpoch, request.topics[0]?.partitions[0]?.leaderEpoch ?? -1)
    })
    watch.on('raft-role', ({ role, epoch }, node) => {
      const contact = contacts(node)
      const { previous } = quorum.of(node)
      const heardAt = Math.max(contact.handledAt, previous?.since ?? 0)
      Object.assign(contact, { responses: 0, deliveredAt: -1, handledAt: -1 })
      // A single voter elects itself when it starts.
      if (
        role !== 'prospective' ||
        previous?.role !== 'follower' ||
        contact.endedEpoch >= epoch ||
        quorum.voterCount(node) === 1
      )
        return
      if (isEarly(watch, node, heardAt, watch.setting.server.quorumFetchTimeoutMs))
        broke(
          node,
          `starts an election ${timeSince(watch, heardAt)} after it has heard from its leader, although the ` +
            `fetch timeout is ${watch.setting.server.quorumFetchTimeoutMs} ms`,
        )
    })
  },
}

const resignation: Rule = {
  id: 'resignation',
  says: 'The quorum leader resigns for lack of a majority only after one and a half fetch timeouts',
  watch(watch, broke) {
    const quorum = watch.view(quorumView)
    const fetches = watch.perProcess(() => new Map<string, Micros>())
    watch.responded('QuorumFetch', ({ server, arrivedAt, request, response }) => {
      const data = response.responses[0]?.partitions[0]
      const isCounted = data?.errorCode === NONE && data.divergingEpoch.epoch < 0 && data.snapshotId.epoch < 0
      const sender = quorum.senderOf(server, request)
      if (!isCounted || sender === undefined || !quorum.isVoter(server, sender)) return
      if (request.topics[0]!.partitions[0]!.fetchOffset > 0) fetches(server).set(sender, arrivedAt)
    })
    watch.on('mark', ({ name }, node) => {
      if (name !== 'raft-check-quorum-resign') return
      // Fetches from before a change of the voters were counted towards another majority.
      const times = [...fetches(node).values()].filter(time => time > quorum.of(node).votersSince)
      const ofMajority = times.sort((a, b) => b - a)[quorum.othersNeeded(node) - 1] ?? -1
      const heardAt = Math.max(ofMajority, quorum.of(node).since)
      if (isEarly(watch, node, heardAt, 1.5 * watch.setting.server.quorumFetchTimeoutMs))
        broke(
          node,
          `resigns ${timeSince(watch, heardAt)} after a majority has fetched, although the quorum leader must ` +
            `wait for ${1.5 * watch.setting.server.quorumFetchTimeoutMs} ms`,
        )
    })
  },
}

const fencing: Rule = {
  id: 'fencing',
  says: 'The controller fences a broker only at its wish, or after a whole session without a heartbeat',
  watch(watch, broke) {
    const controllers = watch.view(controllerView)
    watch.on('broker-fenced', ({ brokerId }, node) => {
      if (!controllers.isInGoodStanding(node, brokerId)) return
      const since = timeSince(watch, controllers.broker(node, brokerId).heardAt)
      const limit = `broker.session.timeout.ms is ${watch.setting.server.brokerSessionTimeoutMs}`
      broke(node, `fences broker ${brokerId} ${since} after its heartbeat, although ${limit}`, { brokerId })
    })
  },
}

const partitionChange: Rule = {
  id: 'partition-change',
  says:
    'A broker in good standing leaves an ISR only at the wish of the leader, by a reassignment or with its log ' +
    'directory, and loses its leadership only to the preferred replica',
  watch(watch, broke) {
    const controllers = watch.view(controllerView)
    const alterations = watch.pending('AlterPartition')
    const direct = (['AlterPartitionReassignments', 'ElectLeaders', 'AssignReplicasToDirs'] as const).map(api =>
      watch.pending(api),
    )
    watch.on('partition-registered', (now, node) => {
      const { before } = controllers.of(node).partitions.get(`${now.topicId} ${now.partition}`)!
      if (before === undefined) return
      if (now.replicas.join() !== before.replicas.join() || now.recovering) return
      const deposed = now.leader !== before.leader && now.leader !== now.replicas[0] ? [before.leader] : []
      const brokerId = [...deposed, ...before.isr.filter(id => !now.isr.includes(id))].find(
        id => controllers.isInGoodStanding(node, id) && now.offline?.includes(id) !== true,
      )
      if (brokerId === undefined || direct.some(pending => pending(node).length > 0)) return
      if (!alterations(node).some(({ request }) => request.topics.some(({ topicId }) => topicId === now.topicId)))
        broke(
          node,
          `removes broker ${brokerId} ${now.isr.includes(brokerId) ? 'as leader' : 'from the ISR'}, although ` +
            `its session is alive and no request asks for that: it registers ${stateOf(now)}`,
          { ...namesOf(now), brokerId },
        )
    })
  },
}

const partitionEpoch: Rule = {
  id: 'partition-epoch',
  says: 'The controller raises the epoch of a partition only for a change',
  watch(watch, broke) {
    const controllers = watch.view(controllerView)
    // These may change what observations do not show: directories, and which replicas a reassignment removes.
    const hidden = (['Envelope', 'AlterPartitionReassignments', 'AssignReplicasToDirs', 'AlterPartition'] as const).map(
      api => watch.pending(api),
    )
    watch.on('partition-registered', (now, node) => {
      const { before } = controllers.of(node).partitions.get(`${now.topicId} ${now.partition}`)!
      if (before?.partitionEpoch !== now.partitionEpoch - 1) return
      const isSame =
        stateOf(now) === stateOf(before) &&
        now.recovering === before.recovering &&
        now.lastKnownElr.join() === before.lastKnownElr.join()
      if (isSame && hidden.every(pending => pending(node).length === 0))
        broke(node, `raises the partition epoch of ${stateOf(now)}, although nothing has changed`, namesOf(now))
    })
  },
}

const isrShrink: Rule = {
  id: 'isr-shrink',
  says: 'A leader takes a follower out of the ISR only when that has been behind for replica.lag.time.max.ms',
  watch(watch, broke) {
    const replicas = watch.view(replicaViews)
    const caughtUp = new WeakMap<ReplicaView, Micros[]>()
    watch.responded('Fetch', ({ server, arrivedAt, request, response }) => {
      if (request.replicaState.replicaEpoch < 0) return
      for (const { topic, topicId, partitions } of request.topics)
        for (const { partition, fetchOffset } of partitions) {
          const view = replicas.find(server, topic, topicId, partition)
          if (view?.isLeader !== true || !view.hasRoleSince(arrivedAt) || fetchOffset < view.end) continue
          const data = response.responses
            .find(one => one.topicId === topicId)
            ?.partitions.find(one => one.partitionIndex === partition)
          if (data?.errorCode !== NONE || data.divergingEpoch.epoch >= 0) continue
          if (!caughtUp.has(view)) caughtUp.set(view, [])
          caughtUp.get(view)![replicaIdOf(request)] = arrivedAt
        }
    })
    const led = new WeakMap<ReplicaView, readonly number[]>()
    watch.on('became-leader', (event, node) => led.set(replicas.of(node, event), event.isr))
    watch.on('isr-proposed', (event, node) => {
      const view = replicas.of(node, event)
      for (const brokerId of event.committed.filter(id => !event.isr.includes(id))) {
        const fetchedAt = caughtUp.get(view)?.[brokerId] ?? -1
        const since =
          fetchedAt > view.roleSince ? fetchedAt : led.get(view)?.includes(brokerId) === true ? view.roleSince : -1
        if (since >= 0 && isEarly(watch, node, since, watch.setting.server.replicaLagTimeMaxMs))
          broke(
            node,
            `drops broker ${brokerId} from the ISR of ${view.key} ${timeSince(watch, since)} after it had caught ` +
              `up, although replica.lag.time.max.ms is ${watch.setting.server.replicaLagTimeMaxMs}`,
            { ...view.names, brokerId },
          )
      }
    })
  },
}

const memberRemoval: Rule = {
  id: 'member-removal',
  says: 'A coordinator removes a member only when it leaves, or after its session or rebalance timeout',
  watch(watch, broke) {
    const groups = watch.view(groupViews)
    const { server } = watch.setting
    const leaves = watch.pending('LeaveGroup')
    const joins = watch.pending('JoinGroup')
    const heartbeats = [watch.pending('ConsumerGroupHeartbeat'), watch.pending('ShareGroupHeartbeat')]
    /** `dueSince`: since when the coordinator waits for the member in a rebalance. */
    const check = (node: string, groupId: string, memberId: string, sessionMs: number, dueSince: Micros): void => {
      const { heardAt } = groups.member(node, groupId, memberId)
      if (heardAt < 0 || !isEarly(watch, node, heardAt, sessionMs)) return
      if (dueSince < Infinity && !isEarly(watch, node, dueSince, groups.timeoutsOf(groupId).leastRebalanceMs)) return
      const isAsked =
        leaves(node).some(({ request }) => request.groupId === groupId) ||
        joins(node).some(({ request }) => request.memberId === memberId) ||
        heartbeats.some(pending =>
          pending(node).some(({ request }) => request.groupId === groupId && request.memberEpoch <= 0),
        )
      if (!isAsked)
        broke(
          node,
          `removes ${memberId} from group ${groupId} ${timeSince(watch, heardAt)} after its heartbeat, ` +
            `although its session timeout is at least ${sessionMs} ms`,
          {
            groupId,
          },
        )
    }
    watch.on('member-left', ({ groupId, memberId, protocol, isReplaced }, node) => {
      if (protocol === 'share')
        return check(node, groupId, memberId, shareSettings(server).groupShareSessionTimeoutMs, Infinity)
      const { state, generation, since, completingAt } = groups.group(node, groupId)
      if (isReplaced || state === '') return
      const isSynced = groups.member(node, groupId, memberId).syncedIn === generation
      const dueSince = state === 'PreparingRebalance' ? since : isSynced ? Infinity : completingAt
      check(node, groupId, memberId, groups.timeoutsOf(groupId).leastSessionMs, dueSince)
    })
    watch.on('member-assigned', ({ groupId, memberId, protocol, epoch }, node) => {
      if (protocol !== 'consumer' || epoch !== -1) return
      check(node, groupId, memberId, server.groupConsumerSessionTimeoutMs, releasing.get(memberId) ?? Infinity)
    })
    const releasing = new Map<string, Micros>()
    watch.on(
      'member-assigned',
      event => event.releasing.length > 0 && entry(releasing, event.memberId, () => watch.now),
    )
  },
}

const rebalance: Rule = {
  id: 'rebalance',
  says: 'A stable classic group rebalances only when a member joins or has gone',
  watch(watch, broke) {
    const joins = watch.pending('JoinGroup')
    const changedAt = watch.perProcess(() => ({ time: -1 }))
    const replaced = new Set<string>()
    watch.on('member-left', ({ groupId, isReplaced }, node) => {
      changedAt(node).time = watch.now
      if (isReplaced) replaced.add(groupId)
    })
    // Kafka goes on waiting for the SyncGroup of a replaced id, and rebalances at the timeout with nobody to remove.
    const expiredAt = watch.perProcess(() => ({ time: -1 }))
    watch.on('mark', ({ name }, node) => name === 'group-sync-expired' && (expiredAt(node).time = watch.now))
    watch.on('group-state', ({ groupId, from, to, members }, node) => {
      if (from !== 'Stable' || to !== 'PreparingRebalance' || changedAt(node).time === watch.now) return
      if (replaced.has(groupId) && expiredAt(node).time === watch.now) return
      if (
        members <= watch.setting.server.groupMaxSize &&
        !joins(node).some(({ request }) => request.groupId === groupId)
      )
        broke(node, `rebalances the stable group ${groupId}, although no member has joined or left`, { groupId })
    })
  },
}

const transactionAbort: Rule = {
  id: 'transaction-abort',
  says: 'A coordinator aborts a transaction by itself only for a new producer, or after its timeout',
  watch(watch, broke) {
    const inits = watch.pending('InitProducerId')
    /** `since`: the end of the previous transaction, or the earliest request that may have begun this one. */
    const hosts = watch.perProcess(() => new Map<string, { since: Micros; longestUs: Micros; hasTimedOut: boolean }>())
    const of = (host: string, id: string) =>
      entry(hosts(host), id, () => ({ since: -1, longestUs: 0, hasTimedOut: false }))
    const adds = [watch.pending('AddPartitionsToTxn'), watch.pending('AddOffsetsToTxn')]
    watch.on('coordinator-loaded', (_event, node) =>
      hosts(node).forEach(known => Object.assign(known, { since: -1, longestUs: Infinity })),
    )
    onTransition(watch, (before, { state, transactionalId }, node, since) => {
      const known = of(node, transactionalId)
      if (before.state === 'Ongoing' && state !== 'Ongoing') {
        known.longestUs = Math.max(known.longestUs, known.since < 0 ? Infinity : watch.now - known.since)
        known.since = -1
      } else if (before.state !== 'Ongoing' && state === 'Ongoing') {
        const arrivals = adds.flatMap(pending => pending(node).map(({ arrivedAt }) => arrivedAt))
        known.since = arrivals.length === 0 ? since : Math.max(since, Math.min(...arrivals))
      }
    })
    watch.on('transaction-timed-out', ({ transactionalId, timeoutMs, isForced }, node) => {
      const known = of(node, transactionalId)
      known.hasTimedOut = true
      // Kafka may find one transaction overdue, and abort the next one.
      if (isForced === true || known.since < 0 || known.longestUs >= (timeoutMs - 2) * US_PER_MS) return
      if (isEarly(watch, node, known.since, timeoutMs))
        broke(
          node,
          `times out the transaction of ${transactionalId} after ${timeSince(watch, known.since)}, although ` +
            `transaction.timeout.ms is ${timeoutMs}`,
          {
            transactionalId,
          },
        )
    })
    watch.on('transaction-decided', ({ transactionalId, isAsked, commit }, node) => {
      if (isAsked) return
      const isCaused =
        of(node, transactionalId).hasTimedOut ||
        inits(node).some(({ request }) => request.transactionalId === transactionalId)
      if (commit || !isCaused)
        broke(
          node,
          `${commit ? 'commits' : 'aborts'} the transaction of ${transactionalId}, although no producer has ` +
            `asked for that${commit ? '' : ' and it has not timed out'}`,
          { transactionalId },
        )
    })
  },
}

const epochBump: Rule = {
  id: 'epoch-bump',
  says: 'An idempotent producer raises its epoch only after a batch has failed or got no response',
  watch(watch, broke) {
    const batches = watch.view(producedBatches)
    const unconfirmed = watch.perProcess(() => ({ batches: 0 }))
    batches.sent.push((_batch, client) => unconfirmed(client).batches++)
    batches.answered.push((_batch, client, errorCode) => errorCode === NONE && unconfirmed(client).batches--)
    watch.on('client-epoch-bump', ({ producerId, reason }, node) => {
      // A batch that waits for a connection may expire, and a transaction may fail for other reasons.
      if (reason !== 'end of a transaction' && reason !== 'expired batches' && unconfirmed(node).batches === 0)
        broke(node, `raises the epoch of producer ${producerId} (${reason}), although all its batches succeeded`)
    })
  },
}

const NOT_DIVERGED = 'although its leader has reported no divergence'

const truncation: Rule = {
  id: 'truncation',
  says:
    'A follower or voter truncates its log only after its leader has reported a divergence or an offset ' +
    'out of range',
  watch(watch, broke) {
    const told = watch.perProcess(() => new Set<string>())
    watch.delivered('Fetch', ({ client, response }) => {
      for (const { topicId, partitions } of response.responses)
        for (const { partitionIndex, errorCode, divergingEpoch } of partitions)
          if (divergingEpoch.epoch >= 0 || errorCode === ErrorCode.OFFSET_OUT_OF_RANGE)
            told(client).add(`${topicId} ${partitionIndex}`)
    })
    watch.delivered('QuorumFetch', ({ client, response }) => {
      if ((response.responses[0]?.partitions[0]?.divergingEpoch.epoch ?? -1) >= 0) told(client).add('')
    })
    watch.on('log-truncate', ({ topic, topicId, partition, reason, endOffset, previousEnd }, node) => {
      // A log without epochs is cut to its high watermark, and one that begins inside a batch starts anew.
      if (reason === 'high-watermark' || reason === 'full' || endOffset >= previousEnd) return
      if (!told(node).has(topic === '__cluster_metadata' ? '' : `${topicId} ${partition}`))
        broke(node, `truncates ${topic}-${partition} to ${endOffset}, ${NOT_DIVERGED}`, { topic, partition })
    })
    watch.on(
      'raft-truncate',
      ({ endOffset }, node) =>
        told(node).has('') || broke(node, `truncates the metadata log to ${endOffset}, ${NOT_DIVERGED}`),
    )
  },
}

export const CAUSE_RULES: readonly Rule[] = [
  election,
  resignation,
  fencing,
  partitionChange,
  partitionEpoch,
  isrShrink,
  memberRemoval,
  rebalance,
  transactionAbort,
  epochBump,
  truncation,
]
