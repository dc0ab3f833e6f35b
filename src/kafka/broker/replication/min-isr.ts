/**
 * Minimum size of the ISR for advancing the high watermark and for acks=all: min.insync.replicas, or the number of
 * replicas if that is smaller (Kafka: Partition#effectiveMinIsr).
 *
 * A leader with a smaller ISR commits nothing. A replica whose removal makes the ISR that small therefore has every
 * committed record, and the controller keeps it in the ELR (KIP-966). This is safe only while leader and controller use
 * the same min.insync.replicas; see the known issue min-isr-applied-late.
 */
import type { PartitionHost } from './partition-host.ts'

export function effectiveMinIsr(
  host: PartitionHost,
  { topic, replicas }: { readonly topic: string; readonly replicas: readonly number[] },
): number {
  return Math.min(host.topicConfig(topic).minInsyncReplicas, replicas.length)
}
