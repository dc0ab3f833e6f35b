/** Acknowledgements of acquired records by a member (KIP-932, KIP-1222). */
import { DeliveryState } from '../../coordinator/share/state-batches.ts'
import { ErrorCode } from '../../protocol/errors.ts'

/** GAP: the offset has no record for the member. RENEW: the member keeps the record, and its lock starts again. */
export const AcknowledgeType = { GAP: 0, ACCEPT: 1, RELEASE: 2, REJECT: 3, RENEW: 4 } as const

/**
 * Both offsets are inclusive. `acknowledgeTypes` has one type for the whole range, or one type per offset.
 */
export interface AcknowledgementBatch {
  readonly firstOffset: number
  readonly lastOffset: number
  readonly acknowledgeTypes: readonly number[]
}

export interface OffsetAcknowledgement {
  readonly offset: number
  /** A value of `AcknowledgeType`. */
  readonly type: number
}

/** False if the batches are malformed, out of order or overlap. */
export function areWellFormed(batches: readonly AcknowledgementBatch[], highestType: number): boolean {
  let next = -1
  for (const { firstOffset, lastOffset, acknowledgeTypes } of batches) {
    const count = lastOffset - firstOffset + 1
    if (count < 1 || firstOffset < next || (acknowledgeTypes.length !== 1 && acknowledgeTypes.length !== count))
      return false
    if (acknowledgeTypes.some(type => type < AcknowledgeType.GAP || type > highestType)) return false
    next = lastOffset + 1
  }
  return true
}

/** The error for a batch that ends behind the in-flight records (SharePartition#fetchSubMapForAcknowledgementBatch). */
export function errorBeyondWindow(
  batches: readonly AcknowledgementBatch[],
  { startOffset, nextOffset }: { readonly startOffset: number; readonly nextOffset: number },
): number {
  const batch = batches.find(({ lastOffset }) => lastOffset >= nextOffset)
  if (batch === undefined) return ErrorCode.NONE
  if (nextOffset > startOffset) return ErrorCode.INVALID_REQUEST
  // Kafka looks for the in-flight batch at the start offset, and fails with a NullPointerException.
  return batch.firstOffset < startOffset ? ErrorCode.UNKNOWN_SERVER_ERROR : ErrorCode.INVALID_RECORD_STATE
}

/** Expands the batches to single offsets. Offsets below `startOffset` are dropped, because their state is final. */
export function decisionsOf(batches: readonly AcknowledgementBatch[], startOffset: number): OffsetAcknowledgement[] {
  const decisions: OffsetAcknowledgement[] = []
  for (const { firstOffset, lastOffset, acknowledgeTypes } of batches) {
    for (let offset = Math.max(firstOffset, startOffset); offset <= lastOffset; offset++)
      decisions.push({ offset, type: acknowledgeTypes[acknowledgeTypes.length === 1 ? 0 : offset - firstOffset]! })
  }
  return decisions
}

export function stateOf(type: number): DeliveryState {
  if (type === AcknowledgeType.ACCEPT) return DeliveryState.ACKNOWLEDGED
  return type === AcknowledgeType.RELEASE ? DeliveryState.AVAILABLE : DeliveryState.ARCHIVED
}
