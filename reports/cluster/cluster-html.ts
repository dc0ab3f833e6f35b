/** Renders the HTML report of `trial guarantees FILE...`: the verdict, the advice, the topology and all results. */
import { groupBy } from '../../src/base/group-by.ts'
import { count } from '../../src/base/text/words.ts'
import type { DescribedServer } from '../../src/config/described-cluster.ts'
import { escapeHtml } from '../html/escape.ts'
import { PILL_STYLE } from '../html/guarantees-html.ts'
import { buttonScript } from '../page/client-script.ts'
import { framePage } from '../page/page-frame.ts'
import { PAGE_STYLE } from '../page/page-style.ts'
import { commandHtml, THEME_BUTTON } from '../page/page-text.ts'
import type { ClusterAdvice, ClusterCell, ClusterReport, ClusterRow, ReportedClass } from './cluster-report.ts'
import { furtherReasons, verdictOf } from './cluster-verdict.ts'
import {
  adviceFacts,
  adviceTitle,
  type AnswerWords,
  className,
  classTraits,
  CLUSTER_TITLE,
  clusterSentence,
  methodSentences,
  noAdvice,
  readLines,
  recordWords,
  REQUIREMENT_WORDS,
  writeWords,
} from './cluster-words.ts'

const STYLE = `
main { max-width: 1320px; }
.top + main h1 { margin: 22px 0 4px; font-size: 22px; }
.racks { display: flex; flex-wrap: wrap; gap: 12px; margin: 12px 0; padding: 0; list-style: none; }
.racks > li { flex: 1 1 180px; border: 1px dashed var(--dim); border-radius: 8px; padding: 8px 10px; }
.racks ul { display: flex; flex-wrap: wrap; gap: 6px; margin: 6px 0 0; padding: 0; list-style: none; }
.server { background: var(--card); border: 1px solid var(--line); border-radius: 5px; padding: 4px 9px;
  overflow-wrap: anywhere; }
.server.voter { box-shadow: inset 4px 0 var(--accent); padding-left: 12px; }
.server small { display: block; color: var(--dim); }
.answers { overflow-x: auto; }
.answers .plain td, .answers .plain th { padding: 7px 16px 7px 0; min-width: 170px; }
.answers .plain th { color: var(--ink); overflow-wrap: anywhere; }
.answers p, .answers details { margin: 2px 0 0; font-size: 12px; font-weight: 400; }
.answers pre { max-height: 9em; overflow: auto; }
.change { margin: 0 0 14px; }
main > p { margin-top: 14px; }
`.replace(/\n\s*/g, '\n')

const pill = ({ word, tone }: AnswerWords): string => `<span class="pill ${tone}">${word.toLowerCase()}</span>`
const dim = (text: string): string => `<p class="dim">${escapeHtml(text)}</p>`

const terms = (entries: readonly (readonly [string, string])[]): string =>
  `<dl class="terms">${entries.map(([term, html]) => `<dt class="dim">${escapeHtml(term)}</dt><dd>${html}</dd>`).join('\n')}</dl>`

export function clusterHtml(report: ClusterReport): string {
  const { classes, rows, seed, build } = report
  return framePage({
    title: `Kafka Trial: ${CLUSTER_TITLE}`,
    description: clusterSentence(report),
    style: `${PAGE_STYLE}${PILL_STYLE}${STYLE}`,
    script: buttonScript(),
    body: `<header class="top"><strong>Kafka Trial</strong>
<span class="dim wide">seed ${escapeHtml(seed)}, build ${escapeHtml(build)}</span>
<nav aria-label="Sections">${report.advice === null ? '' : '<a href="#advice">Advice</a>'}
<a href="#answers">Answers</a><a href="#files">Files</a></nav>
${THEME_BUTTON}
</header>
<main>
${verdictHtml(report)}
${adviceHtml(report)}
<p>${escapeHtml(clusterSentence(report))}.</p>
${topologyHtml(report.servers)}
<section id="answers" class="block answers" aria-label="Answers" tabindex="0">
<p class="dim">Each cell says whether acknowledged records are kept, and how long writes wait.</p>
<table class="plain"><thead><tr><th scope="col">Failure</th>${classes.map(classHtml).join('')}</tr></thead>
<tbody>
${rows.map(rowHtml).join('\n')}
</tbody></table>
${dim(methodSentences(report))}
</section>
${readingHtml(report)}
</main>`,
  })
}

