/** Injected errors leave the session and its transaction as real ones do. */
import { beforeAll, describe, expect, it } from 'vitest'
import type { InjectedError } from '../../../../src/simulator/api/injected-errors.ts'
import type { PostgresDatabase } from '../../../../src/service/databases/postgres/database.ts'
import { LONG } from '../../../long.ts'
import { createDatabase } from './sessions.ts'
import { runWithDatabase } from './world.ts'

describe('an injected error', LONG, () => {
  let database: PostgresDatabase
  beforeAll(async () => {
    database = await createDatabase('create table bills (id int)')
  }, 120_000)

  /** Runs the queries on one connection. @returns the command tag or the error of each, and the rows that stay */
  async function outcomes(error: InjectedError['error'], operation: InjectedError['operation'], queries: unknown[]) {
    const { lines } = await runWithDatabase(
      database,
      `const client = await pool.connect()
      client.on('error', () => {})
      for (const query of ${JSON.stringify(queries)})
        print(await client.query(query).then(({ command }) => command, ({ code }) => code ?? 'closed'))`,
      { injected: { error, operation, once: true } },
    )
    return [...lines, database.query('select id from bills order by id').map(({ id }) => id)]
  }
  const insert = (id: number) => ({ name: 'insert', text: 'insert into bills values ($1)', values: [id] })

  it('aborts the transaction until its end, and keeps the prepared statement', async () => {
    const queries = ['begin', 'select 1', insert(1), 'select 1', 'commit', insert(2)]
    expect(await outcomes('deadlock', 'write', queries)).toEqual(
      ['BEGIN', 'SELECT', '40P01', '25P02', 'ROLLBACK', 'INSERT', [2]], //
    )
  })

  it('can be undone by a savepoint', async () => {
    const queries = ['begin', 'savepoint a', 'insert into bills values (1)', 'rollback to a', insert(2), 'commit']
    expect((await outcomes('disk-full', 'write', queries)).slice(2)).toEqual([
      '53100',
      'ROLLBACK',
      'INSERT',
      'COMMIT',
      [2],
    ])
  })

  it('leaves a transaction open that the same query has begun', async () => {
    const queries = ['begin; insert into bills values (1); commit', insert(2)]
    expect(await outcomes('lock-timeout', 'write', queries)).toEqual(['55P03', '25P02', []])
  })

  it('is a serialization failure only above READ COMMITTED', async () => {
    const queries = ['begin', insert(1), 'commit', 'begin isolation level repeatable read', insert(2), 'commit']
    expect(await outcomes('serialization-failure', 'isolated-write', queries)).toEqual(
      ['BEGIN', 'INSERT', 'COMMIT', 'BEGIN', '40001', 'ROLLBACK', [1]], //
    )
  })

  it('ends the session before or after a commit', async () => {
    const queries = ['begin', insert(1), 'commit']
    expect((await outcomes('terminated', 'commit', queries)).slice(2)).toEqual(['57P01', []])
    expect((await outcomes('connection-lost', 'commit', queries)).slice(2)).toEqual(['closed', [1]])
  })

  it('refuses a new session', async () => {
    expect(await outcomes('too-many-connections', 'connect', [])).toEqual([expect.stringMatching(/^53300/), []])
  })
})
