/**
 * The offsets in a transaction come from the owner of their partition. Otherwise the former and the new owner can both
 * commit the results of one record. A coordinator refuses the former owner only if the request names its member id.
 */
import { partitionName } from '../../src/base/names/partition-name.ts'
import { decodeAssignment } from '../../src/kafka/protocol/consumer-protocol.ts'
import { ErrorCode } from '../../src/kafka/protocol/errors.ts'
import { type Answered, type Asked, entry } from '../invariants/rules/watch.ts'
import type { BrokenRule, ClientWire, ReportRule, TimedStep } from './client-wire.ts'

const { NONE } = ErrorCode

type Breach = Omit<BrokenRule, 'time'>

export class OwnerRule {
  private readonly wire: ClientWire
  /** By group and partition, the host that was last told that it owns the partition. */
  private readonly owners = new Map<string, TimedStep & { readonly host: string }>()
  /** By group, the partitions that the process on a host was last given. */
  private readonly owned: (host: string) => Map<string, readonly string[]>
  /** By transactional id, the offsets in the open transaction of a process that it should not have sent. */
  private readonly open: (host: string) => Map<string, Breach[]>

  constructor(wire: ClientWire, report: ReportRule) {
    const { watch } = wire
    this.wire = wire
    this.owned = watch.perProcess(() => new Map())
    this.open = watch.perProcess(() => new Map())
    watch.delivered('SyncGroup', ({ client, request, response }) => {
      if (response.errorCode === NONE) this.assigns(client, request.groupId, partitionsIn(response.assignment))
    })
    watch.delivered('ConsumerGroupHeartbeat', ({ client, request, response: { assignment } }) => {
      const keys = assignment?.topicPartitions.flatMap(topic => topic.partitions.map(one => wire.keyOf(topic, one)))
      if (keys !== undefined) this.assigns(client, request.groupId, keys)
    })
    const suspects = new WeakMap<object, readonly Breach[]>()
    watch.sent('TxnOffsetCommit', exchange => suspects.set(exchange, this.breachesOf(exchange)))
    watch.responded('TxnOffsetCommit', exchange => this.accepts(exchange, suspects.get(exchange) ?? []))
    watch.responded('InitProducerId', ({ client, request }) => this.open(client).delete(request.transactionalId ?? ''))
    watch.responded('EndTxn', ({ client, request: { transactionalId, committed }, response }) => {
      if (response.errorCode !== NONE) return
      if (committed) this.open(client).get(transactionalId)?.forEach(report)
      this.open(client).delete(transactionalId)
    })
  }

  private assigns(host: string, group: string, keys: readonly string[]): void {
    const time = this.wire.watch.now
    this.owned(host).set(group, keys)
    for (const key of keys)
      this.owners.set(`${group} ${key}`, { host, time, text: `Group ${group} assigns ${key} to ${host}.` })
  }

  private breachesOf(exchange: Asked<'TxnOffsetCommit'>): readonly Breach[] {
    const { groupId, memberId, topics } = exchange.request
    const own = this.owned(exchange.client).get(groupId)
    return topics.flatMap(topic =>
      topic.partitions.flatMap(({ partitionIndex, committedOffset }): Breach[] => {
        const key = this.wire.keyOf(topic, partitionIndex)
        const owner = this.owners.get(`${groupId} ${key}`)
        if (owner === undefined || owner.host === exchange.client || own === undefined) return []
        // A member that names itself and has not heard of the rebalance relies on the coordinator to refuse it.
        if (memberId !== '' && own.includes(key)) return []
        const what =
          `commits offset ${committedOffset} of ${key} in a transaction, although ${owner.host} owns that partition` +
          (memberId === '' ? '. Its request names no member of the group, so the coordinator cannot refuse it' : '')
        const client = this.wire.clientOf(exchange)
        return [
          {
            rule: 'offsets-from-non-owner',
            client,
            key,
            offsets: [0, committedOffset - 1],
            what,
            isAnonymous: memberId === '',
            before: [owner],
          },
        ]
      }),
    )
  }

  private accepts({ client, request, response }: Answered<'TxnOffsetCommit'>, breaches: readonly Breach[]): void {
    if (breaches.length > 0 && response.topics.every(topic => topic.partitions.every(one => one.errorCode === NONE)))
      entry(this.open(client), request.transactionalId, () => []).push(...breaches)
  }
}

/** Empty for the assignments of other members than consumers, such as the workers of Kafka Connect. */
function partitionsIn(assignment: Uint8Array): readonly string[] {
  try {
    return decodeAssignment(assignment).map(({ topic, partition }) => partitionName(topic, partition))
  } catch {
    return []
  }
}
