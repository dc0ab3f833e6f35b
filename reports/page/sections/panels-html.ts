/** Renders the panels with the details of a run. They are stacked, until `../client/tabs.ts` turns them into tabs. */
import { barsHtml, cycleHtml } from '../../history/finding-html.ts'
import { escapeHtml } from '../../html/escape.ts'
import type { PartitionSection, ReportModel } from '../../report-model.ts'
import { environmentHtml } from './environment-html.ts'
import { eventsHtml } from './events-html.ts'
import type { OutputLine, PageLists, PageOutput } from '../page-data.ts'
import { momentLink, tableHtml } from '../page-text.ts'
import { serverLogsHtml } from './server-logs-html.ts'
import { referenceHtml } from './side-by-side-html.ts'
import { whatIfHtml } from './what-if-html.ts'

/** Omits empty panels. `lists` is null if no trace was kept. */
export function panelsHtml(model: ReportModel, lists: PageLists | null): string {
  const { picture } = model
  const drawn = picture && (picture.cycle ? cycleHtml(picture.cycle) : barsHtml(picture.bars, picture.total))
  // The replica logs of a user's running cluster are not inspected.
  const hasReplicas = model.realKafka?.logs.length !== 0
  const panels: readonly (readonly [id: string, title: string, html: string])[] = [
    ['step', 'Step', lists === null ? '' : '<div id="step-at-cursor"><p>This needs JavaScript.</p></div>'],
    ['picture', picture?.cycle ? 'Cycle' : 'Order', drawn ?? ''],
    ['input', 'Input', listHtml(lists?.input)],
    ['logs', 'Partitions', hasReplicas ? `<div id="logs-at-cursor">${logsHtml(model.partitions)}</div>` : ''],
    ['database', 'Database', listHtml(lists?.rows)],
    ['http', 'HTTP', listHtml(lists?.calls)],
    ['console', 'Console', listHtml(lists?.log)],
    ['reference', 'Reference run', referenceHtml(model)],
    ['what-if', 'What if', model.realKafka === undefined ? whatIfHtml(model) : ''],
    ['server-logs', 'Server logs', serverLogsHtml(model)],
    ['events', 'Events', eventsHtml(model)],
    ['operations', 'Operations', `<div id="operations-table">${operationsHtml(model)}</div>`],
    ['environment', 'Environment', environmentHtml(model)],
  ]
  const sections = panels.flatMap(([id, title, html]) =>
    html === '' ? [] : `<section id="${id}" class="panel"><h2>${title}</h2>\n${html}\n</section>`,
  )
  return `<div class="panels">\n${sections.join('\n')}\n</div>`
}

function listHtml(output: PageOutput | undefined): string {
  if (output === undefined || output.lines.length === 0) return ''
  const omitted = output.omitted === 0 ? '' : `<p class="dim">${output.omitted} far from the story are left out.</p>`
  return `<ol class="lines">\n${output.lines.map(lineHtml).join('\n')}\n</ol>${omitted}`
}

function lineHtml({ time, host, contents, isOfRecord, failure, endedAt, fields = [] }: OutputLine): string {
  const parts = [
    `<code>${escapeHtml(contents)}</code>`,
    ...(endedAt > time ? ['<i class="pending">pending</i>'] : []),
    ...(failure === '' ? [] : [`<i class="wrong">${escapeHtml(failure)}</i>`]),
    ...(fields.length === 0 ? [] : [`<pre>${fields.map(escapeHtml).join('\n')}</pre>`]),
  ]
  return (
    `<li data-time="${time}" data-end="${endedAt}"${isOfRecord ? ' class="about"' : ''}>` +
    `${momentLink(time)} <b>${escapeHtml(host)}</b> <div>${parts.join(' ')}</div></li>`
  )
}

/** The logs at the end of the run. The script shows them at any moment. */
function logsHtml(partitions: readonly PartitionSection[]): string {
  const rows = partitions.flatMap(({ key, replicas }) =>
    replicas.map(({ host, logStart, end, highWatermark, cells }) => {
      const cut = cells.filter(({ truncatedAt }) => truncatedAt !== null).map(({ baseOffset }) => baseOffset)
      return [key, host, ...[logStart, end, highWatermark].map(String), cut.join(', ')]
    }),
  )
  if (rows.length === 0) return '<p>No partition has records.</p>'
  return tableHtml(['partition', 'replica', 'first offset', 'end', 'high watermark', 'truncated batches'], rows)
}

/** The end of the history. The script shows all of it. */
function operationsHtml({ operations, operationsOmitted }: ReportModel): string {
  const rows = operations.map(({ time, node, process, type, f, value }) => {
    return [`${(time / 1e6).toFixed(3)} s`, node, process, f, type, value]
  })
  const omitted = operationsOmitted === 0 ? '' : `; ${operationsOmitted} more are left out`
  return `<details><summary>${operations.length} events of the history${omitted}</summary>
${tableHtml(['time', 'host', 'process', 'operation', 'outcome', 'value'], rows)}</details>`
}
