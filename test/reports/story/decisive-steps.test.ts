/** Tests which step of a story is marked as decisive, in runs whose last event is not the one that did the harm. */
import { expect, it } from 'vitest'
import { type Cause, causeOf } from '../../../checkers/catalogue/mistakes.ts'
import { withDecisiveStep } from '../../../reports/story/decisive-step.ts'
import { withOutputs } from '../../../reports/story/output-steps.ts'
import { buildStory } from '../../../reports/story/build-story.ts'
import { sentRecordStorySteps } from '../../../reports/story/sent-record.ts'
import { type StoryStep, untimedStep } from '../../../reports/story/story.ts'
import type { Operation } from '../../../src/history/operation.ts'
import { buildTimeline } from '../../../reports/trace/timeline/build-timeline.ts'
import { SMALL } from '../../plan/fixture.ts'
import { ServiceTrace } from './service-trace.ts'
import { FINDING } from './story-parts.ts'

it('the decisive step is the one that the cause names by its source line or its offset', () => {
  const step = { text: '', event: null, operation: null, isAdded: true }
  const steps: StoryStep[] = [
    { ...step, code: 'committed', client: 'client-1', partition: 'orders-0', offset: 1, time: 1, source: 'a.ts:1' },
    { ...step, code: 'query-failed', time: 2, source: null },
  ]
  const timeline = buildTimeline(new ServiceTrace().trace, { servers: [], faults: [] })
  const decisiveFor = (cause?: Cause) =>
    withDecisiveStep(steps, { timeline, history: [], isUserFinding: true, cause }).find(step => step.isDecisive)!.code
  expect(decisiveFor()).toBe('query-failed')
  expect(decisiveFor(causeOf('commit-before-work', '', {}, 'a.ts:1'))).toBe('committed')
  const decisiveForCommitIn = (partition: string) =>
    decisiveFor(causeOf('commit-before-work', '', { partition, committed: 1 }))
  expect(['orders-0', 'orders-1'].map(decisiveForCommitIn)).toEqual(['committed', 'query-failed'])
})

it.each([
  [['ok', 'ok', 'info'], 3],
  [['ok', 'ok', 'ok'], 3],
  [['info', 'ok'], 3],
  [['ok', 'info'], 2],
] as const)('the decisive step of a duplicate output whose attempts end with %j is operation %i', (ends, operation) => {
  const history = ends
    .flatMap((end, process) => (['invoke', end] as const).map(type => ({ type, process })))
    .map((entry, index): Operation => ({
      ...entry,
      index,
      time: index,
      f: 'output',
      node: 'client-1',
      value: ['in-0', 5],
    }))
  const steps = ends.map((_, nth) => ({ ...untimedStep({ code: 'checker' }, ''), operation: nth * 2 }))
  expect(withOutputs(steps, history, true).filter(({ isDecisive }) => isDecisive)).toMatchObject([{ operation }])
})

it('the decisive step of a duplicate record is its second append, however many follow', () => {
  const run = new ServiceTrace()
  for (let offset = 0; offset < 6; offset++) run.write(offset * 10_000, 'client-1', 'orders', offset, 'v7||')
  const timeline = buildTimeline(run.trace, { servers: [], faults: [] })
  const finding = { ...FINDING, anomaly: 'duplicate', key: 'orders-0' }
  const stepsOf = (...offsets: number[]) =>
    sentRecordStorySteps({ ...finding, evidence: { value: 7, offsets } }, timeline, run.trace)
  expect(stepsOf(0, 1, 2, 3)[0]).toMatchObject({ code: 'appended', time: 1_000 })
  expect(stepsOf(0, 1, 2, 3).filter(({ isDecisive }) => isDecisive)).toMatchObject([{ time: 11_000 }])
  expect(stepsOf(3, 4).filter(({ isDecisive }) => isDecisive)).toMatchObject([{ time: 41_000 }])
})

it("a story claims no missing write when a user's own anomaly has the name of a built-in one", () => {
  const id = 1_000_017
  const { trace } = new ServiceTrace()
    .observe(1_000, 'client-3', { kind: 'service-requested', id, method: 'POST', path: '/', body: '' })
    .observe(2_000, 'client-3', { kind: 'service-responded', id, status: 202, phase: 'accepted', source: null })
  const timeline = buildTimeline(trace, { servers: [], faults: [] })
  const userFinding = { ...FINDING, anomaly: 'never-handled', title: `${id}`, evidence: { id }, isUsers: true } as const
  const codes = (finding: typeof FINDING) =>
    buildStory({ plan: SMALL, finding: { ...finding, checker: SMALL.workload }, timeline, trace, history: [] }).map(
      ({ code }) => code,
    )
  expect(codes({ ...userFinding, isBuiltIn: true })).toContain('not-written')
  expect(codes(userFinding)).not.toContain('not-written')
})
