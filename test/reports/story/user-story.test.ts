/** Tests that the story of a user's code has all that the code did, and that each of its sentences is true. */
import * as fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { buildStory } from '../../../reports/story/build-story.ts'
import { MAX_STORY_STEPS } from '../../../reports/story/shorten-story.ts'
import type { Element } from '../../../src/plan/shrink/elements.ts'
import type { Observation } from '../../../src/simulator/api/observation.ts'
import { SMALL } from '../../plan/fixture.ts'
import { BILL, NEVER, ORDER, runOf, textsOf, TWICE } from './service-stories.ts'
import { ServiceTrace } from './service-trace.ts'

const A = 'client-3'
const B = 'client-4'
const CRASH = { kind: 'process-stopped', how: 'crash', reason: 'killed' } as const
const INSERT = 'INSERT INTO bills VALUES (1000017)'
const read = (run = new ServiceTrace()): ServiceTrace =>
  run.write(900_000, 'client-1', 'orders', 4, ORDER).read(1_000_000, A, 4)
const linesOf = (run: ServiceTrace, title = NEVER): string[] =>
  runOf(run, title).story.map(({ text, isOnChain }) => `${isOnChain ? '>' : ' '} ${text.replaceAll(' (billing)', '')}`)

describe('the story of a service', () => {
  it('has the work for other records too, and marks the steps that concern the finding', () => {
    const run = read()
      .query(1_010_000, A, 'UPDATE stock SET n = 3 WHERE id = 1000016', 'UPDATE 0')
      .commit(1_100_000, A, 5, 'billing.js:20')
      .observe(1_200_000, A, CRASH)
    expect(linesOf(run)).toEqual([
      `> client-3 reads offset 4 of orders-0: \`${ORDER}\`.`,
      '  client-3 runs `UPDATE stock SET n = 3 WHERE id = 1000016`, which changes no row.',
      '> client-3 commits offset 5 of orders-0, but gets no response.',
      '> client-3 is killed.',
    ])
  })

  it('shows both processes that wrote a duplicate', () => {
    const run = read().bill(1_100_000, A, 0, BILL).confirm(1_110_000, A, 0).observe(1_200_000, A, CRASH)
    run.read(1_500_000, B, 4).bill(1_600_000, B, 7, BILL).confirm(1_610_000, B, 7)
    expect(linesOf(run, TWICE).slice(1)).toEqual([
      `> client-3 sends \`${BILL}\` to bills-0. broker-1 appends it at offset 0.`,
      '> client-3 is killed.',
      `> client-4 reads offset 4 of orders-0 again: \`${ORDER}\`.`,
      `> client-4 sends \`${BILL}\` to bills-0. broker-1 appends it at offset 7.`,
    ])
  })

  it('tells the append of a batch whose partition the leader has had verified', () => {
    const run = read()
    run.verifiesPartitions = true
    run.bill(1_100_000, A, 7, BILL, 5).confirm(1_110_000, A, 7)
    expect(linesOf(run).at(-1)).toContain('broker-1 appends it at offset 7')
  })

  it('leaves out starting up and empty polls, but not what a restarted process loads', () => {
    const start = (run: ServiceTrace, time: number, rows: string) =>
      run
        .query(time, A, 'CREATE TABLE IF NOT EXISTS bills ()', 'CREATE TABLE')
        .query(time + 5_000, A, 'SELECT * FROM totals', rows)
    const run = read(start(new ServiceTrace(), 100_000, 'SELECT 0')).observe(1_100_000, A, CRASH)
    start(run, 2_000_000, 'SELECT 1 {"n":1}')
    for (let nth = 0; nth < 5; nth++) run.query(3_000_000 + nth * 100_000, A, 'SELECT * FROM outbox', 'SELECT 0')
    expect(linesOf(run).filter(line => line.includes(' runs '))).toEqual([
      '  client-3 runs `SELECT * FROM totals` → `{"n":1}`.',
    ])
  })

  it('folds a loop into its first and its last round', () => {
    const run = read()
    for (let time = 1_100_000; time < 5_100_000; time += 100_000)
      run.query(time, A, INSERT, null).fail(time + 1_000, A, '53100 full')
    const failed = `> client-3 runs \`${INSERT}\`, but gets the error 53100 full`
    expect(linesOf(run).slice(1)).toEqual([`${failed}.`, `${failed} (40 times in all).`])
  })

  it('does not fold statements that differ only in a part that is left out', () => {
    const run = read()
    for (const nth of [1, 2, 3])
      run.query(
        1_100_000 + nth * 10_000,
        A,
        `SELECT ${'1 + '.repeat(50)}${nth}${' + 1'.repeat(50)}`,
        'SELECT 1 {"n":1}',
      )
    expect(linesOf(run).filter(line => line.includes(' runs '))).toHaveLength(3)
  })

  it('leaves out the columns of a long statement before its values', () => {
    const columns = Array.from({ length: 12 }, (_, nth) => `"long_column_${nth}"`).join(', ')
    const values = `VALUES (1000017, NULL, NULL, NULL, '${'a'.repeat(60)}')`
    const run = read().query(1_100_000, A, `INSERT INTO bills (${columns}) ${values}`, 'INSERT 0 1')
    expect(linesOf(run)[1]).toContain(`("long_column_0", …, "long_column_11") ${values}`)
  })

  it('marks what a transaction has read before a repeated write, and the statement that had written that', () => {
    const run = read()
    const statements = [
      ['UPDATE positions SET next = 3', 'UPDATE 1', false],
      ['SELECT name FROM customers', 'SELECT 1 {"name":"a"}', false],
      ['BEGIN', 'BEGIN', true],
      ['SELECT next FROM positions', 'SELECT 1 {"next":3}', true],
      [INSERT, 'INSERT 0 1', true],
      ['COMMIT', 'COMMIT', false],
    ] as const
    for (const [nth, [sql, result, isOpen]] of statements.entries())
      run.query(1_100_000 + nth * 10_000, nth < 2 ? B : A, sql, result, isOpen)
    const marks = linesOf(run, TWICE).flatMap(line => (/positions|customers/.test(line) ? line[0] : []))
    expect(marks).toEqual(['>', ' ', '>'])
  })

  it('folds the alike steps of other records across instances, before it leaves any step out', () => {
    const run = read()
    for (let nth = 0; nth < 60; nth++)
      run.query(
        1_100_000 + nth * 10_000,
        nth % 2 ? B : A,
        `INSERT INTO audit VALUES (${1_000_100 + nth})`,
        'INSERT 0 1',
      )
    expect(linesOf(run).slice(1)).toEqual([
      '  client-3 runs `INSERT INTO audit VALUES (1000100)`, which changes 1 row.',
      '  client-4 runs `INSERT INTO audit VALUES (1000159)`, which changes 1 row (the last of 60 such steps).',
    ])
  })

  it("leaves out no step of the finding's own record, however many they are", () => {
    const run = read()
    for (let nth = 0; nth < 40; nth++)
      run.query(1_100_000 + nth * 10_000, A, `INSERT INTO bill${'s'.repeat(nth)} VALUES (1000017)`, 'INSERT 0 1')
    expect(linesOf(run).filter(line => line.startsWith('> client-3 runs'))).toHaveLength(40)
  })

  it.each([
    ['has gone on', (run: ServiceTrace) => run.query(1_200_000, A, INSERT, 'INSERT 0 1'), true],
    ['has ended at once', (run: ServiceTrace) => run.observe(1_200_000, A, CRASH), false],
  ])('tells of a disconnect after which the process %s', (_, then, isTold) => {
    const run = then(read().observe(1_100_000, A, { kind: 'service-disconnects', groupId: 'billing', source: null }))
    expect(linesOf(run).includes('  client-3 disconnects its consumer of group billing.')).toBe(isTold)
  })

  describe('with librdkafka', () => {
    const store = (offset: number, by: 'poll' | 'call', source: string | null = null): Observation => ({
      kind: 'service-stores-offset',
      groupId: 'billing',
      topic: 'orders',
      partition: 0,
      offset,
      by,
      source,
    })
    const storesIn = (run: ServiceTrace): string[] => linesOf(run).filter(line => line.includes(' stores '))
    const polled = (): ServiceTrace =>
      [4, 5, 6].reduce((run, offset) => run.observe(1_000_000 + offset, A, store(offset, 'poll')), read())
    const OF_POLL =
      '> client-3 polls the record at offset 4, whereupon librdkafka stores offset 5 of orders-0 for the next commit.'

    it('marks the store that has put the record into an automatic commit', () => {
      expect(storesIn(polled().commit(1_100_000, A, 6, null))).toEqual([OF_POLL])
      expect(
        storesIn(
          read()
            .observe(1_010_000, A, store(5, 'call', 'a.js:7'))
            .commit(1_100_000, A, 5, null),
        ),
      ).toEqual(['> client-3 stores offset 5 of orders-0 for the next commit.'])
    })

    it("has the store before the program's own commit only if that names no offsets", () => {
      const ofStored = { kind: 'service-commits-stored', groupId: 'billing', source: 'a.js:9' } as const
      expect(storesIn(polled().observe(1_050_000, A, ofStored).commit(1_100_000, A, 6, 'a.js:9'))).toEqual([OF_POLL])
      expect(storesIn(polled().commit(1_100_000, A, 6, 'a.js:9'))).toEqual([])
    })

    it("has each failed delivery, also without a request, and marks that of the finding's record", () => {
      const failed = {
        kind: 'service-delivery-failed',
        topic: 'bills',
        error: 'Local: Message timed out',
        source: 'a.js:8',
      } as const
      const run = read()
        .observe(1_100_000, A, { ...failed, partition: 0, record: '1000016', isReported: true })
        .observe(1_200_000, A, { ...failed, partition: -1, record: '1000017', isReported: false })
      expect(linesOf(run).slice(1)).toEqual([
        '  client-3 is told that the delivery of `1000016` to bills-0 has failed (Local: Message timed out).',
        '> client-3 has asked for no reports, and is not told that the delivery of `1000017` to bills has failed ' +
          '(Local: Message timed out).',
      ])
    })
  })

  it('tells a logged error once, without the lines of its stack and fields', () => {
    const run = read().query(1_100_000, A, INSERT, 'INSERT 0 1')
    for (const line of ['Error: refused', '    at createError (error.js:4:1) {', "  name: 'KafkaJSError',", '}'])
      run.observe(1_200_000, A, { kind: 'service-wrote', line })
    expect(linesOf(run).filter(line => line.includes('logs'))).toEqual(['  client-3 logs: Error: refused.'])
  })

  it('marks the rebalance between two reads of the record', () => {
    const partitions = [{ topic: 'orders', partition: 0 }]
    const assigned = {
      kind: 'client-rebalance',
      change: 'assigned',
      groupId: 'billing',
      memberId: 'a',
      generationId: 2,
      partitions,
    } as const
    const run = read().observe(1_200_000, A, assigned).read(1_500_000, A, 4)
    expect(linesOf(run, TWICE)).toContain('> client-3 gets orders-0 again in a rebalance.')
  })

  it.each<[Element[], string]>([
    [[], '  '],
    [[{ kind: 'fault', id: 1 }], ' >'],
  ])('marks a fault only if a run without it has passed: %j', (needed, marks) => {
    const run = read()
    for (const id of [0, 1])
      run.observe(1_100_000 + id, '', { kind: 'fault', phase: 'start', id, fault: 'crash', text: `crash ${id}` })
    const { finding, timeline, trace } = runOf(run, NEVER)
    const story = buildStory({
      plan: { ...SMALL, faults: [] },
      finding,
      timeline,
      trace,
      history: [],
      isMinimal: true,
      needed,
    })
    const faults = story.filter(({ text }) => text.startsWith('Fault'))
    expect(faults.map(({ isOnChain }) => (isOnChain ? '>' : ' ')).join('')).toBe(marks)
  })

  it('selects from a long run, and counts the rest', () => {
    const run = read()
    for (let nth = 0; nth < 60; nth++)
      run.query(1_100_000 + nth * 10_000, A, `INSERT INTO audit${'s'.repeat(nth)} VALUES (1000100)`, 'INSERT 0 1')
    const lines = linesOf(run.commit(2_000_000, A, 5, null))
    expect(lines.length).toBeLessThanOrEqual(MAX_STORY_STEPS)
    expect(lines.filter(line => line.startsWith('>'))).toHaveLength(2)
    expect(lines.at(-1)).toBe(`  This list leaves out ${63 - lines.length} steps before, between or after those above.`)
  })

  it.each<[Observation, string]>([
    [{ kind: 'service-wrote', line: 'Error: connect ECONNREFUSED' }, 'logs: Error: connect ECONNREFUSED'],
    [{ kind: 'service-threw', error: 'TypeError: no', source: 'a.js:1' }, 'has the error TypeError: no'],
    [{ kind: 'service-threw', error: 'TypeError: no', source: 'a.js:1', caughtBy: 'kafkajs' }, 'throws TypeError: no'],
    [
      { kind: 'service-used-file', use: 'writes', path: 'a.json', detail: '`[1]`', source: null },
      'writes the file a.json: `[1]`',
    ],
    [
      { kind: 'service-records-dropped', software: 'kafkajs', topic: 'bills', records: 1, ids: [] },
      'kafkajs left out 1 record',
    ],
    [
      {
        kind: 'service-called',
        method: 'PUT',
        url: 'http://a/b',
        body: '7',
        headers: ['host: a', 'if-match: 3'],
        status: 412,
        source: null,
      },
      'calls PUT http://a/b 7 [if-match: 3], but gets 412',
    ],
  ])('has a step for event %#', (event, text) => {
    expect(linesOf(read().observe(1_100_000, A, event)).join('\n')).toContain(text)
  })

  it('does not credit a killed process with the commit or the response of its successor', () => {
    const offsets = [{ topic: 'orders', partition: 0, offset: 5 }]
    const lost = { kind: 'service-commits', groupId: 'billing', offsets, transactionalId: null, source: null } as const
    const run = read().query(1_050_000, A, INSERT, null).observe(1_100_000, A, lost).observe(1_200_000, A, CRASH)
    run.read(2_000_000, A, 4).query(2_050_000, A, 'SELECT 1', 'SELECT 1').commit(2_100_000, A, 5, 'billing.js:20')
    expect(runOf(run, NEVER).story.flatMap(({ code, time }) => (code === 'committed' ? time : []))).toEqual([2_100_000])
    expect(textsOf(run, NEVER).find(text => text.includes(INSERT))).toContain('gets no response')
  })

  it.each([
    ['savepoint a; INSERT; rollback to a; release a', true],
    ['savepoint a; INSERT; savepoint a; release a; ROLLBACK TO SAVEPOINT a', true],
    ['savepoint a; INSERT; savepoint a; rollback to a; release a', false],
    ['savepoint a; INSERT; release a; savepoint a; rollback to a', false],
  ])('says whether a rollback to a savepoint undid the row: %s', (statements, isUndone) => {
    const run = read()
    for (const [nth, sql] of statements.replace('INSERT', INSERT).split('; ').entries())
      run.query(1_100_000 + 10_000 * nth, A, sql, 'done', true)
    expect(
      linesOf(run.query(1_200_000, A, 'commit', 'COMMIT'))
        .join()
        .includes('rolls it back to a savepoint'),
    ).toBe(isUndone)
  })

  it.each([
    ['data/a.db-wal', 5, true],
    ['data/a.db-wal', 4, false],
    ['data/app.log', 5, false],
  ])(
    'says whether a power failure lost a commit of SQLite when %s loses %d writes',
    (path, operationsDropped, isLost) => {
      const run = read()
        .committed(1_100_000, A, INSERT, 2)
        .observe(1_200_000, A, CRASH)
        .committed(1_300_000, A, 'insert into bills values (1000018)', 4)
        .observe(1_400_000, A, { kind: 'process-stopped', how: 'machine-crash', reason: 'power cut' })
        .observe(1_400_000, A, { kind: 'machine-crash-loss', path, bytesDropped: 9, operationsDropped })
      expect(
        linesOf(run)
          .find(line => line.includes(INSERT))!
          .includes('loses it in a power failure'),
      ).toBe(isLost)
    },
  )

  it('shows the truncation when a broker loses an output that it had stored', () => {
    const replica = { topic: 'bills', topicId: 'bills', partition: 0 }
    const lost = {
      kind: 'log-truncate',
      ...replica,
      endOffset: 7,
      previousEnd: 8,
      highWatermark: 7,
      reason: 'diverging-epoch',
    } as const
    const run = read().bill(1_100_000, A, 7, BILL).observe(1_300_000, 'broker-1', lost)
    expect(linesOf(run).at(-1)).toMatch(/^> broker-1 truncates bills-0.*No broker has .* any more/)
  })
})

