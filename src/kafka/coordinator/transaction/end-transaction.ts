/**
 * Decides an EndTxn request in each transaction state (Kafka: TransactionCoordinator#endTransaction,
 * #endTransactionWithTV1). The transition becomes the pending transition of the transactional id.
 *
 * The coordinator fences a producer when its open transaction times out, or when a newer instance of the producer
 * begins. It first makes PrepareEpochFence the pending transition, and then aborts the transaction with a request of
 * its own (`isFromClient` is false).
 *
 * Version 1: the epoch must be the current epoch. A delayed copy of an old request can therefore end the producer's
 * next transaction (KAFKA-17754). When a transaction is complete, the same decision returns OK again, and the opposite
 * decision returns INVALID_TXN_STATE.
 *
 * Version 2 (KIP-890): each decision increases the epoch. A request with the previous epoch is a retry; a request with
 * the current epoch is a new decision:
 *
 *                      abort               commit
 *                      retry   current     retry   current
 *     Empty            FENCED  raise       FENCED  INVALID
 *     CompleteAbort    OK      raise       INVALID INVALID
 *     CompleteCommit   INVALID raise       OK      INVALID
 *
 *     OK: success without a new record    raise: writes an abort, which increases the epoch
 *     FENCED: PRODUCER_FENCED             INVALID: INVALID_TXN_STATE
 *
 * While a transition is pending, the response is CONCURRENT_TRANSACTIONS. Version 1 checks the producer id and epoch
 * first. Version 2 checks nothing before, because the producer may already know an id and epoch that this state has not
 * reached yet (KAFKA-18464). A pending PrepareEpochFence does not count: the abort that follows it must be accepted.
 */
import type { Defects } from '../../../catalogue/defects.ts'
import { ApiError } from '../../protocol/api-error.ts'
import { ErrorCode } from '../../protocol/errors.ts'
import { NO_PRODUCER_ID, supportsEpochBump } from './transaction-metadata.ts'
import type { TransactionFields, TransactionMetadata } from './transaction-metadata.ts'
import { isPrepared } from './transaction-state.ts'
import type { TransactionState } from './transaction-state.ts'

export interface EndRequest {
  readonly producerId: number
  readonly producerEpoch: number
  readonly commit: boolean
  /** False if the coordinator itself aborts the transaction, because it fences the producer. */
  readonly isFromClient: boolean
  readonly clientVersion: number
}

export interface EndContext {
  readonly now: number
  readonly defects: Defects
  /** @throws ApiError COORDINATOR_LOAD_IN_PROGRESS */
  readonly nextProducerId: () => number
}

/**
 * Returns the transition to write; undefined when the transaction has already ended this way.
 * @throws ApiError
 */
export function prepareEnd(
  metadata: TransactionMetadata,
  request: EndRequest,
  context: EndContext,
): TransactionFields | undefined {
  // Defect: a commit or abort by the client is handled as in version 1, so its next transaction has the same epoch.
  const raisesEpoch = context.defects.has('KAFKA-17754') ? !isDecisionInEpoch(metadata, request) : true
  return supportsEpochBump(request.clientVersion) && raisesEpoch
    ? endWithEpochBump(metadata, request, context)
    : endInEpoch(metadata, request, context)
}

/** Whether version 1 would accept this decision, or has already made it. */
function isDecisionInEpoch(
  { fields: { state, producerEpoch } }: TransactionMetadata,
  { commit, isFromClient, producerEpoch: epoch }: EndRequest,
): boolean {
  return (
    isFromClient &&
    (state === 'Ongoing' || (state === (commit ? 'CompleteCommit' : 'CompleteAbort') && epoch === producerEpoch))
  )
}

function endInEpoch(
  metadata: TransactionMetadata,
  request: EndRequest,
  { now, defects }: EndContext,
): TransactionFields | undefined {
  const {
    fields: { producerId, producerEpoch, state },
    pendingState,
  } = metadata
  const { commit } = request
  if (producerId !== request.producerId) throw new ApiError(ErrorCode.INVALID_PRODUCER_ID_MAPPING)
  // Defect: a request with a higher epoch than the current is accepted.
  const isOther = defects.has('KAFKA-9600')
    ? request.producerEpoch < producerEpoch
    : request.producerEpoch !== producerEpoch
  // Only a fence, which the coordinator itself requests, may have a higher epoch.
  if ((request.isFromClient && isOther) || request.producerEpoch < producerEpoch)
    throw new ApiError(ErrorCode.PRODUCER_FENCED)
  if (pendingState !== undefined && pendingState !== 'PrepareEpochFence')
    throw new ApiError(ErrorCode.CONCURRENT_TRANSACTIONS)
  if (state === 'Ongoing') {
    refuseCommitUnderFence(pendingState, commit)
    if (!commit && pendingState === 'PrepareEpochFence') metadata.beginFencedAbort(request.producerEpoch)
    return metadata.prepareEnd(commit ? 'PrepareCommit' : 'PrepareAbort', {
      clientVersion: 0,
      nextProducerId: NO_PRODUCER_ID,
      now,
      wroteNothing: false,
      raisesEpoch: false,
    })
  }
  if (state === (commit ? 'CompleteCommit' : 'CompleteAbort')) return undefined
  if (state === (commit ? 'PrepareCommit' : 'PrepareAbort')) throw new ApiError(ErrorCode.CONCURRENT_TRANSACTIONS)
  throw new ApiError(ErrorCode.INVALID_TXN_STATE, state)
}

