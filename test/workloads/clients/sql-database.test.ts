/**
 * Tests the external SQL database: transactions apply completely or not at all, SQL functions for time and random
 * numbers are rejected, and a crashing client does not learn the outcome.
 */
// @module-tag long
import { describe, expect, it, test } from 'vitest'
import { SqlDatabase, type SqlTransaction } from '../../../workloads/clients/databases/sql-database.ts'
import { FakeEnv } from '../../kafka/client/fake-env.ts'

const open = (): SqlDatabase =>
  new SqlDatabase('CREATE TABLE accounts (name TEXT PRIMARY KEY, balance INTEGER NOT NULL)')

test('a transaction is all or nothing, and takes time on both ways', () => {
  const env = new FakeEnv()
  const database = open()
  const done = database.transaction(env, tx => {
    tx.run('INSERT INTO accounts VALUES (?, ?)', ['a', 5])
    return tx.all('SELECT balance FROM accounts')
  })
  expect(done.isSettled).toBe(false)
  env.run(20)
  expect(done.result()).toEqual([{ balance: 5 }])
  const failed = database.transaction(env, tx => {
    tx.run('UPDATE accounts SET balance = 0')
    tx.run('INSERT INTO accounts VALUES (?, ?)', ['a', 6])
  })
  env.run(20)
  expect(failed.isFailed).toBe(true)
  expect(database.all('SELECT * FROM accounts')).toEqual([{ name: 'a', balance: 5 }])
})

test('what happened is there although the response never came', () => {
  const env = new FakeEnv()
  const database = open()
  const done = database.transaction(env, tx => tx.run('INSERT INTO accounts VALUES (?, ?)', ['a', 5]))
  // The request and the response each take between 0.5 and 4.5 ms.
  for (let i = 0; i < 20 && database.all('SELECT * FROM accounts').length === 0; i++) env.run(1)
  expect(database.all('SELECT * FROM accounts')).toHaveLength(1)
  expect(done.isSettled).toBe(false)
})

test.each([
  'SELECT random()',
  'SELECT randomblob(4)',
  "SELECT datetime('now')",
  'SELECT CURRENT_TIMESTAMP',
  "SELECT strftime('%s', 'now')",
  'SELECT unixepoch()',
  "SELECT julianday('now', 'utc')",
  'SELECT current_date',
  "SELECT date('now', '+1 month', 'start of month', '-1 day', 'utc')",
])('%s is refused', sql => {
  expect(() => open().all(sql)).toThrow('is refused: what it answers would differ')
})

test.each(["ATTACH 'x.db' AS x", 'VACUUM INTO "x.db"', 'PRAGMA journal_mode = WAL'])('%s is refused', sql => {
  expect(() => open().all(sql)).toThrow('reach outside')
})

test('a traced run observes the rows that a transaction has changed, whichever statement did it', () => {
  const env = new FakeEnv()
  Object.assign(env, { isTraced: true })
  const database = new SqlDatabase(`
    CREATE TABLE accounts (name TEXT PRIMARY KEY, balance INTEGER, mail TEXT UNIQUE);
    CREATE TABLE "odd ""log""" (at INTEGER, what);
    CREATE TRIGGER logs AFTER DELETE ON accounts BEGIN INSERT INTO "odd ""log""" VALUES (1, x'0a'); END;
  `)
  let line = 0
  const rowsAfter = (...statements: readonly string[]): unknown[] => {
    const before = env.observations.length
    database.transaction(
      env,
      tx => {
        for (const sql of statements) {
          try {
            tx.run(sql)
          } catch {
            // The next statement goes on.
          }
        }
      },
      () => `bank.ts:${++line}`,
    )
    env.run(20)
    return env.observations.slice(before).flatMap(event => (event.kind === 'database-written' ? event.rows : []))
  }
  const row = (name: string, balance: number, mail: string | null = null): string =>
    JSON.stringify({ name, balance, mail })
  const change = (key: string, previous: string | null, value: string | null) => ({ key, previous, value })

  expect(rowsAfter("INSERT INTO accounts VALUES ('a', 5, 'm'), ('b', 6, NULL)", 'SELECT 1')).toEqual([
    { ...change('accounts/a', null, row('a', 5, 'm')), source: 'bank.ts:1' },
    { ...change('accounts/b', null, row('b', 6)), source: 'bank.ts:1' },
  ])
  expect(
    rowsAfter("UPDATE accounts SET balance = 7 WHERE name = 'a'", "UPDATE accounts SET balance = 8 WHERE name = 'a'"),
  ).toEqual([{ ...change('accounts/a', row('a', 5, 'm'), row('a', 8, 'm')), source: 'bank.ts:3' }])
  // Ignored, failed, and created only to be deleted.
  expect(
    rowsAfter(
      "INSERT OR IGNORE INTO accounts VALUES ('a', 1, NULL)",
      "INSERT INTO accounts VALUES ('c', 1, 'n'), ('a', 1, 'o')",
    ),
  ).toEqual([])
  expect(rowsAfter("INSERT INTO accounts VALUES ('b', 9, NULL) ON CONFLICT DO UPDATE SET balance = 9")).toMatchObject([
    change('accounts/b', row('b', 6), row('b', 9)),
  ])
  // The new row takes the name of one row and the mail of another.
  expect(rowsAfter("INSERT OR REPLACE INTO accounts VALUES ('b', 1, 'm')")).toMatchObject([
    change('accounts/b', row('b', 9), row('b', 1, 'm')),
    change('accounts/a', row('a', 8, 'm'), null),
  ])
  expect(rowsAfter('DELETE FROM accounts')).toMatchObject([
    change('accounts/b', row('b', 1, 'm'), null),
    change('odd "log"/rowid 1', null, `{"at":1,"what":"X'0A'"}`),
  ])
  expect(rowsAfter('CREATE TABLE later (id INTEGER PRIMARY KEY)')).toEqual([])
  expect(rowsAfter('INSERT INTO later VALUES (NULL)')).toMatchObject([change('later/1', null, '{"id":1}')])
  // An ignored insert takes nothing with it, a later deletion only its own row.
  rowsAfter("INSERT INTO accounts VALUES ('a', 1, NULL), ('b', 2, NULL)")
  expect(
    rowsAfter("INSERT OR IGNORE INTO accounts VALUES ('a', 5, NULL)", "DELETE FROM accounts WHERE name = 'b'"),
  ).toMatchObject([change('accounts/b', row('b', 2), null), {}])
  // A table and its first row in one transaction; removed tables and columns.
  expect(
    rowsAfter('CREATE TABLE early (id INTEGER PRIMARY KEY, x)', 'INSERT INTO early VALUES (1, 2)', 'DROP TABLE later'),
  ).toMatchObject([change('early/1', null, '{"id":1,"x":2}')])
  expect(rowsAfter('ALTER TABLE early DROP COLUMN x', 'INSERT INTO early VALUES (2)')).toMatchObject([
    change('early/2', null, '{"id":2}'),
  ])
})

