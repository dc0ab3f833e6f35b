/**
 * Leaves out an entity whose beginning is not among the samples, if a try shows that the service needs that beginning.
 * This comes before rows are seeded, because a seeded row would get in the way of the entities that create it.
 */
import type { Draft, Learner, Observed, Proposal } from '../draft.ts'
import { hasSideEffects, isReading, named } from '../progress.ts'
import type { SampledEntity } from '../records/draft-entities.ts'
import { type RecordPlan, withPlans } from '../records/record-plan.ts'
import { missingNames } from './tables-learner.ts'
import { leftOut } from '../left-out.ts'

/** The service may fail for another reason, and other learners need the remaining tries. */
const MAX_GUESSES = 2

const entitiesIn = ({ feeds }: Draft) => feeds.flatMap(({ records }) => records?.samples?.entities ?? [])
const textOf = ({ steps }: SampledEntity): string => named(steps.map(({ file, sample }) => `${sample} of ${file}`))

export class PartialEntitiesLearner implements Learner {
  private readonly dropped = new Set<string>()
  private readonly seen = new WeakSet<Observed>()
  private guesses = 0

  propose(draft: Draft, observed: Observed): Proposal | undefined {
    if (this.seen.has(observed) || !isReading(observed) || missingNames(observed).length > 0) return undefined
    this.seen.add(observed)
    const recordsOf = ({ steps }: SampledEntity, sample: number, { records }: Observed) => {
      const feeds = draft.feeds.filter(feed => feed.records?.samples?.file === steps[0]!.file)
      return records.filter(one => one.sample === sample && feeds.some(({ topic }) => topic === one.topic))
    }
    const worksAfterBeginning = (entity: SampledEntity, run: Observed): boolean =>
      recordsOf(entity, entity.counterpart!, run).some(hasSideEffects)
    const failing = entitiesIn(draft).filter(entity => {
      const first = recordsOf(entity, entity.steps[0]!.sample, observed)
      if (entity.counterpart === undefined || (first.length > 0 && first.every(hasSideEffects))) return false
      // A failing step may have blocked its counterpart, which only a try without that step can show.
      return worksAfterBeginning(entity, observed) || (this.guesses < MAX_GUESSES && !first.some(one => one.isIgnored))
    })
    if (failing.length === 0) return undefined
    this.guesses++
    const isKept = (now: Observed): boolean => failing.some(entity => worksAfterBeginning(entity, now))
    for (const entity of failing) this.dropped.add(textOf(entity))
    return { draft: without(draft, failing), because: 'without the entities whose beginning is missing', isKept }
  }

  tell(draft: Draft) {
    const dropped = [...this.dropped].filter(text => !entitiesIn(draft).map(textOf).includes(text))
    return {
      assumes: dropped.flatMap(text => leftOut([`samples ${text}`], 'add the earlier events, which the service needs')),
    }
  }
}

function without(draft: Draft, dropped: readonly SampledEntity[]): Draft {
  const plans = new Map<string, RecordPlan>()
  for (const { topic, records } of draft.feeds) {
    if (!records?.samples?.entities?.some(one => dropped.includes(one))) continue
    const { file } = records.samples
    const entities = records.samples.entities.filter(one => !dropped.includes(one))
    const isIn = (some: readonly SampledEntity[], sample: number | undefined): boolean =>
      some.some(({ steps }) => steps.some(step => step.file === file && step.sample === sample))
    const kinds = records.kinds.filter(({ sample }) => isIn(entities, sample) || !isIn(dropped, sample))
    // A topic keeps its only samples, so that their failure is shown.
    plans.set(topic, { ...records, ...(kinds.length > 0 && { kinds }), samples: { ...records.samples, entities } })
  }
  return withPlans(draft, plans)
}
