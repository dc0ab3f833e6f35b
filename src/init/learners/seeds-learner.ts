/**
 * Seeds the database rows that the user's sample records refer to, for `trial init`. It finds them from the statements
 * of a real process that matched no row. A simulated service gets its rows from records/probe.ts instead, except
 * for the later steps of entities. In both runtimes, no row is seeded that an earlier step creates.
 */
import { parseSink, sinkName } from '../../base/names/sink-name.ts'
import type { EndedStatement } from '../../service/hosting/probe.ts'
import { idsIn, isStored } from '../../service/side-effects.ts'
import type { Draft, DraftFeed, Learner, Observed, Proposal } from '../draft.ts'
import { hasSideEffects, named } from '../progress.ts'
import type { Hints } from '../records/hints.ts'
import { type RecordKind, type RecordPlan, recordsOfKind, withPlans } from '../records/record-plan.ts'
import { type SeededRow, seededRows, StatementReader } from '../records/rows.ts'
import { withServiceSeed } from '../records/service-seed.ts'
import { changed } from '../records/shape.ts'
import { writtenTable } from '../records/sql.ts'
import { storeTablesIn } from '../records/store-tables.ts'
import { type ProbedTables, Tables } from '../records/tables.ts'
import { hasMoreEffects } from './candidates-learner.ts'
import { entitiesOf, hasOnlyLaterSteps } from '../records/draft-entities.ts'
import { hasNumber, renumbered } from '../../service/definition/variants/field-values.ts'
import { tableOf } from '../../service/record/writes.ts'

/** Each proposal costs a run of the service. */
const MAX_PROPOSALS = 3

export class SeedsLearner implements Learner {
  private proposals = 0
  /** The tries that were already examined. The database of a try can only be read until the next try starts. */
  private readonly seen = new WeakSet<Observed>()
  /** The tables in which an UPDATE changed nothing, and which have since been tried with a seeded row. */
  private readonly triedTables = new Set<string>()
  private readonly hints: Hints

  constructor(hints: Hints) {
    this.hints = hints
  }

  propose(draft: Draft, observed: Observed): Proposal | undefined {
    if (this.seen.has(observed)) return undefined
    this.seen.add(observed)
    const fewer = withoutCreatedRows(draft, observed)
    if (fewer !== undefined) return { draft: fewer, because: 'without the rows that earlier steps create' }
    if (this.proposals >= MAX_PROPOSALS || (observed.process === undefined && entitiesOf(draft).length === 0))
      return undefined
    const unchanged = unchangedTables(observed).filter(table => !this.triedTables.has(table))
    const seeded = withMissedRows(draft, observed, this.hints, unchanged)
    if (seeded === undefined) return undefined
    for (const table of unchanged) if (tablesOf(seeded).map(plainTable).includes(table)) this.triedTables.add(table)
    this.proposals++
    return {
      draft: seeded,
      because: `with rows in ${named(tablesOf(seeded))}`,
      // A record may need several rows, which it looks up one after the other.
      isKept: (now, before) =>
        hasMoreEffects(now, before) ||
        (unchanged.some(table => hasChanged(table, now)) && !hasMoreEffects(before, now)) ||
        withMissedRows(seeded, now, this.hints) !== undefined,
    }
  }

  tell(draft: Draft) {
    const tables = tablesOf(draft)
    return { assumes: tables.length === 0 ? [] : [`seeded    ${named(tables)}: the records need rows there`] }
  }
}

const kindsOf = ({ feeds }: Draft): readonly RecordKind[] => feeds.flatMap(({ records }) => records?.kinds ?? [])

const tablesOf = (draft: Draft): readonly string[] => [
  ...new Set(kindsOf(draft).flatMap(({ rows }) => rows.map(({ table }) => table))),
]

const plainTable = (name: string): string | undefined => tableOf(sinkName('table', name.replaceAll('"', '')))

const hasChanged = (table: string, { written }: Observed): boolean => written.some(sink => tableOf(sink) === table)

/** Returns the tables to which the service has sent updates, but which no statement has changed. */
const unchangedTables = (observed: Observed): readonly string[] =>
  [...observed.updated].filter(table => !hasChanged(table, observed))

/** Returns the tables of the database into which rows are seeded. */
export function seededTablesOf({ runState }: Observed): ProbedTables | undefined {
  const database = runState.postgresDatabase
  return database === undefined ? storeTablesIn(runState) : new Tables(database)
}

