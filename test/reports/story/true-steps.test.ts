/** Tests steps that could mislead: lost connections, injected errors, the order of writes, and what gets a mark. */
import { describe, expect, it } from 'vitest'
import type { Finding } from '../../../checkers/contract.ts'
import { pendingRequests } from '../../../reports/chain/pending.ts'
import { buildStory } from '../../../reports/story/build-story.ts'
import { observedEvents } from '../../../reports/story/observed-events.ts'
import { SMALL } from '../../plan/fixture.ts'
import { SuiteTrace } from '../chain/suite-trace.ts'
import { BILL, NEVER, ORDER, runOf } from './service-stories.ts'
import { ServiceTrace } from './service-trace.ts'

const A = 'client-3'
const INSERT = 'INSERT INTO bills VALUES (1000017)'
const STOP = { kind: 'process-stopped', how: 'shutdown', reason: 'shutdown' } as const
const read = (run = new ServiceTrace()) => run.write(900_000, 'client-1', 'orders', 4, ORDER).read(1_000_000, A, 4)
const fault = (id: number, kind: string, hosts: string[]) =>
  ({ kind: 'fault', phase: 'start', id, fault: kind, text: `${kind} ${id}`, hosts }) as const
const linesOf = (story: ReturnType<typeof buildStory>): string[] =>
  story.map(({ text, isOnChain }) => `${isOnChain ? '>' : ' '} ${text.replaceAll(' (billing)', '')}`)

it('does not say that a statement took effect late if only its response did', () => {
  const run = read().query(1_100_000, A, INSERT, null)
  const end = { id: 0, result: 'INSERT 0 1', error: null, isOpen: false, source: null }
  const { story } = runOf(run.observe(6_100_000, A, { kind: 'service-query-ended', ...end }), NEVER)
  expect(story[1]!.text).toContain('which changes 1 row (it gets the response after 5 s)')
})

it('does not blame the response if the database has run the statement late', () => {
  const run = read().query(1_100_000, A, INSERT, null)
  run.observe(6_000_000, 'postgres', { kind: 'database-statement', client: A, sql: INSERT, result: 'INSERT 0 1' })
  const end = { id: 0, result: 'INSERT 0 1', error: null, isOpen: false, source: null }
  const { story } = runOf(run.observe(6_100_000, A, { kind: 'service-query-ended', ...end }), NEVER)
  expect(story[1]!.text).toContain('which changes 1 row (after 5 s)')
})

describe('a statement without a response', () => {
  const asking = () =>
    read().observe(1_100_000, A, { kind: 'service-queried', id: 0, connection: 0, link: 7, sql: INSERT, source: null })
  const ended = (run: ServiceTrace) => runOf(run.observe(11_100_000, A, STOP), NEVER)
  const outcomeIn = ({ story }: ReturnType<typeof runOf>) => /, but (.*)\./.exec(story[1]!.text)?.[1]

  it.each([
    ['reset', 7, 1_100_600, 'gets the error ECONNRESET', 0],
    ['timed-out', 7, 4_100_000, 'gets the error ETIMEDOUT (after 3 s)', 0],
    ['closed', 7, 3_100_000, 'gets no response before its connection ends (after 2 s)', 1],
    ['reset', 8, 1_100_600, 'gets no response in 10 s', 1],
  ] as const)('has an outcome after the event %s of connection %d', (kind, link, time, outcome, waiting) => {
    const run = asking()
    run.trace.connection(kind, time, link, A, 'postgres')
    const told = ended(run)
    const [query] = observedEvents('service-queried', 'database', told.timeline, told.trace)
    expect(outcomeIn(told)).toBe(outcome)
    expect(pendingRequests(query!, { ...told, nameOf: String })).toHaveLength(waiting)
  })

  it('gets a reset from the fault that drops it', () => {
    const run = asking().observe(1_100_000, '', fault(0, 'drop-message', [A]))
    run.trace.connection('closed', 1_100_000, 7, A, 'postgres')
    expect(outcomeIn(ended(run))).toBe('gets the error ECONNRESET')
  })
})

it.each([
  [true, ['reads', 'calls', 'runs', 'sends']],
  [false, ['reads', 'sends', 'runs']],
])('shows the call of `send` only if a write overtakes its request: %s', (isOvertaken, verbs) => {
  const run = read().observe(1_100_000, A, { kind: 'client-send-called', topics: ['bills'] })
  if (!isOvertaken) run.bill(1_100_000, A, null, BILL)
  run.query(1_100_000, A, 'DELETE FROM outbox WHERE id = 1000017', 'DELETE 1')
  if (isOvertaken) run.bill(1_200_000, A, null, BILL)
  expect(linesOf(runOf(run, NEVER).story).map(line => line.split(' ')[2])).toEqual(verbs)
})

