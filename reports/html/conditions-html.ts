/**
 * Renders two sections of a campaign's HTML report: the results under conditions such as a backlog, and the risks. A
 * risk is a violation under conditions that the service's definition does not state.
 */
import { sentence } from '../page/page-text.ts'
import { escapeHtml } from './escape.ts'

export interface ConditionTable {
  readonly title: string
  readonly columns: readonly string[]
  /** The first cell names the condition. */
  readonly rows: readonly (readonly string[])[]
  readonly notes: readonly string[]
}

interface ShownRisk {
  readonly workload: string
  readonly text: string
  readonly title: string
  readonly require: string
  readonly command: string
  readonly report: string | null
}

/** The CSS class of each column after the first. */
const CLASSES = ['pill none', 'pill ok', 'pill bad', 'dim']

/** @param linkTo turns the path of a report into its address */
export function risksHtml(risks: readonly ShownRisk[], linkTo: (report: string) => string): string {
  if (risks.length === 0) return ''
  const items = risks.map(({ workload, text, title, require, command, report }) => {
    const name = escapeHtml(`${workload}: ${text}`)
    return `<h3>${report === null ? name : `<a href="${escapeHtml(linkTo(report))}">${name}</a>`}</h3>
<p>${sentence(title)} It is a failure with <code>${escapeHtml(require)}</code>.</p><pre>${escapeHtml(command)}</pre>`
  })
  return `<section class="block"><h2>Risks</h2>
<p>The definition neither rules these out nor limits them, so they do not change the verdict.
Setting a condition to <code>false</code> leaves it out.</p>
${items.join('\n')}</section>`
}

export function conditionsHtml({ title, columns, rows, notes }: ConditionTable): string {
  const cell = (text: string, at: number): string =>
    `<td>${text && `<span class="${CLASSES[at]}">${sentence(text)}</span>`}</td>`
  return [
    `<section class="block"><h2>${escapeHtml(title)}</h2>`,
    `<div class="sweep" role="region" aria-label="${escapeHtml(title)}" tabindex="0"><table class="plain conditions">`,
    `<thead><tr>${columns.map(name => `<th scope="col">${name}</th>`).join('')}</tr></thead><tbody>`,
    ...rows.map(([name, ...cells]) => `<tr><th scope="row">${name}</th>${cells.map(cell).join('')}</tr>`),
    '</tbody></table></div>',
    ...notes.map(note => `<p>${sentence(note)}</p>`),
    '</section>',
  ].join('\n')
}
