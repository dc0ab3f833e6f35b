/** What statements leave behind in their session. */
import { expect, it } from 'vitest'
import {
  bindsSession,
  settingsIn,
  settingsOfOptions,
} from '../../../../src/service/databases/postgres/session-state.ts'

it.each([
  'select pg_advisory_lock(1)',
  'select pg_try_advisory_lock_shared(1, 2)',
  'listen jobs',
  'select 1; LISTEN jobs',
  "prepare p as select 'x'",
  'create temp table t (id int)',
  'create local temporary view v as select 1',
  'select 1 into temp t',
  'declare c cursor with hold for select 1',
])('binds the session: %s', sql => expect(bindsSession(sql)).toBe(true))

it.each([
  'select pg_advisory_xact_lock(1)',
  "update jobs set state = 'prepare'",
  "insert into notes values ('it''s; listen')",
  'select listen, temporary from prepare',
])('does not bind the session: %s', sql => expect(bindsSession(sql)).toBe(false))

it('finds only the parts that set something', () => {
  const sql = `set search_path to app; insert into notes values ('; set a to b'); do $$ begin; set b to c; end $$;
    select set_config('app.tenant', '1', false); set local role x -- ; set c to d`
  expect(settingsIn(sql).map(one => one.trim())).toEqual([
    'set search_path to app',
    "select set_config('app.tenant', '1', false)",
  ])
  expect(settingsIn("update t set a = ';set b to c'")).toEqual([])
})

it('reads settings from the options of a connection', () => {
  expect(settingsOfOptions(String.raw`-c search_path=app,public --statement-timeout=5s -cx.y=it's\ me -e`)).toEqual([
    "select set_config('search_path', 'app,public', false)",
    "select set_config('statement_timeout', '5s', false)",
    "select set_config('x.y', 'it''s me', false)",
  ])
})
