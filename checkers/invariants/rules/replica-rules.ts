/** What a broker promises about its replicas and their logs. */
import { ErrorCode } from '../../../src/kafka/protocol/errors.ts'
import {
  baseOffsetOf,
  batchPositions,
  HEADER_SIZE,
  lastOffsetDeltaOf,
} from '../../../src/kafka/protocol/records/record-batch.ts'
import { faultsView } from './faults.ts'
import { keepsFetchSession } from './fetch-session-rule.ts'
import { replicaIdOf, type ReplicaView, replicaViews } from './replica-views.ts'
import type { Rule } from './rule-monitor.ts'
import { type Answered, entry, type Watch } from './watch.ts'

const { NONE } = ErrorCode

/** Calls `each` for the partitions of a Produce with acks=all. `end`: the offset after the batch; -1: none. */
function onProduce(
  watch: Watch,
  each: (view: ReplicaView, errorCode: number, end: number, exchange: Answered<'Produce'>) => void,
): void {
  const replicas = watch.view(replicaViews)
  watch.responded('Produce', exchange => {
    const { server, request, response } = exchange
    if (request.acks !== -1) return
    for (const { name, topicId, partitionResponses } of response.responses) {
      const asked = request.topicData.find(topic => topic.name === name && topic.topicId === topicId)
      for (const { index, errorCode, baseOffset } of partitionResponses) {
        const view = replicas.find(server, name, topicId, index)
        const records = asked?.partitionData.find(data => data.index === index)?.records
        if (view !== undefined && records != null && records.length >= HEADER_SIZE)
          each(view, errorCode, baseOffset < 0 ? -1 : baseOffset + lastOffsetDeltaOf(records, 0) + 1, exchange)
      }
    }
  })
}

const acknowledgesCommitted: Rule = {
  id: 'acknowledges-committed',
  says: 'A leader acknowledges a write with acks=all only when its high watermark has passed it',
  watch: (watch, broke) =>
    onProduce(watch, ({ key, names, peak }, errorCode, end, { server }) => {
      if (errorCode === NONE && end > peak)
        broke(
          server,
          `acknowledges offset ${end - 1} of ${key} with acks=all, although its high watermark is only ${peak}`,
          names,
        )
    }),
}

/** Bounds of the min.insync.replicas that any broker can have for a topic, however late it applies changes. */
export function minIsrBounds(watch: Watch): Map<string, { least: number; most: number }> {
  const bounds = new Map<string, { least: number; most: number }>()
  const widen = (topic: string, least: number, most: number): void => {
    const known = entry(bounds, topic, () => ({ least, most }))
    known.least = Math.min(known.least, least)
    known.most = Math.max(known.most, most)
  }
  watch.on('configs-changed', ({ topic, configs }) => {
    const own = configs['min.insync.replicas']
    if (topic !== null) widen(topic, Number(own ?? 1), Number(own ?? Infinity))
  })
  // The settings of a new topic come before its partitions. Without one of its own, any default may apply.
  watch.on('partition-registered', ({ topic, replicas }) => {
    if (bounds.has(topic)) widen(topic, replicas.length, 0)
    else widen(topic, 1, Infinity)
  })
  watch.on('topic-created', ({ topic }) => bounds.has(topic) && widen(topic, 1, Infinity))
  return bounds
}

const belowMinIsr = (isr: readonly number[], least: number): string =>
  `its ISR is [${isr.join(' ')}] and min.insync.replicas is at least ${least}`

const keepsMinIsr: Rule = {
  id: 'keeps-min-isr',
  says: 'A leader commits and accepts writes with acks=all if and only if its ISR has min.insync.replicas members',
  watch(watch, broke) {
    const replicas = watch.view(replicaViews)
    const bounds = watch.view(minIsrBounds)
    watch.on('high-watermark', (event, node) => {
      if (!event.asLeader) return
      const { isr, key, names } = replicas.of(node, event)
      const least = bounds.get(event.topic)?.least ?? 0
      if (isr.length < least)
        broke(node, `advances the high watermark of ${key}, although ${belowMinIsr(isr, least)}`, names)
    })
    onProduce(watch, (view, errorCode, end, { server, arrivedAt, request }) => {
      const { isr, key, names } = view
      const bound = bounds.get(names.topic)
      if (bound === undefined || !view.isLeader || !view.hasRoleSince(arrivedAt) || view.isrSince >= arrivedAt) return
      const isTaken = errorCode === NONE || errorCode === ErrorCode.NOT_ENOUGH_REPLICAS_AFTER_APPEND
      if (isr.length < bound.least && (isTaken || (errorCode === ErrorCode.REQUEST_TIMED_OUT && end > view.peak)))
        broke(server, `accepts a write to ${key} with acks=all, although ${belowMinIsr(isr, bound.least)}`, names)
      // A transactional producer also gets this error when its coordinator cannot verify the write.
      if (isr.length >= bound.most && errorCode === ErrorCode.NOT_ENOUGH_REPLICAS && request.transactionalId === null)
        broke(
          server,
          `refuses a write to ${key} with NOT_ENOUGH_REPLICAS, although its ISR is [${isr.join(' ')}] and ` +
            `min.insync.replicas is at most ${bound.most}`,
          names,
        )
    })
  },
}

