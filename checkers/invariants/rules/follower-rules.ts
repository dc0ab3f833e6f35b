/** What a follower takes over from its leader, and what becomes of one that stays behind. */
import type { Micros } from '../../../src/base/time.ts'
import { ErrorCode } from '../../../src/kafka/protocol/errors.ts'
import { faultsView, timeSince } from './faults.ts'
import { replicaIdOf, type ReplicaView, replicaViews } from './replica-views.ts'
import type { Rule } from './rule-monitor.ts'
import { entry } from './watch.ts'

const copiesKnownEpochs: Rule = {
  id: 'copies-known-epochs',
  says: 'A follower copies no batch of a later leader epoch than the one in which it follows',
  watch(watch, broke) {
    const replicas = watch.view(replicaViews)
    watch.on('log-append', (event, node) => {
      if (event.asLeader) return
      const { leaderEpoch, key, names } = replicas.of(node, event)
      if (leaderEpoch >= 0 && event.batch.leaderEpoch > leaderEpoch)
        broke(
          node,
          `copies a batch of leader epoch ${event.batch.leaderEpoch} to ${key}, although it still follows in ` +
            `epoch ${leaderEpoch}`,
          names,
        )
    })
  },
}

const followsLogStart: Rule = {
  id: 'follows-log-start',
  says: 'A follower that copies records takes over the log start offset of its leader',
  watch(watch, broke) {
    const replicas = watch.view(replicaViews)
    /** The latest response, if it has a log start that the replica can take; `end`: its log end at that time. */
    const told = new Map<ReplicaView, { readonly start: number; readonly end: number; readonly at: Micros }>()
    watch.delivered('Fetch', ({ client, sentAt, request, response }) => {
      if (replicaIdOf(request) < 0) return
      for (const { topic, topicId, partitions } of response.responses)
        for (const { partitionIndex, errorCode, highWatermark, logStartOffset: start } of partitions) {
          const view = start > 0 || told.size > 0 ? replicas.find(client, topic, topicId, partitionIndex) : undefined
          if (view === undefined) continue
          if (errorCode === ErrorCode.NONE && start > 0 && start <= Math.min(view.end, highWatermark))
            told.set(view, { start, end: view.end, at: sentAt })
          else told.delete(view)
        }
    })
    watch.sent('Fetch', ({ client, request }) => {
      if (told.size === 0 || replicaIdOf(request) < 0) return
      for (const { topic, topicId, partitions } of request.topics)
        for (const { partition, fetchOffset, logStartOffset } of partitions) {
          const view = replicas.find(client, topic, topicId, partition)
          const last = view && told.get(view)
          if (view === undefined || last === undefined) continue
          told.delete(view)
          if (view.hasRoleSince(last.at) && fetchOffset > last.end && logStartOffset < last.start)
            broke(
              client,
              `keeps log start offset ${logStartOffset} for ${view.key}, although its leader has reported ` +
                `${last.start}`,
              view.names,
            )
        }
    })
  },
}

const dropsLaggingFollower: Rule = {
  id: 'drops-lagging-follower',
  says: 'A leader takes a follower out of the ISR that has lacked a record for replica.lag.time.max.ms',
  watch(watch, broke) {
    const replicas = watch.view(replicaViews)
    const faults = watch.view(faultsView)
    const proposedAt = new Map<ReplicaView, Micros>()
    /** By broker: the highest offset that it has asked for. */
    const asked = new Map<ReplicaView, number[]>()
    watch.on('isr-proposed', (event, node) => proposedAt.set(replicas.of(node, event), watch.now))
    watch.arrived('Fetch', ({ server, request }) => {
      const brokerId = replicaIdOf(request)
      if (brokerId < 0) return
      for (const { topic, topicId, partitions } of request.topics)
        for (const { partition, fetchOffset } of partitions) {
          const view = replicas.find(server, topic, topicId, partition)
          if (view === undefined) continue
          const offsets = entry(asked, view, () => [])
          const before = offsets[brokerId]
          offsets[brokerId] = Math.max(before ?? 0, fetchOffset)
          if (before === undefined || !view.isLeader || view.uncommitted.length === 0) continue
          const lacked = view.uncommitted.find(({ lastOffset }) => lastOffset >= before)
          const since = Math.max(lacked?.time ?? watch.now, view.isrSince)
          if (!faults.isOverdue(server, since, watch.setting.server.replicaLagTimeMaxMs)) continue
          // A leader proposes one change at a time.
          if (view.isr.includes(brokerId) && (proposedAt.get(view) ?? -1) < view.isrSince)
            broke(
              server,
              `keeps broker ${brokerId} in the ISR of ${view.key}, although it has lagged for ` +
                `${timeSince(watch, since)} and replica.lag.time.max.ms is ` +
                `${watch.setting.server.replicaLagTimeMaxMs}`,
              {
                ...view.names,
                brokerId,
              },
            )
        }
    })
  },
}

export const FOLLOWER_RULES: readonly Rule[] = [copiesKnownEpochs, followsLogStart, dropsLaggingFollower]
