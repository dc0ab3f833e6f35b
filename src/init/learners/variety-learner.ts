/**
 * Makes records that work more varied, since equal records hide mistakes: further kinds of event, different amounts,
 * and entities that records share. Each step is a guess, and is undone if the service does less with it.
 */
import { cellsOf } from '../../service/observation/rows.ts'
import { tableOf } from '../../service/row-writes.ts'
import { idsIn, type Trace } from '../../service/traces.ts'
import type { Draft, DraftFeed, Learner, Observed, Proposal } from '../draft.ts'
import { named, workingTopics, works } from '../progress.ts'
import { isAmount } from '../records/demands.ts'
import { dividedRows, isInTable, type SharedFields } from '../records/entity-rows.ts'
import { LARGE_SUPPLY } from '../records/quantities.ts'
import { type RecordPlan, withPlans } from '../records/record-plan.ts'
import { withServiceSeed } from '../records/service-seed.ts'
import {
  type Change,
  changed,
  constant,
  type Field,
  fieldsOf,
  isBelow,
  isSame,
  leafValue,
  nameOf,
  type Path,
  shownPath,
} from '../records/shape.ts'
import { repetitionsIn } from '../repetitions.ts'
import { workingKinds } from './candidates-learner.ts'

/** Each costs a try. */
const MAX_SELECTORS = 3
/** It fits into an integer of 32 bits. */
const MAX_SUPPLY = 1_000_000_000