const servesOwnEpoch: Rule = {
  id: 'serves-own-epoch',
  says: 'A replica serves only requests of its own leader epoch, and only a leader serves followers and offsets',
  watch(watch, broke) {
    const replicas = watch.view(replicaViews)
    type Served = Pick<Answered<'Fetch'>, 'server' | 'arrivedAt'>
    const check = (api: string, at: Served, view: ReplicaView | undefined, epoch = -1, needsLeader = true): void => {
      if (view?.hasRoleSince(at.arrivedAt) !== true) return
      if ((epoch < 0 || epoch === view.leaderEpoch) && (view.isLeader || !needsLeader)) return
      const role = `${view.isLeader ? 'leader' : 'follower'} in epoch ${view.leaderEpoch}`
      broke(at.server, `serves ${api} of leader epoch ${epoch} for ${view.key}, although it is ${role}`, view.names)
    }
    watch.responded('Fetch', exchange => {
      const { server, request, response } = exchange
      for (const { topic, topicId, partitions } of response.responses) {
        const asked = request.topics.find(one => one.topic === topic && one.topicId === topicId)?.partitions
        for (const { partitionIndex, errorCode } of partitions) {
          if (errorCode !== NONE) continue
          const epoch = asked?.find(one => one.partition === partitionIndex)?.currentLeaderEpoch
          check(
            'Fetch',
            exchange,
            replicas.find(server, topic, topicId, partitionIndex),
            epoch,
            replicaIdOf(request) >= 0,
          )
        }
      }
    })
    watch.responded('ListOffsets', exchange => {
      const { server, request, response } = exchange
      for (const { name, partitions } of response.topics)
        for (const { partitionIndex } of partitions.filter(({ errorCode }) => errorCode === NONE)) {
          const asked = request.topics.find(one => one.name === name)?.partitions
          const epoch = asked?.find(one => one.partitionIndex === partitionIndex)?.currentLeaderEpoch
          // -2 may ask any replica.
          check(
            'ListOffsets',
            exchange,
            replicas.find(server, name, '', partitionIndex),
            epoch,
            request.replicaId !== -2,
          )
        }
    })
    watch.responded('OffsetForLeaderEpoch', exchange => {
      for (const { topic, partitions } of exchange.response.topics)
        for (const { partition } of partitions.filter(({ errorCode }) => errorCode === NONE)) {
          const asked = exchange.request.topics.find(one => one.topic === topic)?.partitions
          const epoch = asked?.find(one => one.partition === partition)?.currentLeaderEpoch
          check('OffsetForLeaderEpoch', exchange, replicas.find(exchange.server, topic, '', partition), epoch)
        }
    })
  },
}

const writesInRole: Rule = {
  id: 'writes-in-role',
  says: 'A follower appends no records of its own, and a leader neither copies records nor truncates its log',
  watch(watch, broke) {
    const replicas = watch.view(replicaViews)
    watch.on('log-append', (event, node) => {
      const { isLeader, leaderEpoch, key, names } = replicas.of(node, event)
      if (leaderEpoch >= 0 && event.asLeader !== isLeader)
        broke(
          node,
          `appends offset ${event.batch.baseOffset} to ${key} as ${isLeader ? 'a follower' : 'the leader'}, ` +
            `although it is ${isLeader ? 'the leader' : 'a follower'} in epoch ${leaderEpoch}`,
          names,
        )
    })
    watch.on('log-truncate', (event, node) => {
      const { isLeader, key, names } = replicas.of(node, event)
      if (isLeader && event.endOffset < event.previousEnd)
        broke(node, `truncates ${key} from ${event.previousEnd} to ${event.endOffset}, although it leads it`, names)
    })
  },
}

