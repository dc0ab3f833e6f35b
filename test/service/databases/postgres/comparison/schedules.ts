/** Generates schedules: statements of three sessions, in the order in which they are sent. */
import fc from 'fast-check'

export const SCHEMA = `
  create table accounts (id int primary key, balance int check (balance >= 0), changed timestamptz);
  insert into accounts values (1, 100), (2, 100), (3, 100);
  create table orders (id serial primary key, key int unique, account int references accounts on delete cascade,
    state text default 'new', created timestamptz default now());
  insert into orders (key, account, created) values (1, 1, null), (2, 2, null);
  create table outbox (id bigint generated always as identity, value int);
  create table seats (n int unique deferrable initially deferred);
  create sequence ids;
  create function announce() returns trigger language plpgsql
    as $$ begin perform pg_notify('outbox', new.id::text); return null; end $$;
  create trigger announce after insert on outbox for each row execute function announce();
  create procedure pay(account int) language plpgsql as $$ begin
    insert into outbox (value) values (account);
    commit;
    update accounts set balance = balance - 60 where id = account;
  end $$`

/**
 * `#` stands for a number from 1 to 3, and `{a|b}` for one of its parts. No foreign key is null, and LOCK has no
 * NOWAIT, because PostgreSQL 15 and 19 differ there.
 */
const STATEMENTS: Readonly<Record<string, readonly [weight: number, templates: string]>> = {
  transactions: [
    6,
    `begin
    begin isolation level {read committed|repeatable read|serializable}
    {commit|commit|rollback}
    {commit|rollback|commit and chain}
    {savepoint s|savepoint s|rollback to s|release s|set constraints all immediate}`,
  ],
  reads: [
    2,
    `select id, balance, changed from accounts order by id
    select * from {orders|outbox|seats} order by 1
    select sum(balance) from accounts
    select * from outbox where id > # order by id`,
  ],
  writes: [
    5,
    `update accounts set balance = balance {+|-} 60 where id = # returning balance
    update accounts set balance = balance - 60 where id = # and balance >= 60
    update accounts set balance = (select min(balance) + 1 from accounts) where id = # returning balance
    update orders set state = 'paid' where key = # and state = 'new' returning id
    delete from {orders where key|orders where key|accounts where id|outbox where id} = #
    insert into orders (key, account) values (# + #, #) returning id
    insert into seats {values (#)|select count(*) + 1 from seats}
    with taken as (delete from outbox returning value) select count(*) from taken
    insert into outbox (value) values (#); update accounts set balance = balance + 1 where id = #
    call pay(#)`,
  ],
  upserts: [
    3,
    `insert into orders (key, account) values (# + 1, #) on conflict do nothing returning id
    insert into orders (key, account) values (# + 1, 3) on conflict (key) do update set state = orders.state || '+' returning id, state
    insert into accounts values (# + 1, 5) on conflict (id) do update set balance = accounts.balance + 5 returning balance
    insert into orders (key, account) select 4, 3 where not exists (select from orders where key = 4)
    merge into accounts using (select # + 2 as id) new on accounts.id = new.id when matched then update set balance = 7 when not matched then insert values (new.id, 7)`,
  ],
  locks: [
    4,
    `select balance from accounts where id = # for {update|no key update|share|key share} {||nowait|skip locked}
    select id from orders where state = 'new' order by id limit 1 for update {|skip locked}
    lock table {accounts|orders} in {share|share row exclusive|exclusive|access exclusive} mode
    select pg_{|try_}advisory_{xact_|}lock{||_shared}(#)
    select pg_advisory_unlock{(#)|_all()}`,
  ],
  sequences: [
    2,
    `select nextval('ids'){|, currval('ids')}
    select setval('ids', #0)
    insert into outbox (value) values (#) returning id`,
  ],
  times: [
    2,
    `select {now|statement_timestamp|clock_timestamp}()
    update accounts set changed = {now|clock_timestamp}() where id = # returning changed
    select id from accounts where changed < now() order by id`,
  ],
  notifications: [
    3,
    `{listen|listen|listen|unlisten} {news|outbox}
    notify news, '#'
    select pg_notify('news', '#')`,
  ],
  definitions: [
    2,
    `truncate {outbox|seats|orders|outbox restart identity|accounts cascade}
    create {|temp }table if not exists seen (n int primary key)
    {drop table if exists seen|insert into seen values (#)}
    alter table orders {add column if not exists note int default #|drop column if exists note|alter key type bigint}
    create {|unique }index {|concurrently }if not exists by_value on outbox (value)
    drop index if exists by_value
    alter sequence ids restart`,
  ],
  settings: [1, `set {|local }work_mem = '#MB'\nshow work_mem\n{reset work_mem|discard temp}`],
}

function textOf(template: string): fc.Arbitrary<string> {
  const parts = template.split(/(#|\{.*?\})/).map(part => {
    if (part === '#') return fc.constantFrom('1', '2', '3')
    return part.startsWith('{') ? fc.constantFrom(...part.slice(1, -1).split('|')) : fc.constant(part)
  })
  return fc.tuple(...parts).chain(chosen => {
    const text = chosen.join('').trim()
    return text.includes('#') ? textOf(text) : fc.constant(text)
  })
}

const statement = fc.oneof(
  ...Object.values(STATEMENTS).map(([weight, templates]) => ({
    weight,
    arbitrary: fc.oneof(...templates.split('\n').map(textOf)),
  })),
)

const step = fc.record({
  session: fc.nat(2),
  // `crowd` lets other connections take the processes of idle sessions.
  sql: fc.oneof({ weight: 40, arbitrary: statement }, { weight: 1, arbitrary: fc.constantFrom('reconnect', 'crowd') }),
  protocol: fc.constantFrom('simple', 'extended', 'prepared'),
})

const generated = fc.noBias(
  fc.record({
    /** Earlier connections with a transaction, which decide in what kind of process the sessions run. */
    others: fc.constantFrom(0, 0, 2, 6),
    isolation: fc.constantFrom('read committed', 'read committed', 'repeatable read', 'serializable'),
    /** The first statement of each session. */
    first: fc.array(textOf('{begin|begin|listen news; listen outbox}'), {
      minLength: 3,
      maxLength: 3,
    }),
    steps: fc.array(step, { minLength: 15, maxLength: 35, size: 'max' }),
  }),
)

export type Schedule = typeof generated extends fc.Arbitrary<infer Value> ? Value : never

/** Under serializable, the row that DO NOTHING meets counts as read in PostgreSQL 19, but not in 15. */
export const schedules = generated.map((schedule): Schedule => {
  if (!JSON.stringify(schedule).includes('serializable')) return schedule
  const withUpdate = (sql: string): string => sql.replace('do nothing', "(key) do update set state = 'seen'")
  return { ...schedule, steps: schedule.steps.map(one => ({ ...one, sql: withUpdate(one.sql) })) }
})
