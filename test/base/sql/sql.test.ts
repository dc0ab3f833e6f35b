/** Tests what the classifier says of the SQL of each database. */
import fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { accessOf, classifySql, classifyStatement } from '../../../src/base/sql/classify.ts'
import type { Dialect } from '../../../src/base/sql/tokens.ts'

const summaryOf = (sql: string, dialect: Dialect): string =>
  classifySql(sql, dialect)
    .map(({ verb, writes, reads, locks, savepoint }) =>
      [
        verb,
        ...writes.map(({ operation, name }) => `${operation}:${name}`),
        ...reads.map(({ name }) => name),
        ...(locks ? ['(locks)'] : []),
        ...(savepoint === undefined ? [] : [savepoint]),
      ].join(' '),
    )
    .join('; ')

const CASES: Readonly<Record<Dialect, readonly (readonly [string, string])[]>> = {
  postgres: [
    ["-- it's an update\n/* a /* delete from x */ ; */ INSERT INTO a(n) VALUES (1)", 'INSERT insert:a'],
    ['with n as (insert into a select * from b returning *) select * from n', 'SELECT insert:a b'],
    ['with recursive n(i) as (select * from n), o as (delete from a) update b set i = 1', 'UPDATE delete:a update:b'],
    ['select replace(n, 1, 2), (replace(n, 1, 2)), t.update, 1 as from from a t', 'SELECT a'],
    ['select * from a, b for no key update of a, b', 'SELECT a b (locks)'],
    ['insert into a select * from b for no key update', 'INSERT insert:a b (locks)'],
    [
      'insert into shop."My ""a""" select * from b on conflict (k) do update set n = 1, o = 2',
      'INSERT update:My "a" b',
    ],
    [String.raw`select $x$ $$; delete from a $x$, E'\'; delete from b', '\' from c`, 'SELECT c'],
    ['select extract(day from d), e is distinct from f from a join b using (k), unnest(g) order by h, i', 'SELECT a b'],
    ['(select * from (a join b on true)) union select * from c', 'SELECT a b c'],
    ['delete from only a using b where k in (select k from c for update skip locked)', 'DELETE delete:a b c (locks)'],
    ['merge into a using b on a.k = b.k when matched then delete', 'MERGE update:a b'],
    ['start transaction; update a set n = $1, o = $2 from b;; end', 'BEGIN; UPDATE update:a b; COMMIT'],
    ['copy a (n) from stdin; copy b to stdout; truncate c, d', 'COPY insert:a; COPY b; TRUNCATE delete:c delete:d'],
    ['call pay(1); do $$ begin null; end $$', 'CALL unknown:; DO unknown:'],
    ['select pg_advisory_xact_lock(1)', 'SELECT (locks)'],
    ['savepoint "S-1"; rollback to savepoint "S-1"; abort', 'SAVEPOINT s-1; ROLLBACK s-1; ROLLBACK'],
    ['create table a (k int references b on delete cascade); explain delete from a', 'CREATE; EXPLAIN'],
    ["insert into a values ('cut off; delete from b", 'INSERT insert:a'],
  ],
  mysql: [
    ["# it's\ninsert ignore `s`.`a` values ('\\'; delete from b', \"'\")", 'INSERT insert:a'],
    [
      'insert into a values (1) on duplicate key update n = 1; replace b set n = 1',
      'INSERT update:a; REPLACE update:b',
    ],
    ['update low_priority a x join b as y on x.k = y.k set y.n = x.n', 'UPDATE update:b a'],
    ['delete y from a join b y using (k); delete from c', 'DELETE delete:b a; DELETE delete:c'],
    ['select insert(n, 1, 1, 2), 1--1 from a lock in share mode', 'SELECT a (locks)'],
    ['/*!40000 delete from a */', 'DELETE delete:a'],
    ['create procedure p() begin if 1 then do 1; end if; delete from a; end; do 1', 'CREATE; DO'],
  ],
  sqlite: [
    [
      'insert or replace into [a b] values (?); insert or ignore into c values (:n)',
      'INSERT update:a b; INSERT insert:c',
    ],
    ['with n as (values (1)) update or fail a set k = (select * from n)', 'UPDATE update:a'],
    ['/* /* */ begin immediate', 'BEGIN (locks)'],
    ['create trigger t after insert on a begin select case when 1 then 2 end; delete from b; end', 'CREATE'],
  ],
}

describe.each(Object.keys(CASES) as Dialect[])('SQL of %s', dialect => {
  it.each(CASES[dialect])('%s', (sql, summary) => expect(summaryOf(sql, dialect)).toBe(summary))

  it('is read without an error, however broken', () => {
    const word = fc.constantFrom(...CASES[dialect].flatMap(([sql]) => sql.split(/ |\b/)))
    fc.assert(
      fc.property(fc.array(word), words => void expect(() => accessOf(words.join(' '), dialect)).not.toThrow()),
      { seed: 1, numRuns: 500 },
    )
    expect(classifyStatement(`select ${'('.repeat(50_000)}`, dialect).verb).toBe('SELECT')
  })
})

it('parses a statement once for all its values', () => {
  const classified = (id: number) => classifyStatement(`insert into a values (${id}, 'n${id}')`, 'postgres')
  expect(classified(1)).toBe(classified(2))
})

it('sums up several statements of an unknown database', () => {
  expect(accessOf('begin; select * from `a` for update; delete from `b`')).toEqual({
    verb: 'DELETE',
    writes: ['b'],
    reads: ['a'],
    locks: true,
  })
})
