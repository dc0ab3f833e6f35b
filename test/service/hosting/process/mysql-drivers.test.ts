/** What real drivers for MySQL need in order to connect. */
import { expect, it } from 'vitest'
import { greeting, packets, withoutTls } from '../../../../src/service/databases/mysql/packets.ts'
import { repeatableSql } from '../../../../src/service/databases/mysql/sql.ts'

it('the greeting offers them no TLS', () => {
  const offered = packets([greeting('8.0.0', 1)], 0)
  const flags = (packet: Uint8Array): number => Buffer.from(packet).readUInt16LE(24)
  expect(flags(offered) - flags(withoutTls(offered))).toBe(0x800)
})

it('the variable performance_schema may be read, but not the schema', () => {
  const refuse = (what: string): never => {
    throw new RangeError(what)
  }
  const rewritten = (sql: string): string => repeatableSql(sql, { connectionId: 3, isMariadb: false, refuse }).sql
  const sql = 'SELECT @@performance_schema AS performance_schema'
  expect(rewritten(sql)).toBe(sql)
  expect(() => rewritten('select * from performance_schema.threads')).toThrow(RangeError)
})