it('marks the call that has used an idempotency key first', () => {
  const call = (id: number) =>
    ({ kind: 'service-called', method: 'POST', url: 'http://a/b', body: `${id}`, status: 200, source: null }) as const
  const run = read()
  for (const nth of [0, 1, 2]) run.observe(1_100_000 + nth, A, call(1_000_015 + nth))
  const evidence = { id: 1_000_017, missed: ['POST http://a/b'], sameKeyAs: 1_000_015 }
  const calls = linesOf(runOf(run, NEVER, SMALL.workload, evidence).story).filter(line => line.includes('calls'))
  expect(calls.map(line => line[0])).toEqual(['>', ' ', '>'])
})

describe("the story of a user's check that names records without ids", () => {
  const storyOf = (run: ServiceTrace, offsets: readonly number[]): string[] => {
    const { finding, timeline, trace } = runOf(run, 'The sum is wrong.', SMALL.workload, {}, false)
    const records: Finding['records'] = offsets.map(offset => ({ key: 'orders-0', offset }))
    return linesOf(buildStory({ plan: SMALL, finding: { ...finding, records }, timeline, trace, history: [] }))
  }
  const handle = (run: ServiceTrace, offset: number, key: string): ServiceTrace => {
    const time = 1_000_000 + offset * 200_000
    return run
      .write(time, 'client-1', 'orders', offset, `${key}: 5`)
      .read(time + 10_000, A, offset)
      .query(time + 20_000, A, `UPDATE meters SET n = ${offset} WHERE meter = '${key}'`, 'UPDATE 1')
  }

  it('marks the statements with their key, up to the last record', () => {
    const run = new ServiceTrace()
    for (let offset = 0; offset < 40; offset++) handle(run, offset, offset % 8 === 7 ? 'meter-1' : 'meter-10')
    const marked = storyOf(run, [7, 15, 23, 39]).flatMap(line => /^>.*n = (\d+)/.exec(line)?.[1] ?? [])
    expect(marked).toEqual(['7', '15', '23', '39'])
  })

  it('has the fault of each error that it shows, and no delay on a path without messages', () => {
    const run = new ServiceTrace().observe(100_000, '', fault(0, 'sql-error', []))
    for (let nth = 0; nth < 40; nth++)
      run
        .read(200_000 + nth * 10_000, A, 50 + nth)
        .query(201_000 + nth * 10_000, A, `SELECT ${'a'.repeat(nth + 1)}`, 'SELECT 0')
    const failure = { client: A, operation: 'write', error: 'deadlock', subject: '', ids: [] } as const
    handle(run, 0, 'meter-1')
      .query(1_030_000, A, 'UPDATE other SET n = 1', null)
      .observe(1_030_000, A, { kind: 'dependency-failed', ...failure })
      .fail(1_031_000, A, '40P01 deadlock detected')
    for (const id of [1, 2, 3]) run.observe(1_040_000, '', fault(id, 'clog', ['broker-1', `client-${id}`]))
    const faults = storyOf(handle(run, 1, 'meter-1'), [0, 1]).flatMap(line => /Fault: (.*)\./.exec(line)?.[1] ?? [])
    expect(faults).toEqual(['sql-error 0', 'clog 1'])
  })
})

describe("the story of a user's checker that names operations", () => {
  it('marks no other operation that only has an equal argument', () => {
    const suite = new SuiteTrace().invoke(1, 'quote', [3, 1]).end(1)
    suite.invoke(1, 'quote', [7, 1]).send(1, '7', 0).end(1)
    suite.invoke(1, 'quote', [10, 1]).send(1, '10', 1).end(1)
    const lines = linesOf(suite.refusedByChecker().story)
    expect(lines.filter(line => line.includes('`7`') || line.includes('`10`')).map(line => line[0])).toEqual([' ', '>'])
  })

  it.each([
    [false, ' '],
    [true, '>'],
  ])('marks a commit only in a run with faults: %s', (hasFault, mark) => {
    const suite = new SuiteTrace().invoke(1, 'add', 1).send(1, '1', 0).end(1).invoke(2, 'add', 2).fetch(2, 0)
    const offsets = [{ topic: 'bills', partition: 0, offset: 1 }]
    const commit = { kind: 'service-commits', groupId: 'a', offsets, transactionalId: null, source: null } as const
    suite.run.observe(suite.now, 'client-2', commit)
    if (hasFault) suite.run.observe(suite.now, '', fault(0, 'crash', ['client-1']))
    const lines = linesOf(suite.end(2).refusedByChecker().story)
    expect(lines.find(line => line.includes('commit'))![0]).toBe(mark)
  })
})