const showsCommitted: Rule = {
  id: 'shows-committed',
  says: 'Consumers get no records and no end offset beyond the high watermark, or the last stable offset',
  watch(watch, broke) {
    const replicas = watch.view(replicaViews)
    const faults = watch.view(faultsView)
    // A response that waits for its socket gets whatever the file has by then.
    let mayBeRewritten = false
    watch.on('thread-stalled', ({ point }) => (mayBeRewritten ||= point === 'fetch-send'))
    watch.responded('Fetch', ({ server, request, response }) => {
      if (replicaIdOf(request) >= 0) return
      for (const { topic, topicId, partitions } of response.responses)
        for (const { partitionIndex, errorCode, highWatermark, lastStableOffset, records } of partitions) {
          const view = errorCode === NONE ? replicas.find(server, topic, topicId, partitionIndex) : undefined
          if (view === undefined) continue
          if (highWatermark > view.peak || lastStableOffset > highWatermark)
            broke(
              server,
              highWatermark > view.peak
                ? `reports high watermark ${highWatermark} for ${view.key}, although it has only reached ${view.peak}`
                : `reports last stable offset ${lastStableOffset} for ${view.key}, above its high watermark ` +
                    `${highWatermark}`,
              view.names,
            )
          if (records === null || records.length === 0 || faults.mayHaveHarmedFiles || mayBeRewritten) continue
          const last = batchPositions(records).at(-1)
          const bound = request.isolationLevel === 1 ? lastStableOffset : highWatermark
          if (last !== undefined && baseOffsetOf(records, last) >= bound)
            broke(
              server,
              `serves offset ${baseOffsetOf(records, last)} of ${view.key} to a consumer, although its ` +
                `${request.isolationLevel === 1 ? 'last stable offset' : 'high watermark'} is only ${bound}`,
              view.names,
            )
        }
    })
  },
}

const listsWatermark: Rule = {
  id: 'lists-watermark',
  says:
    'The latest offset for consumers is the high watermark, and a new leader gives none before the start ' +
    'of its epoch',
  watch(watch, broke) {
    const replicas = watch.view(replicaViews)
    watch.responded('ListOffsets', ({ server, arrivedAt, request, response }) => {
      if (request.replicaId !== -1) return
      for (const { name, partitions } of response.topics)
        for (const { partitionIndex, errorCode, offset } of partitions) {
          const asked = request.topics.find(one => one.name === name)?.partitions
          const isLatest = asked?.find(one => one.partitionIndex === partitionIndex)?.timestamp === -1
          if (!isLatest && errorCode === NONE) continue
          const view = replicas.find(server, name, '', partitionIndex)
          if (view?.isLeader !== true || !view.hasRoleSince(arrivedAt) || view.watermarkSince >= arrivedAt) continue
          const { highWatermark, epochStart } = view
          const isWrong = request.isolationLevel === 1 ? offset > highWatermark : offset !== highWatermark
          const isNew = highWatermark < epochStart
          const result = errorCode === NONE ? `the latest offset ${offset}` : 'OFFSET_NOT_AVAILABLE'
          if (errorCode === NONE ? isWrong || isNew : errorCode === ErrorCode.OFFSET_NOT_AVAILABLE && !isNew)
            broke(
              server,
              `returns ${result} to ListOffsets for ${view.key}, although its high watermark is ${highWatermark}, ` +
                `which ${isNew ? 'is before' : 'has reached'} the start of its leader epoch at ${epochStart}`,
              view.names,
            )
        }
    })
  },
}

