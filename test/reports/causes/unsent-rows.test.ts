/** Tests that a relay is blamed for marking a row that it has not sent, and that the handler's commit is not. */
import { expect, it } from 'vitest'
import type { Finding } from '../../../checkers/contract.ts'
import { findCauses } from '../../../reports/causes/find-causes.ts'
import { buildTimeline } from '../../../reports/trace/timeline/build-timeline.ts'
import { SMALL } from '../../plan/fixture.ts'
import { ServiceTrace } from '../story/service-trace.ts'

const A = 'client-3'
const B = 'client-4'
const ID = 1_000_000
const FIRST = 1_000_001
const OTHER = 1_000_002
type Step = (run: ServiceTrace, time: number, host?: string) => unknown

const sql =
  (text: string, result: string | null, isOpen = false): Step =>
  (run, time, host = A) =>
    run.query(time, host, text, result, isOpen)
const send =
  (id: number): Step =>
  (run, time, host = A) =>
    run.bill(time, host, id - ID, `{"id":${id}}`).confirm(time + 2_000, host, id - ID)
const onB =
  (step: Step): Step =>
  (run, time) =>
    step(run, time, B)
const lostSend: Step = (run, time, host = A) => run.bill(time, host, null, `{"id":${ID}}`)
const kill: Step = (run, time) => run.observe(time, A, { kind: 'process-stopped', how: 'crash', reason: 'killed' })
const read: Step = (run, time) => run.read(time, A, 0)
const commit: Step = (run, time) => run.commit(time, A, 1, null)
const rows = (ids: number[]): string => [ids.length, ...ids.slice(0, 3).map(id => `{"order":${id}}`)].join(' ')
const poll = (...ids: number[]) => sql('SELECT * FROM outbox WHERE NOT sent', `SELECT ${rows(ids)}`)
const take = (...ids: number[]) => sql('DELETE FROM outbox RETURNING *', `DELETE ${rows(ids)}`)
const mark = (where: string, count: number, isOpen = false) =>
  sql(`UPDATE outbox SET sent = true WHERE ${where}`, `UPDATE ${count}`, isOpen)
const STORE = [read, sql(`INSERT INTO outbox VALUES (${ID})`, 'INSERT 0 1'), commit]

const firstRound = (where = 'id = 1') => [poll(FIRST), send(FIRST), mark(where, 1)]

function explain(own: readonly Step[], first = firstRound(), missed = 'topic bills', offset = 0) {
  const steps = [...first, ...own]
  const service = new ServiceTrace()
  if (offset === 0) service.write(0, 'client-1', 'orders', 0, `{"id":${ID}}`)
  steps.forEach((step, nth) => step(service, (nth + 1) * 10_000))
  const common = {
    checker: SMALL.workload,
    title: '',
    contradiction: '',
    guarantee: null,
    steps: [],
    isUsers: true,
  } as const
  const evidence = { id: ID, topic: 'orders', partition: 0, offset, missed: [missed] }
  const finding: Finding = { ...common, anomaly: 'never-handled', evidence, status: 'bad', isBuiltIn: true }
  const { trace } = service
  const timeline = buildTimeline(trace, { servers: [], faults: [] })
  const [found] = findCauses({ finding, trace, timeline, nameOf: String }, () => undefined)
  return { code: found?.cause.code, decisive: steps[(timeline.events[found?.proof[0] ?? -1]?.time ?? 0) / 10_000 - 1] }
}

const THREE = [OTHER, OTHER + 1, OTHER + 2]

it.each<[string, Step[], Step, Step[], Step[]?]>([
  [
    'marks more rows than it has read',
    [poll(OTHER), ...STORE, send(OTHER)],
    mark('id < 9', 2),
    [],
    firstRound('id < 2'),
  ],
  ['marks whatever is unsent', [poll(OTHER), ...STORE, send(OTHER)], mark('NOT sent', 2), [], firstRound('NOT sent')],
  [
    'marks whatever is unsent, after another relay has marked the row that both have sent',
    [poll(OTHER), ...[poll(OTHER), send(OTHER), mark('NOT sent', 1)].map(onB), ...STORE, send(OTHER)],
    mark('NOT sent', 1),
    [],
    firstRound('NOT sent'),
  ],
  ['marks before its send', [...STORE, poll(ID)], mark('id = 2', 1), [lostSend, kill]],
  ['marks and is killed', [...STORE, poll(ID)], mark('id = 2', 1), [kill]],
  ['does not wait for its send', [...STORE, poll(ID), lostSend], mark('id = 2', 1), [kill]],
  ['deletes rows as it reads them', STORE, take(ID), [kill, take()], [take(FIRST), send(FIRST)]],
  [
    'marks a row that the trace omits',
    [...STORE, poll(...THREE, ID)],
    mark('id < 9', 4),
    [...THREE.map(send), kill],
    firstRound('id < 2'),
  ],
  ['marks each row first', [...STORE, poll(OTHER, ID), mark('id = 2', 1), send(OTHER)], mark('id = 3', 1), [kill]],
])('blames a relay that %s', (_, before, decisive, after, first = firstRound()) => {
  expect(explain([...before, decisive, ...after, poll()], first)).toMatchObject({
    code: 'marked-without-send',
    decisive,
  })
})

