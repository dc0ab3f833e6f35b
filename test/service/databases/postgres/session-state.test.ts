/** After which statements PostgreSQL is asked what they have left in their session. */
import { expect, it } from 'vitest'
import {
  customSettingsIn,
  mayBind,
  maySet,
  settingsOfOptions,
} from '../../../../src/service/databases/postgres/session-state.ts'

it.each([
  'select pg_advisory_lock(1)',
  'select pg_try_advisory_lock_shared(1, 2)',
  'select 1; LISTEN jobs',
  "/* orm */ prepare p as select 'x'",
  'create local temporary view v as select 1',
  'select 1 into temp t',
  'declare c cursor with hold for select 1',
])('may bind the session: %s', sql => expect(mayBind(sql)).toBe(true))

it.each(['select pg_advisory_xact_lock(1)', "update jobs set state = 'prepare'"])('does not bind it: %s', sql =>
  expect(mayBind(sql)).toBe(false),
)

it.each([
  ['-- orm\nset search_path to app', true],
  ['do $$ begin set a.b to c; end $$', true],
  ['discard all', true],
  ['update t set a = 1', false],
  ['set local role x', false],
])('%s may change settings: %s', (sql, expected) => expect(maySet(sql)).toBe(expected))

it('finds the names of custom settings', () => {
  const sql = `set session "app"."user" to 1; select set_config('app.tenant', '1', false); set search_path to app`
  expect(customSettingsIn(sql)).toEqual(['app.user', 'app.tenant'])
})

it('reads settings from the options of a connection', () => {
  expect(settingsOfOptions(String.raw`-c search_path=app,public --statement-timeout=5s -cx.y=it's\ me -e`)).toEqual([
    ['search_path', 'app,public'],
    ['statement_timeout', '5s'],
    ['x.y', "it's me"],
  ])
})
