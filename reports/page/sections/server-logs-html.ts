/** What a page says about a run on real Kafka: its version, and what its servers have logged. */
import { count } from '../../../src/base/text/words.ts'
import { escapeHtml } from '../../html/escape.ts'
import type { ReportModel } from '../../report-model.ts'

export const brokersHtml = ({ version, address }: NonNullable<ReportModel['realKafka']>): string =>
  escapeHtml(address === undefined ? `Apache Kafka ${version}` : `cluster at ${address}`)

export function realKafkaNoteHtml({ realKafka, verdict }: ReportModel): string {
  if (realKafka === undefined) return ''
  const isSeen = verdict.badge !== 'VALID' && verdict.badge !== 'UNKNOWN'
  const did = isSeen || verdict.excuse !== null ? 'Seen' : 'Run'
  const where = `<b>${did} on ${realKafka.address === undefined ? '' : 'the '}${brokersHtml(realKafka)}</b>`
  const logs = realKafka.logs.length === 0 ? '' : ' <a href="#server-logs">Their logs</a>'
  return `\n<p role="note" id="real-kafka">${where}, with real brokers.${logs}</p>`
}

export function serverLogsHtml({ realKafka }: ReportModel): string {
  if (realKafka === undefined || realKafka.logs.length === 0) return ''
  const logs = realKafka.logs.map(({ host, lines, omitted }) => {
    const rest = omitted === 0 ? '' : `; ${omitted} earlier ones are in ${host}.log beside this report`
    const summary = escapeHtml(`${host}: ${count(lines.length, 'line')}${rest}`)
    return `<details><summary>${summary}</summary><pre>${escapeHtml(lines.join('\n'))}</pre></details>`
  })
  return `<p class="dim">Time 0 of this page is ${escapeHtml(realKafka.startedAt)} in these logs.</p>
${logs.join('\n')}`
}
