/** Tests what belongs to a step of a story: its request and response, and the steps that it follows from. */
import { expect, it } from 'vitest'
import { stepCauses } from '../../../reports/chain/step-causes.ts'
import { whyChain } from '../../../reports/chain/why-chain.ts'
import { messageBodies } from '../../../reports/page/message-body.ts'
import { reproduceHtml } from '../../../reports/page/sections/reproduce-html.ts'
import { referenceHtml } from '../../../reports/page/sections/side-by-side-html.ts'
import { stepExchange } from '../../../reports/page/step-exchange.ts'
import { stepAt, untimedStep } from '../../../reports/story/story.ts'
import { whyLines } from '../../../reports/text/why-lines.ts'
import { buildTimeline } from '../../../reports/trace/timeline/build-timeline.ts'
import { reproduceLines } from '../../../src/replay/reproduce-lines.ts'
import { LONG } from '../../long.ts'
import { model } from '../model.ts'
import { ServiceTrace } from '../story/service-trace.ts'
import { tracedPlan } from '../trace/traced-plan.ts'

/** Makes a step of each request in the trace. */
function runOf({ trace }: ServiceTrace) {
  const timeline = buildTimeline(trace, { servers: [{ host: 'client-3', nodeId: 3, roles: [] }], faults: [] })
  const story = timeline.events.flatMap((event, index) =>
    ['service-queried', 'service-sent', 'service-requested'].includes(event.code)
      ? stepAt({ code: 'event' }, event.text, index, event)
      : [],
  )
  return { story, timeline, trace, history: [] }
}

it('gives each of two steps at the same time its own request', () => {
  const run = runOf(
    new ServiceTrace()
      .query(1_000, 'client-3', 'SELECT cents FROM bills', '7')
      .query(3_000, 'client-3', 'DELETE FROM bills', null)
      .bill(3_000, 'client-3', 0, 'first')
      .bill(5_000, 'client-3', 1, 'second'),
  )
  const [select, remove, ...sends] = run.story.map(step => stepExchange(step, run))
  expect(select).toEqual({ messages: [], contents: { request: 'SELECT cents FROM bills', response: '7' } })
  expect(remove).toEqual({ messages: [], contents: { request: 'DELETE FROM bills', response: null } })
  const bodyOf = messageBodies(run.timeline, run.trace)
  const bodies = sends.map(({ messages }) => bodyOf(run.timeline.messages.row[messages[0]!]!, true))
  expect(bodies).toEqual(['first', 'second'].map(text => expect.stringContaining(`"records":["${text}"]`)))
})

it('follows a statement to the writes of its table, and not to those of another', () => {
  const run = runOf(
    new ServiceTrace()
      .observe(500, 'client-3', { kind: 'service-requested', id: 1, method: 'POST', path: '/bills', body: '' })
      .query(1_000, 'client-3', 'INSERT INTO bills VALUES (1)', 'INSERT 0 1')
      .query(3_000, 'client-4', 'INSERT INTO audit VALUES (1)', 'INSERT 0 1')
      .query(5_000, 'client-5', 'SELECT * FROM bills', '1')
      .query(7_000, 'client-6', 'SELECT 1', '1'),
  )
  const causes = stepCauses(run.story, run)
  expect(whyChain(causes, 4)).toEqual({
    numbers: [4, 2, 1],
    ending: 'It goes back to the input in step 1. This step needed no fault.',
  })
  expect(whyChain(causes, 3)).toEqual({ numbers: [3], ending: 'This step needed no fault.' })
  expect(whyChain(causes, 1).ending).toBe('This step is an input.')
})

it('does not follow a statement without a response to the later crash of its process', () => {
  const trace = new ServiceTrace()
    .query(1_000, 'client-3', 'INSERT INTO bills VALUES (1)', null)
    .observe(2_000, 'client-3', { kind: 'process-stopped', how: 'crash', reason: '' })
  const run = runOf(trace)
  const stop = run.timeline.events.length - 1
  const fault = { id: 0, kind: 'crash', text: '', hosts: ['client-3'], from: 2_000, to: null }
  const story = [...run.story, stepAt({ code: 'event' }, '', stop, run.timeline.events[stop]!)]
  const causes = stepCauses(story, { ...run, timeline: { ...run.timeline, faults: [fault] } })
  expect(whyChain(causes, 1)).toEqual({ numbers: [1], ending: 'No fault is known to have affected this step.' })
})

it.each(['valueOf', 'toString', 'constructor'])('finds no request for an operation named %s', f => {
  const run = runOf(new ServiceTrace().write(1_000, 'client-3', 'orders', 0, '{}'))
  const history = [{ index: 0, type: 'invoke', process: 0, node: 'client-3', f, value: null, time: 0 }] as const
  const step = { ...untimedStep({ code: 'event' }, f), operation: 0 }
  expect(stepExchange(step, { ...run, history })).toEqual({ messages: [] })
})

it('says that a step needed no fault only if none had begun', () => {
  expect(whyChain([{ follows: [] }], 1).ending).toBe('No fault is known to have affected this step.')
})

it('follows a truncation to the crash before it, and not to the one after it', LONG, async () => {
  const { model: report } = await tracedPlan('kip-101-truncation-to-high-watermark')
  const truncation = report.verdict.whatHappened.find(({ text }) => text.startsWith('broker-1 truncates'))!
  expect(whyLines(report, truncation.time)).toEqual(
    [
      /broker-1 truncates/,
      /broker-3 becomes the leader/,
      /Fault: broker-2 crashes/,
      /broker-2 appends/,
      /client-1 sends/,
      /the fault in step 4,/,
    ].map(line => expect.stringMatching(line)),
  )
  expect(whyLines(report)!.at(-1)).toBe('It goes back to the faults in steps 4 and 7, and to the input in step 1.')
})

it('says why a failing service has no comparison with the reference run', () => {
  expect(referenceHtml({ ...model(), referenceRuns: 0 })).toContain('they were not made')
  expect(referenceHtml({ ...model(), referenceRuns: 2 })).toContain('no write was found')
  expect(referenceHtml(model())).toBe('')
})

it('shows the records of a send whose batch the broker has rewritten', LONG, async () => {
  const { story, timeline, trace, result } = await tracedPlan('known-deleted-value-lives-on')
  const send = story.find(({ text }) => text.startsWith('client-1 sends record 33'))!
  const { messages } = stepExchange(send, { timeline, trace, history: result.history })
  const [request, response] = messages.map(one => messageBodies(timeline, trace)(timeline.messages.row[one]!, true))
  expect(request).not.toContain('a batch of')
  expect(response).toContain('"baseOffset":9,')
})

it.each([
  ['known-deposed-leader-delivers', 'client-2 gets offset 1'],
  ['known-unrecorded-join', 'broker-3 fences client-2'],
])('in %s, follows "%s" to a fault on its partition or group', LONG, async (name, start) => {
  const { model: report } = await tracedPlan(name)
  const { time } = report.verdict.whatHappened.find(({ text }) => text.startsWith(start))!
  expect(whyLines(report, time)!.at(-1)).toMatch(/^It goes back to the fault/)
})

it('copies only the option of a workload that no command can replay', () => {
  const lines = reproduceLines({ home: 'test', target: 'repro.trial.json', anomaly: 'lost', expect: 'valid' })
  const html = reproduceHtml({ ...model(), reproduce: { ...model().reproduce, ...lines } })
  expect(html).toMatch(/<pre id="command">regressions: \[\S+\]<\/pre>/)
  expect(html).toContain('>Copy option<')
})
