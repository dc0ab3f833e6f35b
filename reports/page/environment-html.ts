/** The cluster and the plan of the run, its digests, and what was checked. */
import { escapeHtml } from '../html/escape.ts'
import type { ReportModel } from '../report-model.ts'
import { tableRows } from './page-text.ts'

export function environmentHtml(model: ReportModel): string {
  const { reproduce, environment, marks, guarantees, checkers } = model
  const ids = Object.entries(model.hostLabels?.hosts ?? {}).map(([id, { label }]) => `${label} is ${id}`)
  return `<section id="environment" class="block"><h2>Environment</h2>
<details><summary>Servers, topics, configuration, digests</summary>
<table class="plain"><tbody>
${tableRows([
  ['workload, seed', `${model.workload}, ${model.seed}`],
  ...environment,
  ...(ids.length === 0 ? [] : [['hosts in plans and JSON', ids.join(', ')] as const]),
  ['build', reproduce.build],
  ['event digest', reproduce.eventDigest],
  ['history digest', reproduce.historyDigest],
])}
</tbody></table>
</details>
<details><summary>What was checked and what was reached</summary>
<p>Guarantees enforced: ${escapeHtml(guarantees.join(', ') || 'none')}.</p>
<p>Checkers: ${escapeHtml(checkers.join(', ') || 'none')}.</p>
<table class="plain"><tbody>
${tableRows(marks)}
</tbody></table>
</details></section>`
}
