/**
 * Renders the table of a sweep, which has the result of each fault at each injection point, for a campaign's report.
 */
import type { ExperimentFault } from '../../src/plan/sweep/fault-catalogue.ts'
import type { SweepCell, SweepTable } from '../../src/plan/sweep/sweep-table.ts'
import { sentence } from '../page/page-text.ts'
import { escapeHtml } from './escape.ts'

const CLASSES: Partial<Record<SweepCell['outcome'], string>> = { passed: 'pill ok', failed: 'pill bad' }

const MEANINGS: Readonly<Record<string, string>> = {
  kill: 'your process gets SIGKILL, and restarts',
  cut: 'the connection is reset',
  pause: 'your process is paused until another has taken over',
  deploy: 'your process gets SIGTERM, and a successor starts',
  crash: 'the broker crashes',
  refuse: 'the server keeps responding with an error',
  delay: 'the response is late',
  'stall-replication': 'followers fetch nothing until a send has timed out',
  'move-leader': 'leaders and coordinators move',
  isolate: 'your process is cut off from the servers',
  'skew-clock': 'the clock of your process is wrong',
} satisfies Record<ExperimentFault, string>

/** @param linkTo turns the path of a report into its address */
export function sweepHtml({ title, faults, rows, notes }: SweepTable, linkTo: (report: string) => string): string {
  const cellHtml = (cell: SweepCell | undefined): string => {
    if (cell === undefined) return '<td></td>'
    const { outcome, anomaly = outcome, report } = cell
    const text = `<span class="${CLASSES[outcome] ?? 'dim'}">${escapeHtml(anomaly)}</span>`
    return `<td>${report === undefined ? text : `<a href="${escapeHtml(linkTo(report))}">${text}</a>`}</td>`
  }
  const head = ['injection point', ...faults].map(name => `<th scope="col">${escapeHtml(name)}</th>`)
  const body = rows.map(
    ({ point, cells }) => `<tr><th scope="row">${escapeHtml(point)}</th>${cells.map(cellHtml).join('')}</tr>`,
  )
  const legend = faults.flatMap(name => (name in MEANINGS ? `<b>${name}:</b> ${MEANINGS[name]}.` : []))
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
