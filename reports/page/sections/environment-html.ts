/** The cluster and the plan of the run, its digests, and what was checked. */
import { escapeHtml } from '../../html/escape.ts'
import type { ReportModel } from '../../report-model.ts'
import { pageLabels } from '../page-labels.ts'
import { tableRows } from '../page-text.ts'

export function environmentHtml(model: ReportModel): string {
  const { reproduce, environment, marks, guarantees, checkers } = model
  const ids = Object.entries(pageLabels(model.hostLabels).hosts).map(([id, { label }]) => `${label} is ${id}`)
  return `<table class="plain"><tbody>
${tableRows([
  ['workload, seed', `${model.workload}, ${model.seed}`],
  ['anomaly', model.verdict.anomaly],
  ...environment,
  ['hosts in plans and JSON', ids.join(', ')],
  ['build', reproduce.build],
  ['checksum of the events', reproduce.eventDigest],
  ['checksum of the history', reproduce.historyDigest],
])}
</tbody></table>
<details><summary>What was checked and what was reached</summary>
<p>Guarantees enforced: ${escapeHtml(guarantees.join(', ') || 'none')}.</p>
<p>Checkers: ${escapeHtml(checkers.join(', ') || 'none')}.</p>
<table class="plain"><tbody>
${tableRows(marks)}
</tbody></table>
</details>`
}
