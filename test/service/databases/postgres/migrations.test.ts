/** Migrations come as SQL, files, folders and programs for Node. */
import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, describe, expect, it, vi } from 'vitest'
import { PACKAGE } from '../../../../src/base/package-folder.ts'
import { PostgresDatabase } from '../../../../src/service/databases/postgres/database.ts'
import { loadPglite } from '../../../../src/service/databases/postgres/pglite/pglite-package.ts'
import { PostgresHost } from '../../../../src/service/databases/postgres-host.ts'
import { readMigrations } from '../../../../src/service/databases/migrations.ts'
import { runMigrationProgram } from '../../../../src/service/databases/migration-program.ts'
import { startOptions } from '../../../../src/service/definition/programs.ts'
import { trialError } from '../../../trial-error.ts'
import { inProcessNode } from '../../../../src/service/hosting/node/in-process-node.ts'
import { LONG } from '../../../long.ts'

const folder = mkdtempSync(join(tmpdir(), 'kafka-trial-migrations-'))
afterAll(() => rmSync(folder, { recursive: true, force: true }))
mkdirSync(join(folder, 'sql'))
for (const name of ['2-add', '1-create', '1-create.down']) writeFileSync(join(folder, 'sql', `${name}.sql`), name)
mkdirSync(join(folder, 'empty'))
symlinkSync(join(PACKAGE, 'node_modules'), join(folder, 'node_modules'))

describe('migrations', () => {
  it('are read in order, without those that undo others', () => {
    writeFileSync(join(folder, 'migrate.js'), '')
    expect(readMigrations(folder, ['create table a (id int)', 'sql', './migrate.js'])).toEqual([
      { name: 'migration 1', sql: 'create table a (id int)' },
      { name: 'sql/1-create.sql', sql: '1-create' },
      { name: 'sql/2-add.sql', sql: '2-add' },
      { name: 'migrate.js', program: join(folder, 'migrate.js') },
    ])
  })

  it.each([
    ['golang-migrate', ['1_a.up', '2_b.up', '10_c.up'], ['2_b.down']],
    [
      'Flyway',
      ['beforeMigrate', 'V1__a', 'V1_2__b', 'V1.10__c', 'z/V2__d', 'V10__e', 'R__view', 'afterMigrate'],
      ['U2__d'],
    ],
    ['Flyway with a baseline', ['B2__all', 'V10__c'], ['B1__old', 'V1__a', 'V2__b']],
  ])('of %s are read in the order of their numbers', (tool, order, leftOut) => {
    mkdirSync(join(folder, tool, 'z'), { recursive: true })
    for (const name of [...order, ...leftOut]) writeFileSync(join(folder, tool, `${name}.sql`), name)
    expect(readMigrations(folder, tool)).toMatchObject(order.map(sql => ({ sql })))
  })

  it('may end in .SQL, and are not hidden', () => {
    mkdirSync(join(folder, 'copied/.old'), { recursive: true })
    for (const name of ['001-bills.sql', '._001-bills.sql', '002-CENTS.SQL', '002-CENTS.DOWN.SQL', '.old/003.sql'])
      writeFileSync(join(folder, 'copied', name), name)
    expect(readMigrations(folder, 'copied')).toMatchObject([{ sql: '001-bills.sql' }, { sql: '002-CENTS.SQL' }])
  })

  it('are refused when nothing is there', () => {
    expect(() => readMigrations(folder, 'missing.sql')).toThrow(trialError('config', 'migration', 'missing.sql'))
    expect(() => readMigrations(folder, 'empty')).toThrow(trialError('config', 'SQL', 'empty'))
  })

  it('can be the command of a package', () => {
    expect(readMigrations(folder, { entry: 'pg/lib/index.js', args: ['up'] })).toEqual([
      { name: 'pg/lib/index.js up', program: join(folder, 'node_modules/pg/lib/index.js'), args: ['up'] },
    ])
    expect(() => readMigrations(folder, { entry: 'knex/cli.js' })).toThrow(
      trialError('config', 'program', 'knex/cli.js'),
    )
  })

  it('create extensions and rows with random keys, and programs get what the service gets', LONG, async () => {
    writeFileSync(join(folder, 'package.json'), '{}')
    writeFileSync(
      join(folder, 'seed.cjs'),
      `const client = new (require('pg').Client)(process.env.OWN_URL.replace('5432', '5433'))
      const name = process.argv[2] + ' in ' + require('path').basename(process.cwd())
      client.connect().then(() => client.query('create extension citext'))
        .then(() => client.query('insert into plans (name) values ($1)', [name])).then(() => client.end())`,
    )
    const migrations = [
      'create extension "uuid-ossp"; create table plans (id uuid primary key default uuid_generate_v4(), name text)',
      "insert into plans (name) values ('free')",
      "insert into plans (name) values ('paid')",
      { entry: 'seed.cjs', args: ['seeded'] },
    ]
    const service = { entry: 'main.js', cwd: 'sql', env: { OWN_URL: '{postgres}' } }
    const create = vi.spyOn(PostgresDatabase, 'create')
    await new PostgresHost({ migrations, extensions: ['citext'] }, service, folder).prepare(inProcessNode)
    const database = await (create.mock.results[0]!.value as Promise<PostgresDatabase>)
    create.mockRestore()
    database.reset()
    expect(database.query("select name from plans where name::citext <> 'FREE'::citext order by 1")).toEqual([
      { name: 'paid' },
      { name: 'seeded in sql' },
    ])
  })

  it('can be a program, and its tables are there in each trial', LONG, async () => {
    const write = (name: string, statement: string): ReturnType<typeof startOptions> => {
      writeFileSync(
        join(folder, name),
        `const { Client } = require('pg')
        const client = new Client({ connectionString: process.env.DATABASE_URL })
        client.connect().then(() => client.query(${JSON.stringify(statement)})).then(() => client.end())`,
      )
      return startOptions({ entry: name }, folder, [], true)
    }
    const good = write('good.cjs', 'create table bills (id int primary key); insert into bills values (7)')
    const bad = write('bad.cjs', 'create table bills (id int)')
    let refusal: unknown
    const database = await PostgresDatabase.create(await loadPglite(folder), async empty => {
      await runMigrationProgram(inProcessNode, empty, 'good.cjs', good)
      refusal = await runMigrationProgram(inProcessNode, empty, 'bad.cjs', bad).catch((error: unknown) => error)
    })
    expect(String(refusal)).toContain('the migration bad.cjs failed: exit code 1')
    const tables = [{ name: 'bills', primaryKey: ['id'], rows: [{ id: 7 }] }]
    expect(database.tables()).toEqual(tables)
    database.execute('delete from bills')
    database.reset()
    expect(database.tables()).toEqual(tables)
  })
})
