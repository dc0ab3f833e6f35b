/** Tests which step of a story is marked as decisive, in runs whose last event is not the one that did the harm. */
import { expect, it } from 'vitest'
import { withOutputs } from '../../../reports/story/output-steps.ts'
import { sentRecordStorySteps } from '../../../reports/story/cluster/sent-record.ts'
import { untimedStep } from '../../../reports/story/story.ts'
import type { Operation } from '../../../src/history/operation.ts'
import { buildTimeline } from '../../../reports/trace/timeline/build-timeline.ts'
import { ServiceTrace } from './service-trace.ts'
import { FINDING } from './story-parts.ts'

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
