/** Messages without an id belong to the records that their process is working on. */
import { serialize } from 'pg-protocol'
import { expect, it } from 'vitest'
import { Attribution } from '../../../../src/campaign/subjects/process/attribution.ts'
import { processBaselineOf } from '../../../../src/campaign/subjects/process/process-baseline.ts'
import { learnedFeeds } from '../../../../src/campaign/subjects/process/learned-feeds.ts'
import { StatementMessages } from '../../../../src/service/injection/statement-messages.ts'
import type { Wire } from '../../../../src/service/runtime/process/contract.ts'
import { withCurrentNames } from '../../../../src/campaign/subjects/process/token-point-names.ts'
import type { ServiceMessage } from '../../../../src/service/injection/service-message.ts'
import { RecordTracker } from '../../../../src/campaign/subjects/process/record-tracker.ts'
import { Masks } from '../../../../src/service/runtime/process/secrets/masks.ts'
import { noRequestedTopics } from '../../../../src/service/traffic/requested-topics.ts'

type Write = (name: string, more?: Partial<ServiceMessage>) => ServiceMessage | undefined

/** Two batches of three records, and then an idle time. The target is record 4. */
async function baseline(handle: (write: Write, id: number) => unknown, whileIdle?: (write: Write) => unknown) {
  const ways = new RecordTracker(() => 0)
  const attribution = new Attribution(ways, () => 0)
  const write: Write = (name, more) =>
    attribution.attribute('before', { name, kind: 'write', protocol: 'postgres', ids: [], ...more }, 'a')
  const fetch = (ids: readonly number[], host = 'a'): void => {
    for (const id of ids) ways.add(id, 'orders')
    attribution.attribute('after', { name: 'Fetch orders', kind: 'fetch', protocol: 'kafka', ids }, host)
  }
  for (const first of [1, 4]) {
    const ids = [first, first + 1, first + 2]
    attribution.beginBatch()
    fetch(ids)
    for (const id of ids) handle(write, id)
    if (first === 1) attribution.learnEndpoints()
  }
  await attribution.observeIdle(async () => whileIdle?.(write))
  const rules = attribution.endBaseline()
  const points = processBaselineOf(ways, [4], 0, false, rules).points.slice(1)
  attribution.beginBatch()
  return { names: points.map(({ name }) => name), points, rules, write, fetch }
}

it('counts writes without an id for each record, and apart from the writes with one', async () => {
  const { names } = await baseline((write, id) => [
    write('UPDATE t'),
    write('UPDATE t'),
    write('UPDATE t', { ids: [id] }),
  ])
  expect(names).toEqual(['before UPDATE t (no id)', 'before UPDATE t (no id) #2', 'before UPDATE t'])
})

it('attributes a write to the records of its own process', async () => {
  const { write, fetch } = await baseline(send => send('UPDATE t'))
  expect(write('UPDATE t')).toBeUndefined()
  fetch([7])
  fetch([8], 'b')
  expect(write('UPDATE t')?.ids).toEqual([7])
})

it('leaves out periodic work, also in the same table, and work that is done only once', async () => {
  const job = (write: Write) => [write('UPDATE t', { shape: 'expire' }), write('UPDATE leases')]
  const { names } = await baseline((write, id) => [job(write), write('UPDATE t'), id === 1 && write('INSERT t')], job)
  expect(names).toEqual(['before UPDATE t (no id)'])
})

it('has points for the kinds of record that the target is not', async () => {
  const { points } = await baseline((write, id) => write(`INSERT t${id % 2}`, { ids: [id] }))
  expect(points).toMatchObject([0, 1].map(table => ({ name: `before INSERT t${table}`, isBranch: true })))
})

it('reaches a call with a random path again, also from a token that has one such path', async () => {
  const call = (write: Write, id: number) => write(`POST /charges/x${id}`, { ids: [id], protocol: 'http' })
  const { names, rules, write, fetch } = await baseline(call)
  fetch([7])
  expect([...names, call(write, 7)?.name]).toEqual(['before POST /charges/*', 'POST /charges/*'])
  const stored = [[{ fault: 'cut', point: 'before POST /charges/y' } as const]]
  const [round] = withCurrentNames(stored, names, { masks: new Masks([]), settings: [] }, rules.endpoints)
  expect(round![0]!.point).toBe(names[0])
})

it.each([
  ['/* insert Bill */ insert into shop."Bills" values (1000001)', 'write postgres INSERT shop.Bills'],
  ['WITH new AS (SELECT 1000001) INSERT INTO bills TABLE new', 'write postgres WITH bills'],
  ['SELECT replace(a, 1000001) FROM bills FOR NO KEY UPDATE', 'read postgres SELECT bills'],
  ['UPDATE totals SET cents = cents + 12', 'write postgres UPDATE totals'],
  ['SELECT 1', ''],
])('classifies %s, and names it as released tokens do', (sql, expected) => {
  const wire = { protocol: 'postgres', host: 'a', peer: 'postgres' } as Wire
  const reader = new StatementMessages(
    wire,
    new Map(),
    id => id === 1_000_001,
    () => {},
  )
  reader.request(serialize.startup({ user: 'postgres' }))
  expect(
    reader
      .request(serialize.query(sql))
      .map(({ kind, name }) => `${kind} ${name}`)
      .join(),
  ).toBe(expected)
})

it('chooses feeds by their names only without `sinks`, and only if others remain', () => {
  const reading = (...names: string[]) => ({ ...noRequestedTopics(), reads: new Set(names) })
  const sinks = { 'topic later': { role: 'dead-letter' } } as const
  expect(learnedFeeds(reading('orders', 'parking', 'later'), { sinks, roles: 'declared' })).toEqual([
    'orders',
    'parking',
  ])
  expect(learnedFeeds(reading('orders', 'orders-dlt', 'orders-retry-0'), { sinks: {}, roles: 'guessed' })).toEqual([
    'orders',
  ])
  expect(learnedFeeds(reading('parking'), { sinks: {}, roles: 'guessed' })).toEqual(['parking'])
})
