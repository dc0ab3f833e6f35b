/** The output of pg_dump loads as a migration. `dump.sql` is that of `pg_dump --create` of PostgreSQL 15. */
import { readFileSync } from 'node:fs'
import { describe, expect, it } from 'vitest'
import { applyScript, readScript, withMissingRoles } from '../../../../src/service/databases/postgres-scripts.ts'
import { LONG } from '../../../long.ts'
import { trialError } from '../../../trial-error.ts'
import { createDatabase } from './sessions.ts'

describe('a script for psql', () => {
  it.each([
    "select 'a;\n\\connect b\ncreate database c;'",
    "select E'it\\'s;\n\\i x', 'c:\\', \"a;\\b\"",
    'select $a$ $$;\ncopy t from stdin;\n\\i $a$, a$b$, $1',
    "/* /* it's */ \\i x */ select 1 -- \\i y",
    'grant select on database to app; copy (select 1 from stdin) to stdout;',
  ])('keeps %j', sql => {
    expect(readScript('a.sql', sql)).toEqual({ sql, copied: [] })
  })

  it('takes no row for a statement or a command', () => {
    const rows = "\\N\tit's\ndrop database a;\n\\\\.\n"
    expect(readScript('a.sql', `COPY t FROM stdin;\n${rows}\\.\nCOPY u FROM stdin;\n\\.`).copied).toEqual([rows, ''])
  })

  it('leaves out what concerns other databases', () => {
    const script = "SELECT 'CREATE DATABASE a'\\gexec\n\\c a;\nCREATE ROLE postgres; GRANT ALL ON DATABASE a TO b;"
    expect(readScript('a.sql', script).sql.trim()).toBe('')
  })

  it.each(['\\i other.sql', 'COPY t FROM stdin;\n1\n', 'COPY t FROM stdin'])('is refused: %j', text => {
    expect(() => readScript('a.sql', text)).toThrow(trialError('config', 'a.sql'))
  })
})

describe('a dump', LONG, () => {
  it.each(['\n', '\r\n'])('loads with owners and rows, and migrations can follow (%j)', async lineEnd => {
    const dump = readFileSync(new URL('dump.sql', import.meta.url), 'utf8').replace(/\r?\n/g, lineEnd)
    const database = await createDatabase('')
    await withMissingRoles(database, async () => {
      applyScript(database, 'dump.sql', dump)
      applyScript(database, 'next.sql', "insert into rates (name) values ('next')")
      applyScript(
        database,
        'as-owner.sql',
        "set session authorization app; create schema b; select set_config('search_path', '', false)",
      )
    })
    expect(database.query('select session_user as name')).toEqual([{ name: 'postgres' }])
    const names = ["it's; é\t\n\\.", null, 'drop database a;', 'next']
    expect(database.query('select * from rates order by id')).toEqual(names.map((name, at) => ({ id: at + 1, name })))
    expect(
      database.query(`select tableowner, has_table_privilege('Read Only', 'rates', 'select') as reads
        from pg_tables where tablename = 'rates'`),
    ).toEqual([{ tableowner: 'app', reads: true }])
    expect(database.query('select setconfig from pg_db_role_setting')).toEqual([{ setconfig: '{lock_timeout=5s}' }])
  })
})