/** @param unchanged the tables that get a row even if the record already has side effects elsewhere */
function withMissedRows(
  draft: Draft,
  observed: Observed,
  hints: Hints,
  unchanged: readonly string[] = [],
): Draft | undefined {
  const tables = seededTablesOf(observed)
  if (tables === undefined) return undefined
  const plans = new Map<string, RecordPlan>()
  for (const feed of draft.feeds.filter(({ records }) => records?.samples !== undefined)) {
    const created = createdTables(draft, feed, observed)
    const found = feed.records!.kinds.map((_, at) =>
      missedBy(feed, at, observed, { tables, hints, unchanged, created }),
    )
    if (found.every(one => one === undefined)) continue
    plans.set(feed.topic, { ...feed.records!, kinds: feed.records!.kinds.map((kind, at) => found[at] ?? kind) })
  }
  if (plans.size === 0) return undefined
  const next = withPlans(draft, plans)
  return withServiceSeed(next, kindsOf(next))
}

/** Returns the tables into which those steps have inserted rows that come before a step of this feed. */
function createdTables(draft: Draft, feed: DraftFeed, { records, state }: Observed): readonly (string | undefined)[] {
  const earlier = entitiesOf(draft).flatMap(({ steps }) =>
    steps.filter((_, at) => steps.slice(at + 1).some(({ topic }) => topic === feed.topic)),
  )
  const own = records.filter(one => earlier.some(({ topic, sample }) => topic === one.topic && sample === one.sample))
  const inserted = own.flatMap(({ sideEffects }) => sideEffects.filter(({ seeded }) => seeded === undefined))
  const seeded = tablesOf(draft).map(plainTable)
  const ofEntities = state.filter(
    ({ sink, text }) => !seeded.includes(tableOf(sink)) && own.some(({ entity }) => entity && hasNumber(text, entity)),
  )
  return [...inserted, ...ofEntities].flatMap(({ sink }) => (isStored(sink) ? plainTable(parseSink(sink).name) : []))
}

/** The probe sends a later step by itself, and so finds that it needs the row of its entity. */
function withoutCreatedRows(draft: Draft, observed: Observed): Draft | undefined {
  const plans = new Map<string, RecordPlan>()
  for (const feed of draft.feeds.filter(one => hasOnlyLaterSteps(draft, one))) {
    const created = createdTables(draft, feed, observed)
    const isNeeded = ({ table, isShared }: SeededRow): boolean => isShared || !created.includes(plainTable(table))
    if (feed.records!.kinds.every(({ rows }) => rows.every(isNeeded))) continue
    const kinds = feed.records!.kinds.map(kind => ({ ...kind, rows: kind.rows.filter(isNeeded) }))
    plans.set(feed.topic, { ...feed.records!, kinds })
  }
  return plans.size === 0 ? undefined : withPlans(draft, plans)
}

interface RowSearch {
  readonly created: readonly (string | undefined)[]
  readonly tables: ProbedTables
  readonly hints: Hints
  readonly unchanged: readonly string[]
}

/**
 * Returns a kind of record with the rows that it has missed, or undefined. The last statement that matched no row is
 * read first, because an earlier statement may only have checked that the record is no duplicate.
 */
function missedBy(feed: DraftFeed, at: number, observed: Observed, { tables, hints, unchanged, created }: RowSearch) {
  const records = recordsOfKind(feed, at, observed)
  if (records.length === 0) return undefined
  const { id, entity, follows } = records.find(one => one.entity === undefined) ?? records[0]!
  const kind = feed.records!.kinds[at]!
  if (follows === undefined && observed.process === undefined) return undefined
  // The missing row may be one that an earlier step has failed to create.
  const firsts = observed.records.filter(one => one.entity === entity && one.follows === undefined)
  if (follows !== undefined && !firsts.some(hasSideEffects)) return undefined
  const statements = observed.emptyStatements.map(one => ({ ...one, sql: renumbered(one.sql, entity ?? id, id) }))
  const isOfOtherEntity = (sql: string): boolean =>
    observed.records.some(one => one.entity && hasNumber(sql, one.entity))
  const mayBeForRecord = ({ sql }: EndedStatement): boolean =>
    (idsIn(sql).size === 0 && !isOfOtherEntity(sql)) || idsIn(sql).has(id)
  // A record with side effects may still need a row, because its side effect may only report a rejection.
  const isNeeded = ({ sql }: EndedStatement): boolean =>
    !records.some(hasSideEffects) || unchanged.some(table => table === plainTable(writtenTable(sql) ?? ''))
  for (const statement of statements.filter(mayBeForRecord).filter(isNeeded).toReversed()) {
    const reader = new StatementReader(kind.shape, id, tables, hints)
    reader.read([statement], [])
    const changes = [...reader.needed, ...reader.missed.flat()].filter(([path]) => !kind.shape.has(path))
    if (changes.length === 0) continue
    const shape = changed(kind.shape, changes)
    const isKnown = ({ path }: SeededRow): boolean => kind.rows.some(row => row.path === path)
    const isCreated = (row: SeededRow): boolean => !isKnown(row) && created.includes(plainTable(row.table))
    const rows = seededRows(shape, tables)
    if (rows.some(row => isCreated(row) && !kind.shape.has(row.path))) continue
    return { ...kind, shape, rows: rows.filter(row => !isCreated(row)) }
  }
  return undefined
}
