/** Tests that a statement outside a transaction block is a transaction like any other. `server.test.ts` runs them. */
import { describe, expect, it } from 'vitest'
import type { PostgresDatabase } from '../../../../src/service/databases/postgres/database.ts'
import type { Observation } from '../../../../src/simulator/api/observation.ts'
import { LONG } from '../../../long.ts'
import { runWithDatabase, type WorldOptions } from './world.ts'

export const TICKETS = `
  create table tickets (n int);
  create table seats (n int unique deferrable initially deferred);
  create table shifts (n int);
  create function next_ticket() returns int language sql
    as 'insert into tickets select coalesce(max(n), 0) + 1 from tickets returning n';
  create procedure two_transactions() language plpgsql
    as 'begin perform next_ticket(); commit; insert into shifts values (1); end';
  create function only_one() returns trigger language plpgsql
    as 'begin if (select count(*) from shifts where n = 0) > 1 then raise ''taken''; end if; return null; end';
  create constraint trigger only_one after insert on shifts initially deferred
    for each row execute function only_one()`

const NEXT = 'insert into tickets select coalesce(max(n), 0) + 1 from tickets'
const CLIENTS = `
  const [a, b] = [await pool.connect(), await pool.connect()]
  for (const client of [a, b]) client.on('error', () => {})
  const ask = (client, query) =>
    client.query(query).then(result => [result].flat().at(-1).rowCount, error => error.code ?? 'closed')`
const isBegun = (event: Observation): boolean => event.kind === 'database-commit' && event.phase === 'begun'

export function describeSingleStatements(database: () => PostgresDatabase): void {
  const run = async (source: string, options?: WorldOptions): Promise<readonly string[]> =>
    (await runWithDatabase(database(), `${CLIENTS}\n${source}`, options)).lines
  const atOnce = (query: unknown): string =>
    `print(await Promise.all([a, b].map(client => ask(client, ${JSON.stringify(query)}))))`
  const numbersIn = (table: string): unknown[] =>
    database()
      .query(`select n from ${table} order by n`)
      .map(({ n }) => n)

  describe('two statements at once', LONG, () => {
    it.each([
      ['a simple query', NEXT],
      ['the extended protocol', { text: `${NEXT} where $1`, values: [true] }],
      ['a query of several statements', `select 1; ${NEXT}; select 2`],
      ['a query with its own transaction', `begin; ${NEXT}; commit`],
      ['a query that goes on after its commit', `begin; ${NEXT}; commit; select 1`],
      ['a WITH clause', `with next as (${NEXT}) select 1`],
      ['a function', 'select next_ticket()'],
      ['a procedure that commits', 'call two_transactions()'],
    ])('miss the rows of each other in %s', async (_, query) => {
      await run(atOnce(query))
      expect(numbersIn('tickets')).toEqual([1, 1])
    })

    it('take turns on a row, and check its new version', async () => {
      const query = 'update accounts set balance = balance - 60 where id = 1 and balance >= 60'
      expect(await run(atOnce(query))).toEqual(['[1,0]'])
    })

    it('lose an update that a sub-select has computed', async () => {
      await run(atOnce('update accounts set balance = (select balance + 1 from accounts where id = 1) where id = 1'))
      expect(database().query('select balance from accounts where id = 1')).toEqual([{ balance: 101 }])
    })

    it('both pass a deferred trigger, which runs before the wait for the disk', async () => {
      expect(await run(atOnce('insert into shifts values (0)'))).toEqual(['[1,1]'])
    })

    it('meet each other in a deferred constraint', async () => {
      expect(await run(atOnce('insert into seats values (1)'))).toEqual(['[1,"23505"]'])
    })

    it('cannot both commit a write skew under serializable', async () => {
      const lines = await run(`
        for (const client of [a, b]) await client.query("set default_transaction_isolation = 'serializable'")
        const tags = []
        for (const client of [a, b]) client.connection.on('commandComplete', ({ text }) => tags.push(text))
        const results = await Promise.all([a, b].map(client => ask(client, '${NEXT}')))
        const loser = [a, b][results.indexOf('40001')]
        print(results.sort())
        print(tags, await ask(loser, 'select 1'))`)
      expect(lines).toEqual(['[1,"40001"]', '["INSERT 0 1","SELECT 1"] 1'])
      expect(numbersIn('tickets')).toEqual([1])
    })
  })

  describe('a statement that waits for the disk', LONG, () => {
    it('is in no transaction block, and ends with the status idle', async () => {
      const lines = await run(`
        const statuses = new Set()
        a.connection.on('readyForQuery', ({ status }) => statuses.add(status))
        const queries = ['vacuum tickets', 'create index concurrently on tickets (n)', 'lock table tickets', '${NEXT}']
        for (const query of queries) print(await ask(a, query))
        print([...statuses])`)
      expect(lines).toEqual(['null', 'null', '25P01', '1', '["I"]'])
    })

    it('notifies only when its rows are visible', async () => {
      const lines = await run(`
        await b.query('listen tickets')
        b.on('notification', async () => print(await ask(b, 'select from tickets')))
        await a.query('notify tickets; ${NEXT}')
        await sleep(100)`)
      expect(lines).toEqual(['1'])
    })

    it('commits although its client has gone', async () => {
      await run(`void ask(a, '${NEXT}'); a.connection.stream.end(); await sleep(100)`)
      expect(numbersIn('tickets')).toEqual([1])
    })

    it('commits early if the harness must read a table that it has locked', async () => {
      const seen: unknown[] = []
      const crashAt = (event: Observation): boolean => {
        if (isBegun(event)) seen.push(database().query('select count(*) from jobs'))
        return false
      }
      expect(await run(`print(await ask(a, 'truncate jobs'))`, { crashAt })).toEqual(['null'])
      expect(seen).toEqual([[{ count: 0 }]])
    })

    it.each([NEXT, `begin; ${NEXT}; commit`])('is undone by a crash, which frees its locks: %s', async query => {
      const source = `
        print(await ask(a, 'update jobs set worker = null; ${query}'))
        await sleep(2000)
        print(await ask(pool, 'update jobs set worker = null'), await ask(pool, 'select from tickets'))`
      expect(await run(source, { crashAt: isBegun })).toEqual(['ECONNRESET', '3 0'])
    })
  })
}
