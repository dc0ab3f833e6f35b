/**
 * Tests that a story follows a record until its loss or duplication is final, and that the HTML report has the messages
 * to draw each step.
 */
// @module-tag long
import { fileURLToPath } from 'node:url'
import { expect, it } from 'vitest'
import type { PageContents } from '../../../reports/page/page-data.ts'
import { unpackText } from '../../../reports/page/unpack.ts'
import { failurePage } from '../../../src/replay/run-store/failure-page.ts'
import { type TracedRun, traceRun } from '../../../src/replay/failure-report.ts'
import { readPlanFile } from '../../../src/stored/plans/plan-file.ts'
import { findWorkload } from '../../../workloads/index.ts'
import { LONG } from '../../long.ts'

const SIZE = { operations: 0, faults: 0, servers: 0, partitions: 0, virtualUs: 0 }

function runOf(path: string, anomaly: string): Promise<TracedRun> {
  const { plan } = readPlanFile(fileURLToPath(new URL(`../../${path}.trial.json`, import.meta.url)))
  const sizes = { before: SIZE, after: SIZE, executions: 0, cutShort: false, remaining: [] }
  return traceRun(
    { plan, token: undefined, ...sizes, choose: findings => findings.find(candidate => candidate.anomaly === anomaly) },
    findWorkload(plan.workload)!,
  )
}

const decisiveOf = ({ story, timeline }: TracedRun) =>
  story.filter(({ isDecisive }) => isDecisive).map(({ code, event }) => [code, timeline.events[event!]!.code])

it('a story follows a record that was sent with acks=0 until its last copy is lost', async () => {
  const run = await runOf('reports/plans/acks-0', 'unconfirmed-loss')
  const codes = run.story.map(({ code }) => code).filter(code => code !== 'event')
  expect(codes).toEqual(['elected', 'checker', 'appended', 'record-lost'])
  expect(decisiveOf(run)).toEqual([['record-lost', 'log-truncate']])
  expect(run.model.verdict.whatHappened.at(-1)).toMatchObject({ isDecisive: true })
})

it('the HTML report highlights the request and the acknowledgement of a lost acks=1 record', async () => {
  const run = await runOf('reports/plans/acks-1', 'unseen')
  expect(decisiveOf(run)).toEqual([['record-lost', 'log-truncate']])
  expect(run.story.slice(-2).map(({ code }) => code)).toEqual(['record-lost', 'final-read'])
  const { timeline, messageWeights } = await unpackText<PageContents>(/id="data">([^<]*)</.exec(failurePage(run))![1]!)
  const { api, apis } = timeline!.messages
  // The story's own messages have the weight 3. `api` is twice the index in `apis`, plus 1 for a response.
  const drawn = Array.from(api).filter((_, message) => messageWeights[message] === 3)
  const produce = apis.indexOf('Produce') * 2
  expect(drawn.filter(code => code >> 1 === produce >> 1)).toEqual([produce, produce + 1])
})

it('the decisive step of a duplicate is the second append', LONG, async () => {
  const run = await runOf('corpus/known-expired-producer-repeats', 'duplicate')
  const appends = run.story.filter(({ code }) => code === 'appended')
  expect(appends.map(({ isDecisive }) => isDecisive)).toEqual([undefined, true])
})

it(
  "the decisive step of a zombie's duplicate output is the commit of its offset, although its attempt began first",
  LONG,
  async () => {
    const { story } = await runOf('reports/plans/zombie', 'duplicate-output')
    const attempts = story.filter(({ code }) => code.startsWith('output-'))
    expect(attempts.map(({ code, host, isDecisive }) => [code, host, isDecisive])).toEqual([
      ['output-begun', 'client-1', undefined],
      ['output-begun', 'client-2', undefined],
      ['output-written', 'client-2', undefined],
      ['output-written', 'client-1', undefined],
    ])
    expect(story.find(({ isDecisive }) => isDecisive)).toMatchObject({ code: 'committed', client: 'client-1' })
  },
)

it('the story of a reordered record shows that its first copy was truncated', async () => {
  const run = await runOf('reports/plans/retries-reorder', 'reorder')
  const lost = run.story.filter(({ code }) => code === 'record-lost')
  expect(lost.map(({ event }) => run.timeline.events[event!]!.code)).toEqual(['log-truncate'])
  expect(decisiveOf(run)).toEqual([['appended', 'log-append']])
})
