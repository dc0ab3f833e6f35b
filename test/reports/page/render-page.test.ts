/**
 * Tests that the page of a failure is one file that needs nothing else, tells the failure without a script, keeps all
 * text as text, and has the same bytes for the same run.
 */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { describe, expect, it } from 'vitest'
import { labelled } from '../../../reports/host-labels.ts'
import { escapeHtml } from '../../../reports/html/escape.ts'
import { pageLabels } from '../../../reports/page/page-labels.ts'
import type { PageData } from '../../../reports/page/page-data.ts'
import { renderPage } from '../../../reports/page/render-page.ts'
import { unpackText } from '../../../reports/page/unpack.ts'
import type { ReportModel } from '../../../reports/report-model.ts'
import { failurePage } from '../../../src/replay/run-store/failure-page.ts'
import { tracedPlan } from '../trace/traced-plan.ts'
import { evilModel, model } from '../model.ts'
import { expectSelfContained, withoutScripts } from '../self-contained.ts'
import { tagsOf } from '../well-formed.ts'
import { LONG } from '../../long.ts'
import { migratedReport } from '../../../src/stored/migrations/report.ts'

const page = (report: ReportModel): string => renderPage({ model: report, run: null, script: '', style: '' })

describe('the page of a real failure', () => {
  it('tells it without a script, and carries the run for the script', LONG, async () => {
    const run = await tracedPlan('kip-101-truncation-to-high-watermark')
    const html = failurePage(run)
    expectSelfContained(html)
    const text = withoutScripts(html)
    const { verdict, reproduce } = labelled(run.model, pageLabels(undefined))
    for (const sentence of [verdict.whatBroke, verdict.whyImpossible, ...verdict.whatHappened.map(step => step.text)])
      expect(text.replace(/<\/?span[^>]*>/g, '')).toContain(escapeHtml(sentence))
    expect(text).toContain(`<pre id="command">${escapeHtml(reproduce.command)}</pre>`)
    expect(text).toContain(`<title>${escapeHtml(verdict.whatBroke)}</title>`)
    const packed = /<script type="text\/plain" id="data">([^<]*)</.exec(html)![1]!
    const data = await unpackText<PageData>(packed)
    expect(data.title).toBe(verdict.whatBroke)
    expect(data.timeline!.messages.length).toBe(run.timeline.messages.length)
    expect(data.story).toEqual(labelled(run.story, pageLabels(undefined)))
    expect(data.operations.filter(({ part }) => part !== 'none').length).toBeGreaterThan(0)
  })

  it('has the same bytes each time, and few of them', LONG, async () => {
    const run = await tracedPlan('kip-101-truncation-to-high-watermark')
    const html = failurePage(run)
    expect(failurePage(run)).toBe(html)
    expect(html.length).toBeLessThan(200_000)
  })
})

describe('the text of the page', () => {
  it('numbers every step of the story alike, whether the checker or the trace told it', () => {
    const { verdict } = model()
    const whatHappened = [{ text: 'one' }, { text: 'two', time: 5, isAdded: true }, { text: 'three' }]
    const html = page({ ...model(), verdict: { ...verdict, whatHappened } })
    const steps = [...html.matchAll(/<li>(?:<a|<span) class="step"[^>]*><span class="n">(.*?)<.*?class="x">(\w+)/g)]
    expect(steps.map(([, number, text]) => [number, text])).toEqual([
      ['1', 'one'],
      ['2', 'two'],
      ['3', 'three'],
    ])
  })

  it('has everything that the report holds', () => {
    const html = page(model())
    expectSelfContained(html)
    for (const text of [
      'Record 17 is gone.',
      'client-1</span> sends 17',
      '1.500 s',
      'It was acknowledged; however, it is gone.',
      'One fault: crash of',
      'trial replay t3-ABC-12',
      'The plan was run twice.',
      '<code>duplicate</code> × 2 (allowed) retries',
      'href="https://kafka.apache.org/"',
      '>needed</span>',
      'isr-shrink',
      'durability',
    ])
      expect(html).toContain(text)
  })

  it('escapes every text', () => {
    const html = page(evilModel())
    expectSelfContained(html)
    expect(html).not.toContain('<script')
    expect(html).not.toContain('<img')
    for (const character of ['\u0000', '\u202e']) expect(html).not.toContain(character)
    expect(html.match(/&lt;script&gt;/g)!.length).toBeGreaterThan(40)
    const names = (text: string): string[] => tagsOf(text.replace(/<\/?span[^>]*>/g, '')).map(({ name }) => name)
    expect(names(html)).toEqual(names(page(model())))
  })

  it('renders a report of the released build', () => {
    const file = join(import.meta.dirname, '../../released/run-folder/report.json')
    const html = page(migratedReport(JSON.parse(readFileSync(file, 'utf8')) as ReportModel))
    expectSelfContained(html)
    expect(html).toContain('Record 2 lies at offsets 0 and 2 of')
    expect(html).toContain('connections of broker-2 reset')
  })
})
