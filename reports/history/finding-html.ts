/** One finding of a check as HTML: its story with steps that lead to operations, its picture, and why it is wrong. */
import { findAnomaly } from '../../checkers/anomalies.ts'
import type { ExplanationStep, Finding } from '../../checkers/contract.ts'
import { escapeHtml, link } from '../html/escape.ts'
import type { PageOperation } from '../page/page-data.ts'
import { type ReportedCycle, cycleOf } from './cycle.ts'
import { cycleSvg } from './cycle-svg.ts'
import { drawnOperations } from './drawn-operations.ts'
import { type OperationBar, operationsSvg } from './operations-svg.ts'

/** @param isFirst the finding is the one whose steps the script of the page shows */
export function storyHtml({ steps, contradiction }: Finding, isFirst = false): string {
  const heading = isFirst ? '<h2>What happened</h2>' : ''
  const items = steps.map((step, place) => `<li>${stepHtml(step, place + 1, isFirst)}</li>`)
  const why = contradiction === '' ? '' : `<p class="why"><b>Contradiction:</b> ${escapeHtml(contradiction)}</p>`
  return `${why}\n${items.length === 0 ? '' : `${heading}<ol class="story">\n${items.join('\n')}\n</ol>`}`
}

/** The step of a further finding can only lead to its operation. */
function stepHtml({ text, operation }: ExplanationStep, number: number, isOfFirst: boolean): string {
  const time = operation === undefined ? '' : `<time>#${operation}</time>`
  const parts = `<span class="n">${number}</span><span class="x">${escapeHtml(text)}</span>${time}`
  if (isOfFirst) return `<a class="step" href="#step=${number}">${parts}</a>`
  return operation === undefined
    ? `<span class="step">${parts}</span>`
    : `<a class="step" href="#t=${operation}">${parts}</a>`
}

/** What the anomaly is, in the words of the catalogue. */
export function definitionHtml({ anomaly, status }: Finding): string {
  const known = findAnomaly(anomaly)
  const name = `<code>${escapeHtml(anomaly)}</code>${status === 'bad' ? '' : ' (allowed here)'}`
  if (known === undefined) return `<p class="promise">${name}</p>`
  const source = known.link === undefined ? '' : ` ${link(known.link, 'source')}`
  return `<p class="promise">${name}: ${escapeHtml(known.definition)}${source}</p>`
}

/** The cycle, or the operations that the finding names. */
export function pictureHtml(finding: Finding, operations: readonly PageOperation[], total: number): string {
  const cycle = cycleOf(finding)
  if (cycle !== null) return cycleHtml(cycle)
  return barsHtml(drawnOperations(operations, finding), total)
}

export function barsHtml(drawn: readonly OperationBar[], total: number): string {
  if (drawn.length === 0) return ''
  const has = (test: (one: PageOperation) => boolean, text: string): string =>
    drawn.some(test) ? `<span>${text}</span>` : ''
  return `<div class="picture" tabindex="0" role="region" aria-label="Operations">${operationsSvg(drawn)}</div>
<p class="legend">${has(one => one.order !== null, '① an order that explains the responses before')}${has(({ part }) => part === 'impossible', '✗ the first result that no order explains; later ones may be wrong too')}${has(({ part }) => part === 'evidence', '! evidence of the finding')}${has(({ outcome }) => outcome === 'info', 'dashed: outcome unknown, it may take effect at any later time')}<span>${drawn.filter(({ isFault }) => !isFault).length} of ${total} operations are drawn</span></p>`
}

export function cycleHtml(cycle: ReportedCycle): string {
  return `<div class="picture" tabindex="0" role="region" aria-label="Cycle">${cycleSvg(cycle)}</div>
<p class="legend"><span>ww: wrote the next version</span><span>wr: read what was written</span><span>rw, dashed: overwrote what was read</span><span>process, realtime, dotted: one ended before the other began</span>${cycle.omitted > 0 ? `<span>${cycle.omitted} more transactions are not drawn</span>` : ''}</p>`
}

/** Longest evidence in characters; `--reporter json` prints all of it. */
const MAX_EVIDENCE = 20_000

export function evidenceHtml({ anomaly, evidence }: Finding): string {
  const text = JSON.stringify(evidence, null, 2)
  const falseAlarm = findAnomaly(anomaly)?.falseAlarm
  const rest = text.length - MAX_EVIDENCE
  return `<details><summary>How sure is this</summary>
${falseAlarm === undefined ? '' : `<p>Possible false alarms: ${escapeHtml(falseAlarm)}</p>`}
<p>Evidence as data:</p><pre>${escapeHtml(text.slice(0, MAX_EVIDENCE))}</pre>
${rest > 0 ? `<p>${rest} more characters are left out; <code>trial check --reporter json</code> prints them.</p>` : ''}
</details>`
}
