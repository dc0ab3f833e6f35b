/** Puts into words the anomalies that a campaign has met, and that its settings or the user allow. */
import type { CampaignOutcome } from '../campaign-outcome.ts'

/**
 * Tells apart what the user has accepted, what Kafka did to the user's records, and what it did to others. The last
 * kind needs no action, so it is listed only with `isVerbose`.
 */
export function allowedLines(totals: CampaignOutcome['totals'], isVerbose: boolean): readonly string[] {
  const { anomalies, allowedOfUsers = {} } = totals
  const names = Object.keys(anomalies).flatMap(name => /^(.*):allowed$/s.exec(name)?.[1] ?? [])
  const accepted = (name: string): number => allowedOfUsers[`${name}:accepted`] ?? 0
  const byKafka = (name: string): number => allowedOfUsers[`${name}:by-kafka`] ?? 0
  // Lost writes have a line of their own.
  const permitted = (name: string): number =>
    LOST_WRITES.includes(name) ? 0 : anomalies[`${name}:allowed`]! - accepted(name) - byKafka(name)
  const line = (heading: string, countOf: (name: string) => number): readonly string[] => {
    const counted = names.filter(name => countOf(name) > 0).map(name => `${countOf(name)} ${name}`)
    return counted.length === 0 ? [] : [`${heading}: ${counted.join(', ')}`]
  }
  return [
    ...(isVerbose ? line('permitted by this configuration', permitted) : []),
    ...line('accepted by your `allowed`', accepted),
    ...line('caused by Kafka, in trials whose settings let it lose or repeat these records', byKafka),
  ]
}

/** The anomalies in which an acknowledged record is missing from the log. */
const LOST_WRITES = ['lost-write', 'unseen', 'lost-latest']

/** A trial is valid if Kafka has kept its guarantees, which a reader must not take for "no data was lost". */
export function lossLines({ anomalies }: CampaignOutcome['totals']): readonly string[] {
  const lost = LOST_WRITES.flatMap(id => {
    const times = anomalies[`${id}:allowed`] ?? 0
    return times > 0 ? [`${times} ${id}`] : []
  })
  if (lost.length === 0) return []
  return [`permitted losses: trials whose settings allow data loss lost acknowledged writes (${lost.join(', ')})`]
}
