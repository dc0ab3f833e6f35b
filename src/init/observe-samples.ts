/**
 * Tells what a service did with each of the user's samples in a try. A try does not send one record at a time, so a
 * record counts as in progress until the service receives further ones. No verdict uses this guess.
 */
import { groupBy } from '../base/group-by.ts'
import type { ResolvedService } from '../service/definition/resolved-service.ts'
import { selectionOf } from '../service/definition/feeds/filtered.ts'
import { loadedSamplesOf } from '../service/definition/feeds/samples/sampled-input.ts'
import { byStep, type RunObservation } from '../service/verdict/observation/observation.ts'
import { stepWrites } from '../service/verdict/observation/step-writes.ts'
import type { ObservedRecord } from './draft.ts'
import { isDeadLettered } from './progress.ts'

export function withSampleWork(
  records: readonly ObservedRecord[],
  run: RunObservation,
  { feeds }: ResolvedService,
): readonly ObservedRecord[] {
  const steps = new Map(run.steps.map(step => [step.id, step]))
  const arrivals = run.steps.flatMap(({ id, deliveries: [from] }) => (from === undefined ? [] : { id, from }))
  arrivals.sort((a, b) => a.from - b.from)
  const endOf = (time: number) => (arrivals.find(({ from }) => from > time)?.from ?? (run.endedAt || Infinity)) - 1
  const intervals = arrivals.map(arrival => ({ ...arrival, until: endOf(arrival.from) }))
  const changes = run.writes.filter(({ hasChanged }) => hasChanged)
  const written = stepWrites({ ...run, intervals }, changes)
  const errors = [run.loggedErrors, run.errors.filter(one => !one.isConflict)].map(all =>
    byStep<{ time: number }>(intervals, all),
  )
  const found = new Map<number, ObservedRecord>()
  for (const feed of feeds) {
    const loaded = loadedSamplesOf(feed)
    if (loaded === undefined || loaded.samples.length + loaded.steps.length === 1) continue
    const own = records.filter(({ topic }) => topic === feed.name)
    const keepsIds = own.some(({ sideEffects }) => sideEffects.length > 0)
    // A sample is judged as a whole, because one of its records may have overtaken a step of another topic.
    for (const [sample, same] of groupBy(own, ({ id }) => steps.get(id)!.sample ?? loaded.sampleOf(id).number)) {
      const sent = same.map(({ id }) => steps.get(id)!)
      const writes = [...sent.flatMap(written.of), ...(keepsIds ? [] : written.deferred)]
      const hasIds = same.some(({ sideEffects }) => sideEffects.length > 0)
      const isQuiet = sent.every(({ id }) => errors.every(byId => byId.get(id)?.length === 0))
      const isIgnored = isQuiet && !run.isStuck && !hasIds && writes.length === 0
      for (const record of same) {
        const step = steps.get(record.id)!
        const { entity, follows } = step
        // The run was observed with bare feeds, so its steps do not know what `deadLettered` names.
        const needsDeadLetter = feed.deadLettered && selectionOf(feed, { ...step, sample }).needsDeadLetter
        const needsNoId = entity !== undefined || (keepsIds && !hasIds)
        const changed = needsNoId ? [...new Set(writes.map(({ sink }) => sink))] : []
        const isFiltered = needsDeadLetter ? isDeadLettered(record) : isIgnored && feed.filtered !== undefined
        found.set(record.id, { ...record, sample, entity, follows, changed, isIgnored, isFiltered })
      }
    }
  }
  return records.map(record => found.get(record.id) ?? record)
}