describe('a traced transaction', () => {
  type Work = (tx: SqlTransaction) => unknown
  const SCHEMA = `
    CREATE TABLE accounts (name TEXT PRIMARY KEY, balance INTEGER);
    CREATE VIEW rich AS SELECT * FROM accounts WHERE balance > 4;
    INSERT INTO accounts VALUES ('a', 5), ('b', 6);
  `

  /** Runs it with and without a trace: the database ends with the same rows. */
  function observed(work: Work) {
    const [plain, traced] = [false, true].map(isTraced => {
      const env = new FakeEnv()
      Object.assign(env, { isTraced })
      const database = new SqlDatabase(SCHEMA)
      const done = database.transaction(env, work, () => 'bank.ts:1')
      env.run(20)
      const rows = database.all('SELECT name, balance FROM accounts ORDER BY name')
      return { rows, result: done.isFailed ? 'failed' : done.result(), observations: env.observations }
    })
    expect(traced!.rows).toEqual(plain!.rows)
    expect(traced!.result).toEqual(plain!.result)
    expect(plain!.observations).toEqual([])
    const { observations, rows } = traced!
    return {
      rows: rows.map(({ name, balance }) => `${name} ${balance}`),
      written: observations.flatMap(event =>
        event.kind === 'database-written' ? event.rows.map(({ key, value }) => [key, value]) : [],
      ),
      read: observations.flatMap(event =>
        event.kind === 'database-read' ? event.rows.map(({ key, value }) => [key, value]) : [],
      ),
      statements: observations.flatMap(event =>
        event.kind === 'database-read' ? event.statements.map(({ sql, result }) => [sql, result]) : [],
      ),
    }
  }

  const running =
    (...statements: readonly string[]): Work =>
    tx => {
      for (const sql of statements) {
        try {
          tx.run(sql)
        } catch {
          // The next statement goes on.
        }
      }
    }
  const text = (name: string, balance: number): string => JSON.stringify({ name, balance })
  const A = "INSERT INTO accounts VALUES ('x', 1)"
  const B = "UPDATE accounts SET balance = 0 WHERE name = 'a'"

  it.each([
    ['a savepoint', [A, 'SAVEPOINT one', B, 'ROLLBACK TO one'], ['accounts/x']],
    ['a savepoint that is used again', [A, 'SAVEPOINT one', B, 'ROLLBACK TO one', B], ['accounts/x', 'accounts/a']],
    ['an outer savepoint', ['SAVEPOINT one', A, 'SAVEPOINT two', B, 'RELEASE two', 'ROLLBACK TO one'], []],
    ['a table that is gone again', ['SAVEPOINT one', 'CREATE TABLE t (x)', 'ROLLBACK TO one', A], ['accounts/x']],
    ['the whole transaction', [A, 'ROLLBACK', 'BEGIN', B], ['accounts/a']],
    ['a conflict', [A, "INSERT OR ROLLBACK INTO accounts VALUES ('a', 1)", 'BEGIN', B], ['accounts/a']],
    ['a failed statement', ["INSERT INTO accounts VALUES ('x', 1), ('a', 1)", B], ['accounts/a']],
  ])('has not written what was rolled back to %s', (_name, statements, keys) => {
    expect(observed(running(...statements)).written.map(([key]) => key)).toEqual(keys)
  })

  it('has written what stays although a statement or the transaction fails', () => {
    expect(observed(running("INSERT OR FAIL INTO accounts VALUES ('x', 1), ('a', 1)")).written).toEqual([
      ['accounts/x', text('x', 1)],
    ])
    // The statement after ROLLBACK is a transaction of its own, and COMMIT fails.
    const ended = observed(running(A, 'ROLLBACK', B))
    expect(ended.rows).toEqual(['a 0', 'b 6'])
    expect(ended.written).toEqual([['accounts/a', text('a', 0)]])
  })

  it.each([
    ['SELECT balance FROM accounts WHERE name = ?', ['a'], ['accounts/a']],
    ['SELECT sum(balance) FROM accounts; -- all', [], ['accounts/a', 'accounts/b']],
    ["WITH one AS (SELECT * FROM accounts WHERE name = 'b') SELECT * FROM one", [], ['accounts/b']],
    ['SELECT EXISTS (SELECT 1 FROM accounts WHERE balance > 5) AS rich', [], ['accounts/b']],
  ])('has read the rows of %s', (sql, values, keys) => {
    const { read, statements } = observed(tx => tx.all(sql, values))
    expect(read.map(([key]) => key)).toEqual(keys)
    expect(read.at(-1)![1]).toContain('"balance":')
    expect(statements).toEqual([])
  })

  it('names the statement where no row was found or changed, or the row is not known', () => {
    const { statements, read } = observed(tx => {
      tx.all('SELECT balance FROM accounts\n  WHERE name = ?', ["o'x"])
      tx.run('UPDATE accounts SET balance = ?2 WHERE name = ?1', ['?', 3])
      tx.run("INSERT OR IGNORE INTO accounts VALUES ('a', 3)")
      tx.all("DELETE FROM accounts WHERE name = 'z' RETURNING name")
      tx.all("SELECT balance FROM rich WHERE name = 'a'")
      tx.run('SAVEPOINT one')
    })
    expect(read).toEqual([])
    expect(statements).toEqual([
      ["SELECT balance FROM accounts WHERE name = 'o''x'", null],
      ["UPDATE accounts SET balance = 3 WHERE name = '?'", null],
      ["INSERT OR IGNORE INTO accounts VALUES ('a', 3)", null],
      ["DELETE FROM accounts WHERE name = 'z' RETURNING name", null],
      ["SELECT balance FROM rich WHERE name = 'a'", '[{"balance":5}]'],
    ])
  })

  it('leaves out of the reads what it has written, and keeps them when it fails', () => {
    const add: Work = tx => {
      tx.all("SELECT * FROM accounts WHERE name = 'a'")
      tx.all("UPDATE accounts SET balance = balance + 1 WHERE name = 'a' RETURNING balance")
      tx.all('SELECT * FROM accounts')
    }
    expect(observed(add)).toMatchObject({
      written: [['accounts/a', text('a', 6)]],
      read: [['accounts/b', text('b', 6)]],
    })
    const failing: Work = tx => {
      add(tx)
      throw new Error('no')
    }
    expect(observed(failing)).toMatchObject({
      written: [],
      read: [
        ['accounts/a', text('a', 5)],
        ['accounts/b', text('b', 6)],
      ],
    })
  })
})

test.each(["DELETE FROM accounts; INSERT INTO accounts VALUES ('a', 1)", "SELECT ';' ; /* ; */ SELECT 2"])(
  '%s is refused, because only the first statement would run',
  sql => {
    expect(() => open().all(sql)).toThrow('several statements')
  },
)

test('a semicolon in a text, a comment or a trigger ends no statement', () => {
  const database = open()
  expect(database.all("SELECT ';' AS x, 'it''s; ' AS \"a;b\" -- ; one\n; -- the end; or not")).toHaveLength(1)
  database.all('CREATE TRIGGER t AFTER INSERT ON accounts BEGIN SELECT 1; SELECT 2; END;')
})

test('a transaction that awaits something is over', async () => {
  const env = new FakeEnv()
  const database = open()
  const done = database.transaction(env, async tx => {
    tx.run("INSERT INTO accounts VALUES ('a', 5)")
    await Promise.resolve()
    tx.run("INSERT INTO accounts VALUES ('b', 5)")
  })
  env.run(20)
  await expect(done.result()).rejects.toThrow('The transaction is over')
  expect(database.all('SELECT name FROM accounts')).toEqual([{ name: 'a' }])
})
