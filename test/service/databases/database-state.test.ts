/** Tests what each database tells the state comparison, and the verdicts that follow from it. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, describe, expect, it } from 'vitest'
import type { Plan } from '../../../src/plan/plan.ts'
import { databaseRows, skipGeneratedKeys, unlistedKeys } from '../../../src/service/databases/database-state.ts'
import { Databases } from '../../../src/service/databases/mysql/databases.ts'
import { MYSQL } from '../../../src/service/databases/mysql/engine.ts'
import { Mysqld } from '../../../src/service/databases/mysql/mysqld.ts'
import { findProgram } from '../../../src/service/databases/stores/find-program.ts'
import type { ServiceDefinition } from '../../../src/service/definition/definition.ts'
import { FIRST_ID } from '../../../src/service/side-effects.ts'
import { defineService } from '../../../src/service/hosting/workload/define-service.ts'
import { runControl, runTrial } from '../../../src/trial/run-plan.ts'
import { baselinePlan } from '../../../src/trial/users/control-runs.ts'
import type { Workload } from '../../../workloads/contract.ts'
import { LONG } from '../../long.ts'
import { createDatabase, Sessions } from './postgres/sessions.ts'
import { ofService } from '../../workloads/of-kind.ts'
import type { ServiceTypes } from '../../../src/service/hosting/service-state.ts'
import { newServiceState } from '../records.ts'

const schemaWith = (key: string): string => `
  create table payments (id ${key}, payment int unique, stored_at timestamp default current_timestamp);
  create table totals (name varchar(9) primary key, amount int, since date);
  insert into totals values ('all', 0, current_date);
  create table notes (n int primary key, payment_id int references payments (id));`

const MIGRATIONS = {
  postgres: `${schemaWith('serial primary key')}
    create table late (n int unique deferrable initially deferred);
    create function note(int) returns void language sql as 'insert into notes values ($1)';`,
  sqlite: schemaWith('integer primary key'),
  mysql: schemaWith('int auto_increment primary key'),
  mongodb: JSON.stringify({
    update: 'totals',
    updates: [{ q: { _id: 'all' }, u: { $set: { amount: 0 }, $currentDate: { since: true } }, upsert: true }],
  }),
  redis: 'zadd totals 0 all',
}
type Store = keyof typeof MIGRATIONS

const folder = mkdtempSync(join(tmpdir(), 'database-state-'))
afterAll(() => rmSync(folder, { recursive: true }))

function service(
  store: Store,
  env: Readonly<Record<string, string>>,
  value = (id: number) => ({ id }),
  more: Pick<ServiceDefinition, 'seed'> = {},
): Workload {
  const migrations = join(folder, `${store}.sql`)
  writeFileSync(migrations, MIGRATIONS[store])
  return defineService({
    name: 'totals',
    entry: '../programs/totals.cjs',
    env: { STORE: store, ...env },
    instances: 1,
    feeds: [{ name: 'payments', partitions: 1, value }],
    records: [3, 3],
    // The program's statements for SQL are never reached, so the results must be listed.
    sinks: store === 'mongodb' ? { 'collection payments': {}, 'collection totals': {} } : {},
    ...more,
    [store]: {
      migrations,
      ...(store === 'sqlite' && { file: 'totals.db' }),
      ...(store === 'redis' && { results: ['payments:*', 'totals'] }),
    },
  })
}

/** The service is killed after it has stored the first of three payments, and before it commits the offset. */
function crashPlan(workload: Workload): Plan {
  const plan = baselinePlan(workload, 3)
  const first = plan.operations.find(({ f }) => f === 'send')
  const host = plan.operations.find(one => one.f === 'run' && one.script === 'totals')!.client
  const action = { kind: 'crash', machine: false, target: { host }, durationUs: 1_000 } as const
  return {
    ...plan,
    operations: plan.operations.map(operation => {
      if (operation.f !== 'send') return operation
      return operation === first ? { ...operation, at: 2_000_000, key: 'slow' } : { ...operation, at: 3_000_000 }
    }),
    faults: [{ id: 0, when: { at: 4_000_000 }, action }],
    timing: { ...plan.timing, chaosUs: 5_000_000 },
  }
}

