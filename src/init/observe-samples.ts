/**
 * Tells what a service did with each of the user's samples in a try. An update often has no id of its record, so a
 * write without ids counts for the records that the service received last. No verdict uses this guess.
 */
import { groupBy } from '../base/group-by.ts'
import type { Micros } from '../base/time.ts'
import type { ResolvedService } from '../service/definition/resolved-service.ts'
import { loadedSamplesOf } from '../service/feeds/samples/sampled-input.ts'
import type { ObservedStep, RunObservation } from '../service/observation/observation.ts'
import type { ObservedRecord } from './draft.ts'

export function withSampleWork(
  records: readonly ObservedRecord[],
  run: RunObservation,
  { feeds }: ResolvedService,
): readonly ObservedRecord[] {
  const steps = new Map(run.steps.map(step => [step.id, step]))
  const arrivals = run.steps.flatMap(({ deliveries }) => deliveries.slice(0, 1)).sort((a, b) => a - b)
  const isDuring = ({ deliveries: [from = Infinity] }: ObservedStep, time: Micros): boolean =>
    time >= from && time < (arrivals.find(next => next > from) ?? (run.endedAt || Infinity))
  const changes = run.writes.filter(({ hasChanged }) => hasChanged)
  const errors = [...run.loggedErrors, ...run.errors.filter(({ isConflict }) => !isConflict)]
  const found = new Map<number, ObservedRecord>()
  for (const feed of feeds) {
    const loaded = loadedSamplesOf(feed)
    if (loaded === undefined || loaded.samples.length + loaded.steps.length === 1) continue
    const own = records.filter(({ topic }) => topic === feed.name)
    const keepsIds = own.some(({ sideEffects }) => sideEffects.length > 0)
    // A sample is judged as a whole, because one of its records may have overtaken a step of another topic.
    for (const [sample, same] of groupBy(own, ({ id }) => steps.get(id)!.sample ?? loaded.sampleOf(id).number)) {
      const sent = same.map(({ id }) => steps.get(id)!)
      const writes = changes.filter(({ ids, time }) =>
        sent.some(step => (ids.size > 0 ? ids.has(step.id) : isDuring(step, time))),
      )
      const hasIds = same.some(({ sideEffects }) => sideEffects.length > 0)
      const isQuiet = sent.every(step => step.deliveries.length > 0 && !errors.some(({ time }) => isDuring(step, time)))
      const isIgnored = isQuiet && !run.isStuck && !hasIds && writes.length === 0
      for (const record of same) {
        const { entity, follows } = steps.get(record.id)!
        const needsNoId = entity !== undefined || (keepsIds && !hasIds)
        const changed = needsNoId ? [...new Set(writes.map(({ sink }) => sink))] : []
        const isFiltered = isIgnored && feed.filtered === true
        found.set(record.id, { ...record, sample, entity, follows, changed, isIgnored, isFiltered })
      }
    }
  }
  return records.map(record => found.get(record.id) ?? record)
}
