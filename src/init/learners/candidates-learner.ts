/**
 * Chooses the records that `trial init` sends to each input topic: the user's sample, or else a guess. The likeliest
 * guess is tried alone. If it has no side effects, the other guesses are tried together in one run.
 */
import type { Draft, DraftFeed, Learner, Observed, Proposal, Run } from '../draft.ts'
import type { GivenRecords } from '../given/given-input.ts'
import { hasSideEffects, isReading, named, workingTopics } from '../progress.ts'
import { feedOf, type RecordPlan, recordsOfKind, withPlans } from '../records/record-plan.ts'
import { missingNames } from './tables-learner.ts'

/** Guesses records from the schemas and the source code of a project. */
export interface RecordGuesses {
  /** Returns the guesses for a topic, the likeliest first. */
  plansFor(topic: string): readonly RecordPlan[]
  /** @param output what the service printed when it got these records */
  correct(plan: RecordPlan, output: string): RecordPlan | undefined
}

/** A process gets at most 24 first records in a topic, and each candidate should have two. */
const MAX_TOGETHER = 12

export class CandidatesLearner implements Learner {
  private readonly given: readonly GivenRecords[]
  private readonly guesses: RecordGuesses | undefined
  /** The candidates of each topic that have not been tried yet. */
  private readonly open = new Map<string, readonly RecordPlan[]>()
  private readonly triedIds = new Set<RecordPlan>()

  constructor(given: readonly GivenRecords[], guesses?: RecordGuesses) {
    this.given = given
    this.guesses = guesses
  }

  prepare(draft: Draft): Draft {
    const feeds = draft.feeds.map(feed => {
      if (Object.keys(feed.fields).length > 0) return feed
      const [first, ...others] = this.candidatesFor(feed.topic, draft.feeds.length === 1)
      if (!this.open.has(feed.topic)) this.open.set(feed.topic, others)
      return first === undefined ? feed : feedOf(feed.topic, first)
    })
    return { ...draft, feeds }
  }

  private candidatesFor(topic: string, isOnly: boolean): readonly RecordPlan[] {
    const own = this.given.filter(one => one.topic === topic)
    const samples = own.length > 0 ? own : this.given.filter(one => one.topic === undefined)
    const guesses = this.guesses?.plansFor(topic) ?? []
    // A sample shows the data of a record, but neither its encoding nor the headers that a framework adds.
    const [{ schema, kinds: [kind] = [] } = {} as Partial<RecordPlan>] = guesses
    const headers = kind && feedOf(topic, { from: '', kinds: [kind] }).fields['headers']
    const completed = (plan: RecordPlan): RecordPlan => {
      const hasHeaders = plan.kinds.some(({ shape }) => [...shape.keys()].some(path => path.startsWith('headers\t')))
      return { ...plan, schema, samples: { ...plan.samples!, ...(headers && !hasHeaders && { added: { headers } }) } }
    }
    // A sample that names no topic may be meant for another one.
    const isMeant = own.length > 0 || (isOnly && samples.length > 0)
    return [...samples.flatMap(({ plans }) => plans.map(completed)), ...(isMeant ? [] : guesses)]
  }

  async propose(draft: Draft, observed: Observed, run: Run): Promise<Proposal | undefined> {
    const isFed = isReading(observed) || (observed.process?.reads.length ?? 0) > 0
    if (!isFed || missingNames(observed).length > 0) return undefined
    const working = workingTopics(observed)
    const failing = draft.feeds.filter(({ topic, records }) => records !== undefined && !working.includes(topic))
    const failingEntirely = failing.filter(
      feed => feed.records!.kinds.length === 1 || workingKinds(feed, observed).length === 0,
    )
    return (
      this.corrected(draft, failingEntirely, observed) ??
      this.withOtherIds(draft, failingEntirely) ??
      (await this.chosen(draft, failingEntirely, run))
    )
  }

