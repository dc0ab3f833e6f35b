/**
 * Decides whether Kafka or the user's code caused a finding of a user's check, in a configuration that lacks a
 * guarantee which the check requires. That Kafka may break the guarantee is no cause: it must have been seen to.
 */
import type { Breach, CheckContext, RecordPlace } from '../../../checkers/contract.ts'
import type { GuaranteeId } from '../../../checkers/guarantees.ts'
import type { FinishedTrial } from './finished-trial.ts'

/** `kafka`: it harmed the very records of the finding. `unknown`: it harmed others, on which these may depend. */
export type FindingOrigin = { readonly by: 'user' } | { readonly by: 'kafka' | 'unknown'; readonly breach: Breach }

/** The breaches of those required guarantees that the configuration lacks. */
export function permittedBreaches(
  requires: readonly GuaranteeId[],
  { guarantees, breaches = [] }: CheckContext,
  log: FinishedTrial['log'],
): readonly Breach[] {
  const missing: readonly string[] = requires.filter(one => !guarantees.owed.has(one))
  if (missing.length === 0) return []
  return [...breaches, ...(missing.includes('no-duplicate') ? duplicatesIn(log) : [])].filter(
    // With its metadata a cluster may lose anything.
    ({ guarantee }) => missing.includes(guarantee) || guarantee === 'metadata-durable',
  )
}

/** Equal records of users' own producers may have been sent twice, so they prove nothing about their offsets. */
function duplicatesIn(log: FinishedTrial['log']): readonly Breach[] {
  return Object.entries(log).flatMap(([key, records]) => {
    const copies = new Map<unknown, number>()
    for (const { id } of records) copies.set(id, (copies.get(id) ?? 0) + 1)
    return records
      .filter(({ id }) => copies.get(id)! > 1)
      .map(({ id, offset }): Breach => ({
        guarantee: 'no-duplicate',
        text: `${key} has the record at offset ${offset} more than once`,
        key,
        ...(typeof id === 'number' ? { offsets: [offset, offset] } : {}),
      }))
  })
}

export const breachAt = (breaches: readonly Breach[], { key, offset }: RecordPlace): Breach | undefined =>
  breaches.find(({ key: at, offsets }) => at === key && offsets && offsets[0] <= offset && offset <= offsets[1])

export interface Evidence {
  readonly breaches: readonly Breach[]
  /** Topics that the user's clients have written. */
  readonly written: ReadonlySet<string>
}

/** @param direct for each record of the finding the breach that harmed it, if any; empty: the records are not known */
export function causeOf(
  records: readonly RecordPlace[],
  direct: readonly (Breach | undefined)[],
  { breaches, written }: Evidence,
): FindingOrigin {
  if (breaches.length === 0) return { by: 'user' }
  if (direct.length > 0 && direct.every(breach => breach !== undefined)) return { by: 'kafka', breach: direct[0]! }
  // Only other partitions of a topic that the clients merely read are sure to have no effect on a record.
  const mayAffect = ({ key }: Breach, record: RecordPlace): boolean =>
    key === undefined || key === record.key || topicOf(key) !== topicOf(record.key) || written.has(topicOf(key))
  const indirect = records.map(record => breaches.find(breach => mayAffect(breach, record)))
  return indirect.includes(undefined) ? { by: 'user' } : { by: 'unknown', breach: indirect[0] ?? breaches[0]! }
}

const topicOf = (key: string): string => key.slice(0, key.lastIndexOf('-'))
