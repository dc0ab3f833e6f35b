/**
 * Reads the parts of Kafka operations: micro-operations, the reader, the partitions that a rebalance moved, the topic
 * ids.
 */
import type { Json, Operation } from '../../src/history/operation.ts'

/** `['send', key, value]`, `['poll']` or `['poll', {key: records}]`. */
export type Micro = readonly [unknown, ...unknown[]]

export function microsOf({ value }: Operation): readonly Micro[] {
  return Array.isArray(value) ? (value as readonly Micro[]) : []
}

/** The value of a completed describe-topic-ids: id by topic. */
export function topicIdsOf(described: Json): ReadonlyMap<string, string> {
  return new Map(
    typeof described === 'object' && described !== null && !Array.isArray(described)
      ? Object.entries(described).map(([topic, id]) => [topic, String(id)])
      : [],
  )
}

/** The reader to which an operation belongs: its field `consumer`. Without this field, each process is one reader. */
export function readerOf(operation: Operation): string | number {
  const consumer = operation['consumer']
  return typeof consumer === 'string' || typeof consumer === 'number' ? consumer : operation.process
}

/** Our field `rebalances` or Jepsen's `rebalance-log`: a list of {keys: [...]}. */
export function rebalancesOf(operation: Operation): Json | undefined {
  return operation['rebalances'] ?? operation['rebalance-log']
}

/** Partitions that a rebalance moved during the operation. */
export function rebalancedKeys(operation: Operation): Set<string> | undefined {
  const log = rebalancesOf(operation)
  if (!Array.isArray(log) || log.length === 0) return undefined
  const keys = new Set<string>()
  for (const event of log as readonly Json[]) {
    const moved = typeof event === 'object' && event !== null ? (event as { readonly keys?: Json }).keys : undefined
    if (Array.isArray(moved)) for (const key of moved) keys.add(String(key))
  }
  return keys
}

export function keysOf(value: Json): readonly string[] | undefined {
  return typeof value === 'object' && value !== null && !Array.isArray(value) ? Object.keys(value) : undefined
}
