/** What the leaders of share-partitions and the share coordinator promise (KIP-932). */
import type { Micros } from '../../../src/base/time.ts'
import { shareSettings } from '../../../src/config/share.ts'
import type { ObservationOf } from '../../../src/simulator/api/observation.ts'
import { ErrorCode } from '../../../src/kafka/protocol/errors.ts'
import { hasCommittedSince } from './group-rules.ts'
import type { Rule } from './rule-monitor.ts'
import { type Asked, entry, type Watch } from './watch.ts'

const { NONE } = ErrorCode
/** Types of acknowledgements on the wire. */
const ACCEPT = 1
const RELEASE = 2
const REJECT = 3
export const RENEW = 4
/** States of records in the share coordinator. */
const ACKNOWLEDGED = 2
const ARCHIVED = 4

type Records = ObservationOf<'share-records'>

export const sharePartitionKey = (groupId: string | null, topicId: string, partition: number): string =>
  `${groupId} ${topicId} ${partition}`
const evidenceOf = ({ groupId, topic, partition }: Records) => ({ groupId, topic, partition })
export const offsetsOf = ({ firstOffset, lastOffset }: { firstOffset: number; lastOffset: number }): number[] =>
  Array.from({ length: lastOffset - firstOffset + 1 }, (_, index) => firstOffset + index)

export interface SentAcknowledgement {
  readonly key: string
  readonly topicId: string
  readonly partition: number
  readonly offset: number
  readonly type: number
}

/** One for each offset. */
export function acknowledgementsOf({ request }: Asked<'ShareFetch' | 'ShareAcknowledge'>): SentAcknowledgement[] {
  const all: SentAcknowledgement[] = []
  for (const { topicId, partitions } of request.topics)
    for (const { partitionIndex: partition, acknowledgementBatches } of partitions)
      for (const batch of acknowledgementBatches)
        for (const [index, offset] of offsetsOf(batch).entries()) {
          const type = batch.acknowledgeTypes[index] ?? batch.acknowledgeTypes[0] ?? -1
          all.push({ key: sharePartitionKey(request.groupId, topicId, partition), topicId, partition, offset, type })
        }
  return all
}

export const SHARE_REQUESTS = ['ShareFetch', 'ShareAcknowledge'] as const

/** Calls `each` for every offset of a change, with the latest acquisition of that offset in the same loaded state. */
function onShareRecord(
  watch: Watch,
  each: (event: Records, offset: number, acquired: { event: Records; at: Micros } | undefined, node: string) => void,
): void {
  const hosts = watch.perProcess(() => new Map<string, Map<number, { event: Records; at: Micros }>>())
  watch.on('share-records', (event, node) => {
    const acquired = entry(
      hosts(node),
      `${sharePartitionKey(event.groupId, event.topicId, event.partition)} ${event.leaderEpoch}`,
      () => new Map(),
    )
    if (event.change === 'initialized' || event.change === 'start') return acquired.clear()
    for (const offset of offsetsOf(event)) {
      each(event, offset, acquired.get(offset), node)
      if (event.change === 'acquired') acquired.set(offset, { event, at: watch.now })
    }
  })
}

const countsDeliveries: Rule = {
  id: 'counts-deliveries',
  says: 'Each delivery of a record counts once, and none lies below the start offset',
  watch(watch, broke) {
    const { groupShareDeliveryCountLimit: limit } = shareSettings(watch.setting.server)
    onShareRecord(watch, (event, offset, acquired, node) => {
      const { change, deliveryCount, startOffset } = event
      if (change !== 'acquired') return
      const before = acquired?.event.deliveryCount
      if (
        deliveryCount < 1 ||
        offset < startOffset ||
        (before !== undefined && before < limit && deliveryCount !== before + 1)
      )
        broke(
          node,
          `delivers offset ${offset} with delivery count ${deliveryCount}, although ` +
            (offset < startOffset
              ? `the share-partition starts at offset ${startOffset}`
              : `the previous count was ${before ?? 0}`),
          evidenceOf(event),
        )
    })
  },
}

const acknowledgesAsAsked: Rule = {
  id: 'acknowledges-as-asked',
  says: 'A record is acknowledged only when its holder has accepted it, and the share coordinator has stored that',
  watch(watch, broke) {
    const accepted = watch.perProcess(() => new Set<string>())
    const stored = watch.perProcess(() => new Set<string>())
    for (const api of SHARE_REQUESTS)
      watch.arrived(api, exchange => {
        for (const { key, offset, type } of acknowledgementsOf(exchange))
          if (type === ACCEPT) accepted(exchange.server).add(`${key} ${offset} ${exchange.request.memberId}`)
      })
    watch.delivered('WriteShareGroupState', ({ client, request, response }) => {
      for (const { topicId, partitions } of request.topics)
        for (const { partition, stateBatches } of partitions) {
          const results = response.results.find(one => one.topicId === topicId)?.partitions
          if (results?.some(one => one.partition === partition && one.errorCode === NONE) !== true) continue
          for (const batch of stateBatches.filter(
            ({ deliveryState }) => deliveryState === ACKNOWLEDGED || deliveryState === ARCHIVED,
          ))
            for (const offset of offsetsOf(batch))
              stored(client).add(`${sharePartitionKey(request.groupId, topicId, partition)} ${offset}`)
        }
    })
    onShareRecord(watch, (event, offset, _acquired, node) => {
      const { change, groupId, topicId, partition, memberId } = event
      if (change !== 'acknowledged' && change !== 'archived') return
      const record = `${sharePartitionKey(groupId, topicId, partition)} ${offset}`
      if (!stored(node).has(record))
        broke(
          node,
          `marks offset ${offset} as ${change}, although the share coordinator has not stored that`,
          evidenceOf(event),
        )
      else if (change === 'acknowledged' && !accepted(node).has(`${record} ${memberId}`))
        broke(node, `acknowledges offset ${offset}, which ${memberId} has not accepted`, evidenceOf(event))
    })
  },
}

