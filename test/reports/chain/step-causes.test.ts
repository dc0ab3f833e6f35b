/** Tests "Why" and the messages of steps in traces that are written by hand. */
import { expect, it } from 'vitest'
import { stepCauses } from '../../../reports/chain/step-causes.ts'
import { whyChain } from '../../../reports/chain/why-chain.ts'
import { stepExchange } from '../../../reports/page/step-exchange.ts'
import { stepAt, type StoryStep, untimedStep } from '../../../reports/story/story.ts'
import { buildTimeline } from '../../../reports/trace/timeline/build-timeline.ts'
import { chunkFrame } from '../../../src/simulator/api/network.ts'
import { ServiceTrace } from '../story/service-trace.ts'

/** Each statement and each disconnect is a step. */
function toldRun({ trace }: ServiceTrace, ...more: StoryStep[]) {
  const timeline = buildTimeline(trace, { servers: [], faults: [] })
  const run = { timeline, trace, history: [], nameOf: String }
  const steps = timeline.events.flatMap((event, index): StoryStep[] => {
    if (event.code !== 'service-queried' && event.code !== 'service-disconnects') return []
    const step = { ...stepAt({ code: 'event' }, event.text, index, event), isOnChain: true } as const
    return [timeline.events[index + 1]?.code === 'service-query-ended' ? { ...step, end: index + 1 } : step]
  })
  const story = [...steps, ...more]
  return {
    why: (number: number) => whyChain(stepCauses(story, run), number),
    messagesOf: (number: number) => stepExchange(story[number - 1]!, run).messages,
  }
}

const twice = (sql: string): ServiceTrace =>
  new ServiceTrace()
    .query(10_000, 'client-1', sql, 'SELECT 1')
    .query(20_000, 'client-2', sql, 'SELECT 0')
    .query(30_000, 'client-1', 'COMMIT', 'COMMIT')

it('leads from a read that locks rows to the earlier one, but not from a plain read', () => {
  expect(toldRun(twice('SELECT * FROM outbox FOR UPDATE SKIP LOCKED')).why(2).numbers).toEqual([2, 1])
  expect(toldRun(twice('SELECT * FROM outbox')).why(2).numbers).toEqual([2])
})

it('gives no causes for the line that counts the steps that are left out', () => {
  const { why } = toldRun(twice('DELETE FROM outbox'), untimedStep({ code: 'left-out' }, ''))
  expect(why(4)).toEqual({ numbers: [4], ending: 'This is no step of the run.' })
})

it('shows a statement only with messages of its own connection', () => {
  const run = new ServiceTrace()
  for (const host of ['client-1', 'postgres']) run.trace.process('started', 0, host, 0, '')
  const packet = { from: 'client-1', to: 'postgres', frame: chunkFrame(Uint8Array.of(1)), size: 1 }
  for (const [id, sql] of ['COMMIT', 'BEGIN'].entries())
    run.observe(id, 'client-1', { kind: 'service-queried', id, connection: id, link: id, sql, source: null })
  run.trace.frame('sent', 1, { ...packet, id: 1, connection: 1 })
  expect([1, 2].map(toldRun(run).messagesOf)).toEqual([[], [0]])
})

it.each([
  [1_000, [4], /part of the shutdown/],
  [30e6, [4, 3, 2, 1], /needed no fault/],
])('takes a disconnect %i microseconds before the end of the trial for its shutdown, or not', (us, numbers, ending) => {
  const run = twice('DELETE FROM outbox')
    .observe(40_000, 'client-1', { kind: 'service-disconnects', groupId: 'g', source: null })
    .observe(40_000 + us, 'client-1', { kind: 'process-stopped', how: 'shutdown', reason: 'shutdown' })
  expect(toldRun(run).why(4)).toEqual({ numbers, ending: expect.stringMatching(ending) })
})
