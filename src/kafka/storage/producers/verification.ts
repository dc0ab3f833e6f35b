/**
 * Verification guards (KIP-890; Kafka: VerificationStateEntry, VerificationGuard). If a partition leader has no open
 * transaction of a producer, it creates a guard and sends a request to the transaction coordinator. The append succeeds
 * only if the same guard is still present. The first batch of a transaction removes the guard, and so does a marker,
 * unless it ends the previous transaction (see ProducerAppend#marker). A late response therefore cannot open a
 * transaction that has already ended, or the next transaction.
 *
 * Guards exist only in memory and belong to the producer state of one log.
 */
import type { ServerConfig } from '../../../config/cluster.ts'
import type { Env } from '../../../simulator/api/env.ts'

/** Compared by identity: a later guard of the same producer is another guard. */
export interface VerificationGuard {
  readonly producerId: number
}

export interface VerificationEntry {
  readonly guard: VerificationGuard
  readonly timestamp: number
  /**
   * True with transaction version 2: the leader adds the partition to the transaction, and every transaction has its
   * own epoch.
   */
  readonly supportsEpochBump: boolean
  epoch: number
  /**
   * Sequence of the first batch that waits for verification. Later batches must not be appended before it
   * (KAFKA-14920).
   */
  lowestSequence: number
}

/** The verification guard of an append, and the transaction version for checking markers. */
export interface AppendProof {
  readonly guard?: VerificationGuard | undefined
  /** transaction.version of the transaction that a marker ends; 0 when unknown. */
  readonly transactionVersion?: number
}

/** True if batches that begin a transaction need a guard (transaction.partition.verification.enable). */
export function requiresVerification(
  env: Env,
  server: Pick<ServerConfig, 'transactionPartitionVerificationEnable'>,
): boolean {
  // Before KIP-890, a leader accepted every transactional batch with a current epoch without verification.
  if (env.defects.has('KAFKA-14402')) return false
  return server.transactionPartitionVerificationEnable
}

export class Verifications {
  private readonly entries = new Map<number, VerificationEntry>()

  entry(producerId: number): VerificationEntry | undefined {
    return this.entries.get(producerId)
  }

  /** Returns the guard of a producer; creates it if necessary. */
  start(
    batch: {
      readonly producerId: number
      readonly epoch: number
      readonly sequence: number
      readonly supportsEpochBump: boolean
    },
    now: number,
  ): VerificationGuard {
    const { producerId, epoch, sequence, supportsEpochBump } = batch
    const existing = this.entries.get(producerId)
    if (existing === undefined) {
      const guard = { producerId }
      this.entries.set(producerId, { guard, timestamp: now, supportsEpochBump, epoch, lowestSequence: sequence })
      return guard
    }
    if (epoch > existing.epoch) {
      existing.epoch = epoch
      existing.lowestSequence = sequence
    } else if (epoch === existing.epoch && sequence < existing.lowestSequence) {
      existing.lowestSequence = sequence
    }
    return existing.guard
  }

  clear(producerId: number): void {
    this.entries.delete(producerId)
  }

  removeExpired(now: number, expirationMs: number): void {
    for (const [producerId, entry] of this.entries)
      if (now - entry.timestamp >= expirationMs) this.entries.delete(producerId)
  }
}