export class VarietyLearner implements Learner {
  private readonly tried = new Set<string>()
  /** By topic, the kinds that worked in a try in which others did not. */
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
    for (const feed of feeds)
      if (feed.records!.shared === undefined)
        for (const shared of selectorsOf(feed, observed).slice(0, MAX_SELECTORS)) {
          const plan = { ...feed.records!, shared }
          const supplied = withSupplies(plan, observed)
          if (supplied !== undefined) yield sharing(draft, feed.topic, supplied, ', with larger numbers in its rows')
          yield sharing(draft, feed.topic, plan)
        }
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

/** Each with its table. The place of a change to a seeded row also names the column, as in `table cards.balance`. */
const placesIn = ({ records }: Observed): ReadonlyMap<string, string | undefined> =>
  new Map(records.flatMap(({ sideEffects }) => sideEffects.map(one => [one.place, tableOfEffect(one)] as const)))

const tableOfEffect = ({ place, seeded }: Trace): string | undefined => tableOf(seeded?.sink ?? place)

/** @param beside a table in which ids need not show any more */
function isAsGood(now: Observed, before: Observed, beside?: string): boolean {
  const places = placesIn(now)
  const [repeated, earlier] = [repetitionsIn(now), repetitionsIn(before)]
  const timesOf = ({ times }: typeof repeated): string => JSON.stringify([...times].map(([, counts]) => [...counts]))
  return (
    !now.isStuck &&
    workingTopics(before).every(topic => workingTopics(now).includes(topic)) &&
    [...placesIn(before)].every(([place, table]) => places.has(place) || (beside !== undefined && table === beside)) &&
    repeated.duplicated.every(place => earlier.duplicated.includes(place)) &&
    timesOf(repeated) === timesOf(earlier) &&
    (now.failedStatements.length === 0 || before.failedStatements.length > 0) &&
    (before.process?.verdict !== 'valid' || now.process?.verdict === 'valid')
  )
}

const leavesOf = ({ records }: DraftFeed): readonly (readonly [Path, Field])[] => [
  ...new Map(records!.kinds.flatMap(({ shape }) => [...shape])),
]

/** The numbers that are named like amounts, or that the service stores or passes on. */
function amountsOf(feed: DraftFeed, { records }: Observed): readonly Path[] {
  const effects = records.flatMap(({ topic, sideEffects }) => (topic === feed.topic ? sideEffects : []))
  const cells = new Set(effects.flatMap(effect => [...cellsOf(effect).values()].map(Number)))
  return leavesOf(feed).flatMap(([path, field]) => {
    const value = field.is === 'constant' && isBelow(path, 'value') ? field.value : undefined
    return Number.isInteger(value) && Number(value) >= 2 && (isAmount(path) || cells.has(Number(value))) ? path : []
  })
}

type SharingPlan = RecordPlan & { readonly shared: SharedFields }

/** The fields whose values are the keys of updated rows, if another field still tells the records apart. */
export function selectorsOf(feed: DraftFeed, { records, updated, state }: Observed): readonly SharedFields[] {
  const carriers = leavesOf(feed).filter(([, { is }]) => is === 'id' || is === 'text')
  const fields = carriers.filter(([path]) => isBelow(path, 'value'))
  const ids = records.flatMap(({ topic, id }) => (topic === feed.topic ? id : []))
  const plain = (name: string): string => name.replace(/[^a-z]/gi, '').toLowerCase()
  const found = fields.flatMap(([path, field]) => {
    const values = new Set(ids.map(id => String(leafValue(field, id))))
    const rows = state.filter(row => updated.has(tableOf(row.place) ?? '') && keysOf(row, values).length > 0)
    // All ids that are numbers are equal, so only a copy of a text can be recognised.
    const isCopy = ([other, one]: readonly [Path, Field]): boolean =>
      other === path || (isSame(one, field) && (field.is === 'text' || !isBelow(other, 'value')))
    const paths = [...new Set([path, ...carriers.filter(isCopy).map(([other]) => other)])]
    if (fields.every(([other]) => paths.includes(other))) return []
    return [...new Map(rows.map(row => [tableOf(row.place)!, row]))].map(([table, row]) => {
      const names = [table, ...keysOf(row, values)].map(plain).join(' ')
      return { paths, table, isNamed: names.includes(plain(nameOf(path)).replace(/(?<=.)id$/, '')) }
    })
  })
  return found.toSorted((a, b) => Number(b.isNamed) - Number(a.isNamed)).map(({ paths, table }) => ({ paths, table }))
}

/** The columns of a row that have one of these values. */
const keysOf = ({ row = {} }: Trace, values: ReadonlySet<string>): readonly string[] =>
  Object.keys(row).filter(column => values.has(String(row[column])))

/**
 * Raises the seeded numbers that a record has lowered. All records take from a shared row, and once it has run out,
 * the service would refuse the rest of them. Undefined: no number is too small.
 */
function withSupplies(plan: SharingPlan, { state }: Observed): SharingPlan | undefined {
  const raised = plan.kinds.map(({ shape, rows }) =>
    dividedRows(shape, rows, plan.shared).ofEntity.flatMap(row =>
      fieldsOf(shape, row.path).flatMap(([column, path]): readonly Change[] => {
        const field = shape.get(path)!
        if (field.is !== 'constant' || typeof field.value !== 'number') return []
        const seeded = field.value
        const ends = state.flatMap(one => (isInTable(row, tableOf(one.place) ?? '') ? (one.row?.[column] ?? []) : []))
        const taken = Math.max(0, ...ends.map(end => seeded - Number(end)))
        const needed = Math.min(Math.ceil(taken) * LARGE_SUPPLY, MAX_SUPPLY)
        return needed > seeded ? [[path, constant(needed)]] : []
      }),
    ),
  )
  if (raised.flat().length === 0) return undefined
  return { ...plan, kinds: plan.kinds.map((kind, at) => ({ ...kind, shape: changed(kind.shape, raised[at]!) })) }
}

function sharing(draft: Draft, topic: string, plan: SharingPlan, detail = ''): Proposal {
  const { shared } = plan
  return {
    draft: withServiceSeed(withPlans(draft, new Map([[topic, plan]]))),
    because: `with few values of ${shownPath(shared.paths[0]!)} in ${topic}, for ${shared.table}${detail}`,
    isKept: (now, before) => isAsGood(now, before, shared.table) && accumulates(shared.table, now, before),
  }
}

/**
 * Whether the shared rows hold what several records have added. If each record only overwrites them, a later record
 * would hide the loss of an earlier one.
 */
function accumulates(table: string, now: Observed, before: Observed): boolean {
  const cellsIn = ({ state }: Observed) =>
    state.flatMap(row => {
      const isOwn = (column: string): boolean => row.key?.includes(column) !== true && !row.generated?.[column]
      return tableOf(row.place) === table ? [...cellsOf(row)].filter(([column]) => isOwn(column)) : []
    })
  const earlier = cellsIn(before)
  return cellsIn(now).some(([column, value]) => {
    const single = earlier.flatMap(([other, one]) => (other === column && idsIn(one).size === 0 ? Number(one) : []))
    const isOutside = single.length > 0 && (Number(value) < Math.min(...single) || Number(value) > Math.max(...single))
    return isOutside || idsIn(value).size > 1
  })
}