it.each<[string, Step[]]>([
  ['has sent the row', [poll(ID), send(ID), mark('id = 2', 1), poll()]],
  ['marks only the other row that it has sent', [poll(OTHER, ID), send(OTHER), mark('id = 3', 1), lostSend, poll()]],
  ['never gets the row', [poll(OTHER), send(OTHER), mark('id = 3', 1), poll()]],
  ['does not commit its mark', [poll(ID), mark('id = 2', 1, true), kill, poll()]],
  ['gets the row again', [poll(ID), mark('id = 2', 1), poll(), poll(ID)]],
  ['never reads again', [poll(ID), mark('id = 2', 1), kill]],
  [
    'cleans up',
    [poll(OTHER), send(OTHER), mark('id = 3', 1), sql('DELETE FROM outbox WHERE sent', 'DELETE 2'), poll()],
  ],
])('names no cause if the relay %s', (_, steps) => expect(explain([...STORE, ...steps]).code).toBeUndefined())

/** This job deletes old rows, whether or not they were sent. */
const purge = sql("DELETE FROM outbox WHERE created_at < '2026-01-01'", 'DELETE 1')
const cleanup = sql('DELETE FROM outbox WHERE sent', 'DELETE 1')
const markOther = mark('id = 3', 1)
const pollAudit = sql('SELECT * FROM outbox WHERE NOT sent', 'SELECT 1 {"user":7}')
const sendAudit: Step = (run, time) => {
  const topicPartition = { topic: 'audit', partition: 0 }
  const source = null
  run.observe(time, A, {
    kind: 'service-sent',
    id: 900,
    batches: [{ ...topicPartition, records: ['{"user":7}'] }],
    source,
  })
  run.observe(time + 2_000, A, {
    kind: 'service-stored',
    id: 900,
    ...topicPartition,
    firstOffset: 0,
    lastOffset: 0,
    source,
  })
}

it.each<[string, Step[], Step[]?]>([
  ['a poll comes between a send and its mark', [poll(OTHER), send(OTHER), poll(), ...STORE, markOther]],
  ['such a poll gets the row', [poll(OTHER), send(OTHER), ...STORE, poll(ID), markOther, lostSend, kill]],
  ['its row went to a topic without ids', [pollAudit, sendAudit, ...STORE, markOther]],
  [
    'two relays send and mark the same row',
    [poll(OTHER), ...[poll(OTHER), send(OTHER), markOther].map(onB), send(OTHER), poll(), ...STORE, markOther],
  ],
  [
    'each round also deletes the sent rows',
    [poll(OTHER), ...STORE, cleanup, send(OTHER), markOther],
    [poll(FIRST), cleanup, send(FIRST), mark('id = 1', 1)],
  ],
])('blames no correct mark if %s', (_, steps, first = firstRound()) => {
  expect(explain([...steps, purge, poll()], first).code).toBeUndefined()
  // A condition of the read can hide the row without any statement.
  expect(explain([...steps, poll()], first).code).toBeUndefined()
})

it('blames no mark if another process may have deleted the row', () => {
  expect(explain([poll(OTHER), ...STORE, onB(purge), markOther, poll()]).code).toBeUndefined()
})

it('does not take a lease for the mark if the relay is killed after it', () => {
  const lease = (row: number) => sql(`UPDATE outbox SET locked_until = 99 WHERE id = ${row}`, 'UPDATE 1')
  const first = [poll(FIRST), lease(1), send(FIRST), mark('id = 1', 1)]
  expect(explain([...STORE, poll(ID), lease(2), kill, poll()], first).code).toBeUndefined()
})

it('takes no update for a mark if the relay reads with a cursor', () => {
  const after = (row: number, ...ids: number[]) => sql(`SELECT * FROM outbox WHERE id > ${row}`, `SELECT ${rows(ids)}`)
  const touch = sql('UPDATE outbox SET priority = 1 WHERE customer = 7', 'UPDATE 2')
  expect(explain([...STORE, touch, after(2)], [after(0, FIRST), send(FIRST), touch]).code).not.toBe(
    'marked-without-send',
  )
})

it('blames the send that a handler does not await, although the handler reads its own table', () => {
  const handle = (offset: number, ...ids: number[]): Step[] => [
    (run, time) => run.write(time, 'client-1', 'orders', offset, `{"id":${ids.at(-1)}}`).read(time + 2_000, A, offset),
    sql(`INSERT INTO orders VALUES (${ids.at(-1)}, 7)`, 'INSERT 0 1'),
    sql('SELECT * FROM orders WHERE customer = 7', `SELECT ${rows(ids)}`),
  ]
  const commitAt =
    (offset: number): Step =>
    (run, time) =>
      run.commit(time, A, offset, null)
  const first = [...handle(0, FIRST), send(FIRST), commitAt(1), ...handle(1, FIRST, OTHER), send(OTHER), commitAt(2)]
  const own = [...handle(2, FIRST, OTHER, ID), lostSend, commitAt(3), kill]
  expect(explain(own, first, 'topic bills', 2).code).toBe('write-not-awaited')
})

it('does not blame a relay for a sink that it does not write', () => {
  expect(explain([...STORE, poll(ID), mark('id = 2', 1), poll()], firstRound(), 'topic mails').code).toBeUndefined()
})

it('does not blame the offset commit for the send of a relay', () => {
  expect(explain([...STORE.slice(0, -1), poll(ID), lostSend, commit, kill]).code).toBeUndefined()
})
