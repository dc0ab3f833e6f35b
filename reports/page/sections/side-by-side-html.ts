/** Renders the failing run beside a run without faults. Time runs downwards, and each record delivery has a column. */
import { escapeHtml } from '../../html/escape.ts'
import type { ReportModel, RunColumns, SideBySide } from '../../report-model.ts'

export const SIDE_BY_SIDE_STYLE = `
#runs { display: flex; flex-wrap: wrap; gap: 10px; align-items: start; }
#runs table { flex: 1 1 340px; width: 0; table-layout: fixed; border-collapse: collapse; font-size: 12px;
  border: 1px solid var(--line); }
#runs caption { text-align: left; font-size: 13px; padding-bottom: 2px; }
#runs th, #runs td { text-align: left; vertical-align: top; padding: 3px 8px; border: 0;
  border-right: 1px solid var(--line); overflow-wrap: anywhere; white-space: normal; }
#runs th { border-bottom: 1px solid var(--line); }
#runs .different { background: var(--warn-bg); }`

const ABOUT = 'The reference run gives the service the same input, one record at a time and without faults.'

/** The comparison, or the reason why a failing service has none. It is empty for other reports. */
export function referenceHtml(model: ReportModel): string {
  const { sideBySide, referenceRuns, verdict } = model
  if (sideBySide !== undefined)
    return `<p class="dim">${ABOUT}${hasMark(sideBySide) ? ' The first difference is marked.' : ''}</p>
<div id="runs">${tableHtml('This run', sideBySide.failing)}
${tableHtml('The reference run', sideBySide.reference)}</div>`
  if (referenceRuns === undefined || verdict.badge === 'VALID' || verdict.badge === 'UNKNOWN') return ''
  return `<p class="dim">${ABOUT}</p>\n<p>There is no comparison: ${whyNoComparison(model)}.</p>`
}

const hasMark = ({ failing, reference }: SideBySide): boolean =>
  [...failing.rows, ...reference.rows].some(({ isDifferent }) => isDifferent)

function whyNoComparison({ historyChecker, referenceRuns = 0, verdict }: ReportModel): string {
  if (historyChecker !== undefined) return 'a checker has judged the results of the operations, and needs no other run'
  if (verdict.isClusterBug === true || verdict.excuse !== null)
    return 'the finding is about Kafka, not about the service'
  // Two reference runs are needed to tell a difference from a value that differs in every run.
  if (referenceRuns < 2) return 'the verdict did not need reference runs, so they were not made'
  return 'in either run, no write was found that belongs to a record of this finding'
}

function tableHtml(caption: string, { columns, rows }: RunColumns): string {
  const lines = rows.map(({ column, fields: { statement, result }, source, isDifferent }) => {
    const cell =
      `<td${isDifferent ? ' class="different"' : ''}><code>${escapeHtml(statement)}</code>` +
      `${result === '' ? '' : ` → <b>${escapeHtml(result)}</b>`}` +
      `${source === null ? '' : ` <span class="dim">${escapeHtml(source)}</span>`}</td>`
    return `<tr>${columns.map((_, at) => (at === column ? cell : '<td></td>')).join('')}</tr>`
  })
  if (rows.length === 0)
    return `<table><caption>${caption}</caption><tr><td>No statement, send or call</td></tr></table>`
  const head = columns.map(title => `<th scope="col">${escapeHtml(title)}</th>`).join('')
  return `<table><caption>${caption}</caption><thead><tr>${head}</tr></thead><tbody>${lines.join('\n')}</tbody></table>`
}
