/**
 * Renders the table of a sweep, which has the result of each fault at each injection point, for a campaign's report.
 */
import { FAULT_CATALOGUE } from '../../src/plan/sweep/fault-catalogue.ts'
import { nameOfFault, type SweepCell, type SweepTable } from '../../src/plan/sweep/sweep-table.ts'
import { sentence } from '../page/page-text.ts'
import { escapeHtml } from './escape.ts'

const CLASSES: Partial<Record<SweepCell['outcome'], string>> = {
  passed: 'pill ok',
  risk: 'pill warn',
  'possible risk': 'pill warn',
  failed: 'pill bad',
}

const MEANINGS = new Map(Object.entries(FAULT_CATALOGUE).map(([name, { meaning }]) => [name, meaning]))

/** @param linkTo turns the path of a report into its address */
export function sweepHtml({ title, faults, rows, notes }: SweepTable, linkTo: (report: string) => string): string {
  const cellHtml = (cell: SweepCell | undefined): string => {
    if (cell === undefined) return '<td></td>'
    const { outcome, anomaly = outcome, report, isSimilar } = cell
    const words = outcome === 'risk' || outcome === 'possible risk' ? `${outcome}: ${anomaly}` : anomaly
    const text = `<span class="${CLASSES[outcome] ?? 'dim'}">${escapeHtml(words)}</span>`
    if (report === undefined) return `<td>${text}</td>`
    const href = escapeHtml(linkTo(report))
    return isSimilar
      ? `<td>${text}<br><a href="${href}">similar failure</a></td>`
      : `<td><a href="${href}">${text}</a></td>`
  }
  const head = ['injection point', ...faults.map(nameOfFault)].map(name => `<th scope="col">${escapeHtml(name)}</th>`)
  const body = rows.map(
    ({ point, cells }) => `<tr><th scope="row">${escapeHtml(point)}</th>${cells.map(cellHtml).join('')}</tr>`,
  )
  const legend = faults.flatMap(name =>
    MEANINGS.has(name) ? `<b>${nameOfFault(name)}:</b> ${MEANINGS.get(name)}.` : [],
  )
  return [
    `<section class="block"><h2>${escapeHtml(title)}</h2>`,
    `<div class="sweep" role="region" aria-label="${escapeHtml(title)}" tabindex="0"><table class="plain">`,
    `<thead><tr>${head.join('')}</tr></thead><tbody>`,
    ...body,
    '</tbody></table></div>',
    `<p class="dim">${legend.join(' ')}</p>`,
    ...notes.map(note => `<p>${sentence(note)}</p>`),
    '</section>',
  ].join('\n')
}
