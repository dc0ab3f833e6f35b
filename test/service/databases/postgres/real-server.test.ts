/** A real PostgreSQL for a service with `command`: its migrations, databases and logins, its process, and replays. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest'
import { runMigrationProgram } from '../../../../src/service/databases/migration-program.ts'
import type { Migration } from '../../../../src/service/databases/migrations.ts'
import { ControlConnection } from '../../../../src/service/databases/postgres/real/connection.ts'
import { Databases } from '../../../../src/service/databases/postgres/real/databases.ts'
import { findPostgres, installedPostgres } from '../../../../src/service/databases/postgres/real/installation.ts'
import { migrate } from '../../../../src/service/databases/postgres/real/migrate.ts'
import { Postmaster } from '../../../../src/service/databases/postgres/real/postmaster.ts'
import { recordedAnswers, RecordedDatabase } from '../../../../src/service/databases/postgres/real/recorded-database.ts'
import { startOptions } from '../../../../src/service/definition/programs.ts'
import { experimentToken } from '../../../../src/stored/tokens/experiment-token.ts'
import { inProcessNode } from '../../../../src/service/hosting/node/in-process-node.ts'
import { serviceIn } from '../../../../src/service/hosting/workload/define-service.ts'
import { emptyFolder, ENTRY, MAIN, realFolder, removeFolders, trial } from '../../../cli/run-cli.ts'
import { GUARD, LONG } from '../../../long.ts'

const PROGRAMS = fileURLToPath(new URL('../../programs', import.meta.url))
const CONFIG = ['--config', 'trial.config.mjs']
const withCode = (code: string) => expect.objectContaining({ code })

afterAll(removeFolders)

describe('`server` of `postgres`', () => {
  const feeds = [{ name: 'orders' }]

  it.each([
    ['beside an entry', { entry: 'real-biller.cjs', postgres: { server: 'postgres' } }],
    ['as a URL', { command: ['true'], postgres: { server: 'postgres://localhost/shop' } }],
  ])('is refused %s', (_, fields) => {
    expect(() => serviceIn(PROGRAMS, { name: 'a', feeds, ...fields })).toThrow(withCode('config'))
  })

  it('allows extensions that PGlite lacks', () => {
    const postgres = { server: 'postgres', extensions: ['vector'] }
    expect(serviceIn(PROGRAMS, { name: 'a', feeds, command: ['true'], postgres }).name).toBe('a')
  })

  it.each(['./missing', process.execPath])('is no server at %s', server => {
    expect(() => findPostgres(server, PROGRAMS)).toThrow(withCode('config'))
  })

  it('ends a replay whose check has another query, even if the check catches the error', () => {
    const database = new RecordedDatabase(recordedAnswers([]))
    expect(() => database.query('select 1')).toThrow(withCode('input'))
    expect(database.failure).toMatchObject({ code: 'input' })
  })
})

describe.skipIf(process.platform === 'win32')('the real PostgreSQL', LONG, () => {
  let postmaster: Postmaster
  beforeAll(() => void (postmaster = new Postmaster(findPostgres(installedPostgres()!, '.'))), 120_000)
  afterAll(() => postmaster.real.remove())

  async function migrated(...given: readonly (string | Migration)[]): Promise<Databases> {
    const main = await migrate(postmaster, {
      migrations: given.map(one => (typeof one === 'string' ? { name: 'a.sql', sql: one } : one)),
      extensions: [],
      runProgram: ({ name, program }, store) =>
        runMigrationProgram(inProcessNode, store, name, startOptions({ entry: program }, PROGRAMS, [], true)),
    }).finally(() => inProcessNode.ended())
    postmaster.startMigrated()
    return new Databases(postmaster.real, main)
  }

  function inSession(databases: Databases, user: string, database: string, sql: string) {
    const connection = new ControlConnection(postmaster.real, databases.admit(user, database), { user })
    try {
      return connection.execute(sql)
    } finally {
      connection.close()
    }
  }

  it('runs scripts as psql does, and keeps databases apart', async () => {
    const databases = await migrated(String.raw`
      CREATE DATABASE orders; SELECT 'CREATE DATABASE bills' \gexec
      \c orders
      CREATE TABLE inbox (id int PRIMARY KEY); ALTER TABLE inbox OWNER TO shop;
      CREATE FUNCTION two() RETURNS int BEGIN ATOMIC SELECT 1; SELECT CASE WHEN true THEN 2 END; END;
      COPY inbox FROM stdin;${'\n1\n'}\.
      \connect bills
      CREATE TABLE inbox (id int PRIMARY KEY); CREATE INDEX CONCURRENTLY ON inbox (id); CREATE TABLE bills (id int)`)
    inSession(databases, 'shop', 'orders', 'INSERT INTO inbox VALUES (two())')
    inSession(databases, 'anybody', 'bills', 'INSERT INTO inbox VALUES (1)')
    expect(databases.tables(false).flatMap(({ rows }) => rows.map(row => Object.values(row).join(' ')))).toEqual([
      'bills 1',
      'orders 1',
      'orders 2',
    ])
    expect(databases.query('select count(*) from bills', [])).toEqual([{ count: 0 }])
    expect(databases.query('\\connect orders\nselect count(*) from inbox', [])).toEqual([{ count: 2 }])
    expect(() => databases.query('select count(*) from inbox', [])).toThrow(withCode('42P09'))
  })

  it('gives an unknown database the tables and seeds, and forgets it before the next run', async () => {
    const databases = await migrated(`CREATE TABLE t (id int); CREATE DATABASE shop;
      ALTER DATABASE shop SET work_mem = '5MB'; CREATE ROLE reader LOGIN; GRANT SELECT ON t TO reader`)
    expect(databases.seed(['insert into t values (9)', 'insert into late values (1)'])).toMatchObject({ index: 1 })
    expect(databases.seed(['insert into t values (1)'])).toBe(null)
    inSession(databases, 'app', 'other', 'INSERT INTO t VALUES (2)')
    expect(inSession(databases, 'app', 'other', 'TABLE t')).toEqual([{ id: 1 }, { id: 2 }])
    expect(inSession(databases, 'app', 'shop', "SELECT id, current_setting('work_mem') AS memory FROM t")).toEqual([
      { id: 1, memory: '5MB' },
    ])
    expect(databases.seededTables().map(({ rows }) => rows.length)).toEqual([1, 1])
    expect(() => inSession(databases, 'reader', 'postgres', 'DELETE FROM t')).toThrow(withCode('42501'))
    postmaster.startMigrated()
    expect(new Databases(postmaster.real, 'postgres').tables(false).map(({ rows }) => rows)).toEqual([[], []])
  })

  it('has extensions, but neither listens on a port nor connects to a server', GUARD, async () => {
    const databases = await migrated('CREATE DATABASE shop;\n\\c shop\nCREATE EXTENSION dblink; CREATE TABLE t ()')
    const toItself = `select dblink_connect('host=${postmaster.real.folder} user=postgres dbname=postgres')`
    expect(databases.admit('postgres', 'postgres')).toBe('shop')
    expect(() => databases.query(toItself, [])).toThrow(withCode('08001'))
    expect(databases.query('show listen_addresses', [])).toEqual([{ listen_addresses: '' }])
    const { mode, uid, gid } = statSync(postmaster.real.folder)
    expect(uid).toBe(process.getuid!())
    expect({ mode: mode & 0o777, gid }).toMatchObject(uid === 0 ? { mode: 0o770, gid: 65_529 } : { mode: 0o700 })
  })

  it('relays COPY, cursors, waits for locks and replication', async () => {
    const databases = await migrated({ name: 'sessions', program: 'postgres-sessions.cjs' })
    const seen = databases.query('table seen', []).map(({ name, result }) => [name, JSON.parse(String(result))])
    expect(Object.fromEntries(seen)).toEqual({
      copy: ['ok', 'ok', '22P02', '22P02', '6'],
      cursor: ['ok', 4],
      lock: ['23505', 'ok'],
      terminate: ['57P01', 1],
      replication: 's',
    })
  })
})

describe.skipIf(process.platform !== 'linux')('a real process with `server`', LONG, () => {
  const migrations =
    'CREATE TABLE bills (id int PRIMARY KEY, note text); CREATE TABLE totals (cents int); CREATE TABLE t (id int)'

  function project(fields: object): string {
    const folder = emptyFolder()
    const biller = {
      name: 'biller',
      command: [process.execPath, join(PROGRAMS, 'real-biller.cjs')],
      env: { VARIANT: 'adds-again', PGDATABASE: 'billing' },
      instances: 1,
      feeds: [{ name: 'orders' }],
      seed: { totals: { cents: 0 } },
      postgres: { server: 'postgres', migrations },
      sinks: {},
    }
    const config = `import { defineService } from ${JSON.stringify(ENTRY)}
      export default { workloads: [defineService(${JSON.stringify({ ...biller, ...fields })})] }`
    writeFileSync(join(folder, 'trial.config.mjs'), config)
    return folder
  }

  it('fails for a wrong total, and its run folder replays without the server', async () => {
    const experiments = [[{ fault: 'cut', point: 'after postgres UPDATE totals (no id)' } as const]]
    const token = experimentToken({ workload: 'biller', anomaly: 'wrong-state', instances: 1, experiments })
    const folder = project({})
    const live = await trial(folder, 'replay', token, ...CONFIG, '--out', 'runs')
    expect(live.code, live.stderr).toBe(1)
    const stored = readdirSync(folder, { recursive: true, encoding: 'utf8' }).find(path =>
      path.endsWith('verdict.json'),
    )!
    const { finding, digests } = JSON.parse(readFileSync(join(folder, stored), 'utf8'))
    expect(finding).toMatchObject({ anomaly: 'wrong-state', evidence: { place: 'table totals', drift: 'surplus' } })
    const bare = project({ command: ['false'], postgres: { server: './missing', migrations } })
    const replayed = await trial(bare, 'replay', join(folder, dirname(stored)), ...CONFIG, '--no-report', '--verbose')
    expect(replayed.code, replayed.stderr).toBe(1)
    expect(replayed.stdout).toContain(digests.events)
  })

  it('leaves neither a process nor a folder when the harness is killed', GUARD, async () => {
    const asks = `const db = new (require('pg').Client)()
      db.connect().then(() => db.query("SELECT pg_backend_pid() AS pid, current_setting('data_directory') AS path"))
        .then(({ rows }) => require('fs').writeFileSync(process.env.SEEN, JSON.stringify(rows[0])))
        .then(() => db.query('DO $$ BEGIN LOOP END LOOP; END $$'))`
    const seen = join(realFolder(), 'seen')
    const cwd = project({
      command: [process.execPath, '-e', asks],
      cwd: PROGRAMS,
      env: { SEEN: seen },
      isolate: { writable: [dirname(seen)] },
    })
    const harness = spawn(process.execPath, [MAIN, 'run', '--seed', 'a', ...CONFIG], { cwd, stdio: 'ignore' })
    const read = (): { pid: number; path: string } => JSON.parse(readFileSync(seen, 'utf8'))
    const { pid, path } = await vi.waitFor(read, { timeout: 120_000, interval: 500 }).finally(() => harness.kill(9))
    await once(harness, 'close')
    // An orphan that nobody has reaped yet has no working directory.
    const left = (): boolean[] => [existsSync(`/proc/${pid}/cwd`), existsSync(dirname(path))]
    await vi.waitFor(() => expect(left()).toEqual([false, false]), { timeout: 30_000 })
  })

  it('is needed for a replication connection, which PGlite refuses', async () => {
    const connects = "new (require('pg').Client)({ replication: 'database' }).on('error', () => {}).connect()"
    const cwd = project({ command: [process.execPath, '-e', connects], cwd: PROGRAMS, postgres: { migrations } })
    const { code, stderr } = await trial(cwd, 'run', '--seed', 'a', ...CONFIG)
    expect(code, stderr).toBe(64)
    expect(stderr).toContain("server: 'postgres'")
  })
})
