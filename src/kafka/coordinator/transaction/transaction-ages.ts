/**
 * Measures how long a transaction has been open (TransactionStateManager#timedOutTransactions). Kafka uses the
 * coordinator's wall clock and the start time in the record. After a clock step or a change of coordinator the age may
 * be far too high, and the transaction is aborted at once. Or it may be negative, and the transaction cannot time out
 * until the clock has caught up.
 *
 * This is a known issue. With `--fix transaction-timeout-by-wall-clock`, which corrects it, the age counts from
 * when this coordinator first saw the transaction, independent of the wall clock.
 */
import type { Micros, Millis } from '../../../base/time.ts'
import { usToMs } from '../../../base/time.ts'
import type { Env } from '../../../simulator/api/env.ts'
import type { TransactionMetadata } from './transaction-metadata.ts'

interface FirstSeen {
  readonly startedMs: Millis
  readonly since: Micros
  wasInFuture: boolean
}

export class TransactionAges {
  private readonly env: Env
  private readonly firstSeen = new WeakMap<TransactionMetadata, FirstSeen>()

  constructor(env: Env) {
    this.env = env
  }

  /** Age of an ongoing transaction. Must be called regularly, because the fix counts from the first call. */
  ageMs(metadata: TransactionMetadata): Millis {
    const { startedMs, partitions } = metadata.fields
    const wallClock = this.env.wallClock()
    const age = wallClock - startedMs
    let firstSeen = this.firstSeen.get(metadata)
    if (firstSeen?.startedMs !== startedMs)
      this.firstSeen.set(metadata, (firstSeen = { startedMs, since: this.env.now(), wasInFuture: false }))
    // The coordinator's own clock may step back at any time while the transaction is open.
    if (age < 0 && !firstSeen.wasInFuture) {
      firstSeen.wasInFuture = true
      this.env.observe({
        kind: 'transaction-begins-in-future',
        transactionalId: metadata.transactionalId,
        aheadMs: -age,
        wallClock,
        partitions: [...partitions.keys()],
      })
    }
    return this.env.fixes.has('transaction-timeout-by-wall-clock') ? usToMs(this.env.now() - firstSeen.since) : age
  }
}
