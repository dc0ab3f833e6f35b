/**
 * Varies the records once `trial init` has found some that work, because equal records hide mistakes. It adds further
 * kinds of event, different amounts and, for a real process, records that share database rows. Each change is a guess,
 * and is undone if the service does less with the new records.
 */
import { cellsOf } from '../../service/observation/rows.ts'
import { tableOf } from '../../service/row-writes.ts'
import type { SideEffect } from '../../service/side-effects.ts'
import { accumulates, type SharingPlan, sharingPlans } from '../command/shared-rows.ts'
import type { Draft, DraftFeed, Learner, Observed, Proposal } from '../draft.ts'
import { named, workingTopics, works } from '../progress.ts'
import { isAmount } from '../records/demands.ts'
import { leavesOf, type RecordPlan, withPlans } from '../records/record-plan.ts'
import { withServiceSeed } from '../records/service-seed.ts'
import { isBelow, type Path, shownPath } from '../records/shape.ts'
import { repetitionsIn } from '../repetitions.ts'
import { workingKinds } from './candidates-learner.ts'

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
    for (const feed of draft.command === undefined ? [] : feeds)
      for (const [plan, detail] of sharingPlans(feed, observed)) yield sharing(draft, feed.topic, plan, detail)
  }

  private note(feed: DraftFeed, observed: Observed): void {
    if (!this.proven.has(feed.topic)) this.proven.set(feed.topic, workingKinds(feed, observed))
  }

  tell({ feeds }: Draft) {
    const lines = feeds.flatMap(({ topic, records }) => {
      if (records === undefined) return []
      const { kinds, untried = [], amounts = [], shared } = records
      const parts = [
        ...(kinds.length > 1 ? [`${kinds.length} ${records.samples ? 'samples' : 'kinds of event'}`] : []),
        ...(amounts.length > 0 ? [`different ${named(amounts.map(shownPath))}`] : []),
        ...(shared
          ? [`few values of ${shownPath(shared.paths[0]!)}, so that records share rows of ${shared.table}`]
          : []),
      ]
      return [
        ...(parts.length > 0 ? [`varies    ${topic}: ${parts.join('; ')}`] : []),
        ...(untried.length > 0 ? [`unchecked ${topic}: other kinds of event did not work beside the first`] : []),
      ]
    })
    return { assumes: lines }
  }
}

/**
 * Maps each sink with side effects to its table. A change to a seeded row also names the column: `table cards.balance`.
 */
const placesIn = ({ records }: Observed): ReadonlyMap<string, string | undefined> =>
  new Map(records.flatMap(({ sideEffects }) => sideEffects.map(one => [one.place, tableOfEffect(one)] as const)))

const tableOfEffect = ({ place, seeded }: SideEffect): string | undefined => tableOf(seeded?.sink ?? place)

/**
 * Tells whether the service does as much with the varied records as it did before.
 * @param exceptTable a table in which the records' ids need not appear any more
 */
function isAsGood(now: Observed, before: Observed, exceptTable?: string): boolean {
  const places = placesIn(now)
  const [repeated, earlier] = [repetitionsIn(now), repetitionsIn(before)]
  const timesOf = ({ times }: typeof repeated): string => JSON.stringify([...times].map(([, counts]) => [...counts]))
  return (
    !now.isStuck &&
    workingTopics(before).every(topic => workingTopics(now).includes(topic)) &&
    [...placesIn(before)].every(
      ([place, table]) => places.has(place) || (exceptTable !== undefined && table === exceptTable),
    ) &&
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

function sharing(draft: Draft, topic: string, plan: SharingPlan, detail: string): Proposal {
  const { shared } = plan
  return {
    draft: withServiceSeed(withPlans(draft, new Map([[topic, plan]]))),
    because: `with few values of ${shownPath(shared.paths[0]!)} in ${topic}, for ${shared.table}${detail}`,
    isKept: (now, before) => isAsGood(now, before, shared.table) && accumulates(shared.table, now, before),
  }
}
