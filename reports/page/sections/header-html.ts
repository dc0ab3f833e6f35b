/** Renders the top bar of the HTML report, which shows the outcome in plain words and the cluster that was tested. */
import { HARM_WORDS, harmOf, type RecordHarm } from '../../../checkers/catalogue/record-harms.ts'
import { escapeHtml } from '../../html/escape.ts'
import type { ReportModel } from '../../report-model.ts'
import { THEME_BUTTON } from '../page-text.ts'
import { brokersHtml } from './server-logs-html.ts'

/** These anomalies have no row in `trial guarantees`. */
const FURTHER_HARMS: Readonly<Record<string, RecordHarm>> = {
  'never-handled': 'loss',
  'handled-twice': 'duplicate',
  'nonmonotonic-send': 'reorder',
  'int-nonmonotonic-send': 'reorder',
  'out-of-order': 'reorder',
}

export function headerHtml(model: ReportModel, campaign?: string): string {
  const { verdict, workload, realKafka, isOwnAnomaly } = model
  const seed = model.reproduce.portableSeed ?? model.seed
  const [outcome, colour, words] = badgeOf(model)
  const name = isOwnAnomaly === true ? `<code>${escapeHtml(verdict.anomaly)}</code>\n` : ''
  const cluster = realKafka === undefined ? 'simulated Kafka cluster' : brokersHtml(realKafka)
  const back = campaign === undefined ? '' : `<a id="campaign" href="${escapeHtml(campaign)}">All results</a>\n`
  return `<header class="top">
<strong class="badge ${colour}" data-outcome="${outcome}">${words}</strong>
${name}<span id="cluster" data-simulated="${realKafka === undefined}">${cluster}</span>
<span class="dim wide">${escapeHtml(workload)}, seed <span id="seed">${escapeHtml(seed)}</span></span>
${back}${THEME_BUTTON}
</header>`
}

function harmWords({ verdict: { anomaly }, isOwnAnomaly, historyChecker }: ReportModel): string | undefined {
  if (isOwnAnomaly === true) return undefined
  if (anomaly === 'no-progress') return 'gets stuck'
  // A user's operations may be nonlinearizable for other reasons than a stale read.
  if (historyChecker !== undefined && anomaly === 'nonlinearizable') return 'not linearizable'
  const harm = harmOf(anomaly) ?? FURTHER_HARMS[anomaly]
  return harm && HARM_WORDS[harm]
}

/** Only a run without anomalies is green. Data loss is red even if the settings permit it. */
function badgeOf(model: ReportModel): readonly [outcome: string, colour: string, words: string] {
  const { badge, excuse, isClusterBug, isClientBug, risk } = model.verdict
  const harm = harmWords(model)
  if (risk !== undefined) return ['risk', 'warn', 'risk']
  if (isClusterBug === true) return ['cluster-bug', 'bad', 'cluster bug']
  if (badge === 'UNKNOWN') return ['unknown', 'warn', 'no verdict']
  if (excuse === 'known') return ['known', 'warn', isClientBug === true ? 'known client bug' : 'known issue of Kafka']
  if (excuse === 'allowed') return ['allowed', harm === undefined ? 'warn' : 'bad', harm ?? 'permitted anomaly']
  if (badge === 'VALID') return ['valid', 'good', 'no violation found']
  return ['invalid', 'bad', harm ?? 'failed']
}