it("the story of a script has its reads and writes of rows, and the rows of the finding's title are marked", () => {
  const wrote = (key: string): Observation => ({
    kind: 'database-written',
    rows: [{ key, previous: null, value: '1', source: 'a.ts:2' }],
    source: 'a.ts:2',
  })
  const run = new ServiceTrace().observe(1_000, A, wrote('handled/17')).observe(2_000, A, wrote('handled/18'))
  const { story } = runOf(run, 'handled/17 is wrong.', SMALL.workload, null, false)
  expect(story.map(({ text, isOnChain }) => [/handled\/\d+/.exec(text)?.[0], isOnChain])).toEqual([
    ['handled/17', true],
    ['handled/18', undefined],
  ])
})

it('each statement has a step with its time, its host and its outcome, and a failed one never takes effect', () => {
  const statement = fc.record({
    host: fc.constantFrom(A, B),
    outcome: fc.constantFrom('UPDATE 0', 'UPDATE 2', 'error', 'none'),
    waitUs: fc.constantFrom(10, 2_000_000),
    isRun: fc.boolean(),
  })
  const words = {
    'UPDATE 0': 'changes no row',
    'UPDATE 2': 'changes 2 rows',
    error: 'the error 40P01',
    none: 'no response',
  }
  const sqlOf = (nth: number): string => `UPDATE bills SET n = ${nth} WHERE id = 1000017`
  const timeOf = (nth: number): number => (nth + 1) * 10_000_000
  const isTrue = fc.property(fc.array(statement, { maxLength: 8 }), statements => {
    const run = read()
    for (const [nth, { host, outcome, waitUs, isRun }] of statements.entries()) {
      const sql = sqlOf(nth)
      const time = timeOf(nth)
      const result = outcome.startsWith('UPDATE') ? outcome : ''
      run.observe(time, host, { kind: 'service-queried', id: nth, connection: nth, sql, source: null })
      if (isRun) run.observe(time + waitUs, 'postgres', { kind: 'database-statement', client: host, sql, result })
      const end = { id: nth, result, error: outcome === 'error' ? '40P01 deadlock' : null, isOpen: false, source: null }
      if (outcome !== 'none') run.observe(time + waitUs + 1, host, { kind: 'service-query-ended', ...end })
    }
    // The test hooks check each step against its event. This checks each statement against the steps.
    const { story } = runOf(run, NEVER)
    for (const [nth, { host, outcome }] of statements.entries()) {
      const own = story.filter(({ time }) => time !== null && time >= timeOf(nth) && time < timeOf(nth + 1))
      expect(own[0]).toMatchObject({
        time: timeOf(nth),
        text: expect.stringMatching(`^${host} .*${sqlOf(nth)}.*${words[outcome]}`),
      })
      if (outcome === 'error') expect(own).toHaveLength(1)
    }
  })
  fc.assert(isTrue, { numRuns: 40 })
})
