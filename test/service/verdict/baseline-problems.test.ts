/** Tests which problems of the baseline, a run without faults, show that a service does not work at all. */
import { describe, expect, it } from 'vitest'
import { OperationLog } from '../../../src/service/hosting/operation-log.ts'
import { type Handler, type Model, verdictOf } from './model-service.ts'
import { unreadIn } from '../../../src/service/record/offsets.ts'

const bills: Handler = ({ id }, world) => world.put('bills', { id, copy: id, ttl: 1_800_000 })

describe('the baseline', () => {
  const dead = { 'topic events': { role: 'dead-letter' } } as const
  const unchecked = { 'table cards': { role: 'bookkeeping' } } as const

  it.each<[string, Handler, Model['sinks'], string | undefined]>([
    ['a write that always fails', ({ id }, world) => world.refuse('table scans', id), {}, 'failing-write'],
    ['a failing write without an id', (_, world) => world.refuse('table scans', undefined), {}, 'failing-write'],
    [
      'a failing write for a single record',
      ({ id, n }, world) => n === 3 && world.refuse('table refunds', id),
      {},
      'failing-write',
    ],
    ['an update that fails after its insert', ({ id }, world) => world.refuse('table bills', id), {}, 'failing-write'],
    ['a retry', ({ id }, world) => (world.refuse('table scans', id), world.claim('scans', id)), {}, undefined],
    ['a unique violation', ({ id }, world) => world.refuse('table scans', id, true), {}, undefined],
    ['an update that finds no row', ({ id }, world) => world.updateNothing('cards', id), {}, 'unchanged-table'],
    [
      'an update of no row in a table that gets inserts',
      ({ id }, world) => world.updateNothing('bills', id),
      {},
      undefined,
    ],
    [
      'an update of no row for only some records',
      ({ id, n }, world) => n === 1 && world.updateNothing('cards', id),
      {},
      undefined,
    ],
    [
      'an update of no row by a key that is no id',
      (_, world) => world.updateNothing('cards', undefined),
      {},
      'unchanged-table',
    ],
    [
      'an update of no row in a bookkeeping table',
      ({ id }, world) => world.updateNothing('cards', id),
      unchecked,
      undefined,
    ],
    ['an empty dead-letter topic', () => {}, dead, undefined],
    ['only dead letters', ({ id }, world) => world.send('events', id), dead, 'dead-lettered'],
  ])('has the expected problem, or none, if it contains %s', async (_, more, sinks, code) => {
    const { outcome, baseline } = await verdictOf(
      { sinks: sinks!, handle: (one, world) => (bills(one, world), more(one, world)) },
      [0, 1],
    )
    expect([outcome, baseline.problem?.code]).toEqual([code === undefined ? 'valid' : 'unknown', code])
  })

  it.each<[string, NonNullable<Model['start']>, string | undefined]>([
    ['a row that was inserted at the start', world => world.put('cards', { key: 'house' }), 'unchanged-table'],
    ['the same update before any input, as from a timer', world => world.updateNothing('cards', undefined), undefined],
  ])('has the expected problem, or none, for updates that find no row and %s', async (_, start, code) => {
    const handle: Handler = (one, world) => (bills(one, world), world.updateNothing('cards', undefined))
    expect((await verdictOf({ handle, start }, [0, 1])).baseline.problem?.code).toBe(code)
  })

  it('has no problem if updates find no row for a feed that is not checked', async () => {
    const handle: Handler = (one, world) => (one.n % 2 === 0 ? bills(one, world) : world.updateNothing('holds', one.id))
    const feeds = [{ name: 'orders' }, { name: 'cancellations', checked: false }]
    expect((await verdictOf({ handle, feeds }, [0, 1])).baseline.problem).toBeUndefined()
  })

  it.each<[string, Handler, boolean, string | undefined]>([
    ['an error for each record', (_, world) => world.logError('no skill'), true, 'rejected'],
    ['no error', () => {}, true, undefined],
    ['an error for some records', ({ n }, world) => n % 2 === 0 && world.logError('no skill'), true, undefined],
    ['errors and rows', (one, world) => (world.logError('no mail'), bills(one, world)), true, undefined],
    ['errors and no database', (_, world) => world.logError('no mail'), false, undefined],
  ])('counts replies as rejections only if errors replace all rows: %s', async (_, more, hasDatabase, code) => {
    const handle: Handler = (one, world) => (more(one, world), world.send('replies', one.id))
    const { outcome, baseline } = await verdictOf({ handle, ...(hasDatabase && { mongodb: {} }) }, [0, 1])
    expect([outcome, baseline.problem?.code]).toEqual([code === undefined ? 'valid' : 'unknown', code])
  })

  it.each<[readonly string[], string | undefined]>([
    [['work-0'], 'unread-partition'],
    [['work-0', 'work-1'], undefined],
    [['work-later-0'], undefined],
  ])('with records in two partitions and fetches of %j has the problem %s', async (fetched, code) => {
    const log = new OperationLog()
    for (const partition of ['work-0', 'work-1']) {
      const stored = { partition, offset: 0, isTransactional: false }
      log.writes.push({ sink: 'topic work', ids: new Set(), hasChanged: true, time: 0, stored })
    }
    for (const partition of fetched) log.asksFor(partition)
    const run = { unreadPartitions: unreadIn('work', log, log.writes) }
    const { outcome, baseline } = await verdictOf({ handle: bills, baseline: run }, [0, 1])
    expect([outcome, baseline.problem?.code]).toEqual([code === undefined ? 'valid' : 'unknown', code])
  })

  it('notes that its input cannot show a race, unless two records write one row', async () => {
    const notes = async (accounts: number) =>
      (await verdictOf({ handle: ({ n }, world) => world.add('balances', n % accounts, 1) }, [0])).baseline.notes
    expect([await notes(100), await notes(3)]).toMatchObject([[{ kind: 'race' }], []])
  })
})