describe.each(['sqlite', 'mysql', 'mongodb', 'redis'] as const)('the verdict on a total in %s', LONG, store => {
  it('is wrong-state if a repeated payment raises it again', async () => {
    const workload = service(store, { RAISES: 'always' })
    const { findings } = await runTrial(crashPlan(workload), workload)
    expect(findings).toMatchObject([{ anomaly: 'wrong-state' }])
  })

  it('is valid otherwise, although generated keys and times differ', async () => {
    const workload = service(store, {})
    expect(await runTrial(crashPlan(workload), workload)).toMatchObject({ verdict: 'valid', findings: [] })
  })
})

describe('an UPDATE within WITH', LONG, () => {
  const debit = (table: string, card: number): string =>
    `with debit as (update ${table} set uses = uses + 1 where code = ${card} returning 1)`
  const NONE = 'select 1 from debit where false'
  const ONE = 'select count(*) from debit'
  const STATEMENTS = JSON.stringify([
    'create table cards (code int primary key, uses int)',
    'insert into cards values (1, 0)',
    'create view open_cards as select * from cards',
  ])

  it.each([
    ['changes a row, and the main statement returns none', `${debit('cards', 1)} ${NONE}`, 'valid'],
    ['finds no row, and the main statement returns one', `${debit('cards', 2)} ${ONE}`, 'unknown'],
    ['changes a row through a view', `${debit('open_cards', 1)} ${ONE}`, 'valid'],
    [
      'is told from the main one, which sets the same value',
      'with d as (delete from notes) update cards set uses = 0',
      'valid',
    ],
  ])('%s', async (_, FOR_EACH, verdict) => {
    const workload = service('postgres', { STATEMENTS, FOR_EACH })
    expect(await runTrial(baselinePlan(workload, 3), workload)).toMatchObject({ verdict })
  })

  it('finds no row in a table that was seeded after the start', async () => {
    const env = { STATEMENTS, FOR_EACH: `${debit('cards', 2)} ${NONE}` }
    const workload = service('postgres', env, undefined, { seed: { cards: { code: 3, uses: 0 } } })
    expect(await runTrial(baselinePlan(workload, 3), workload)).toMatchObject({ verdict: 'unknown' })
  })
})

/** Runs the statements, and then payment 1. Ids are shown without `FIRST_ID`. */
async function observe(store: Store, statements: readonly unknown[]) {
  const workload = service(store, { STATEMENTS: JSON.stringify(statements) }, record => ({ record, id: FIRST_ID + 1 }))
  const { runState } = await runControl<ServiceTypes>(baselinePlan(workload, 1), workload)
  const { committed, failed, lastStatementAt } = runState.rowWrites
  const short = (ids: ReadonlySet<number>): string => [...ids].map(id => id - FIRST_ID).join()
  expect(lastStatementAt).toBe(committed.at(-1)!.time)
  return {
    runState,
    rows: databaseRows(runState),
    committed: committed.map(one => [one.table, short(one.ids), short(one.transactionIds), one.isDelete]),
    failed: failed.map(({ table, ids, isConflict }) => [table, short(ids), isConflict]),
  }
}

const note = (id: number): string => `insert into notes (n) values (${FIRST_ID + id})`

