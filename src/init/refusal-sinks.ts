/**
 * Finds the sinks in which a service keeps the records that it rejects, whatever their names are. One more try sends
 * records without any field that the service could know. A record that gets no further than those was not accepted.
 *
 * An archive treats all records alike too. So this counts only if other records of the topic get further, or if the
 * service has a write that no record has reached.
 */
import { suggestsDeadLetters } from '../base/names/dead-letter-names.ts'
import { isSameSink } from '../base/names/sink-name.ts'
import { without } from '../base/without.ts'
import { withoutIds } from '../service/side-effects.ts'
import type { Draft, ObservedRecord, Run } from './draft.ts'
import type { Learned } from './learn.ts'
import { sinksOf } from './propose-sinks.ts'

const reachedBy = (record: ObservedRecord): readonly string[] => sinksOf(record).map(withoutIds)

const withUnknownFields = (draft: Draft): Draft => ({
  ...draft,
  feeds: draft.feeds.map(({ topic }) => ({ topic, fields: { value: 'id => ({ unknownField: id })' } })),
  fields: without(draft.fields, ['entities', 'requests', 'seed']),
})

export async function withRefusalSinks<T extends Learned>(learned: T, run: Run): Promise<T> {
  const { draft, observed, hasSideEffects } = learned
  const isFed = ({ topic }: ObservedRecord): boolean => draft.feeds.some(feed => feed.topic === topic)
  const records = observed?.records.filter(one => isFed(one) && !one.isFiltered && one.sideEffects.length > 0) ?? []
  const isUnused = (topic: string): boolean =>
    !observed!.topics.reads.has(topic) && !observed!.topics.writes.has(topic) && !suggestsDeadLetters(topic)
  const hasOtherPath = (record: ObservedRecord): boolean =>
    observed?.hasUnusedWrites === true ||
    [...draft.writes, ...(observed?.topics.lookedUp ?? [])].some(isUnused) ||
    records.some(one => one.topic === record.topic && reachedBy(one).some(sink => !reachedBy(record).includes(sink)))
  const doubtful = records.filter(hasOtherPath)
  if (!hasSideEffects || doubtful.length === 0) return learned
  const ofUnknown = (await run(withUnknownFields(draft), { isAlone: true })).written.map(withoutIds)
  const refused = doubtful.filter(one => reachedBy(one).every(sink => ofUnknown.some(other => isSameSink(sink, other))))
  // An inbox gets the accepted records too.
  const ofOthers = observed!.records.filter(one => !refused.includes(one)).flatMap(reachedBy)
  const refusalSinks = [...new Set(refused.flatMap(reachedBy))].filter(sink => !ofOthers.includes(sink))
  return refusalSinks.length === 0 ? learned : { ...learned, refusalSinks }
}
