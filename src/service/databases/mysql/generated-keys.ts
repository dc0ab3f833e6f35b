/**
 * Advances MySQL's AUTO_INCREMENT counters and sequences, so that two runs with the same input generate different keys.
 * The state comparison can then tell which values are generated.
 */
import type { Mysqld } from './mysqld.ts'
import { quoted, type Row } from './values.ts'

/** The largest signed values. Wider types have room for any trial. */
const MAXIMA: Readonly<Record<string, number>> = { tinyint: 127, smallint: 32_767, mediumint: 8_388_607 }
const MAX_INT = 2 ** 31 - 1

export const qualified = ({ home, name }: Row): string => `${quoted(String(home))}.${quoted(String(name))}`

/** Limits a step to a sixteenth of the remaining range, so that the service does not run out of keys. */
const stepWithin = (room: number, count: number): number => Math.max(0, Math.min(count, Math.floor(room / 16)))

/**
 * Advances the counters in the schemas that the SQL condition `schemas` selects. @returns the AUTO_INCREMENT column of
 * each table whose counter could not advance, as when an open transaction locks the table
 */
export function advanceCounters(mysqld: Mysqld, schemas: string, count: number): ReadonlyMap<string, string> {
  const unchanged = new Map<string, string>()
  const rowsOf = (sql: string): Row[] => mysqld.withoutWaiting([sql])[0]!.rows()
  const names = 'table_schema as home, table_name as name'
  for (const column of rowsOf(`select ${names}, column_name as field, data_type as type
    from information_schema.columns where ${schemas} and extra like '%auto_increment%'`)) {
    const table = qualified(column)
    const type = String(column['type'])
    // Read the counter from SHOW CREATE TABLE, because `information_schema` has only a cached value.
    const definition = String(rowsOf(`show create table ${table}`)[0]?.['Create Table'])
    const next = BigInt(/^\).* AUTO_INCREMENT=(\d+)/m.exec(definition)?.[1] ?? 1)
    const step = type === 'bigint' ? count : stepWithin((MAXIMA[type] ?? MAX_INT) - Number(next), count)
    const [altered] = mysqld.withoutWaiting([`alter table ${table} auto_increment = ${next + BigInt(step)}`])
    if (step === 0 || altered!.error !== undefined) unchanged.set(table, String(column['field']))
  }
  const sequences = `select ${names} from information_schema.tables where ${schemas} and table_type = 'SEQUENCE'`
  for (const sequence of rowsOf(sequences).map(qualified))
    for (const { next, increment, bound } of rowsOf(`select next_not_cached_value as next, increment,
      if(increment < 0, minimum_value, maximum_value) as bound from ${sequence}`)) {
      const step = stepWithin(Math.abs(Number(bound) - Number(next)), count) * (Number(increment) < 0 ? -1 : 1)
      rowsOf(`select setval(${sequence}, ${BigInt(String(next)) + BigInt(step)})`)
    }
  return unchanged
}
