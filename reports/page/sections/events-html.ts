/** Renders the important events of a run as a table, which is the text equivalent of the diagram. */
import { escapeHtml } from '../../html/escape.ts'
import type { ReportModel } from '../../report-model.ts'
import { momentLink, sentence } from '../page-text.ts'

export function eventsHtml({ keyEvents, keyEventsOmitted = 0 }: ReportModel): string {
  const rows = keyEvents.map(
    ({ time, host, text, isInStory }) =>
      `<tr data-time="${time}"${isInStory ? ' class="hot"' : ''}><td>${momentLink(time)}</td>` +
      `<td class="nb">${escapeHtml(host)}</td><td>${sentence(text.startsWith(`${host} `) ? text.slice(host.length + 1) : text)}</td></tr>`,
  )
  const omitted = keyEventsOmitted === 0 ? '' : `<p class="dim">${keyEventsOmitted} more are further away.</p>`
  return `<div class="static">
${rows.length === 0 ? '<p>None were recorded.</p>' : `<table><thead><tr><th scope="col">time</th><th scope="col">where</th><th scope="col">what</th></tr></thead><tbody>\n${rows.join('\n')}\n</tbody></table>`}
${omitted}
</div>`
}
