/** A consumer's subscription and its rebalance listener. */
import type { TopicPartition } from '../../../base/names/partition-name.ts'
import type { Task } from '../../../base/task.ts'

/**
 * Called inside poll, unsubscribe and close. Each callback may be a task, for instance a commit of processed records.
 * Lost partitions may already belong to another member; without `onPartitionsLost` they are reported as revoked
 * (ConsumerRebalanceListener).
 */
export interface RebalanceListener {
  onPartitionsAssigned?(partitions: readonly TopicPartition[]): Task<void> | undefined | void
  onPartitionsRevoked?(partitions: readonly TopicPartition[]): Task<void> | undefined | void
  onPartitionsLost?(partitions: readonly TopicPartition[]): Task<void> | undefined | void
}

export interface Subscription {
  /** With a pattern: the known topics that match. */
  topics: readonly string[]
  /** A regular expression that must match the whole name. */
  readonly pattern: RegExp | undefined
  readonly listener: RebalanceListener
}

/** False for a subscription without a listener, which Kafka's KIP-848 consumer treats differently. */
export const hasCallbacks = (listener: { readonly [name in keyof RebalanceListener]?: unknown }): boolean =>
  (listener.onPartitionsAssigned ?? listener.onPartitionsRevoked ?? listener.onPartitionsLost) !== undefined

export function* completeCallback(callback: Task<void> | undefined | void): Task<void> {
  if (callback !== undefined) yield* callback
}
