/**
 * A share consumer's session with one broker (ShareSessionHandler): the session epoch, the partitions that it reads,
 * and the acknowledgements still to be sent. Requests have only changes; the session epoch proves that no request was
 * missed.
 *
 * Records acquired in a session are released when it ends, so a new session cannot acknowledge them.
 */
import { partitionName } from '../../../base/names/partition-name.ts'
import type { Micros } from '../../../base/time.ts'
import { ACKNOWLEDGE_TYPE } from './share-record.ts'
import type { Acknowledgement } from './share-record.ts'

export interface SharedPartition {
  readonly topic: string
  readonly topicId: string
  readonly partition: number
}

/** By offset. `gap`: the offset was acquired, but the log has no record there. */
type PendingAcknowledgements = Map<number, Acknowledgement | 'gap'>

export interface SentAcknowledgements {
  readonly of: SharedPartition
  readonly types: PendingAcknowledgements
  /** An earlier attempt has failed, but may have taken effect. */
  isRepeated?: boolean
}

interface PartitionInRequest {
  readonly partitionIndex: number
  readonly acknowledgementBatches: readonly {
    readonly firstOffset: number
    readonly lastOffset: number
    readonly acknowledgeTypes: readonly number[]
  }[]
}

export interface SessionRequest {
  readonly shareSessionEpoch: number
  readonly topics: readonly { readonly topicId: string; readonly partitions: readonly PartitionInRequest[] }[]
  readonly forgottenTopicsData: readonly { readonly topicId: string; readonly partitions: readonly number[] }[]
  readonly sent: readonly SentAcknowledgements[]
}

/** Session epoch of the request that ends the session. */
const FINAL_EPOCH = -1
/** After this epoch, a session continues with epoch 1, because a request with epoch 0 would open a new session. */
const LAST_EPOCH = 0x7fffffff

export class ShareSessionHandler {
  /** The acknowledgements in the request in flight; undefined: no request is in flight. */
  inFlight: readonly SentAcknowledgements[] | undefined = undefined
  /** Set while the pending acknowledgements must not wait for a fetch: when to send them, and when to give up. */
  commit: { readonly at: Micros; readonly deadline: Micros; readonly failures: number } | undefined = undefined
  private epoch = 0
  /** Partitions in the broker's session. */
  private known = new Map<string, SharedPartition>()
  private readonly pending = new Map<string, SentAcknowledgements>()

  get isOpen(): boolean {
    return this.epoch > 0
  }

  get hasPending(): boolean {
    return this.pending.size > 0
  }

  acknowledge(of: SharedPartition, offset: number, type: Acknowledgement | 'gap'): void {
    const key = partitionName(of.topicId, of.partition)
    const known = this.pending.get(key)
    if (known === undefined) this.pending.set(key, { of, types: new Map([[offset, type]]) })
    else known.types.set(offset, type)
  }

  /** Makes acknowledgements pending again after a retriable error. */
  repeat({ of, types }: SentAcknowledgements): void {
    for (const [offset, type] of types) this.acknowledge(of, offset, type)
    this.pending.get(partitionName(of.topicId, of.partition))!.isRepeated = true
  }

  /** True if the broker's session has exactly these partitions. */
  has(partitions: readonly SharedPartition[]): boolean {
    return (
      partitions.length === this.known.size &&
      partitions.every(({ topicId, partition }) => this.known.has(partitionName(topicId, partition)))
    )
  }

  /**
   * Builds the next request, with all pending acknowledgements. `wanted`: partitions to read; undefined: no change.
   * `isFinal`: the request ends the session.
   */
  request(wanted: readonly SharedPartition[] | undefined, isFinal = false): SessionRequest {
    const sent = this.takePending()
    const byTopic = new Map<string, PartitionInRequest[]>()
    const put = (topicId: string, one: PartitionInRequest): void => {
      const partitions = byTopic.get(topicId)
      if (partitions === undefined) byTopic.set(topicId, [one])
      else partitions.push(one)
    }
    for (const { of, types } of sent)
      put(of.topicId, { partitionIndex: of.partition, acknowledgementBatches: batchesOf(types) })
    const forgotten: SharedPartition[] = []
    if (wanted !== undefined) {
      const next = new Map(wanted.map(one => [partitionName(one.topicId, one.partition), one]))
      const acknowledged = new Set(sent.map(({ of }) => partitionName(of.topicId, of.partition)))
      // A partition with acknowledgements is in the request already.
      for (const [key, one] of next)
        if (!this.known.has(key) && !acknowledged.has(key))
          put(one.topicId, { partitionIndex: one.partition, acknowledgementBatches: [] })
      // The broker adds a partition with acknowledgements to the session, unless the request also forgets it.
      for (const { of } of sent) this.known.set(partitionName(of.topicId, of.partition), of)
      for (const [key, one] of this.known) if (!next.has(key)) forgotten.push(one)
      this.known = next
    }
    return {
      shareSessionEpoch: isFinal ? FINAL_EPOCH : this.epoch,
      sent,
      topics: [...byTopic].map(([topicId, partitions]) => ({ topicId, partitions })),
      forgottenTopicsData: forgotten.map(({ topicId, partition }) => ({ topicId, partitions: [partition] })),
    }
  }

  accepted(): void {
    this.epoch = this.epoch === LAST_EPOCH ? 1 : this.epoch + 1
  }

  /**
   * Ends the session; the next request opens a new session. Returns the acknowledgements that can no longer be sent.
   */
  lose(): SentAcknowledgements[] {
    this.epoch = 0
    this.known = new Map()
    return this.takePending()
  }

  private takePending(): SentAcknowledgements[] {
    const taken = [...this.pending.values()]
    this.pending.clear()
    this.commit = undefined
    return taken
  }
}

function batchesOf(types: PendingAcknowledgements): PartitionInRequest['acknowledgementBatches'] {
  const batches: { firstOffset: number; lastOffset: number; acknowledgeTypes: number[] }[] = []
  for (const [offset, type] of [...types].sort(([a], [b]) => a - b)) {
    const last = batches.at(-1)
    if (last !== undefined && last.lastOffset + 1 === offset) {
      last.lastOffset = offset
      last.acknowledgeTypes.push(ACKNOWLEDGE_TYPE[type])
    } else batches.push({ firstOffset: offset, lastOffset: offset, acknowledgeTypes: [ACKNOWLEDGE_TYPE[type]] })
  }
  return batches
}
