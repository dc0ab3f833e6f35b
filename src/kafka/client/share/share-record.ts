/** The records of a share consumer, and their acknowledgements (KIP-932). */
import type { TopicPartition } from '../../../base/names/partition-name.ts'
import type { ConsumerRecord } from '../completed-fetch.ts'

export type Acknowledgement = 'accept' | 'release' | 'reject'

export interface ShareRecord extends ConsumerRecord {
  /** 1 at the first delivery. */
  readonly deliveryCount: number
  /** Number of the last poll, from 1 on, that began before the fetch was sent; a later poll may return the record. */
  readonly askedInPoll: number
}

/** Result of acknowledgements of one partition that were sent together. */
export interface AcknowledgeOutcome extends TopicPartition {
  readonly acknowledged: readonly (readonly [offset: number, type: Acknowledgement])[]
  /** undefined: the broker accepted them. */
  readonly error: string | undefined
  /** With an error: the broker certainly did not apply them. */
  readonly definite: boolean
}

/** Unreadable records that the consumer released. */
export interface UnreadableRange extends TopicPartition {
  readonly firstOffset: number
  readonly lastOffset: number
}

export interface SharePollResult {
  readonly records: readonly ShareRecord[]
  readonly unreadable: readonly UnreadableRange[]
  /** Never together with records. */
  readonly error?: string
}

/** Values in requests. */
export const ACKNOWLEDGE_TYPE: Readonly<Record<Acknowledgement | 'gap', number>> = {
  gap: 0,
  accept: 1,
  release: 2,
  reject: 3,
}
