/** Tests how the messages of real processes are named, and how those without an id are attributed to input records. */
import { serialize } from 'pg-protocol'
import { expect, it } from 'vitest'
import { Attribution } from '../../../src/trial/process/traffic/attribution.ts'
import { processBaselineOf } from '../../../src/trial/process/traffic/process-baseline.ts'
import { guessedFeeds, learnedFeeds } from '../../../src/trial/process/learned-feeds.ts'
import { StatementMessages } from '../../../src/service/hosting/injection/statement-messages.ts'
import type { Wire } from '../../../src/service/hosting/process/contract.ts'
import type { ServiceMessage } from '../../../src/service/hosting/injection/service-message.ts'
import { RecordTracker } from '../../../src/trial/process/traffic/record-tracker.ts'
import { noRequestedTopics } from '../../../src/service/hosting/traffic/requested-topics.ts'
import { withMaskedNames } from '../../../src/stored/migrations/point-names.ts'
import { Masks } from '../../../src/service/hosting/secrets/masks.ts'
import { newServiceState } from '../../service/records.ts'

type Write = (name: string, more?: Partial<ServiceMessage>) => ServiceMessage | undefined

/** Runs a baseline: two batches of three records, and then an idle time. Faults are aimed at record 4. */
async function runBaseline(handle: (write: Write, id: number) => unknown, whileIdle?: (write: Write) => unknown) {
  const tracker = new RecordTracker(() => 0)
  const attribution = new Attribution(tracker, () => 0)
  const write: Write = (name, more) =>
    attribution.attribute('before', { name, kind: 'write', protocol: 'postgres', ids: [], ...more }, 'a')
  const fetch = (ids: readonly number[], host = 'a'): void => {
    for (const id of ids) tracker.add(id, 'orders')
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
  const points = processBaselineOf(tracker, [4], 0, false, rules).points.slice(1)
  attribution.beginBatch()
  return { names: points.map(({ name }) => name), points, rules, write, fetch }
}

it('the baseline numbers the writes of a record without an id separately from those with an id', async () => {
  const { names } = await runBaseline((write, id) => [
    write('UPDATE t'),
    write('UPDATE t'),
    write('UPDATE t', { ids: [id] }),
  ])
  expect(names).toEqual(['before UPDATE t (no id)', 'before UPDATE t (no id) #2', 'before UPDATE t'])
})

it('a write without an id belongs to the records that its own process has fetched', async () => {
  const { write, fetch } = await runBaseline(send => send('UPDATE t'))
  expect(write('UPDATE t')).toBeUndefined()
  fetch([7])
  fetch([8], 'b')
  expect(write('UPDATE t')?.ids).toEqual([7])
})

it('periodic and one-time writes are no injection points, even in a table that records use', async () => {
  const job = (write: Write) => [write('UPDATE t', { shape: 'expire' }), write('UPDATE leases')]
  const { names } = await runBaseline(
    (write, id) => [job(write), write('UPDATE t'), id === 1 && write('INSERT t')],
    job,
  )
  expect(names).toEqual(['before UPDATE t (no id)'])
})

it('a write that only some records of the baseline cause is an injection point', async () => {
  const { points } = await runBaseline((write, id) => write(`INSERT t${id % 2}`, { ids: [id] }))
  expect(points).toMatchObject([0, 1].map(table => ({ name: `before INSERT t${table}`, isBranch: true })))
})

it('calls with a varying path share one injection point, which an old token with one such path finds', async () => {
  const call = (write: Write, id: number) => write(`POST /charges/x${id}`, { ids: [id], protocol: 'http' })
  const { names, rules, write, fetch } = await runBaseline(call)
  fetch([7])
  expect([...names, call(write, 7)?.name]).toEqual(['before POST /charges/*', 'POST /charges/*'])
  const stored = [[{ fault: 'cut', point: 'before POST /charges/y' } as const]]
  const [experiment] = withMaskedNames(stored, names, { masks: new Masks([]), settings: [] }, rules.endpoints)
  expect(experiment![0]!.point).toBe(names[0])
})

it.each([
  ['/* insert Bill */ insert into shop."Bills" values (1000001)', 'write postgres INSERT shop.Bills'],
  ['WITH new AS (SELECT 1000001) INSERT INTO bills TABLE new', 'write postgres WITH bills'],
  ['SELECT replace(a, 1000001) FROM bills FOR NO KEY UPDATE', 'read postgres SELECT bills'],
  ['UPDATE totals SET cents = cents + 12', 'write postgres UPDATE totals'],
  ['SELECT 1', ''],
])('the statement %s gets the kind and the name that released tokens expect', (sql, expected) => {
  const wire = { protocol: 'postgres', host: 'a', peer: 'postgres' } as Wire
  const reader = new StatementMessages(
    wire,
    newServiceState(),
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

it('each topic that is read and is no sink is fed, but `init` proposes none that is named like one for failures', () => {
  const reading = (...names: string[]) => ({ ...noRequestedTopics(), reads: new Set(names) })
  const sinks = { 'topic later': { role: 'dead-letter' } } as const
  expect(learnedFeeds(reading('orders', 'parking', 'later'), { sinks })).toEqual(['orders', 'parking'])
  expect(guessedFeeds(reading('orders', 'orders-dlt', 'orders-retry-0'))).toEqual(['orders'])
  expect(guessedFeeds(reading('parking'))).toEqual(['parking'])
})
