/** Tests that a client cannot tell whether its polls are answered from memory. `server.test.ts` runs them. */
import { describe, expect, it, vi } from 'vitest'
import type { PostgresDatabase } from '../../../../src/service/databases/postgres/database.ts'
import { LONG } from '../../../long.ts'
import { runWithDatabase } from './world.ts'

export const POLLED = `
  create table letters (n int, due timestamptz default 'epoch');
  create view due_letters as select * from letters where due <= now();
  create function is_due(letters) returns boolean language sql stable as 'select $1.due <= now()';
  create function has_come(timestamptz) returns boolean language plpgsql immutable as 'begin return $1 <= now(); end';
  create table timed_letters (n int, due timestamptz);
  create role carrier; grant select on timed_letters to carrier;
  alter table timed_letters enable row level security;
  create policy is_due on timed_letters using (due <= now());
  create sequence stamps`

const CLIENTS = `
  const [a, b] = [await pool.connect(), await pool.connect()]
  for (const client of [a, b]) client.on('error', () => {})
  const count = (client, query) => client.query(query).then(result => result.rowCount, error => error.code)
  async function poll(query, times = 3) {
    let found
    for (let nth = 0; nth < times; nth++) {
      await a.query('begin')
      found = await count(a, query)
      await a.query('commit')
    }
    return found
  }`
const ALL = "'select * from letters for update skip locked'"
const PREPARATIONS: Readonly<Record<string, string>> = {
  'select from timed_letters': 'set role carrier',
  'select from letters where @@ letters': 'create operator @@ (rightarg = letters, function = is_due)',
  'execute due': 'prepare due as select from letters where due <= now()',
}

export function describeEmptyPolls(database: () => PostgresDatabase): void {
  const run = async (source: string, skipsEmptyPolls = true): Promise<string> =>
    (await runWithDatabase(database(), `${CLIENTS}\n${source}`, { skipsEmptyPolls })).lines.join()

  describe('a repeated query that finds nothing', LONG, () => {
    it.each([
      [ALL, true, 6],
      ["{ text: 'select * from letters where n = any($1) order by abs(n)', values: [[1]] }", true, 6],
      [ALL, false, 30],
    ])('%s with skipsEmptyPolls %s costs %i statements', async (query, skips, expected) => {
      const begin = vi.spyOn(database().statements, 'begin')
      await run(`await poll(${query}, 10)`, skips)
      const count = begin.mock.calls.length
      begin.mockRestore()
      expect(count).toBe(expected)
    })

    it.each([
      ['an insert', '', "await b.query('insert into letters values (1)')"],
      ['a commit', "await b.query('begin; insert into letters values (1)')", "await b.query('commit')"],
      ['a rollback', "await b.query('insert into letters values (1)'); await lock()", "await b.query('rollback')"],
      ['the end of a session', "await b.query('insert into letters values (1)'); await lock()", 'await b.end()'],
    ])('finds a row after %s', async (_, before, change) => {
      const lock = "const lock = () => b.query('begin; select from letters for update')"
      const polls = `print(await poll(${ALL})); ${change}; await sleep(10); print(await poll(${ALL}, 1))`
      expect(await run(`${lock}; ${before}; ${polls}`)).toBe('0,1')
    })

    it.each([
      'select from letters where due <= now()',
      'select from letters where due <= current_timestamp',
      "select from letters where due <= 'now'",
      'select from letters where due <= (select pg_catalog."clock_timestamp"())',
      'select from letters where is_due(letters)',
      'select from letters where letters.is_due',
      'select from letters where has_come(due)',
      'select from letters where @@ letters',
      'execute due',
      'select from due_letters',
      'select from timed_letters',
    ])('finds a row that has become due with %s', async query => {
      const insert = (table: string) => `insert into ${table} values (1, now() + interval '5 seconds');`
      const before = `await a.query("${insert('letters')}${insert('timed_letters')}")`
      const prepare = `await a.query(${JSON.stringify(PREPARATIONS[query] ?? '')})`
      const poll = `print(await poll(${JSON.stringify(query)}))`
      expect(await run(`${before}; ${prepare}; ${poll}; await sleep(6000); ${poll}`)).toBe('0,1')
    })

    it('runs the functions that it calls', async () => {
      const polls = `await poll("select where nextval('stamps') < 0", 5)`
      expect(await run(`${polls}; print((await a.query("select nextval('stamps') as n")).rows[0].n)`)).toBe('6')
    })

    it('keeps its session from timing out', async () => {
      const polls = `for (let nth = 0; nth < 6; nth++) { await poll(${ALL}, 1); await sleep(1000) }`
      const insert = "await b.query('insert into letters values (1)')"
      const timeout = "await a.query('set idle_session_timeout = 2000')"
      expect(await run(`${timeout}; ${polls}; ${insert}; print(await poll(${ALL}, 1))`)).toBe('1')
    })

    const OPEN = `await poll(${ALL}); await a.query('begin'); await a.query(${ALL})`

    it('holds its lock on the table until its transaction ends', async () => {
      const lock = "print(await count(b, 'begin; lock letters nowait').then(code => code ?? 'locked'))"
      const rollback = "await b.query('rollback'); await a.query('commit')"
      expect(await run(`${OPEN}; ${lock}; ${rollback}; ${lock}`)).toBe('55P03,locked')
    })

    it('leaves its transaction the time at which it began', async () => {
      const age = "'select round(extract(epoch from clock_timestamp() - now())) as seconds'"
      expect(await run(`${OPEN}; await sleep(3000); print((await a.query(${age})).rows[0].seconds)`)).toBe('3')
    })

    it('is part of a transaction that a later write can roll back', async () => {
      const write = "await a.query('insert into letters values (1)'); await a.query('rollback')"
      expect(await run(`${OPEN}; ${write}; print(await poll(${ALL}))`)).toBe('0')
    })
  })
}
