/**
 * A library may fetch from a wrong offset and discard what it gets, as kafkajs does while a batch is in work. Under
 * `trial client` its deliveries are known, so a jump counts only if the deliveries follow it.
 */
import { partitionName } from '../../src/base/names/partition-name.ts'
import { entry } from '../invariants/rules/watch.ts'
import type { BrokenRule, ClientWire, ReportRule } from './client-wire.ts'

interface Deliveries {
  last: number | undefined
  /** By the offset that was fetched. */
  readonly jumps: Map<number, BrokenRule>
}

export function reportDeliveredJumps(wire: ClientWire, report: ReportRule): ReportRule {
  const { watch } = wire
  const all = watch.perProcess(() => new Map<string, Deliveries>())
  const deliveriesOf = (host: string, key: string): Deliveries =>
    entry(all(host), key, () => ({ last: undefined, jumps: new Map() }))
  watch.on('client-delivered', ({ topic, partition, offset, hiddenBefore = 0 }, host) => {
    const deliveries = deliveriesOf(host, partitionName(topic, partition))
    const { last, jumps } = deliveries
    // A fetch at any offset from here on brings this record first.
    const first = offset - hiddenBefore
    const isNext = last !== undefined && last >= first - 1 && last < offset
    for (let fetched = first; fetched <= offset; fetched++) {
      const jump = jumps.get(fetched)
      if (jump !== undefined && !isNext) report(jump)
      jumps.delete(fetched)
    }
    deliveries.last = offset
  })
  // After a rebalance, a consumer may begin at the committed offset, whatever it has fetched before.
  watch.delivered('OffsetFetch', ({ client, response: { topics, groups } }) => {
    for (const topic of [...topics, ...groups.flatMap(group => group.topics)])
      for (const { partitionIndex, committedOffset } of topic.partitions)
        deliveriesOf(client, wire.keyOf(topic, partitionIndex)).jumps.delete(committedOffset)
  })
  return broken => {
    if (broken.fetchOffset === undefined) return report(broken)
    deliveriesOf(broken.client.host, broken.key).jumps.set(broken.fetchOffset, { time: watch.now, ...broken })
  }
}