function endWithEpochBump(
  metadata: TransactionMetadata,
  request: EndRequest,
  context: EndContext,
): TransactionFields | undefined {
  const {
    fields: { producerId, previousProducerId, producerEpoch, state },
    pendingState,
  } = metadata
  const { commit } = request
  const isFence = pendingState === 'PrepareEpochFence'
  const isPending = pendingState !== undefined && !isFence
  // The request is a retry under the old producer id. Its first copy used up the epochs, so the id was replaced.
  const isRetryBeforeRotation =
    !isFence &&
    previousProducerId === request.producerId &&
    metadata.isExhausted(request.producerEpoch) &&
    producerEpoch === 0
  const isRetry = (!isFence && producerEpoch === request.producerEpoch + 1) || isRetryBeforeRotation
  const checksEpochFirst = context.defects.has('KAFKA-18464')
  if (isPending && !checksEpochFirst) throw new ApiError(ErrorCode.CONCURRENT_TRANSACTIONS)
  if (producerId !== request.producerId && !isRetryBeforeRotation)
    throw new ApiError(ErrorCode.INVALID_PRODUCER_ID_MAPPING)
  if (!isValidEpoch(metadata, request, isFence, isRetry)) throw new ApiError(ErrorCode.PRODUCER_FENCED)
  if (isPending) throw new ApiError(ErrorCode.CONCURRENT_TRANSACTIONS)
  switch (state) {
    case 'Ongoing':
      refuseCommitUnderFence(pendingState, commit)
      return endNow(metadata, request, context, { isFence, wroteNothing: false })
    case 'CompleteCommit':
    case 'CompleteAbort':
      if (isRetry && commit === (state === 'CompleteCommit')) return undefined
      if (isRetry || commit) throw new ApiError(ErrorCode.INVALID_TXN_STATE, state)
      return endNow(metadata, request, context, { isFence, wroteNothing: true })
    case 'Empty':
      if (commit) throw new ApiError(ErrorCode.INVALID_TXN_STATE, state)
      return endNow(metadata, request, context, { isFence, wroteNothing: true })
    default:
      throw new ApiError(
        commit === (state === 'PrepareCommit') ? ErrorCode.CONCURRENT_TRANSACTIONS : ErrorCode.INVALID_TXN_STATE,
        state,
      )
  }
}

/**
 * Kafka releases the lock of the transactional id between a fence and its abort, so the producer's own EndTxn may come
 * first. If that is an abort, it replaces the abort of the fence. A commit causes an illegal state, for which Kafka's
 * request handler returns UNKNOWN_SERVER_ERROR.
 */
function refuseCommitUnderFence(pendingState: TransactionState | undefined, commit: boolean): void {
  if (commit && pendingState === 'PrepareEpochFence')
    throw new ApiError(ErrorCode.UNKNOWN_SERVER_ERROR, 'PrepareCommit while PrepareEpochFence is pending')
}

/**
 * Whether the transaction's state accepts the epoch of the request (see the table above). While a fence is pending, the
 * client must have the current epoch, and the coordinator's own abort may have a higher epoch.
 */
function isValidEpoch(
  { fields: { producerEpoch, state } }: TransactionMetadata,
  request: EndRequest,
  isFence: boolean,
  isRetry: boolean,
): boolean {
  if (isFence)
    return (!request.isFromClient || request.producerEpoch === producerEpoch) && request.producerEpoch >= producerEpoch
  if (isPrepared(state)) return isRetry
  const isCurrent = request.producerEpoch === producerEpoch
  return state === 'CompleteCommit' || state === 'CompleteAbort' ? isCurrent || isRetry : isCurrent
}

function endNow(
  metadata: TransactionMetadata,
  request: EndRequest,
  context: EndContext,
  o: { readonly isFence: boolean; readonly wroteNothing: boolean },
): TransactionFields {
  if (o.isFence) metadata.beginFencedAbort(undefined)
  // Also rotate the producer id during a fence, because its abort uses the last epoch (KAFKA-20090).
  const nextProducerId = metadata.isEpochExhausted ? context.nextProducerId() : NO_PRODUCER_ID
  return metadata.prepareEnd(request.commit ? 'PrepareCommit' : 'PrepareAbort', {
    clientVersion: request.clientVersion,
    nextProducerId,
    now: context.now,
    wroteNothing: o.wroteNothing,
    raisesEpoch: true,
  })
}
