/**
 * The order in which the ids of records have reached tables. The final rows do not show it, nor the values that were
 * overwritten. A write counts when it is committed.
 */
import type { Micros } from '../base/time.ts'
import { OutsideKey } from '../../workloads/outside.ts'
import { idsIn } from './traces.ts'

export const ROW_WRITES = new OutsideKey('service-row-writes', () => new RowWrites())

/** What one statement has written to one table. */
export interface RowWrite {
  /** As `plainTable` gives it; of Redis the place, such as `key bill:*`. */
  readonly table: string
  readonly ids: ReadonlySet<number>
  /** False: it has changed no row. */
  readonly hasChanged: boolean
  /** It may replace a row. */
  readonly overwrites: boolean
  /** Of its commit. */
  readonly time: Micros
}

/** Statements that a connection has run in one go. */
export interface RanStatements {
  readonly statements: readonly string[]
  /** Text with the values of their parameters; only asked for if they write. */
  values(): string
  readonly hasFailed: boolean
  readonly hasChanged: boolean
  /** The state of the transaction after them. */
  readonly end: 'open' | 'committed' | 'undone'
}

const NAME = String.raw`(?:"[^"]+"|\x60[^\x60]+\x60|\[[^\]]+\]|\w+)`
const WRITTEN = new RegExp(
  String.raw`\b(?:(?:insert(?:\s+or\s+\w+)?|replace|merge)\s+into|` +
    String.raw`(?<!\b(?:do|for|key|then|on)\s+)update(?:\s+or\s+\w+)?)` +
    String.raw`\s+(?:only\s+)?(?:${NAME}\.)?(${NAME})`,
  'gi',
)
const OVERWRITES = /\b(?:update|merge|replace(?=\s+into))\b/i
const LITERAL = /'[^']*'/g

const plainTable = (name: string): string => name.replace(/["`[\]]/g, '').toLowerCase()

/** `bills` of `table shop.Bills in a.db`; undefined for a place that is no table. */
export function tableOf(place: string): string | undefined {
  if (place.startsWith('key ')) return place
  const name = /^(?:table|collection) (?:\S+\.)?(\S+)/.exec(place)?.[1]
  return name === undefined ? undefined : plainTable(name)
}

interface Transaction {
  readonly writes: Omit<RowWrite, 'time'>[]
  /** For each savepoint, the number of writes before it. */
  readonly savepoints: Map<string, number>
}

export class RowWrites {
  readonly committed: RowWrite[] = []
  private readonly open = new WeakMap<object, Transaction>()

  ran(connection: object, { statements, values, hasFailed, hasChanged, end }: RanStatements, time: Micros): void {
    const transaction: Transaction = this.open.get(connection) ?? { writes: [], savepoints: new Map() }
    const { writes, savepoints } = transaction
    const plain = hasFailed ? [] : statements.map(sql => sql.replace(LITERAL, "''"))
    const tables = plain.map(sql => [...new Set([...sql.matchAll(WRITTEN)].map(([, name]) => plainTable(name!)))])
    const hasOneWrite = tables.filter(({ length }) => length > 0).length === 1
    for (const [at, sql] of plain.entries()) {
      const [, verb, name] = /^\s*(savepoint|rollback(?=.*\sto\s))\b.*?([\w-]+)\W*$/is.exec(sql) ?? []
      if (verb?.toLowerCase() === 'savepoint') savepoints.set(name!, writes.length)
      else if (verb !== undefined) writes.splice(savepoints.get(name!) ?? 0)
      if (tables[at]!.length === 0) continue
      // Parameters cannot be told apart among several statements.
      const ids = idsIn(hasOneWrite ? values() : statements[at]!)
      if (ids.size > 0)
        writes.push(...tables[at]!.map(table => ({ table, ids, hasChanged, overwrites: OVERWRITES.test(sql) })))
    }
    if (end === 'open') this.open.set(connection, transaction)
    else this.open.delete(connection)
    if (end === 'committed') for (const write of writes) this.committed.push({ ...write, time })
  }
}
