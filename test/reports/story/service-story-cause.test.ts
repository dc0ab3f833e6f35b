/** Tests that the story of an unmodified service shows the event that has lost or repeated a record. */
import { describe, expect, it } from 'vitest'
import { ServiceTrace } from './service-trace.ts'
import { ORDER, textsOf } from './service-stories.ts'

describe('the cause in the story of a service', () => {
  const LOST = 'Record 1000017 of topic orders was never handled.'
  const read = (): ServiceTrace =>
    new ServiceTrace().write(900_000, 'client-1', 'orders', 4, ORDER).read(1_000_000, 'client-3', 4)
  const insert = (table: string): string => `INSERT INTO ${table} VALUES (1000017)`
  const crash = { kind: 'process-stopped', how: 'crash', reason: 'killed' } as const
  const containing = (story: readonly string[], part: string): string[] => story.filter(text => text.includes(part))

  it('is the repeated statement on the table that has the record twice', () => {
    const run = read()
    for (const time of [1_100_000, 2_100_000])
      ['audit', 'public."Events"', 'alerts'].forEach((table, nth) =>
        run.query(time + nth * 10_000, 'client-3', insert(table), 'INSERT 0 1'),
      )
    const writes = containing(
      textsOf(run, 'Record 1000017 was handled twice.', { id: 1_000_017, place: 'table Events' }),
      'INSERT',
    )
    expect(writes.map(text => text.includes('Events'))).toEqual([true, true])
  })

  it('is the crash between a deduplication row and the missing write', () => {
    const run = read().query(1_100_000, 'client-3', insert('seen'), 'INSERT 0 1').observe(1_200_000, 'client-3', crash)
    const story = textsOf(run, 'Record 1000017 was handled only in part.', { id: 1_000_017, missed: ['table bills'] })
    expect(containing(story, 'INTO seen')).toHaveLength(1)
    expect(containing(containing(story, 'killed'), 'table bills')).toHaveLength(1)
  })

  it("is a failed statement without an id, rather than another record's statement or a much later crash", () => {
    const failed = {
      kind: 'service-query-ended',
      id: 1,
      result: '',
      error: '57P01',
      isOpen: false,
      source: null,
    } as const
    const run = read()
      .query(1_050_000, 'client-3', 'INSERT INTO bills VALUES (1000016)', null)
      .query(1_100_000, 'client-3', 'SELECT * FROM prices', null)
      .observe(1_101_000, 'client-3', failed)
      .commit(1_200_000, 'client-3', 5, null)
      .observe(8_000_000, 'client-3', crash)
    const story = textsOf(run, LOST)
    expect(containing(containing(story, 'FROM prices'), '57P01')).toHaveLength(1)
    expect([...containing(story, '1000016'), ...containing(story, 'killed')]).toEqual([])
  })

  it('is the logged error if the database could not be reached', () => {
    const run = read()
      .observe(1_100_000, 'client-3', { kind: 'service-wrote', line: 'Error: connect ECONNREFUSED postgres:5432' })
      .commit(1_200_000, 'client-3', 5, null)
    expect(containing(textsOf(run, LOST), 'ECONNREFUSED')).toHaveLength(1)
  })

  it('is the shutdown when the service had committed the offset and deferred its work', () => {
    const stopped = (): ServiceTrace =>
      read()
        .commit(1_100_000, 'client-3', 5, null)
        .observe(9_000_000, 'client-3', { kind: 'process-stopped', how: 'shutdown', reason: 'shutdown' })
    expect(containing(containing(textsOf(stopped(), LOST), 'end of the trial'), '8 s')).toHaveLength(1)
    const restarted = stopped().observe(9_500_000, 'client-3', { kind: 'process-started', wiped: false })
    expect(containing(containing(textsOf(restarted, LOST), 'shuts down'), '8 s')).toHaveLength(1)
  })
})