const confirmsAcknowledged: Rule = {
  id: 'confirms-acknowledged',
  says: 'A leader confirms the acknowledgement of a record only when it has taken effect',
  watch(watch, broke) {
    const { groupShareDeliveryCountLimit: limit } = shareSettings(watch.setting.server)
    /** For the records that were acquired since the state was loaded: when each was last decided. */
    const hosts = watch.perProcess(() => new Map<string, Map<number, Micros>>())
    // Acknowledgements below the start offset are ignored. That passes deleted records and final ones.
    const trimmed = new Set<string>()
    watch.on('log-start', ({ topicId }) => trimmed.add(topicId))
    watch.on('share-records', (event, node) => {
      const { change, deliveryCount } = event
      const decided = entry(
        hosts(node),
        sharePartitionKey(event.groupId, event.topicId, event.partition),
        () => new Map(),
      )
      if (change === 'initialized' || change === 'start') return decided.clear()
      for (const offset of offsetsOf(event))
        if (change === 'acquired') entry(decided, offset, () => -1)
        else decided.set(offset, change === 'released' && deliveryCount < limit ? watch.now : Infinity)
    })
    for (const api of SHARE_REQUESTS)
      watch.responded(api, exchange => {
        const { server, arrivedAt, request, response } = exchange
        if (response.errorCode !== NONE) return
        for (const { key, topicId, partition, offset, type } of acknowledgementsOf(exchange)) {
          const results: readonly { partitionIndex: number; errorCode: number; acknowledgeErrorCode?: number }[] =
            response.responses.find(one => one.topicId === topicId)?.partitions ?? []
          const result = results.find(one => one.partitionIndex === partition)
          if ((result?.acknowledgeErrorCode ?? result?.errorCode) !== NONE || trimmed.has(topicId)) continue
          const { groupId, memberId } = request
          if ([ACCEPT, RELEASE, REJECT].includes(type) && (hosts(server).get(key)?.get(offset) ?? Infinity) < arrivedAt)
            broke(
              server,
              `confirms to ${memberId} an acknowledgement of offset ${offset}, although the state of the record ` +
                'has not changed',
              { groupId },
            )
        }
      })
  },
}

const fencesOldLeaders: Rule = {
  id: 'fences-old-leaders',
  says:
    'A share coordinator confirms a write only when it is committed, and none of a leader that it knows ' +
    'as replaced',
  watch(watch, broke) {
    const hasCommitted = hasCommittedSince(watch)
    const hosts = watch.perProcess(() => ({ since: 0, read: new Map<string, { epoch: number; at: Micros }>() }))
    const forget = (host: string): void => void Object.assign(hosts(host), { since: watch.now, read: new Map() })
    watch.on('coordinator-loaded', (_event, node) => forget(node))
    const resets = (['InitializeShareGroupState', 'DeleteShareGroupState'] as const).map(api => {
      watch.responded(api, ({ server }) => forget(server))
      return watch.pending(api)
    })
    for (const api of ['ReadShareGroupState', 'WriteShareGroupState'] as const)
      watch.responded(api, ({ server, arrivedAt, request: { groupId, topics }, response }) => {
        for (const { topicId, partitions } of topics)
          for (const { partition, leaderEpoch } of partitions) {
            const results: readonly { partition: number; errorCode: number }[] =
              response.results.find(one => one.topicId === topicId)?.partitions ?? []
            if (
              results.filter(one => one.partition === partition).some(one => one.errorCode !== NONE) ||
              results.length === 0
            )
              continue
            if (api === 'WriteShareGroupState' && !hasCommitted(server, '__share_group_state', arrivedAt))
              broke(
                server,
                `confirms a state of share group ${groupId}, although no record of it is committed in ` +
                  '__share_group_state',
                { groupId },
              )
            const { since, read } = hosts(server)
            if (leaderEpoch < 0 || arrivedAt <= since || resets.some(pending => pending(server).length > 0)) continue
            const key = sharePartitionKey(groupId, topicId, partition)
            const known = read.get(key)
            if (known !== undefined && known.at < arrivedAt && leaderEpoch < known.epoch)
              broke(
                server,
                `accepts ${api} of leader epoch ${leaderEpoch}, although it knows leader epoch ${known.epoch}`,
                { groupId },
              )
            if (api === 'ReadShareGroupState' && leaderEpoch > (known?.epoch ?? -1))
              read.set(key, { epoch: leaderEpoch, at: watch.now })
          }
      })
  },
}

export const SHARE_RULES: readonly Rule[] = [
  countsDeliveries,
  acknowledgesAsAsked,
  confirmsAcknowledged,
  fencesOldLeaders,
]
