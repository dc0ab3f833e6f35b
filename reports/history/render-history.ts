/**
 * The HTML report of `trial check`: one offline file, as for a trial (`reports/page/render-page.ts`), with the
 * same script. Without JavaScript it has every finding with its story and its picture.
 */
import type { ExplanationStep, Finding } from '../../checkers/contract.ts'
import { escapeHtml } from '../html/escape.ts'
import type { ClientScript } from '../page/client-script.ts'
import { packPage } from '../page/pack-page.ts'
import type { PageData, PageOperation, StepDetails } from '../page/page-data.ts'
import { framePage } from '../page/page-frame.ts'
import { PAGE_STYLE } from '../page/page-style.ts'
import { packedHtml } from '../page/render-page.ts'
import type { StoryStep } from '../story/story.ts'
import { THEME_BUTTON } from '../page/page-text.ts'
import { cycleOf } from './cycle.ts'
import { withCycleRetold } from './cycle-story.ts'
import { definitionHtml, evidenceHtml, pictureHtml, storyHtml } from './finding-html.ts'
import type { HistoryReport } from './history-report.ts'
import type { Latencies } from './latencies.ts'
import { LATENCY_STYLE, latencyPlotHtml } from './latency-plot.ts'
import { PICTURE_STYLE } from './picture-style.ts'
import { count } from '../../src/base/text/words.ts'

export interface HistoryPage extends ClientScript {
  readonly report: HistoryReport
  /** The operations that `operationsOf` selected. The list is empty if the check ended early. */
  readonly operations: readonly PageOperation[]
  /** The latencies of all operations. They are absent if the check ended early. */
  readonly latencies?: Latencies | undefined
}

/** The page describes at most this many findings, but counts all. */
const MAX_FINDINGS = 20

export function renderHistory({ report, operations, latencies, script, style }: HistoryPage): string {
  const [first, ...others] = report.findings.slice(0, MAX_FINDINGS).map(one => withCycleRetold(one))
  const title = titleOf(report, first)
  const data = packPage(dataOf(title, first, operations), () => '')
  const hasExplorer = operations.length > 0
  const plot = latencies === undefined ? '' : latencyPlotHtml(latencies, false)
  return framePage({
    title,
    description: `${report.file}: ${[...(first?.steps ?? []).map(({ text }) => text), first?.contradiction ?? ''].join(' ').trim()}`,
    style: `${PAGE_STYLE}${PICTURE_STYLE}${plot && LATENCY_STYLE}${style}`,
    script: hasExplorer ? script : '',
    body: `${headerHtml(report)}
<main>${first === undefined ? plot : ''}
<div class="screen">
<aside>
<h1>${escapeHtml(title)}</h1>
${first === undefined ? '' : `${definitionHtml(first)}\n${storyHtml(first, true)}`}
${report.notes.map(note => `<p role="note">${escapeHtml(note)}</p>`).join('\n')}
${first === undefined ? '' : evidenceHtml(first)}
</aside>
<section id="app" aria-label="The operations, event by event">
${first === undefined ? '' : firstPictureHtml(first, operations, report)}
</section>
</div>
${first === undefined ? '' : plot}${operationsHtml(report, operations)}
${others.map((finding, place) => findingHtml(finding, place + 2, report, operations)).join('\n')}
${countsHtml(report)}
</main>
${hasExplorer ? packedHtml(data) : ''}`,
  })
}

/** The browser script draws the operations itself, and collapses their static picture. A cycle stays visible. */
function firstPictureHtml(
  finding: Finding,
  operations: readonly PageOperation[],
  { operations: total }: HistoryReport,
): string {
  const picture = pictureHtml(finding, operations, total)
  return cycleOf(finding) === null
    ? `<div class="static" aria-label="The finding as a picture">${picture}</div>`
    : `<div class="cycle">${picture}</div>`
}

function titleOf({ verdict }: HistoryReport, first: Finding | undefined): string {
  if (first !== undefined && (first.status === 'bad' || verdict === 'valid')) return first.title
  return verdict === 'valid' ? 'Nothing was found.' : 'Nothing was decided.'
}

