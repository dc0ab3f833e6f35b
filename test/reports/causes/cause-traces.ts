/** Writes the trace of a service event by event, and finds the causes and the story of a finding in it. */
import type { Finding } from '../../../checkers/contract.ts'
import type { ControlRun } from '../../../reports/causes/controls.ts'
import { findCauses } from '../../../reports/causes/find-causes.ts'
import type { DetectorContext } from '../../../reports/causes/detector.ts'
import { buildStory } from '../../../reports/story/build-story.ts'
import { firstDifference } from '../../../reports/story/service/first-difference.ts'
import { attemptLog } from '../../../reports/story/service/attempt-log.ts'
import type { Observation } from '../../../src/simulator/api/observation.ts'
import { buildTimeline } from '../../../reports/trace/timeline/build-timeline.ts'
import { SMALL } from '../../plan/fixture.ts'
import { ServiceTrace } from '../story/service-trace.ts'

export const A = 'client-3'
export const B = 'client-4'
export const ID = 1_000_000
export const SECOND = 1_000_001
export const THIRD = 1_000_002
const STEP_US = 10_000
export type Step = (service: ServiceTrace, time: number) => unknown

export const observe =
  (event: Observation, host = A): Step =>
  (trace, time) =>
    trace.observe(time, host, event)
export const send =
  (offset: number, value: object, topic = 'orders'): Step =>
  (trace, time) =>
    trace.write(time, 'client-1', topic, offset, JSON.stringify(value))
export const read =
  (lastOffset = 0, host = A): Step =>
  (trace, time) =>
    trace.read(time, host, 0, lastOffset)
export const sql =
  (text: string, result: string | null, host = A): Step =>
  (trace, time) =>
    trace.query(time, host, text, result)
export const insert = (table: string, rows: number | null, id = ID): Step =>
  sql(`INSERT INTO ${table} VALUES (${id}) ON CONFLICT DO NOTHING`, rows === null ? null : `INSERT 0 ${rows}`)
export const request = (id: number, headers: string[] = []): Step =>
  observe({ kind: 'service-requested', id, method: 'POST', path: '/', body: '', headers })
export const commit: Step = (trace, time) => trace.commit(time, A, 1, null)
export const failedBill: Step[] = [insert('bills', null), (trace, time) => trace.fail(time, A, '57014 timeout')]
export const delivered = [send(0, { id: ID }), read()]
export const crash = [
  observe({ kind: 'fault', phase: 'start', id: 0, fault: 'crash', text: `crash ${A}` }, ''),
  observe({ kind: 'process-stopped', how: 'crash', reason: 'killed' }),
]

export function runOf(steps: readonly Step[]) {
  const made = new ServiceTrace()
  steps.forEach((step, nth) => step(made, (nth + 1) * STEP_US))
  return { trace: made.trace, timeline: buildTimeline(made.trace, { servers: [], faults: [] }), nameOf: String }
}

export const controlRun = (steps: readonly Step[], hasStalled = false): ControlRun => ({
  attempts: attemptLog(runOf(steps)).attempts,
  inputs: [],
  hasStalled,
})

export function explain(
  given: Pick<Finding, 'anomaly' | 'evidence'>,
  steps: readonly Step[],
  { serial, ...context }: Pick<DetectorContext, 'control' | 'inputs' | 'writes'> & { serial?: readonly Step[] } = {},
) {
  const common = { checker: SMALL.workload, status: 'bad', guarantee: null, steps: [], isUsers: true, isBuiltIn: true }
  const run = { ...runOf(steps), finding: { title: '', contradiction: '', ...common, ...given } as Finding }
  const reference = serial && attemptLog(runOf(serial), { isSerial: true })
  const difference = reference && firstDifference(run, [reference, reference])
  const found = findCauses({ ...run, ...context, difference }, () => undefined)
  const causes = found.map(one => one.cause)
  const story = buildStory({
    ...run,
    plan: SMALL,
    history: [],
    causes: found,
    difference,
  })
  return { causes, story, decisive: story.find(({ isDecisive }) => isDecisive) }
}

export const missing = (sink: string) => ({ anomaly: 'never-handled', evidence: { id: ID, missed: [sink] } })

export const batch = [ID, SECOND, THIRD].map((id, offset) => send(offset, { id }))