function verdictHtml(report: ClusterReport): string {
  const parts = verdictOf(report).map(({ title, lines }, index) => {
    const entries = lines.map(line => `<dt>${pill(line)}</dt><dd>${escapeHtml(line.detail)}</dd>`)
    return `${index === 0 ? `<h1>${title}</h1>` : `<p>${title}</p>`}<dl class="terms">${entries.join('\n')}</dl>`
  })
  const warnings = report.warnings.map(warning => `<p class="warning">${escapeHtml(warning)}</p>`)
  const gates = report.required.map(one => {
    const result = `<p><code>--require ${one.requirement}</code> ${pill(REQUIREMENT_WORDS[one.verdict])}</p>`
    return result + furtherReasons(one, report).map(dim).join('')
  })
  return [...parts, ...warnings, ...gates].join('\n')
}

function topologyHtml(servers: readonly DescribedServer[]): string {
  const isVoter = ({ roles }: DescribedServer): boolean => roles.some(role => role !== 'broker')
  const serverHtml = (server: DescribedServer): string => {
    const facts = [server.host, ...server.roles.filter(role => !server.host.startsWith(role))]
    const disk = server.isEphemeral ? ', ephemeral disk' : ''
    return `<li class="server${isVoter(server) ? ' voter' : ''}">${escapeHtml(server.name)}<small>${facts.join(', ')}${disk}</small></li>`
  }
  const racks = [...groupBy(servers, ({ rack }) => rack)].map(([rack, own]) => {
    const voters = `${own.filter(isVoter).length} of ${count(servers.filter(isVoter).length, 'voter')}`
    return `<li><b>${escapeHtml(rack ?? 'no known rack')}</b> <span class="dim">${voters}</span>
<ul>${own.map(serverHtml).join('')}</ul></li>`
  })
  return `<ul class="racks" aria-label="Topology">${racks.join('\n')}</ul>`
}

function classHtml(one: ReportedClass): string {
  const topics =
    one.topics.length === 1 ? '' : `<details><summary>topics</summary>${dim(one.topics.join(', '))}</details>`
  return `<th scope="col">${escapeHtml(className(one))}${dim(classTraits(one))}${topics}</th>`
}

const tokenHtml = (token: string): string =>
  `<details><summary>token</summary>${commandHtml(`trial replay ${token}`)}</details>`

function rowHtml({ label, cells, token }: ClusterRow): string {
  return `<tr><th scope="row">${escapeHtml(label)}${token === null ? '' : tokenHtml(token)}</th>${cells.map(cellHtml).join('')}</tr>`
}

function cellHtml({ records, writes, evidence }: ClusterCell): string {
  const words = [recordWords(records), writeWords(writes)]
  const details = [...new Set(words.flatMap(({ detail }) => detail ?? []))]
  if (evidence?.example) details.push(`for example ${evidence.example}`)
  // Reports are in folders beside this page.
  const href = evidence?.report?.split(/[\\/]/).slice(-2).map(encodeURIComponent).join('/')
  const link = href === undefined ? '' : ` <a href="${escapeHtml(href)}">report</a>`
  return `<td>${[...new Set(words.map(pill))].join(' ')}${link}${details.map(dim).join('')}${evidence ? tokenHtml(evidence.token) : ''}</td>`
}

function adviceHtml(report: ClusterReport): string {
  const { advice } = report
  if (advice === null) return ''
  const changeHtml = (one: ClusterAdvice, index: number): string => {
    const edits = one.edits.map(
      ({ where, lines }) => ['change', `${escapeHtml(where)}<pre>${escapeHtml(lines.join('\n'))}</pre>`] as const,
    )
    const facts = adviceFacts(one, report).map(([label, text]) => [label, escapeHtml(text)] as const)
    const title = escapeHtml(adviceTitle(one, index))
    return `<div class="change"><h3>${title}</h3>${terms([...(one.isAdvised ? edits : []), ...facts])}</div>`
  }
  const heading = advice.some(({ isAdvised }) => isAdvised) ? 'Advice' : noAdvice(report)
  return `<section id="advice" class="block"><h2>${heading}</h2>${advice.map(changeHtml).join('\n')}</section>`
}

function readingHtml({ reading }: ClusterReport): string {
  const { settings, assumed, ignored } = reading
  const entries: (readonly [string, string])[] = [
    ...readLines(reading).map(line => ['read', line] as const),
    ['settings', settings.map(({ name, value }) => `${name}=${value}`).join(', ')],
    ...assumed.map(({ text }) => ['assumed', text] as const),
    ['ignored', ignored.join(', ')],
  ]
  const shown = entries.filter(([, text]) => text !== '').map(([term, text]) => [term, escapeHtml(text)] as const)
  return `<section id="files" class="block"><h2>What the files say</h2>${terms(shown)}</section>`
}
