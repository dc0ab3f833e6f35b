/** Arguments and results of calls in short, for the trace. */
import { partitionName, type TopicPartition } from '../../../src/base/names/partition-name.ts'
import { shownValue } from '../../../src/base/text/shown-value.ts'
import { decodeUtf8 } from '../../../src/base/text/utf8.ts'
import type { OffsetToCommit } from '../../../src/kafka/client/group/group-metadata.ts'
import type { ObservationOf } from '../../../src/simulator/api/observation.ts'

export const partitionsText = (partitions: readonly TopicPartition[]): string =>
  partitions.map(({ topic, partition }) => partitionName(topic, partition)).join(', ')

export const offsetsText = (offsets: readonly OffsetToCommit[] | undefined): string =>
  (offsets ?? []).map(({ topic, partition, offset }) => `${partitionName(topic, partition)}: ${offset}`).join(', ')

/** `k1: v7`, or only the value when there is no key. */
export function recordText(key: string | Uint8Array | null, value: string | Uint8Array | null): string {
  const text = (data: string | Uint8Array | null): string =>
    shownValue(data instanceof Uint8Array ? decodeUtf8(data) : data)
  return key === null ? text(value) : `${text(key)}: ${text(value)}`
}

type Spans = ObservationOf<'client-polled'>['partitions']

/** The first and last offset in each partition. Records of a partition come in order of their offsets. */
export function spansOf(records: readonly (TopicPartition & { readonly offset: number })[]): Spans {
  const spans = new Map<string, { topic: string; partition: number; firstOffset: number; lastOffset: number }>()
  for (const { topic, partition, offset } of records) {
    const name = partitionName(topic, partition)
    const span = spans.get(name)
    if (span === undefined) spans.set(name, { topic, partition, firstOffset: offset, lastOffset: offset })
    else span.lastOffset = offset
  }
  return [...spans.values()]
}

/** `orders-0: 4-7, orders-1: 2` */
export const spansText = (spans: Spans): string =>
  spans
    .map(({ topic, partition, firstOffset, lastOffset }) => {
      const last = lastOffset === firstOffset ? '' : `-${lastOffset}`
      return `${partitionName(topic, partition)}: ${firstOffset}${last}`
    })
    .join(', ')