describe('the writes, errors and rows', LONG, () => {
  it.each(['postgres', 'sqlite', 'mysql'] as const)('of %s', async store => {
    const { committed, failed, rows } = await observe(
      store,
      [
        ['begin', note(11), 'rollback'],
        ['begin', note(12), 'savepoint s', note(13), 'rollback to savepoint s', note(14), 'commit'],
        [note(12), 'delete from notes where n = 1000014', 'select * from missing', 'update notes set missing = 1'],
      ].flat(),
    )
    expect(committed).toEqual([
      ['notes', '12', '12,14', false],
      ['notes', '14', '12,14', false],
      ['notes', '14', '14', true],
      ['payments', '1', '1', false],
      ['totals', '', '1', false],
    ])
    expect(rows).toMatchObject([
      { key: ['n'], row: { n: 1_000_012 } },
      { key: ['id'], row: { payment: 1_000_001 } },
      { key: ['name'], row: { amount: 5 } },
    ])
    expect(rows.flatMap(({ generated = {} }) => Object.keys(generated))).toEqual(
      store === 'sqlite' ? ['payment_id', 'id'] : [],
    )
    expect(failed).toEqual([
      ['notes', '12', true],
      [undefined, '', false],
      ['notes', '', false],
    ])
  })

  it('of functions, parameters and failed commits in PostgreSQL', async () => {
    const { committed, failed } = await observe(
      'postgres',
      [
        [{ text: 'select note($1)', values: [1_000_011] }, 'select * from notes where n = 1000011 for update'],
        ['begin', note(12), 'insert into late values (1), (1)', 'commit'],
        ['begin', note(13), 'select 1 / 0', 'commit'],
        [{ text: 'insert into late values ($1), ($1)', values: [1_000_014] }],
      ].flat(),
    )
    expect(committed.slice(0, -2)).toEqual([['', '11', '11', false]])
    expect(failed).toEqual([
      ['notes', '12', true],
      ['late', '12', true],
      [undefined, '', false],
      ['late', '14', true],
    ])
  })

  it('of MongoDB', async () => {
    const insert = { insert: 'notes', documents: [{ _id: 1_000_011 }] }
    const remove = { delete: 'notes', deletes: [{ q: {}, limit: 0 }] }
    const { committed, failed, rows } = await observe('mongodb', [insert, insert, remove])
    expect(committed.slice(0, -2)).toEqual([
      ['notes', '11', '11', false],
      ['notes', '', '', true],
    ])
    expect(failed).toEqual([['notes', '11', true]])
    expect(rows.at(-1)).toMatchObject({ key: ['_id'], row: { amount: 5, payments: '[1000001]' } })
  })

  it('of Redis', async () => {
    const { committed, failed, rows, runState } = await observe('redis', ['set lock:1000011 1', 'incr totals'])
    expect(committed).toEqual([
      ['key lock:*', '11', '11', false],
      ['key payments:*', '1', '1', false],
      ['key totals', '', '1', false],
    ])
    expect(failed).toEqual([['key totals', '', false]])
    expect(rows).toMatchObject([{ key: ['$key'] }, { key: ['$key', 'value'], row: { value: 'all', score: '5' } }])
    expect(unlistedKeys(runState)).toMatchObject([{ sink: 'key lock:*', row: { value: '1' } }])
  })
})

it.for(['postgres', 'mysql', 'mongodb'] as const)('migrations of %s see the time of a recording', LONG, async store => {
  const workload = ofService(service(store, {}))
  const dateWith = async (migratedAtMs: number | undefined): Promise<string> => {
    const prepared = { ...workload, prepare: () => workload.prepare(migratedAtMs) }
    const { runState } = await runControl<ServiceTypes>(baselinePlan(workload, 1), prepared)
    return String(databaseRows(runState).at(-1)!.row!['since']).slice(0, 10)
  }
  expect([await dateWith(Date.UTC(2031, 4, 6, 12)), await dateWith(undefined)]).toEqual(['2031-05-06', '2026-01-01'])
})

describe('while a client holds locks, rows are read and keys are skipped', LONG, () => {
  it('in PostgreSQL', async () => {
    const database = await createDatabase(`create table a (n serial); create table b (n serial);
      create sequence small maxvalue 3; create sequence down increment -50; insert into a default values`)
    const sessions = new Sessions(database)
    const runState = newServiceState()
    runState.postgresDatabase = database
    sessions.run(0, 'begin; update a set n = 7; drop table b')
    skipGeneratedKeys(runState)
    expect(databaseRows(runState)).toMatchObject([{ sink: 'table a', row: { n: 1 } }])
    expect(sessions.run(1, "select nextval('a_n_seq') a, nextval('small') small, nextval('down') down")).toEqual([
      { a: 1_011, small: 2, down: -1_051 },
    ])
  })

  it('in MySQL', ({ onTestFinished }) => {
    const mysqld = new Mysqld(findProgram('mysql', MYSQL.program, undefined, '.'))
    onTestFinished(() => mysqld.real.remove())
    const databases = new Databases(mysqld, undefined)
    const client = mysqld.connect()
    for (const [table, type] of Object.entries({ a: 'int', b: 'tinyint', c: 'int' }))
      databases.execute(`create table ${table} (n ${type} auto_increment primary key)`)
    client.call(['use app', 'begin', 'insert into c values ()'])
    databases.skipGeneratedKeys(1_000)
    expect(databases.effects(true)).toEqual([])
    client.call(['insert into a values ()', 'insert into b values ()', 'commit'])
    expect(databases.effects(true)).toMatchObject([
      { row: { n: 1_001 } },
      { row: { n: 8 } },
      { generated: { n: expect.any(String) } },
    ])
    client.call(['lock tables a write'])
    expect(databases.effects(true).map(({ sink }) => sink)).toEqual(['table b', 'table c'])
  })
})
