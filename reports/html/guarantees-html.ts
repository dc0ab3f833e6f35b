/** The page of `trial guarantees`: a row for each configuration, with links to the reports of what was seen. */
import { count } from '../../src/base/words.ts'
import { framePage } from '../page/page-frame.ts'
import { PAGE_STYLE } from '../page/page-style.ts'
import { sentence } from '../page/page-text.ts'
import { escapeHtml } from './escape.ts'

export interface GuaranteesPage {
  readonly title: string
  /** The totals, in a sentence. */
  readonly summary: string
  readonly baseSeed: string
  readonly build: string
  readonly rows: readonly MatrixRow[]
  /** The verdicts that occur. */
  readonly legend: readonly MatrixVerdict[]
  readonly commands: readonly { readonly name: string; readonly line: string; readonly what: string }[]
}

export interface MatrixVerdict {
  readonly word: string
  readonly tone: 'good' | 'neutral' | 'warning' | 'bad'
  readonly meaning: string
}

export interface MatrixRow {
  readonly id: string
  readonly label: string
  readonly claim: string
  readonly verdict: MatrixVerdict
  /** In a few words. */
  readonly seen: string
  readonly trials: number
  readonly notes: readonly string[]
  readonly witness: MatrixWitness | undefined
  readonly knownIssues: readonly MatrixIssue[]
}

interface MatrixWitness {
  readonly faults: number
  readonly operations: number
  /** Address of its report, relative to the page; undefined: none was written. */
  readonly href: string | undefined
}

export interface MatrixIssue {
  readonly id: string
  readonly mechanism: string
  /** Its ticket, or the code of Kafka. */
  readonly link: string
  readonly anomalies: readonly string[]
  readonly trials: number
  /** False: it concerned only the state of brokers, so the guarantee was kept. */
  readonly harmedClients: boolean
  /** As in `MatrixWitness`. */
  readonly href: string | undefined
}

const STYLE = `
main { max-width: 1180px; }
.top + main h1 { margin: 22px 0 4px; font-size: 22px; }
.matrix { padding-top: 8px; }
.matrix .plain td, .matrix .plain th { padding: 9px 20px 9px 0; }
.matrix .plain tbody th { color: var(--ink); width: 46%; }
.matrix .plain tbody tr:last-child > * { border-bottom: 0; padding-bottom: 0; }
.matrix .plain .number { text-align: right; padding-right: 0; white-space: nowrap; }
.matrix p { margin: 2px 0 0; font-size: 13px; }
.matrix tr { scroll-margin-top: 50px; }
.matrix th b { margin-right: 6px; }
.matrix th code { color: var(--dim); font-size: 11px; white-space: nowrap; }
.matrix .issue { margin-top: 6px; padding-left: 9px; border-left: 3px solid var(--line); font-size: 13px; }
.matrix .issue.harm { border-color: var(--warn); }
.pill { display: inline-block; font-weight: 600; padding: 1px 9px; }
.pill.good { background: var(--ok-bg); color: var(--ok); }
.pill.neutral { background: var(--accent-bg); color: var(--accent); }
.pill.warning { background: var(--warn-bg); color: var(--warn); }
.terms { display: grid; grid-template-columns: max-content minmax(0, 1fr); gap: 6px 14px;
  align-items: baseline; margin: 0; }
.terms dd { margin: 0; overflow-wrap: anywhere; }
.legend { display: flex; flex-wrap: wrap; gap: 6px 26px; margin: 14px 0 0; padding: 0; list-style: none; }
.unit { display: none; }
@media (max-width: 700px) {
  .matrix thead { display: none; }
  .matrix tr { display: block; padding: 10px 0; border-bottom: 1px solid var(--line); }
  .matrix .plain tr > :is(td, th):not(thead *) { display: block; width: auto; border: 0; padding: 2px 0;
    text-align: left; }
  .unit { display: inline; }
  .terms { grid-template-columns: minmax(0, 1fr); }
}
`.replace(/\n\s*/g, '\n')

export function guaranteesHtml({ title, summary, baseSeed, build, rows, legend, commands }: GuaranteesPage): string {
  const isMet = rows.every(({ verdict }) => verdict.tone !== 'bad')
  return framePage({
    title: `Kafka Trial: ${title}`,
    description: summary,
    style: `${PAGE_STYLE}${STYLE}`,
    script: '',
    body: `<header class="top">
<strong class="badge ${isMet ? 'good' : 'bad'}">${isMet ? 'as expected' : 'not as expected'}</strong>
<span class="dim wide">base seed ${escapeHtml(baseSeed)}, build ${escapeHtml(build)}</span>
<nav aria-label="Sections"><a href="#matrix">Guarantees</a><a href="#next">Next steps</a></nav>
</header>
<main>
<h1>${escapeHtml(title)}</h1>
<p class="dim">${escapeHtml(summary)}</p>
<ul class="legend">
${legend.map(verdict => `<li>${pill(verdict)} ${escapeHtml(verdict.meaning)}</li>`).join('\n')}
</ul>
<section id="matrix" class="block matrix" aria-label="Guarantees">
<table class="plain"><thead><tr>
<th scope="col">Configuration</th><th scope="col">Verdict</th><th scope="col">What was seen</th>
<th scope="col" class="number">Trials</th>
</tr></thead><tbody>
${rows.map(rowHtml).join('\n')}
</tbody></table>
</section>
<section id="next" class="block"><h2>Next steps</h2>
<dl class="terms">
${commands.map(({ what, line }) => `<dt>${escapeHtml(what)}</dt><dd><code>${escapeHtml(line)}</code></dd>`).join('\n')}
</dl>
</section>
</main>`,
  })
}

const pill = ({ word, tone }: MatrixVerdict): string => `<span class="pill ${tone}">${word.toLowerCase()}</span>`

const linked = (href: string | undefined, html: string): string =>
  href === undefined ? html : `<a href="${escapeHtml(href)}">${html}</a>`

function rowHtml(row: MatrixRow): string {
  const { id, label, claim, verdict, seen, trials, notes, witness, knownIssues } = row
  const details = [
    ...(witness === undefined
      ? []
      : [`Shrunk to ${count(witness.faults, 'fault')} and ${count(witness.operations, 'operation')}.`]),
    ...notes,
  ]
  return `<tr id="${escapeHtml(id)}">
<th scope="row"><b>${escapeHtml(label)}</b> <code>${escapeHtml(id)}</code><p class="dim">${escapeHtml(claim)}</p></th>
<td>${pill(verdict)}</td>
<td>${linked(witness?.href, escapeHtml(seen))}
${details.map(text => `<p class="dim">${sentence(text)}</p>`).join('')}${knownIssues.map(issueHtml).join('')}</td>
<td class="number">${trials}<span class="unit"> ${trials === 1 ? 'trial' : 'trials'}</span></td>
</tr>`
}

function issueHtml({ id, mechanism, link, anomalies, trials, harmedClients, href }: MatrixIssue): string {
  const what = `${anomalies.join(', ')} in ${count(trials, 'trial')}${harmedClients ? '' : ', without harm to clients'}`
  return `<div class="issue${harmedClients ? ' harm' : ''}">${linked(href, escapeHtml(id))}
<details><summary>${escapeHtml(what)}</summary>
<p>${escapeHtml(mechanism)} ${linked(link, 'Source')}</p></details></div>`
}
