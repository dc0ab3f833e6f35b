/** Renders the failing run beside a run without faults. Time runs downwards, and each record delivery has a column. */
import { escapeHtml } from '../html/escape.ts'
import type { RunColumns, SideBySide } from '../report-model.ts'

export const SIDE_BY_SIDE_STYLE = `
#runs { margin-top: 10px; }
#runs > summary { font-weight: 600; }
#runs > div { display: flex; flex-wrap: wrap; gap: 10px; align-items: start; margin-top: 6px; }
#runs table { flex: 1 1 480px; width: 0; table-layout: fixed; border-collapse: collapse; font-size: 12px;
  background: var(--card); border: 1px solid var(--line); }
#runs caption { text-align: left; font-size: 13px; padding-bottom: 2px; }
#runs th, #runs td { text-align: left; vertical-align: top; padding: 3px 8px; border: 0;
  border-right: 1px solid var(--line); overflow-wrap: anywhere; white-space: normal; }
#runs th { border-bottom: 1px solid var(--line); }
#runs .different { background: var(--warn-bg); }
.scripted .fitted:has(#runs[open]) { height: auto; }
@media screen and (min-width: 1021px) and (min-height: 700px) {
  .scripted .fitted #runs[open] + .screen { flex: none; height: calc(100vh - 64px); }
}`

/** @param isOpen whether to expand the tables. They stay collapsed if a named cause already explains the failure. */
export const sideBySideHtml = ({ failing, reference }: SideBySide, isOpen: boolean): string =>
  `\n<details id="runs"${isOpen ? ' open' : ''}><summary>Where the runs part</summary>
<div>${tableHtml('This run', failing)}
${tableHtml('The reference run: one record at a time, without faults', reference)}</div></details>`

function tableHtml(caption: string, { columns, rows }: RunColumns): string {
  const lines = rows.map(({ column, fields: { statement, result }, source, isDifferent }) => {
    const cell =
      `<td${isDifferent ? ' class="different"' : ''}><code>${escapeHtml(statement)}</code>` +
      `${result === '' ? '' : ` → <b>${escapeHtml(result)}</b>`}` +
      `${source === null ? '' : ` <span class="dim">${escapeHtml(source)}</span>`}</td>`
    return `<tr>${columns.map((_, at) => (at === column ? cell : '<td></td>')).join('')}</tr>`
  })
  const head = columns.map(title => `<th scope="col">${escapeHtml(title)}</th>`).join('')
  return `<table><caption>${caption}</caption><thead><tr>${head}</tr></thead><tbody>${lines.join('\n')}</tbody></table>`
}
