/** Tests that a relay is blamed for marking a row that it has not sent, and that the handler's commit is not. */
import { expect, it } from 'vitest'
import type { Finding } from '../../checkers/contract.ts'
import { findCauses } from '../../reports/causes/find-causes.ts'
import { buildTimeline } from '../../src/trace/timeline/build-timeline.ts'
import { SMALL } from '../plan/fixture.ts'
import { ServiceTrace } from './story/service-trace.ts'

const A = 'client-3'
const [ID, FIRST, OTHER] = [1_000_000, 1_000_001, 1_000_002]
type Step = (run: ServiceTrace, time: number) => unknown

const sql =
  (text: string, result: string | null, isOpen = false): Step =>
  (run, time) =>
    run.query(time, A, text, result, isOpen)
const send =
  (id: number): Step =>
  (run, time) =>
    run.bill(time, A, id - ID, `{"id":${id}}`).confirm(time + 2_000, A, id - ID)
const lostSend: Step = (run, time) => run.bill(time, A, null, `{"id":${ID}}`)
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

function explain(own: readonly Step[], first = firstRound(), missed = 'topic bills') {
  const steps = [...first, ...own]
  const service = new ServiceTrace().write(0, 'client-1', 'orders', 0, `{"id":${ID}}`)
  steps.forEach((step, nth) => step(service, (nth + 1) * 10_000))
  const common = { checker: SMALL.workload, title: '', contradiction: '', guarantee: null, steps: [], isUsers: true }
  const evidence = { id: ID, topic: 'orders', partition: 0, offset: 0, missed: [missed] }
  const finding: Finding = { ...common, anomaly: 'never-handled', evidence, status: 'bad', isBuiltIn: true }
  const { trace } = service
  const timeline = buildTimeline(trace, { servers: [], faults: [] })
  const [found] = findCauses({ finding, trace, timeline, nameOf: String }, () => undefined)
  return { code: found?.cause.code, decisive: steps[(found?.steps[0]?.time ?? 0) / 10_000 - 1] }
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
  ['marks whatever is unsent', [poll(OTHER), ...STORE, send(OTHER)], mark('NOT sent', 1), [], firstRound('NOT sent')],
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
  expect(explain([...before, decisive, ...after, poll()], first)).toEqual({ code: 'marked-without-send', decisive })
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

it('does not blame a relay for a sink that it does not write', () => {
  expect(explain([...STORE, poll(ID), mark('id = 2', 1), poll()], firstRound(), 'topic mails').code).toBeUndefined()
})

it('does not blame the offset commit for the send of a relay', () => {
  expect(explain([...STORE.slice(0, -1), poll(ID), lostSend, commit, kill]).code).toBeUndefined()
})
