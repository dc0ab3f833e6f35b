/** SQLite on a simulated machine: what survives which failure, and where time and randomness come from. */
// @module-tag long
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { Connection } from '../../../../../src/service/databases/sqlite/connection.ts'
import { DatabaseCopy } from '../../../../../src/service/databases/sqlite/database-copy.ts'
import { Engine } from '../../../../../src/service/databases/sqlite/engine.ts'
import { MemoryStorage } from '../../../../../src/service/databases/sqlite/storage.ts'
import { folder, output, trial, type TrialOptions } from '../programs.ts'
import { required } from './packages.ts'
import { GUARD, LONG } from '../../../../long.ts'

/** Prints what it finds, commits three rows, and leaves a transaction open that is larger than the cache. */
const writer = (file: string, pragmas: string): string => `
  const db = new (${required('better-sqlite3')})('${file}')
  db.exec('${pragmas}; PRAGMA cache_size = 5; CREATE TABLE IF NOT EXISTS t (a)')
  print(db.prepare('SELECT count(*) FROM t').pluck().get(), db.prepare('PRAGMA integrity_check').pluck().get())
  db.exec('PRAGMA wal_checkpoint')
  for (const row of [1, 2, 3]) db.prepare('INSERT INTO t VALUES (?)').run(row)
  db.exec('BEGIN')
  for (let row = 0; row < 30; row++) db.exec('INSERT INTO t VALUES (randomblob(3000))')
  setInterval(() => {}, 1000)`

/** A power failure takes all that was not synced. */
const LOSES_ALL = {
  mode: 'explicit',
  fired: ['', 'a.db', 'a.db-wal', 'a.db-journal'].map(name => ({ key: `lossy:alone:data/${name}:1`, value: 0 })),
} as const
const LOSES_SOME = { mode: 'drawn', delay: 0, delayMaxUs: 0, break: 0, tornWrite: 1 } as const

/** What the writer finds after the failure. */
async function after(failure: 'kill' | 'power', source: string, options: TrialOptions = {}): Promise<string> {
  const { simulation, lines, run, start } = trial({ alone: source }, options)
  await run(1)
  const machine = simulation.machine('alone')
  if (failure === 'kill') machine.crashProcess()
  else machine.crashMachine()
  start('alone')
  await run(1)
  return lines['alone']![1]!
}

const afterPowerFailures = async (pragmas: string): Promise<readonly string[]> => {
  const found = new Set<string>()
  for (const [rootKey, choices] of [LOSES_ALL, LOSES_SOME, LOSES_SOME].entries())
    found.add(await after('power', writer('/data/a.db', pragmas), { simulation: { rootKey, choices } }))
  return [...found]
}

describe('after a failure', () => {
  it.each(['DELETE', 'WAL'])('a killed process finds its commits and nothing else, in mode %s', async mode => {
    expect(await after('kill', writer('/data/a.db', `PRAGMA journal_mode = ${mode}`))).toBe('3 ok')
  })

  it.each(['DELETE', 'WAL; PRAGMA synchronous = FULL'])(
    'commits survive a power failure in mode %s',
    LONG,
    async mode => {
      expect(await afterPowerFailures(`PRAGMA journal_mode = ${mode}`)).toEqual(['3 ok'])
    },
  )

  it('a write-ahead log of better-sqlite3 may lose commits with the power, but stays whole', LONG, async () => {
    const found = await afterPowerFailures('PRAGMA journal_mode = WAL')
    expect(found).toContain('0 ok')
    expect(found.filter(line => !/^[0-3] ok$/.test(line))).toEqual([])
  })

  it('a database in memory is empty', async () => {
    expect(await after('kill', writer(':memory:', 'SELECT 1'))).toBe('0 ok')
  })
})

it('takes time and randomness from the simulation', async () => {
  const source = `import { DatabaseSync } from 'node:sqlite'
    const row = () => new DatabaseSync(':memory:').prepare("SELECT hex(randomblob(8)) || random() a, CURRENT_TIMESTAMP b").get()
    setTimeout(() => print(row().a), 0)
    setTimeout(() => print(row().b === new Date().toISOString().slice(0, 19).replace('T', ' ')), 5000)`
  const keyed = (rootKey: number): TrialOptions => ({ simulation: { rootKey } })
  const first = await output(source, keyed(1))
  expect(first[1]).toBe('true')
  expect(await output(source, keyed(1))).toEqual(first)
  expect(await output(source, keyed(2))).not.toEqual(first)
})

it('takes the time zone from its machine, which is UTC for migrations and checks', () => {
  const sql = "SELECT time(0, 'unixepoch', 'localtime') AS time"
  const machine = { storage: new MemoryStorage(), now: () => 0, draw: () => 0, requireAlive() {} }
  const engine = new Engine({ ...machine, zoneOffsetMs: () => 9 * 3_600_000 })
  expect(new Connection(engine, ':memory:').all(sql)).toEqual([{ time: '09:00:00' }])
  expect(new DatabaseCopy(new Map()).connection.all(sql)).toEqual([{ time: '00:00:00' }])
})

it('begins each trial with the file of the project, and never changes it', GUARD, async () => {
  const copy = new DatabaseCopy(new Map())
  copy.connection.exec('PRAGMA journal_mode = WAL; CREATE TABLE t (a); INSERT INTO t VALUES (1)')
  const bytes = Buffer.from(copy.close().get('')!)
  writeFileSync(join(folder, 'given.db'), bytes)
  const source = `const db = new (require('node:sqlite').DatabaseSync)('given.db')
    db.exec('INSERT INTO t VALUES (2)')
    print(db.prepare('SELECT sum(a) sum FROM t').get())`
  expect([await output(source), await output(source)]).toEqual([['{"sum":3}'], ['{"sum":3}']])
  expect(readFileSync(join(folder, 'given.db')).equals(bytes)).toBe(true)
  expect(existsSync(join(folder, 'given.db-wal'))).toBe(false)
})