  private withOtherIds(draft: Draft, failing: readonly DraftFeed[]): Proposal | undefined {
    for (const { topic, records } of failing) {
      const { withOtherIds: other, added = {} } = records!.samples ?? {}
      if (other === undefined || this.triedIds.has(other)) continue
      this.triedIds.add(other)
      const plans = new Map([[topic, { ...other, schema: records!.schema, samples: { ...other.samples!, added } }]])
      return { draft: withPlans(draft, plans), because: `with other \`ids\` for ${topic}`, isKept: hasMoreEffects }
    }
    return undefined
  }

  private corrected(draft: Draft, failing: readonly DraftFeed[], observed: Observed): Proposal | undefined {
    // If several topics fail, the service's output does not show which topic an error is about.
    const better =
      failing.length === 1 ? this.guesses?.correct(failing[0]!.records!, observed.log.join('\n')) : undefined
    const plans = better && new Map([[failing[0]!.topic, better]])
    return plans && { draft: withPlans(draft, plans), because: `with other records, from ${better.from}` }
  }

  /**
   * Tries the remaining candidates in one run, because each run of a real process is slow, and picks one that works.
   */
  private async chosen(draft: Draft, failing: readonly DraftFeed[], run: Run): Promise<Proposal | undefined> {
    const groups = new Map<string, readonly RecordPlan[]>()
    for (const { topic } of failing) {
      const open = this.open.get(topic) ?? []
      // A feed has one schema, so only candidates with the same schema can be tried together.
      const alike = open.filter(({ schema }) => schema === open[0]!.schema).slice(0, MAX_TOGETHER)
      if (alike.length > 0) groups.set(topic, alike)
      this.open.set(topic, [])
    }
    let plans = new Map([...groups].map(([topic, all]) => [topic, all[0]!]))
    if ([...groups.values()].some(({ length }) => length > 1)) {
      const tried = withPlans(draft, new Map([...groups].map(([topic, all]) => [topic, joined(all)])))
      const seen = await run(tried, { because: 'with all other guesses of records at once', isAlone: true })
      const chosenFor = (feed: DraftFeed) =>
        groups.get(feed.topic)?.[feed.records!.kinds.indexOf(workingKinds(feed, seen)[0]!)]
      const found = tried.feeds.flatMap(feed => (groups.has(feed.topic) && chosenFor(feed) ? feed : []))
      plans = new Map(found.map(feed => [feed.topic, chosenFor(feed)!]))
    }
    if (plans.size === 0) return undefined
    const because = `with other records, from ${named([...new Set([...plans.values()].map(({ from }) => from))])}`
    return { draft: withPlans(draft, plans), because, isKept: hasMoreEffects }
  }

  tell({ feeds }: Draft) {
    const sources = feeds.flatMap(({ topic, records }) => (records?.from ? `${topic}: from ${records.from}` : []))
    const files = this.given.map(({ plans }) => plans[0]!.from)
    const unused = files.filter(file => !feeds.some(({ records }) => records?.from === file))
    const chosen = this.given.flatMap(({ plans, assumes = [] }) => (unused.includes(plans[0]!.from) ? [] : assumes))
    const others = unused.length === 0 ? [] : [`not used  ${named(unused)}`]
    return { assumes: [...sources.map(text => `records   ${text}`), ...chosen, ...others] }
  }
}

/** Combines candidates into one plan, which sends the first kind of record of each candidate. */
function joined(plans: readonly RecordPlan[]): RecordPlan {
  return { from: '', schema: plans[0]!.schema, kinds: plans.map(({ kinds }) => ({ ...kinds[0]! })) }
}

/** Returns the kinds of record in a feed for which every record had a side effect. */
export const workingKinds = (feed: DraftFeed, observed: Observed): RecordPlan['kinds'] =>
  feed.records!.kinds.filter((_, at) => {
    const records = recordsOfKind(feed, at, observed)
    return records.length > 0 && records.every(hasSideEffects)
  })

export function hasMoreEffects(now: Observed, before: Observed): boolean {
  const share = ({ records }: Observed): number => records.filter(hasSideEffects).length / (records.length || 1)
  const gain = workingTopics(now).length - workingTopics(before).length
  return gain > 0 || (gain === 0 && share(now) > share(before))
}
