/**
 * The data that members of a classic group exchange through the coordinator, which does not decode it
 * (ConsumerProtocol): a version, then a subscription or an assignment of that version. Writes version 3. Reads older
 * versions, and the fields of version 3 in newer versions.
 */
import { groupBy } from '../../base/group-by.ts'
import type { TopicPartition } from '../../base/names/partition-name.ts'
import { decodeMessage, encodeMessage } from './codec.ts'
import type { ConsumerProtocolAssignment, ConsumerProtocolSubscription } from './generated/types.ts'

export interface MemberSubscription {
  readonly topics: readonly string[]
  readonly userData: Uint8Array | null
  readonly ownedPartitions: readonly TopicPartition[]
  /** Generation in which the member owned the partitions; -1: none. */
  readonly generationId: number
  readonly rackId: string | null
}

const VERSION = 3

export function encodeSubscription({
  topics,
  userData,
  ownedPartitions,
  generationId,
  rackId,
}: MemberSubscription): Uint8Array {
  const owned = byTopic(ownedPartitions)
  return versioned('ConsumerProtocolSubscription', { topics, userData, ownedPartitions: owned, generationId, rackId })
}

export function decodeSubscription(bytes: Uint8Array): MemberSubscription {
  const { topics, userData, ownedPartitions, generationId, rackId } = unversioned<ConsumerProtocolSubscription>(
    'ConsumerProtocolSubscription',
    bytes,
  )
  return { topics, userData, ownedPartitions: flat(ownedPartitions), generationId, rackId }
}

export function encodeAssignment(partitions: readonly TopicPartition[]): Uint8Array {
  return versioned('ConsumerProtocolAssignment', { assignedPartitions: byTopic(partitions), userData: null })
}

/** Empty bytes mean no partitions. */
export function decodeAssignment(bytes: Uint8Array): TopicPartition[] {
  if (bytes.length === 0) return []
  return flat(unversioned<ConsumerProtocolAssignment>('ConsumerProtocolAssignment', bytes).assignedPartitions)
}

const byTopic = (all: readonly TopicPartition[]) =>
  [...groupBy(all, ({ topic }) => topic)].map(([topic, own]) => ({ topic, partitions: own.map(one => one.partition) }))

function flat(topics: readonly { readonly topic: string; readonly partitions: readonly number[] }[]): TopicPartition[] {
  return topics.flatMap(({ topic, partitions }) => partitions.map(partition => ({ topic, partition })))
}

function versioned(name: string, message: object): Uint8Array {
  const body = encodeMessage(name, VERSION, message)
  const bytes = new Uint8Array(2 + body.length)
  bytes[1] = VERSION
  bytes.set(body, 2)
  return bytes
}

function unversioned<T>(name: string, bytes: Uint8Array): T {
  const version = (bytes[0]! << 8) | bytes[1]!
  return decodeMessage<T>(name, Math.min(version, VERSION), bytes.subarray(2))
}
