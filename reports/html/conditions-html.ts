/**
 * Renders two sections of a campaign's HTML report: the results under conditions such as a backlog, and the risks. A
 * risk is a violation under conditions that the service's definition does not state.
 */
import type { RiskReport } from '../report-model.ts'
import { commandHtml, reportLink, sentence } from '../page/page-text.ts'
import { escapeHtml } from './escape.ts'
import { causesHtml, stepsHtml } from './told-html.ts'

export interface ConditionTable {
  readonly title: string
  readonly columns: readonly string[]
  /** The first cell names the condition. */
  readonly rows: readonly (readonly string[])[]
  /** The conditions whose smallest violation is a risk, each with the path of its report. */
  readonly risks: { readonly [condition: string]: string | null }
  readonly notes: readonly string[]
}

interface ShownRisk extends RiskReport {
  readonly workload: string
  readonly text: string
  readonly title: string
  readonly require: string
  readonly command: string
}

/** The CSS class of each column after the first. */
const CLASSES = ['pill none', 'pill ok', 'pill bad', 'dim']
const FAILED = CLASSES.indexOf('pill bad')

/** @param linkTo turns the path of a report into its address */
export function risksHtml(risks: readonly ShownRisk[], linkTo: (report: string) => string): string {
  if (risks.length === 0) return ''
  const items = risks.map(({ workload, text, title, require, command, report, story, causes, inProduction = '' }) => {
    const name = escapeHtml(`${workload}: ${text}`)
    const steps = story?.length ? `<details><summary>What happened</summary>${stepsHtml(story)}</details>` : ''
    return `<h3>${report === null ? name : reportLink(linkTo(report), name)}</h3>
<p>${sentence(title)} ${sentence(inProduction)}</p>${causesHtml(causes)}${steps}
<p>It is a failure with <code>${escapeHtml(require)}</code>.</p>${commandHtml(command)}`
  })
  return `<section class="block risks"><h2>Risks</h2>
<p>The definition neither rules these out nor limits them, so they do not change the verdict.
Setting a condition to <code>false</code> leaves it out.</p>
${items.join('\n')}</section>`
}

export function conditionsHtml(
  { title, columns, rows, risks, notes }: ConditionTable,
  linkTo: (report: string) => string,
): string {
  const cell = (text: string, at: number, condition: string): string => {
    const report = at === FAILED ? risks[condition] : undefined
    const html = text && `<span class="${report === undefined ? CLASSES[at] : 'pill warn'}">${sentence(text)}</span>`
    return `<td>${report ? `<a href="${escapeHtml(linkTo(report))}">${html}</a>` : html}</td>`
  }
  return [
    `<section class="block"><h2>${escapeHtml(title)}</h2>`,
    `<div class="sweep" role="region" aria-label="${escapeHtml(title)}" tabindex="0"><table class="plain conditions">`,
    `<thead><tr>${columns.map(name => `<th scope="col">${name}</th>`).join('')}</tr></thead><tbody>`,
    ...rows.map(
      ([name, ...cells]) =>
        `<tr><th scope="row">${name}</th>${cells.map((text, at) => cell(text, at, name!)).join('')}</tr>`,
    ),
    '</tbody></table></div>',
    ...notes.map(note => `<p>${sentence(note)}</p>`),
    '</section>',
  ].join('\n')
}