function dataOf(title: string, first: Finding | undefined, operations: readonly PageOperation[]): PageData {
  const story = (first?.steps ?? []).map(({ text, operation = null }): StoryStep => ({
    code: 'checker',
    text,
    time: operation,
    event: null,
    operation,
    source: null,
    isAdded: false,
  }))
  const details = (first?.steps ?? []).map((step, index, steps) =>
    detailsOf(step, index === steps.length - 1 || step.operation === undefined ? index : 0, operations),
  )
  return { title, focus: null, timeline: null, omittedMessages: 0, story, details, operations, whatIf: null }
}

/** A history has only its operations and faults, so only a checker's conclusions are known to follow from other steps. */
function detailsOf(step: ExplanationStep, earlierSteps: number, operations: readonly PageOperation[]): StepDetails {
  const follows = Array.from({ length: earlierSteps }, (_, index) => index + 1)
  const own = operations.find(({ index, to }) => index === step.operation || to === step.operation)
  const origin = step.fact?.code === 'fault' ? 'fault' : step.operation === undefined ? undefined : 'input'
  const contents = own && {
    request: `${own.f} ${own.value}`.trim(),
    response: own.to === null ? null : `${own.outcome} ${own.result}`.trim(),
  }
  return { messages: [], why: { follows, ...(origin && { origin }) }, ...(contents && { contents }) }
}

function headerHtml({ verdict, file, checkedWith, operations, unit }: HistoryReport): string {
  return `<header class="top">
<strong class="badge ${verdict === 'valid' ? 'good' : 'bad'}">${verdict}</strong>
<code>${escapeHtml(file)}</code>
<span class="dim wide">${escapeHtml(checkedWith)}, ${count(operations, unit ?? 'operation')}</span>
<nav aria-label="Sections"><a href="#operations" class="js">Operations</a><a href="#counts">All findings</a></nav>
${THEME_BUTTON}
</header>`
}

function operationsHtml({ operations: total }: HistoryReport, { length }: readonly PageOperation[]): string {
  if (length === 0) return ''
  const omitted = total - length
  return `<section id="operations" class="block js-only"><h2>Operations</h2>
${omitted > 0 ? `<p class="dim">These ${length} are near the findings; ${omitted} others are left out.</p>` : ''}
<div id="operations-table"></div>
</section>`
}

function findingHtml(
  finding: Finding,
  number: number,
  { operations: total }: HistoryReport,
  operations: readonly PageOperation[],
): string {
  return `<section class="block finding"><h2>${number}. ${escapeHtml(finding.title)}</h2>
${definitionHtml(finding)}
${storyHtml(finding)}
${pictureHtml(finding, operations, total)}
${evidenceHtml(finding)}
</section>`
}

function countsHtml({ counts, ruledOut, findings }: HistoryReport): string {
  const rows = counts.map(
    ({ anomaly, title, count, isBad }) =>
      `<tr><td><code>${escapeHtml(anomaly)}</code></td><td>${escapeHtml(title)}</td><td>${count}</td><td>${isBad ? 'violation' : 'allowed'}</td></tr>`,
  )
  const columns = ['anomaly', 'what it is', 'how often', 'verdict']
  const head = `<thead><tr>${columns.map(name => `<th scope="col">${name}</th>`).join('')}</tr></thead>`
  const omitted = findings.length - MAX_FINDINGS
  return `<section id="counts" class="block"><h2>All findings</h2>
${rows.length === 0 ? '<p>None.</p>' : `<table class="plain">${head}<tbody>\n${rows.join('\n')}\n</tbody></table>`}
${omitted > 0 ? `<p>${count(omitted, 'more finding is', 'more findings are')} not told here; <code>trial check --reporter json</code> prints them.</p>` : ''}
${ruledOut.length === 0 ? '' : `<p>Consistency models that do not hold: ${escapeHtml(ruledOut.join(', '))}.</p>`}
</section>`
}
