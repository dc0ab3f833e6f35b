/**
 * Decides what becomes of the user's samples that have no result, although others of their topic have one. If the
 * service ignores them, later tries excuse them. If it dead-letters them, the config proposes to require that, and if it
 * fails on them in another way, to leave them out.
 */
import type { Draft, DraftFeed, Learner, Observed, ObservedRecord, Proposal } from '../draft.ts'
import { hasSideEffects, isDeadLettered, named, workingTopics } from '../progress.ts'
import { entitiesOf } from '../records/draft-entities.ts'
import { type RecordPlan, withPlans } from '../records/record-plan.ts'
import { missingNames } from './tables-learner.ts'

const hasSeveralSamples = ({ records }: DraftFeed): boolean =>
  records?.samples !== undefined && records.kinds.length > 1

/** Marks those of these topics that have several samples as filtered. Returns undefined if there is none. */
function withFiltered(draft: Draft, topics: readonly string[]): Draft | undefined {
  const feeds = draft.feeds.map(feed =>
    topics.includes(feed.topic) && hasSeveralSamples(feed) && !feed.records!.isFiltered
      ? { ...feed, records: { ...feed.records!, isFiltered: true } }
      : feed,
  )
  return feeds.every(feed => draft.feeds.includes(feed)) ? undefined : { ...draft, feeds }
}

export const samplesText = (samples: readonly number[]): string =>
  `[${[...new Set(samples)].sort((a, b) => a - b).join(', ')}]`

/**
 * Proposes `filtered` for the ignored samples that no finding will name: the steps of entities, and the samples of a
 * real process, whose run ends at the first record without a result.
 */
export function withIgnoredSamples(draft: Draft, { records, process }: Observed): Draft {
  const isIgnored = ({ topic, sample, entity, isFiltered, isIgnored: hasNoWrite }: ObservedRecord): boolean =>
    process?.filtered === undefined
      ? isFiltered === true && hasNoWrite === true && entity !== undefined
      : `sample ${sample} of ${topic}` in process.filtered
  const feeds = draft.feeds.map(feed => {
    const samples = records.flatMap(one => (one.topic === feed.topic && isIgnored(one) ? one.sample! : []))
    return samples.length === 0 ? feed : { ...feed, fields: { ...feed.fields, filtered: samplesText(samples) } }
  })
  return { ...draft, feeds }
}

export class SamplesLearner implements Learner {
  private readonly triedFilters = new Set<string>()

  propose(draft: Draft, observed: Observed): Proposal | undefined {
    const { verdict, anomaly } = observed.process ?? {}
    if (missingNames(observed).length > 0 || anomaly === 'handled-twice') return undefined
    return this.filtering(draft, observed) ?? (verdict === 'valid' ? undefined : this.withoutRejected(draft, observed))
  }

  private filtering(draft: Draft, { records, process, isStuck }: Observed): Proposal | undefined {
    const isValid = process?.verdict === 'valid'
    const topics = draft.feeds.flatMap(({ topic }) => {
      const own = records.filter(record => record.topic === topic)
      // If only later steps have results, the comparison of values passes, but experiments would wait for the first.
      if (isValid) {
        const first = own.filter(({ follows }) => follows === undefined)
        return first.length > 0 && first.every(one => one.isIgnored) && own.some(hasSideEffects) ? topic : []
      }
      // A real process gets its records together, so only its verdict can tell which of them it has ignored.
      const ignored = own.filter(one => (process === undefined ? one.isIgnored : one.sideEffects.length === 0))
      return ignored.length > 0 && ignored.length < own.length ? topic : []
    })
    const next = isStuck ? undefined : withFiltered(draft, topics)
    const samples = JSON.stringify([topics, draft.feeds.map(({ fields }) => fields)])
    if (next === undefined || this.triedFilters.has(samples)) return undefined
    this.triedFilters.add(samples)
    const isKept = (now: Observed): boolean =>
      isValid ? now.process?.verdict === 'valid' : now.process === undefined || now.process.filtered !== undefined
    return { draft: next, because: `with samples that it ignores in ${named(topics)}`, isKept }
  }

  private withoutRejected(draft: Draft, observed: Observed): Proposal | undefined {
    const working = workingTopics(observed)
    const plans = new Map<string, RecordPlan>()
    for (const { topic, records } of draft.feeds.filter(
      one => hasSeveralSamples(one) && !working.includes(one.topic),
    )) {
      const failed = rejectedSamples(topic, observed)
      const { rejected = [], deadLettered = [] } = records!
      const dead = failed.filter(
        sample =>
          !deadLettered.includes(sample) &&
          observed.records.every(one => one.topic !== topic || one.sample !== sample || isDeadLettered(one)),
      )
      const samples = failed.filter(sample => !dead.includes(sample))
      const kinds = records!.kinds.filter(({ sample }) => !samples.includes(sample!))
      if (failed.length === 0 || kinds.length === 0) continue
      plans.set(topic, {
        ...records!,
        kinds,
        rejected: [...rejected, ...samples],
        deadLettered: [...deadLettered, ...dead].filter(sample => !samples.includes(sample)).sort((a, b) => a - b),
      })
    }
    const isOnlyDead = [...plans.values()].every(({ rejected }) => rejected!.length === 0)
    const because = isOnlyDead ? 'with samples that it dead-letters' : 'without the samples that fail'
    return plans.size === 0 ? undefined : { draft: withPlans(draft, plans), because }
  }

  tell(draft: Draft) {
    const entities = entitiesOf(draft).map(({ name, steps }) => {
      const texts = steps.map(
        ({ topic, sample }, at) => `${sample}${steps[at + 1]?.topic === topic ? '' : ` of ${topic}`}`,
      )
      return `entities  ${name}: samples ${texts.join(', ')}`
    })
    return { assumes: entities }
  }
}

function rejectedSamples(topic: string, { records, isStuck, process }: Observed): readonly number[] {
  const own = records.filter(one => one.topic === topic && !one.isFiltered).sort((a, b) => a.id - b.id)
  // In the try of a real process, a step may overtake another, or its write may be counted for another record.
  const isInDoubt = ({ entity, sample, isIgnored }: ObservedRecord): boolean =>
    entity !== undefined && (isIgnored || own.some(one => one.sample === sample && hasSideEffects(one)))
  const failed = own.filter(one => !hasSideEffects(one) && !(process !== undefined && isInDoubt(one)))
  const samples = [...new Set(failed.flatMap(({ sample }) => sample ?? []))]
  if (!own.some(({ sideEffects }) => sideEffects.length > 0) && own.some(({ entity }) => entity === undefined))
    return []
  if (failed.length === own.length) return []
  // The records after the one at which the service got stuck were never tried.
  if (isStuck && process === undefined) return samples.slice(0, 1)
  // A sample that has worked until the last records is good input for a service that buffers.
  const last = own.findLast(one => one.entity === undefined && hasSideEffects(one))?.id ?? 0
  const isBuffered = (sample: number): boolean =>
    own.some(one => one.sample === sample && hasSideEffects(one)) &&
    failed.every(one => one.sample !== sample || one.id > last)
  return samples.filter(sample => !isBuffered(sample))
}
