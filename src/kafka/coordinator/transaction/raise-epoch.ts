/**
 * Gives a producer its next epoch. A coordinator recognises the retry of such a request by the previous epoch
 * (KIP-360), which it does not write to its log (TransactionLog). After a failover the retry is therefore fenced: the
 * known issue last-epoch-not-stored.
 */
import type { Millis } from '../../../base/time.ts'
import type { Env } from '../../../simulator/api/env.ts'
import { NO_EPOCH, type TransactionFields, type TransactionMetadata } from './transaction-metadata.ts'

/** @throws ApiError as `prepareIncrementEpoch` */
export function raiseEpoch(
  env: Env,
  metadata: TransactionMetadata,
  timeoutMs: Millis,
  { expectedEpoch, sendOrder }: { readonly expectedEpoch: number | undefined; readonly sendOrder: number },
  now: Millis,
): TransactionFields {
  const { producerId, producerEpoch, lastProducerEpoch, state } = metadata.fields
  // The simulation remembers what the log would have to contain.
  const keyOf = (epoch: number): string => `last-epoch-not-stored ${producerId} ${epoch}`
  const isForgotten = state === 'Empty' && lastProducerEpoch === NO_EPOCH && expectedEpoch !== undefined
  if (isForgotten && env.newestRequests.get(keyOf(producerEpoch)) === expectedEpoch) {
    if (env.fixes.has('last-epoch-not-stored')) metadata.restoreLastEpoch(expectedEpoch)
    else env.observe({ kind: 'epoch-retry-fenced', transactionalId: metadata.transactionalId, sendOrder })
  }
  const next = metadata.prepareIncrementEpoch(timeoutMs, expectedEpoch, now)
  env.newestRequests.set(keyOf(next.producerEpoch), next.lastProducerEpoch)
  return next
}
