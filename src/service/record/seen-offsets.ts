/**
 * Declares at which offsets services have fetched and produced the ids of input records. The final log no longer shows
 * lost records, so only these offsets tell whether a breach of Kafka's guarantees explains a finding.
 */
import type { Breach, RecordPlace } from '../../../checkers/contract.ts'
import type { FinishedTrial } from '../../../workloads/user/scripts/finished-trial.ts'
import { breachAt } from '../../../workloads/user/scripts/cause-of-finding.ts'
import { idsOfLogged } from '../side-effects.ts'

/** For each id, the partitions and offsets that held it, by their `offsetName`. */
export type SeenOffsets = Readonly<Record<'fetches' | 'writes', ReadonlyMap<number, ReadonlyMap<string, RecordPlace>>>>

export const offsetName = ({ key, offset }: RecordPlace): string => `${key}/${offset}`

/** Finds the breach that explains duplicated work: a fetched copy of this id was lost, or Kafka stored it twice. */
export function causeOfSurplus(seen: SeenOffsets, id: number, breaches: readonly Breach[], log: FinishedTrial['log']) {
  const fetched = [...(seen.fetches.get(id)?.values() ?? [])]
  const duplicates = breaches.filter(({ guarantee }) => guarantee === 'no-duplicate')
  return firstAt(breaches, gone(fetched, id, log)) ?? firstAt(duplicates, fetched)
}

/**
 * Finds the breach that explains missing work for this id. Either Kafka lost what a service had written for it, or
 * Kafka reused for it the offset of a lost record, which the service had already passed.
 */
export function causeOfLack(seen: SeenOffsets, id: number, breaches: readonly Breach[], log: FinishedTrial['log']) {
  const losses = breaches.filter(({ guarantee }) => guarantee === 'read-stays' || guarantee === 'no-loss')
  const skipped = placesIn(log, id).filter(place => seen.fetches.get(id)?.has(offsetName(place)) !== true)
  return firstAt(losses, [...gone([...(seen.writes.get(id)?.values() ?? [])], id, log), ...skipped])
}

const firstAt = (breaches: readonly Breach[], places: readonly RecordPlace[]): Breach | undefined =>
  places.map(place => breachAt(breaches, place)).find(breach => breach !== undefined)

function gone(places: readonly RecordPlace[], id: number, log: FinishedTrial['log']): readonly RecordPlace[] {
  const kept = new Set(placesIn(log, id).map(offsetName))
  return places.filter(place => !kept.has(offsetName(place)))
}

function placesIn(log: FinishedTrial['log'], id: number): readonly RecordPlace[] {
  return Object.entries(log).flatMap(([partition, records]) =>
    records.filter(record => idsOfLogged(record).has(id)).map(({ offset }) => ({ key: partition, offset })),
  )
}
