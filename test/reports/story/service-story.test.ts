/** Tests that the story of an unmodified service shows what it did with a record, with the lines of its code. */
import { describe, expect, it } from 'vitest'
import { whatBroke } from '../../../reports/story/what-broke.ts'
import { SMALL } from '../../plan/fixture.ts'
import { ServiceTrace } from './service-trace.ts'
import { BILL, NEVER, ORDER, outlineOf, runOf, textsOf, TWICE } from './service-stories.ts'

describe('the story of a service', () => {
  it('shows that a process committed an offset after the record and died without writing it', () => {
    const run = new ServiceTrace()
      .write(900_000, 'client-1', 'orders', 4, ORDER)
      .read(1_000_000, 'client-3', 2, 5)
      .commit(1_100_000, 'client-3', 5, 'billing.js:20')
      .observe(1_200_000, 'client-3', { kind: 'process-stopped', how: 'crash', reason: 'killed' })
    expect(outlineOf(run, NEVER)).toEqual([
      'client-3 polled',
      'client-3 committed',
      'client-3 process-ended',
      'run not-written',
    ])
    const patterns = [/1000017.*offset 4 of orders-0/, /offset 5 of orders-0.*billing\.js:20/, /killed/, /1000017/]
    expect(textsOf(run, NEVER)).toEqual(patterns.map(fact => expect.stringMatching(fact)))
  })

  it('does not credit a killed process with the commit of its successor', () => {
    const offsets = [{ topic: 'orders', partition: 0, offset: 5 }]
    const lost = { kind: 'service-commits', groupId: 'billing', offsets, transactionalId: null, source: null } as const
    const run = new ServiceTrace()
      .write(900_000, 'client-1', 'orders', 4, ORDER)
      .read(1_000_000, 'client-3', 4)
      .observe(1_100_000, 'client-3', lost)
      .observe(1_200_000, 'client-3', { kind: 'process-stopped', how: 'crash', reason: 'killed' })
      .read(2_000_000, 'client-3', 4)
      .commit(2_100_000, 'client-3', 5, 'billing.js:20')
    const { story } = runOf(run, 'Record 1000017 of topic orders was never handled.', SMALL.workload, { id: 1_000_017 })
    expect(story.filter(({ code }) => code === 'committed').map(({ time }) => time)).toEqual([2_100_000])
  })

  it('shows a commit and its confirmation as one step', () => {
    const offsets = [{ topic: 'orders', partition: 0, offset: 5 }]
    const run = new ServiceTrace()
      .write(900_000, 'client-1', 'orders', 4, ORDER)
      .read(1_000_000, 'client-3', 4)
      .commit(1_100_000, 'client-3', 5, 'billing.js:20')
      .observe(1_102_000, 'client-3', {
        kind: 'client-committed',
        groupId: 'billing',
        memberId: 'm',
        generationId: 1,
        offsets,
      })
      .observe(1_200_000, 'client-3', { kind: 'process-stopped', how: 'crash', reason: 'killed' })
    const { story } = runOf(run, 'Record 1000017 of topic orders was never handled by billing.')
    expect(story.map(({ text }) => text).filter(text => text.includes('commits'))).toEqual([
      'client-3 (billing) commits offset 5 of orders-0: record 1000017 counts as done.',
    ])
  })

  it('shows a rejected commit with its error, and the successful retry at its own time', () => {
    const offsets = [{ topic: 'orders', partition: 0, offset: 5 }]
    const commitRequest = {
      kind: 'service-commits',
      groupId: 'billing',
      offsets,
      transactionalId: null,
      source: null,
    } as const
    const request = 'commit offsets for group billing'
    const run = new ServiceTrace()
      .write(900_000, 'client-1', 'orders', 4, ORDER)
      .read(1_000_000, 'client-3', 4)
      .observe(1_100_000, 'client-3', commitRequest)
      .observe(1_200_000, 'client-3', commitRequest)
      .observe(1_201_000, 'client-3', { kind: 'service-refused', request, error: 'NOT_COORDINATOR', source: null })
      .commit(2_000_000, 'client-3', 5, null)
      .observe(2_002_000, 'client-3', {
        kind: 'client-committed',
        groupId: 'billing',
        memberId: 'm',
        generationId: 1,
        offsets,
      })
    const { story } = runOf(run, 'Record 1000017 of topic orders was never handled.')
    expect(story.filter(({ text }) => /commits? offset 5/.test(text))).toMatchObject([
      { time: 1_200_000, text: expect.stringContaining('NOT_COORDINATOR') },
      { time: 2_000_000, text: expect.stringContaining('counts as done') },
    ])
  })

  it('does not blame the shutdown at the end of the trial', () => {
    const run = new ServiceTrace()
      .write(900_000, 'client-1', 'orders', 4, ORDER)
      .read(1_000_000, 'client-3', 4)
      .commit(1_100_000, 'client-3', 5, 'billing.js:20')
      .observe(9_000_000, 'client-3', { kind: 'process-stopped', how: 'shutdown', reason: 'shutdown' })
    expect(textsOf(run, 'Record 1000017 of topic orders was never handled.').join()).not.toContain('shuts down before')
  })

  it('is built even if the service has the name of a built-in checker', () => {
    const run = new ServiceTrace().write(900_000, 'client-1', 'orders', 4, ORDER).read(1_000_000, 'client-3', 4)
    const { story } = runOf(run, 'Record 1000017 of topic orders was never handled.', 'exactly-once')
    expect(story.map(({ code }) => code)).toEqual(['polled', 'not-written'])
  })

  it('leads whatBroke to the commit and the crash when a record was never handled', () => {
    const run = new ServiceTrace()
      .write(900_000, 'client-1', 'orders', 4, ORDER)
      .read(1_000_000, 'client-3', 4)
      .commit(1_100_000, 'client-3', 5, 'billing.js:20')
      .observe(1_200_000, 'client-3', { kind: 'process-stopped', how: 'crash', reason: 'killed' })
      .read(1_500_000, 'client-4', 5)
    const { finding, ...withStory } = runOf(run, 'Record 1000017 was never handled.')
    expect(whatBroke(finding, withStory).map(index => withStory.timeline.events[index]!.text)).toEqual([
      'asks to commit offset 5 of orders-0 for group billing',
      'crashes: its process is killed',
    ])
  })

  it('shows both processes that wrote a duplicate, and why the record was redelivered', () => {
    const run = new ServiceTrace()
      .write(900_000, 'client-1', 'orders', 4, ORDER)
      .read(1_000_000, 'client-3', 4)
      .bill(1_100_000, 'client-3', 0, BILL)
      .observe(1_200_000, 'client-3', { kind: 'process-stopped', how: 'machine-crash', reason: 'killed' })
      .read(1_500_000, 'client-4', 4)
      .bill(1_600_000, 'client-4', 7, BILL)
      .commit(1_700_000, 'client-4', 5, null)
    expect(outlineOf(run, TWICE)).toEqual([
      'client-3 polled',
      'client-3 written',
      'client-3 process-ended',
      'client-4 polled',
      'client-4 written',
      'client-4 committed',
    ])
    const patterns = [
      /1000017, at offset 4/,
      /bills-0.*offset 0.*billing\.js:12/,
      /loses power/,
      /again, at offset 4/,
      /bills-0.*offset 7.*billing\.js:12/,
      /offset 5 of orders-0 automatically/,
    ]
    expect(textsOf(run, TWICE)).toEqual(patterns.map(fact => expect.stringMatching(fact)))
  })

  it('shows the lines that the service logged about the record, and a send that no broker stored', () => {
    const run = new ServiceTrace()
      .write(900_000, 'client-1', 'orders', 4, ORDER)
      .read(1_000_000, 'client-3', 4)
      .observe(1_100_000, 'client-3', { kind: 'service-wrote', line: 'got 1000017', source: 'billing.js:9' })
      .observe(1_100_000, 'client-3', { kind: 'service-wrote', line: 'got 10000171', source: 'billing.js:9' })
      .bill(1_200_000, 'client-3', null, BILL)
    const story = textsOf(run, `Order ${ORDER} has no bill.`)
    expect(story).toContain('client-3 (billing) logs: got 1000017. billing.js:9')
    expect(story.join('\n')).toMatch(/1000017.*bills-0.*no broker stores it\. billing\.js:12/)
    expect(story.join('\n')).not.toContain('10000171')
  })

  it('shows both processes that updated the row of a record, with their results', () => {
    const claim = "update jobs set state = 'taken' where id = (select min(id) from jobs) returning id"
    const run = new ServiceTrace()
      .write(900_000, 'client-1', 'orders', 4, ORDER)
      .read(1_000_000, 'client-3', 4)
      .query(1_100_000, 'client-3', claim, 'UPDATE 1 {"id":1000017}')
      .query(1_200_000, 'client-4', claim, 'UPDATE 1 {"id":1000017}')
      .query(1_300_000, 'client-4', 'select state from jobs where id = 1000018', 'SELECT 0')
    expect(outlineOf(run, TWICE)).toEqual(['client-3 polled', 'client-3 written', 'client-4 written'])
    expect(textsOf(run, TWICE).filter(text => text.includes(claim) && text.includes('{"id":1000017}'))).toHaveLength(2)
  })

  it('says so when the transaction that wrote the row was never committed', () => {
    const insert = 'insert into bills values (1000017)'
    const run = new ServiceTrace()
      .write(900_000, 'client-1', 'orders', 4, ORDER)
      .read(1_000_000, 'client-3', 4)
      .query(1_100_000, 'client-3', 'begin', 'BEGIN', true)
      .query(1_200_000, 'client-3', insert, 'INSERT 0 1', true)
    expect(textsOf(run, NEVER).join()).toContain('never commits it')
  })

  it.each([
    ['savepoint a; INSERT; rollback to a; release a', true],
    ['savepoint a; INSERT; savepoint a; release a; ROLLBACK TO SAVEPOINT a', true],
    ['savepoint a; INSERT; savepoint a; rollback to a; release a', false],
    ['savepoint a; INSERT; release a; savepoint a; rollback to a', false],
  ])('says whether a rollback to a savepoint undid the row: %s', (statements, isUndone) => {
    const run = new ServiceTrace().write(900_000, 'client-1', 'orders', 4, ORDER).read(1_000_000, 'client-3', 4)
    for (const [nth, sql] of statements.replace('INSERT', 'insert into bills values (1000017)').split('; ').entries())
      run.query(1_100_000 + 10_000 * nth, 'client-3', sql, 'done', true)
    const story = textsOf(run.query(1_200_000, 'client-3', 'commit', 'COMMIT'), 'Record 1000017 was never handled.')
    expect(story.join().includes('rolls it back to a savepoint')).toBe(isUndone)
  })

  it.each([
    ['data/a.db-wal', 5, true],
    ['data/a.db-wal', 4, false],
    ['data/app.log', 5, false],
  ])(
    'says whether a power failure lost a commit of SQLite when %s loses %d writes',
    (path, operationsDropped, isLost) => {
      const run = new ServiceTrace()
        .write(900_000, 'client-1', 'orders', 4, ORDER)
        .read(1_000_000, 'client-3', 4)
        .committed(1_100_000, 'client-3', 'insert into bills values (1000017)', 2)
        .observe(1_200_000, 'client-3', { kind: 'process-stopped', how: 'crash', reason: 'killed' })
        .committed(1_300_000, 'client-3', 'insert into bills values (1000018)', 4)
        .observe(1_400_000, 'client-3', { kind: 'process-stopped', how: 'machine-crash', reason: 'power cut' })
        .observe(1_400_000, 'client-3', { kind: 'machine-crash-loss', path, bytesDropped: 9, operationsDropped })
      const step =
        'client-3 (billing) loses power, and with it what it wrote for record 1000017: SQLite had committed it to ' +
        'a.db-wal without a sync. With `PRAGMA synchronous = FULL` it syncs every commit.'
      expect(textsOf(run, 'Record 1000017 was never handled.').includes(step)).toBe(isLost)
    },
  )

  it('does not give a killed process the responses of its successor', () => {
    const insert = 'insert into bills values (1000017)'
    const run = new ServiceTrace()
      .write(900_000, 'client-1', 'orders', 4, ORDER)
      .read(1_000_000, 'client-3', 4)
      .query(1_100_000, 'client-3', insert, null)
      .observe(1_200_000, 'client-3', { kind: 'process-stopped', how: 'crash', reason: 'killed' })
      .query(1_300_000, 'client-3', 'select 1', 'SELECT 1')
    expect(textsOf(run, NEVER).find(text => text.includes(insert))).toContain('gets no response')
  })

  it('shows the truncation when a broker loses an output that it had stored', () => {
    const lost = {
      kind: 'log-truncate',
      topic: 'bills',
      topicId: 'bills',
      partition: 0,
      endOffset: 7,
      previousEnd: 8,
      highWatermark: 7,
      reason: 'diverging-epoch',
    } as const
    const sent = new ServiceTrace()
      .write(900_000, 'client-1', 'orders', 4, ORDER)
      .read(1_000_000, 'client-3', 4)
      .bill(1_100_000, 'client-3', 7, BILL)
    expect(outlineOf(sent.observe(1_300_000, 'broker-1', lost), NEVER)).toEqual([
      'client-3 polled',
      'client-3 written',
      'broker-1 record-lost',
      'run not-written',
    ])
    const confirmed = new ServiceTrace()
      .write(900_000, 'client-1', 'orders', 4, ORDER)
      .read(1_000_000, 'client-3', 4)
      .bill(1_100_000, 'client-3', 7, BILL)
      .confirm(1_200_000, 'client-3', 7)
      .observe(1_300_000, 'broker-1', lost)
    expect([sent, confirmed].map(run => textsOf(run, NEVER).join().includes('no response'))).toEqual([true, false])
  })

  it.each([
    ['commit', 'at offset 7, but', 'commits offset 5 of orders-0: record 1000017 counts as done'],
    [
      'abort',
      'at offset 7, in a transaction that is aborted, but',
      'asks to commit offset 5 of orders-0 in a transaction, but it is aborted',
    ],
    [
      null,
      'at offset 7, in a transaction that is never committed, but',
      'asks to commit offset 5 of orders-0 in a transaction, and never learns how it ends',
    ],
  ] as const)('says how the Kafka transaction with the output and the offset ended: %s', (phase, write, commit) => {
    const transaction = { transactionalId: 'billing-1', producerId: 9, producerEpoch: 0 }
    const run = new ServiceTrace()
      .write(900_000, 'client-1', 'orders', 4, ORDER)
      .read(1_000_000, 'client-3', 4)
      .observe(1_050_000, 'broker-1', {
        kind: 'transaction-state',
        ...transaction,
        coordinatorEpoch: 0,
        offset: 0,
        isReplicated: true,
        state: 'Ongoing',
        nextProducerId: -1,
        clientVersion: 2,
        partitions: ['bills-0'],
      })
      .bill(1_100_000, 'client-3', 7, BILL, 9)
      .commit(1_200_000, 'client-3', 5, 'billing.js:20', 'billing-1')
    if (phase !== null)
      run
        .mark(1_250_000, 8, 9, phase === 'commit')
        .observe(1_300_000, 'client-3', { kind: 'client-transaction', ...transaction, phase })
    const story = textsOf(run, 'Record 1000017 was never handled.')
    expect(story.join()).toContain(write)
    expect(story).toContain(`client-3 (billing) ${commit}. billing.js:20`)
  })

  it('names the error of a rejected commit', () => {
    const request = 'commit offsets for group billing'
    const run = new ServiceTrace()
      .write(900_000, 'client-1', 'orders', 4, ORDER)
      .read(1_000_000, 'client-3', 4)
      .commit(1_100_000, 'client-3', 5, 'billing.js:20')
      .observe(1_200_000, 'client-3', { kind: 'service-refused', request, error: 'ILLEGAL_GENERATION', source: null })
    expect(textsOf(run, 'Record 1000017 was never handled.')).toContain(
      'client-3 (billing) asks to commit offset 5 of orders-0, but gets the error ILLEGAL_GENERATION. billing.js:20',
    )
  })

  it('does not say "again" of a different write, or of a record that was read once', () => {
    const url = 'https://example.com/mails/1000017'
    const run = new ServiceTrace()
      .write(900_000, 'client-1', 'orders', 4, ORDER)
      .read(1_000_000, 'client-3', 4)
      .bill(1_100_000, 'client-3', 7, BILL)
      .observe(1_200_000, 'client-3', {
        kind: 'service-called',
        method: 'POST',
        url,
        body: '',
        source: 'billing.js:16',
      })
      .observe(1_300_000, 'client-3', { kind: 'process-stopped', how: 'crash', reason: 'killed' })
    expect(outlineOf(run, TWICE)).toEqual(['client-3 polled', 'client-3 written', 'client-3 written'])
    expect(textsOf(run, TWICE).join()).not.toContain('again')
  })

  it('claims no missing write for a record that the check found twice', () => {
    const run = new ServiceTrace().write(900_000, 'client-1', 'orders', 4, ORDER).read(1_000_000, 'client-3', 4)
    const title = 'Record 1000017 was handled twice.'
    expect(outlineOf(run, title)).toEqual(['client-3 polled'])
  })

  it('says "reads" and does not mention poll() when the service missed a record', () => {
    const run = new ServiceTrace().write(900_000, 'client-1', 'orders', 4, ORDER).read(1_000_000, 'client-3', 5)
    expect(textsOf(run, 'Record 1000017 was never handled.')).toContain(
      'No client of the workload ever reads record 1000017.',
    )
  })
})
