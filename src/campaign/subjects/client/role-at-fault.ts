/** Decides whether a finding of the log checker concerns the producer or the consumer, which may use two libraries. */
import type { Finding } from '../../../../checkers/contract.ts'
import type { History, Json, Operation } from '../../../history/operation.ts'
import type { ClientRole } from './verifiable-protocol.ts'

type Polled = readonly (readonly ['poll', Readonly<Record<string, readonly (readonly [number, Json])[]>>])[]

/** Each with its partition, offset and value. */
function recordsIn({ f, type, value }: Operation): string[] {
  if (f !== 'poll' || type !== 'ok') return []
  return (value as Polled)
    .flatMap(([, partitions]) => Object.entries(partitions))
    .flatMap(([key, records]) => records.map(record => JSON.stringify([key, record])))
}

/**
 * A finding that only compares deliveries, or that has a delivery which the log contradicts, concerns the consumer.
 * Otherwise the log differs from what the producer has reported.
 * @returns undefined if that cannot be told, because the log was not read to its end
 */
export function roleAtFault({ anomaly, steps }: Finding, history: History, isDrained: boolean): ClientRole | undefined {
  if (anomaly === 'poll-skip' || anomaly === 'nonmonotonic-poll') return 'consumer'
  if (!isDrained) return undefined
  const log = new Set(history.filter(({ drain }) => drain === true).flatMap(recordsIn))
  const cited = new Set(steps.map(({ operation }) => operation))
  const delivered = history.filter(({ index }) => cited.has(index)).flatMap(recordsIn)
  return delivered.every(record => log.has(record)) ? 'producer' : 'consumer'
}
