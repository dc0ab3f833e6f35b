/**
 * Varies the records once `trial init` has found some that work, because equal records hide mistakes. It adds further
 * kinds of event and different amounts. Each change is a guess, and is undone if the service does less with the new
 * records.
 */
import { cellsOf } from '../../service/verdict/observation/rows.ts'
import type { Draft, DraftFeed, Learner, Observed, Proposal } from '../draft.ts'
import { named, workingTopics, works } from '../progress.ts'
import { isAmount } from '../records/demands.ts'
import { leavesOf, type RecordPlan, withPlans } from '../records/record-plan.ts'
import { isBelow, type Path, shownPath } from '../records/shape.ts'
import { repetitionsIn } from '../repetitions.ts'
import { workingKinds } from './candidates-learner.ts'
import { leftOut } from '../left-out.ts'

export class VarietyLearner implements Learner {
  private readonly tried = new Set<string>()
  /** For each topic, the kinds of event that worked when all kinds were tried together. */
  private readonly proven = new Map<string, RecordPlan['kinds']>()

  propose(draft: Draft, observed: Observed): Proposal | undefined {
    if (!works(draft, observed) || observed.isStuck) return undefined
    const working = workingTopics(observed)
    const feeds = draft.feeds.filter(({ topic, records }) => records !== undefined && working.includes(topic))
    for (const proposal of this.guesses(draft, feeds, observed)) {
      if (proposal === undefined || this.tried.has(proposal.because)) continue
      this.tried.add(proposal.because)
      return proposal
    }
    return undefined
  }

  private *guesses(draft: Draft, feeds: readonly DraftFeed[], observed: Observed): Iterable<Proposal | undefined> {
    const changing = (because: string, change: (feed: DraftFeed) => Partial<RecordPlan> | undefined) => {
      const changes = feeds.flatMap(feed => {
        const parts = change(feed)
        return parts === undefined ? [] : [[feed.topic, { ...feed.records!, ...parts }] as const]
      })
      const next = withPlans(draft, new Map(changes))
      const isKept = (now: Observed, before: Observed): boolean => {
        for (const feed of next.feeds) if (feed.records?.untried?.length === 0) this.note(feed, now)
        return isAsGood(now, before)
      }
      const topics = named(changes.map(([topic]) => topic))
      return changes.length === 0 ? undefined : { draft: next, because: `with ${because} in ${topics}`, isKept }
    }
    yield changing('further kinds of event', ({ records }) =>
      records!.untried?.length ? { kinds: [...records!.kinds, ...records!.untried], untried: [] } : undefined,
    )
    yield changing('the kinds of event that have side effects', ({ topic, records }) => {
      const kinds = this.proven.get(topic) ?? []
      return kinds.length > records!.kinds.length ? { kinds, untried: [] } : undefined
    })
    yield changing('different amounts', feed => {
      const amounts = feed.records!.amounts === undefined ? amountsOf(feed, observed) : []
      return amounts.length > 0 ? { amounts } : undefined
    })
  }

  private note(feed: DraftFeed, observed: Observed): void {
    if (!this.proven.has(feed.topic)) this.proven.set(feed.topic, workingKinds(feed, observed))
  }

  tell({ feeds }: Draft) {
    const lines = feeds.flatMap(({ topic, records }) => {
      if (records === undefined) return []
      const { kinds, untried = [], amounts = [] } = records
      const parts = [
        ...(kinds.length > 1 ? [`${kinds.length} ${records.samples ? 'samples' : 'kinds of event'}`] : []),
        ...(amounts.length > 0 ? [`different ${named(amounts.map(shownPath))}`] : []),
      ]
      return [
        ...(parts.length > 0 ? [`varies    ${topic}: ${parts.join('; ')}`] : []),
        ...leftOut(
          untried.length > 0 ? [`other kinds of event in ${topic}`] : [],
          'they did not work beside the first. Give samples with --record',
        ),
      ]
    })
    return { assumes: lines }
  }
}

const placesIn = ({ records }: Observed): ReadonlySet<string> =>
  new Set(records.flatMap(({ sideEffects }) => sideEffects.map(({ sink }) => sink)))

/** Tells whether the service does as much with the varied records as it did before. */
function isAsGood(now: Observed, before: Observed): boolean {
  const places = placesIn(now)
  const repeated = repetitionsIn(now)
  const earlier = repetitionsIn(before)
  const timesOf = ({ times }: typeof repeated): string => JSON.stringify([...times].map(([, counts]) => [...counts]))
  return (
    !now.isStuck &&
    workingTopics(before).every(topic => workingTopics(now).includes(topic)) &&
    [...placesIn(before)].every(place => places.has(place)) &&
    repeated.duplicated.every(place => earlier.duplicated.includes(place)) &&
    timesOf(repeated) === timesOf(earlier) &&
    (now.failedStatements.length === 0 || before.failedStatements.length > 0) &&
    (before.process?.verdict !== 'valid' || now.process?.verdict === 'valid')
  )
}

/** Returns the numeric fields that are named like amounts, or whose values the service stores or passes on. */
function amountsOf(feed: DraftFeed, { records }: Observed): readonly Path[] {
  const effects = records.flatMap(({ topic, sideEffects }) => (topic === feed.topic ? sideEffects : []))
  const cells = new Set(effects.flatMap(effect => [...cellsOf(effect).values()].map(Number)))
  return leavesOf(feed).flatMap(([path, field]) => {
    const value = field.is === 'constant' && isBelow(path, 'value') ? field.value : undefined
    return Number.isInteger(value) && Number(value) >= 2 && (isAmount(path) || cells.has(Number(value))) ? path : []
  })
}
