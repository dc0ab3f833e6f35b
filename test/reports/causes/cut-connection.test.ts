/** Tests the cause and the story of a record that a real process gives up when its connection is reset. */
import { describe, expect, it } from 'vitest'
import type { Finding } from '../../../checkers/contract.ts'
import { findCauses } from '../../../reports/causes/find-causes.ts'
import { buildStory } from '../../../reports/story/build-story.ts'
import { buildTimeline } from '../../../reports/trace/timeline/build-timeline.ts'
import { SMALL } from '../../plan/fixture.ts'
import { ServiceTrace } from '../story/service-trace.ts'

const HOST = 'client-3'
const ID = 1_000_000
const OTHER = 1_000_001
type Step = (trace: ServiceTrace, time: number) => unknown

const FINDING = {
  anomaly: 'never-handled',
  checker: SMALL.workload,
  status: 'bad',
  title: `Record ${ID} of topic orders was never handled.`,
  contradiction: '',
  guarantee: null,
  evidence: { id: ID, missed: ['table bills'] },
  steps: [],
  isUsers: true,
  isBuiltIn: true,
} as Finding

const reads =
  (id: number): Step =>
  (trace, time) =>
    trace.write(time, 'client-1', 'orders', id - ID, `{"id":${id}}`).read(time + 2_000, HOST, id - ID)
const inserts =
  (id: number, isOpen: boolean): Step =>
  (trace, time) => {
    const sql = `INSERT INTO bills VALUES (${id})`
    const statement = { kind: 'database-statement', client: HOST, sql } as const
    const result = 'INSERT 0 1'
    trace.observe(time, 'postgres', { ...statement, result })
    trace.observe(time, HOST, { kind: 'service-queried', id, connection: id, sql, source: null })
    trace.observe(time + 1_000, HOST, { kind: 'service-query-ended', id, result, error: null, isOpen, source: null })
  }
const commits =
  (offset: number): Step =>
  (trace, time) =>
    trace.commit(time, HOST, offset, null)
const resets =
  (peer: string): Step =>
  (trace, time) => {
    const text = `the connection of ${HOST} to ${peer} is reset`
    trace.observe(time, HOST, { kind: 'fault', phase: 'start', id: 0, fault: 'break', text })
  }
const isKilled: Step = (trace, time) =>
  trace.observe(time, HOST, { kind: 'process-stopped', how: 'crash', reason: 'killed' })
/** The simulation starts the host once more for its checks, although no real process runs there any more. */
const trialEnds: Step = (trace, time) =>
  trace
    .observe(time, HOST, { kind: 'process-stopped', how: 'shutdown', reason: 'shutdown' })
    .observe(time + 1_000, HOST, { kind: 'process-started', wiped: false })

function explain(handling: readonly Step[], end = trialEnds) {
  const made = new ServiceTrace()
  const steps = [reads(ID), ...handling, reads(OTHER), inserts(OTHER, false), commits(2), end]
  made.observe(0, 'broker-1', { kind: 'process-started', wiped: false })
  steps.forEach((step, nth) => step(made, (nth + 1) * 10_000))
  const timeline = buildTimeline(made.trace, { servers: [], faults: [] })
  const run = { trace: made.trace, timeline, nameOf: String, finding: FINDING, isReal: true }
  const found = findCauses(run, () => undefined)
  const cause = found[0]?.cause
  const plan = { ...SMALL, served: { epochMs: 0, inputs: [] } } as unknown as typeof SMALL
  const story = buildStory({ ...run, plan, history: [], causes: found })
  return { cause: cause?.code, codes: story.map(({ code }) => code) }
}

describe('a reset connection of a real process', () => {
  it.each([
    ['before its first write', [resets('postgres'), commits(1)]],
    ['in its transaction', [inserts(ID, true), resets('postgres'), commits(1)]],
  ])('%s is a swallowed error, and the story omits the end of the trial', (_, handling) => {
    const { cause, codes } = explain(handling)
    expect(cause).toBe('swallowed-error')
    expect(codes).not.toContain('process-ended')
  })

  it.each([
    ['went to a broker', [inserts(ID, true), resets('broker-1'), commits(1)]],
    ['came before the transaction', [resets('postgres'), inserts(ID, true), commits(1)]],
    ['came after the commit of the offset', [inserts(ID, true), commits(1), resets('postgres')]],
  ])('is not blamed if it %s', (_, handling) => expect(explain(handling).cause).not.toBe('swallowed-error'))

  it('is not blamed if a kill may have prevented a retry', () => {
    expect(explain([inserts(ID, true), resets('postgres'), commits(1)], isKilled).cause).toBeUndefined()
  })
})
