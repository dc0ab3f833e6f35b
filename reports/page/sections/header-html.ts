/** Renders the top bar of the HTML report, which shows the outcome in plain words and the cluster that was tested. */
import { escapeHtml } from '../../html/escape.ts'
import type { ReportModel } from '../../report-model.ts'
import { brokersHtml } from './server-logs-html.ts'

const HARMS: Readonly<Record<string, readonly string[]>> = {
  'loses records': [
    'lost-write',
    'unseen',
    'unconfirmed-loss',
    'expired-early',
    'vanished-read',
    'missing-output',
    'never-handled',
  ],
  duplicates: ['duplicate', 'duplicate-output', 'handled-twice'],
  reorders: ['reorder', 'nonmonotonic-send', 'int-nonmonotonic-send', 'out-of-order'],
  'gets stuck': ['no-progress'],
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
${back}<button type="button" id="theme" class="js" title="Light or dark" aria-label="Light or dark">◐</button>
</header>`
}

/** Only a run without anomalies is green. Data loss is red even if the settings permit it. */
function badgeOf({ verdict, isOwnAnomaly }: ReportModel): readonly [outcome: string, colour: string, words: string] {
  const { badge, excuse, isClusterBug, isClientBug, anomaly } = verdict
  const harms = isOwnAnomaly === true ? [] : Object.entries(HARMS)
  const harm = harms.find(([, ids]) => ids.includes(anomaly))?.[0]
  if (isClusterBug === true) return ['cluster-bug', 'bad', 'cluster bug']
  if (badge === 'UNKNOWN') return ['unknown', 'warn', 'no verdict']
  if (excuse === 'known') return ['known', 'warn', isClientBug === true ? 'known client bug' : 'known issue of Kafka']
  if (excuse === 'allowed') return ['allowed', harm === undefined ? 'warn' : 'bad', harm ?? 'permitted anomaly']
  if (badge === 'VALID') return ['valid', 'good', 'no violation found']
  return ['invalid', 'bad', harm ?? 'failed']
}
