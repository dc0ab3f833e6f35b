/**
 * Before transactional records are appended, verifies that the transaction is open and includes these partitions
 * (KIP-890; ReplicaManager#handleProduceAppend, #maybeSendPartitionsToTransactionCoordinator). Partitions in which the
 * transaction has already begun need no verification.
 *
 * With the operation 'add' (transaction version 2), clients send no AddPartitionsToTxn. Instead, the request by which
 * the leader asks the transaction coordinator also adds the partitions to the transaction. The leader sends it even if
 * verification is disabled.
 */
import { partitionName } from '../../base/names/partition-name.ts'
import type { Task } from '../../base/task.ts'
import { msToUs } from '../../base/time.ts'
import { limit } from '../../simulator/api/limit.ts'
import { ApiError } from '../protocol/api-error.ts'
import { ErrorCode } from '../protocol/errors.ts'
import { requiresVerification } from '../storage/producers/verification.ts'
import type { VerificationGuard } from '../storage/producers/verification.ts'
import type { PartitionOperation } from './add-partitions-sender.ts'
import type { BrokerContext } from './broker-context.ts'

/** add.partitions.to.txn.retry.backoff.ms, and the time limit for all retries. */
const RETRY_BACKOFF_MS = 20
const RETRY_FOR_MS = 100

export interface TransactionalBatches {
  readonly transactionalId: string
  readonly producerId: number
  readonly producerEpoch: number
  readonly operation: PartitionOperation
  readonly batches: readonly { readonly topic: string; readonly partition: number; readonly sequence: number }[]
}

/** With NONE, the append must present `guard`. With an error, the batch is rejected, and `guard` has no effect. */
interface Verified {
  readonly errorCode: number
  readonly guard: VerificationGuard | undefined
}

/**
 * Results by partition name. A partition without an entry needs no guard: the transaction is already open there, or
 * verification is disabled.
 */
export type Verdicts = ReadonlyMap<string, Verified>

export const NOTHING_TO_VERIFY: Verdicts = new Map()

/** Verifies without retries. */
export function* verifyTransaction(context: BrokerContext, transaction: TransactionalBatches): Task<Verdicts> {
  const { transactionalId, producerId, producerEpoch, operation, batches } = transaction
  if (operation !== 'add' && !requiresVerification(context.env, context.cluster.server)) return NOTHING_TO_VERIFY
  const verdicts = new Map<string, Verified>()
  const unverified: { topic: string; partition: number }[] = []
  for (const { topic, partition, sequence } of batches) {
    const name = partitionName(topic, partition)
    try {
      const hosted = context.replicas.requireNamed(topic, partition)
      if (!hosted.isLeader) throw new ApiError(ErrorCode.NOT_LEADER_OR_FOLLOWER)
      const batch = { producerId, epoch: producerEpoch, sequence, supportsEpochBump: operation === 'add' }
      const checksEpoch = batch.supportsEpochBump || context.controlPlane.release.checksEpochBeforeVerification
      const guard = hosted.log.producers.startVerification(batch, checksEpoch)
      if (guard === undefined) continue
      verdicts.set(name, { errorCode: ErrorCode.NONE, guard })
      unverified.push({ topic, partition })
    } catch (error) {
      if (!(error instanceof ApiError)) throw error
      verdicts.set(name, { errorCode: error.code, guard: undefined })
    }
  }
  if (unverified.length === 0) return verdicts
  const errors = yield* context.addPartitions
    .addOrVerify({ transactionalId, producerId, producerEpoch, partitions: unverified, operation })
    .wait()
  yield* context.env.pause('verified')
  // `errors` has only the partitions that the coordinator refused. The others keep NONE and their guard.
  for (const [name, errorCode] of errors) verdicts.set(name, { errorCode, guard: verdicts.get(name)?.guard })
  if (errors.size > 0) context.env.observe({ kind: 'mark', name: 'verification-refused' })
  return verdicts
}

/**
 * Verifies with retries while the previous transaction is still completing, if the leader must add the partition. This
 * is common when transactions follow each other closely, and a retry by the producer would cost more.
 */
export function* verifyForProduce(context: BrokerContext, transaction: TransactionalBatches): Task<Verdicts> {
  const startedUs = context.env.now()
  for (;;) {
    const verdicts = yield* verifyTransaction(context, transaction)
    if (transaction.operation !== 'add' || !hasConcurrent(verdicts)) return verdicts
    if (context.env.now() - startedUs >= msToUs(limit(context.env, RETRY_FOR_MS, 0, 30))) return verdicts
    yield* context.env.sleep(msToUs(RETRY_BACKOFF_MS)).wait()
  }
}

function hasConcurrent(verdicts: Verdicts): boolean {
  for (const { errorCode } of verdicts.values()) if (errorCode === ErrorCode.CONCURRENT_TRANSACTIONS) return true
  return false
}

/**
 * Converts coordinator errors for a Produce response. NOT_ENOUGH_REPLICAS makes old clients retry without a metadata
 * request.
 */
export function produceError(errorCode: number, operation: PartitionOperation): number {
  switch (errorCode) {
    case ErrorCode.NETWORK_EXCEPTION:
    case ErrorCode.COORDINATOR_LOAD_IN_PROGRESS:
    case ErrorCode.COORDINATOR_NOT_AVAILABLE:
    case ErrorCode.NOT_COORDINATOR:
      return ErrorCode.NOT_ENOUGH_REPLICAS
    case ErrorCode.CONCURRENT_TRANSACTIONS:
      return operation === 'add' ? errorCode : ErrorCode.NOT_ENOUGH_REPLICAS
    default:
      return errorCode
  }
}