const followsFetches: Rule = {
  id: 'follows-fetches',
  says:
    'A leader counts on a follower, for its high watermark or as a new member of the ISR, only as far as ' +
    'it has fetched',
  watch(watch, broke) {
    const replicas = watch.view(replicaViews)
    // By broker: the highest offsets that it has asked this process for. It may ask before the replica is there.
    const asked = watch.perProcess(() => new Map<string, number[][]>())
    watch.arrived('Fetch', ({ server, request }) => {
      const follower = replicaIdOf(request)
      if (follower < 0) return
      for (const { topicId, partitions } of request.topics)
        for (const { partition, fetchOffset } of partitions) {
          const offsets = (entry(asked(server), topicId, () => [])[partition] ??= [])
          offsets[follower] = Math.max(fetchOffset, offsets[follower] ?? 0)
        }
    })
    const check = (
      node: string,
      view: ReplicaView,
      members: readonly number[],
      needed: number,
      joins = false,
    ): void => {
      const offsets = asked(node).get(view.topicId)?.[view.names.partition]
      for (const brokerId of members) {
        const fetched = offsets?.[brokerId] ?? -1
        if (fetched >= needed || brokerId === watch.cluster.idOf(node)) continue
        const follower = watch.cluster.hostOf(brokerId)
        const lag = `${follower} has ${fetched < 0 ? 'not fetched from it' : `fetched only up to offset ${fetched}`}`
        const bound = needed > view.highWatermark ? 'the leader epoch starts at' : 'the high watermark is'
        const what = joins
          ? `proposes to add ${follower} to the ISR of ${view.key}, although ${lag} and ${bound} ${needed}`
          : `advances the high watermark of ${view.key} to ${needed}, although the ISR member ${lag}`
        broke(node, what, { ...view.names, brokerId })
      }
    }
    watch.on('high-watermark', (event, node) => {
      if (event.asLeader) check(node, replicas.of(node, event), event.maximalIsr, event.offset)
    })
    watch.on('isr-proposed', (event, node) => {
      const view = replicas.of(node, event)
      const added = event.isr.filter(id => !event.committed.includes(id))
      check(node, view, added, Math.max(view.highWatermark, view.epochStart), true)
    })
  },
}

const followerTrailsLeader: Rule = {
  id: 'follower-trails-leader',
  says: 'The high watermark of a follower passes neither its log end nor what a leader has committed',
  watch(watch, broke) {
    const replicas = watch.view(replicaViews)
    const told = watch.perProcess(() => new Map<string, number[]>())
    watch.delivered('Fetch', ({ client, request, response }) => {
      if (replicaIdOf(request) < 0) return
      for (const { topicId, partitions } of response.responses) {
        const offsets = entry(told(client), topicId, () => [])
        for (const { partitionIndex, highWatermark, logStartOffset } of partitions)
          offsets[partitionIndex] = Math.max(offsets[partitionIndex] ?? 0, highWatermark, logStartOffset)
      }
    })
    watch.on('high-watermark', (event, node) => {
      if (event.asLeader || event.offset <= event.previous) return
      const { end, key, names } = replicas.of(node, event)
      const ofLeader = told(node).get(event.topicId)?.[event.partition] ?? 0
      if (event.offset <= Math.min(end, ofLeader)) return
      const bound = event.offset > end ? `its log ends at ${end}` : `no leader has reported more than ${ofLeader}`
      broke(node, `moves its high watermark of ${key} to ${event.offset} as a follower, although ${bound}`, names)
    })
  },
}

const reloadsLog: Rule = {
  id: 'reloads-log',
  says: 'A log has all its records after a restart, unless its machine has lost power or its disk has failed',
  watch(watch, broke) {
    const replicas = watch.view(replicaViews)
    const faults = watch.view(faultsView)
    const logs = new Map<string, Map<string, ReplicaView>>()
    const of = (node: string): Map<string, ReplicaView> => entry(logs, node, () => new Map())
    watch.on('machine-crash-loss', (_event, node) => logs.delete(node))
    watch.on('process-stopped', ({ how }, node) => how === 'machine-crash' && logs.delete(node))
    watch.on('process-started', ({ wiped }, node) => wiped && logs.delete(node))
    watch.on('log-deleted', ({ topicId, partition }, node) => of(node).delete(`${topicId} ${partition}`))
    watch.on('became-follower', (event, node) =>
      of(node).set(`${event.topicId} ${event.partition}`, replicas.of(node, event)),
    )
    watch.on('became-leader', (event, node) =>
      of(node).set(`${event.topicId} ${event.partition}`, replicas.of(node, event)),
    )
    watch.on('log-loaded', (event, node) => {
      const id = `${event.topicId} ${event.partition}`
      const before = of(node).get(id)
      // A running broker has moved the log to another directory, where its next process must find it.
      if (before === replicas.of(node, event)) return
      of(node).delete(id)
      if (before === undefined || faults.mayHaveHarmedFilesOf(node)) return
      if (before.endsWithBatch && event.endOffset < before.end)
        broke(
          node,
          `loads ${before.key} only up to offset ${event.endOffset}, although the log ended at ${before.end} ` +
            'and neither its power nor its disk has failed',
          before.names,
        )
    })
  },
}

export const REPLICA_RULES: readonly Rule[] = [
  acknowledgesCommitted,
  keepsMinIsr,
  servesOwnEpoch,
  writesInRole,
  showsCommitted,
  listsWatermark,
  followsFetches,
  followerTrailsLeader,
  reloadsLog,
  keepsFetchSession,
]
