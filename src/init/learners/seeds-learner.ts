/** Seeds the rows that a real process has missed for a sample. A simulated service gets them from its probe. */
import { shortened } from '../../base/shortened.ts'
import { sinkName } from '../../base/sink-name.ts'
import { POSTGRES_DATABASE } from '../../service/databases/postgres-host.ts'
import type { EndedStatement } from '../../service/probe.ts'
import { tableOf } from '../../service/row-writes.ts'
import { idsIn } from '../../service/traces.ts'
import { SERVICE_WATCH } from '../../service/watch.ts'
import type { Draft, DraftFeed, Learner, Observed, Proposal } from '../draft.ts'
import { hasSideEffects, named } from '../progress.ts'
import type { Hints } from '../records/hints.ts'
import { type RecordKind, type RecordPlan, recordsOfKind, withPlans } from '../records/record-plan.ts'
import { seededRows, StatementReader } from '../records/rows.ts'
import { withServiceSeed } from '../records/service-seed.ts'
import { changed } from '../records/shape.ts'
import { writtenTable } from '../records/sql.ts'
import { storeTablesIn } from '../records/store-tables.ts'
import { type ProbedTables, Tables } from '../records/tables.ts'
import { hasMoreEffects } from './candidates-learner.ts'

/** Each costs a try. */
const MAX_PROPOSALS = 3
const MAX_QUOTED = 300

interface Seeded {
  readonly draft: Draft
  /** Those that have missed the rows. */
  readonly statements: readonly string[]
}

export class SeedsLearner implements Learner {
  private readonly proposed: Seeded[] = []
  /** The catalogue of a try can only be read until the next one. */
  private readonly seen = new WeakSet<Observed>()
  /** Those that an UPDATE did not change, and that have had a try with a row. */
  private readonly triedTables = new Set<string>()
  private readonly hints: Hints

  constructor(hints: Hints) {
    this.hints = hints
  }

  propose(draft: Draft, observed: Observed): Proposal | undefined {
    if (observed.process === undefined || this.seen.has(observed) || this.proposed.length >= MAX_PROPOSALS)
      return undefined
    this.seen.add(observed)
    const unchanged = unchangedTables(observed).filter(table => !this.triedTables.has(table))
    const seeded = withMissedRows(draft, observed, this.hints, unchanged)
    if (seeded === undefined) return undefined
    for (const table of unchanged)
      if (tablesOf(seeded.draft).map(plainTable).includes(table)) this.triedTables.add(table)
    this.proposed.push(seeded)
    return {
      draft: seeded.draft,
      because: `with rows in ${named(tablesOf(seeded.draft))}`,
      // A record may need several rows, which it looks up one after the other.
      isKept: (now, before) =>
        hasMoreEffects(now, before) ||
        (unchanged.some(table => hasChanged(table, now)) && !hasMoreEffects(before, now)) ||
        withMissedRows(seeded.draft, now, this.hints) !== undefined,
    }
  }

  tell(draft: Draft, { records, process }: Observed) {
    if (process === undefined) return {}
    const tables = tablesOf(draft)
    const assumes = tables.length === 0 ? [] : [`seeded    ${named(tables)}: the samples refer to rows there`]
    const [first] = this.proposed
    if (first === undefined || records.some(hasSideEffects)) return { assumes }
    const seeds = [first.draft, ...first.draft.feeds].flatMap(({ fields }) => fields['seed'] ?? [])
    const lacks = [
      ...first.statements.map(sql => `This statement missed a row: ${shortened(sql, MAX_QUOTED)}`),
      'The row that `trial init` made up did not help. If the service needs one, complete it (with `id`: in the feed):',
      ...seeds.map(seed => `  seed: ${seed.replace(/\n\s*/g, ' ')},`),
    ]
    return { assumes, lacks }
  }
}

const kindsOf = ({ feeds }: Draft): readonly RecordKind[] => feeds.flatMap(({ records }) => records?.kinds ?? [])

const tablesOf = (draft: Draft): readonly string[] => [
  ...new Set(kindsOf(draft).flatMap(({ rows }) => rows.map(({ table }) => table))),
]

const plainTable = (name: string): string | undefined => tableOf(sinkName('table', name.replaceAll('"', '')))

const hasChanged = (table: string, { written }: Observed): boolean => written.some(sink => tableOf(sink) === table)

/** The service has sent updates to them, and no statement has changed them. */
const unchangedTables = (observed: Observed): readonly string[] =>
  [...observed.updated].filter(table => !hasChanged(table, observed))

/** @param unchanged tables that get a row also for a record that has side effects elsewhere */
function withMissedRows(
  draft: Draft,
  observed: Observed,
  hints: Hints,
  unchanged: readonly string[] = [],
): Seeded | undefined {
  const database = POSTGRES_DATABASE.in(observed.outside)
  const tables = database === undefined ? storeTablesIn(observed.outside) : new Tables(database)
  if (tables === undefined) return undefined
  const plans = new Map<string, RecordPlan>()
  const statements: string[] = []
  for (const feed of draft.feeds.filter(({ records }) => records?.samples !== undefined)) {
    const found = feed.records!.kinds.map((_, at) => missedBy(feed, at, observed, { tables, hints, unchanged }))
    if (found.every(one => one === undefined)) continue
    plans.set(feed.topic, { ...feed.records!, kinds: feed.records!.kinds.map((kind, at) => found[at]?.kind ?? kind) })
    statements.push(found.find(Boolean)!.sql)
  }
  if (plans.size === 0) return undefined
  const next = withPlans(draft, plans)
  return { draft: withServiceSeed(next, kindsOf(next)), statements }
}

interface RowSearch {
  readonly tables: ProbedTables
  readonly hints: Hints
  readonly unchanged: readonly string[]
}

/** The last statement counts: an earlier one may only have checked that the record is no duplicate. */
function missedBy(feed: DraftFeed, at: number, observed: Observed, { tables, hints, unchanged }: RowSearch) {
  const records = recordsOfKind(feed, at, observed)
  if (records.length === 0) return undefined
  const [{ id }, kind] = [records[0]!, feed.records!.kinds[at]!]
  const { emptyStatements = [] } = SERVICE_WATCH.in(observed.outside) ?? {}
  const isOwn = ({ sql }: EndedStatement): boolean => idsIn(sql).size === 0 || idsIn(sql).has(id)
  // The side effect of a record that has missed a row may be only its refusal.
  const isNeeded = ({ sql }: EndedStatement): boolean =>
    !records.some(hasSideEffects) || unchanged.some(table => table === plainTable(writtenTable(sql) ?? ''))
  for (const statement of emptyStatements.filter(isOwn).filter(isNeeded).toReversed()) {
    const reader = new StatementReader(kind.shape, id, tables, hints)
    reader.read([statement], [])
    const changes = [...reader.needed, ...reader.missed.flat()].filter(([path]) => !kind.shape.has(path))
    if (changes.length === 0) continue
    const shape = changed(kind.shape, changes)
    return { kind: { ...kind, shape, rows: seededRows(shape, tables) }, sql: statement.sql }
  }
  return undefined
}
