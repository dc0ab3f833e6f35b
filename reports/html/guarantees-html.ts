/** The page of `trial guarantees`: a row for each configuration, with links to the reports of what was seen. */
import { groupBy } from '../../src/base/group-by.ts'
import { count } from '../../src/base/text/words.ts'
import { evidenceText, Footnotes, footnoteSummary, harmsText, type MatrixIssue } from '../footnotes.ts'
import { buttonScript } from '../page/client-script.ts'
import { framePage } from '../page/page-frame.ts'
import { PAGE_STYLE } from '../page/page-style.ts'
import { commandHtml, reportLink, sentence, THEME_BUTTON } from '../page/page-text.ts'
import { escapeHtml } from './escape.ts'

export interface GuaranteesPage {
  readonly title: string
  /** A sentence that says how the results were obtained. */
  readonly about: string
  /** Whether every row had the expected result. */
  readonly isMet: boolean
  /** The totals, in a sentence. */
  readonly summary: string
  readonly baseSeed: string
  readonly build: string
  readonly rows: readonly MatrixRow[]
  /** The verdicts that occur. */
  readonly legend: readonly MatrixVerdict[]
  readonly commands: readonly { readonly line: string; readonly what: string }[]
}

export interface MatrixVerdict {
  readonly word: string
  readonly tone: 'good' | 'neutral' | 'warning' | 'bad'
  readonly meaning: string
}

export interface MatrixRow {
  readonly id: string
  readonly question: string
  readonly label: string
  readonly claim: string
  readonly verdict: MatrixVerdict
  /** A few words on what the trials observed. */
  readonly seen: string
  readonly trials: number
  /** The number of additional trials that hit a known issue, and are not counted in `trials`. */
  readonly trialsApart: number
  readonly notes: readonly string[]
  readonly witness: MatrixWitness | undefined
  /** The known issues that can break its claim. */
  readonly footnotes: readonly MatrixIssue[]
  readonly met: readonly MetIssue[]
}

interface MatrixWitness {
  readonly faults: number
  readonly operations: number
  /** The settings that the anomaly needs, or undefined if they were not tested. */
  readonly needs: string | undefined
  /** The URL of its report relative to this page, or undefined if none was written. */
  readonly href: string | undefined
}

/** A known issue that occurred in trials of this run. */
interface MetIssue extends MatrixIssue {
  readonly anomalies: readonly string[]
  readonly trials: number
  /** Whether its anomalies violate the guarantee of the row. */
  readonly breaksClaim: boolean
  /** As in `MatrixWitness`. */
  readonly href: string | undefined
  /** The command that writes the report, in case there is none. */
  readonly command: string
}

/** The CSS for outcome badges and definition lists. */
export const PILL_STYLE = `
.pill { display: inline-block; font-weight: 600; padding: 1px 9px; white-space: nowrap; }
.pill.bad { background: var(--bad-bg); color: var(--bad); }
.pill.good { background: var(--ok-bg); color: var(--ok); }
.pill.neutral { border: 1px solid var(--line); color: var(--dim); }
.pill.warning { background: var(--warn-bg); color: var(--warn); }
.terms { display: grid; grid-template-columns: max-content minmax(0, 1fr); gap: 6px 14px;
  align-items: baseline; margin: 0; }
.terms dd { margin: 0; overflow-wrap: anywhere; }
`.replace(/\n\s*/g, '\n')

const STYLE = `
main { max-width: 1180px; }
.top + main h1 { margin: 22px 0 4px; font-size: 22px; }
.matrix { padding-top: 8px; }
.matrix .plain td, .matrix .plain th { padding: 9px 20px 9px 0; }
.matrix .plain tbody th { color: var(--ink); width: 44%; }
.matrix .plain tbody .question th { padding-top: 22px; font-size: 16px; font-weight: 700; }
#issues li { margin: 4px 0; overflow-wrap: anywhere; }
#issues h3 { margin: 16px 0 4px; font-size: 14px; }
.matrix .plain .number { text-align: right; padding-right: 0; white-space: nowrap; }
.matrix p { margin: 2px 0 0; font-size: 13px; }
.matrix th b { margin-right: 6px; }
.matrix th code { color: var(--dim); font-size: 11px; white-space: nowrap; }
.issue { margin-top: 10px; padding-left: 9px; border-left: 3px solid var(--line); overflow-wrap: anywhere; }
.issue.harm { border-color: var(--warn); }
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

export function guaranteesHtml(page: GuaranteesPage): string {
  const { title, about, isMet, summary, baseSeed, build, rows, legend, commands } = page
  const footnotes = new Footnotes()
  const groups = [...groupBy(rows, ({ question }) => question)].map(
    ([question, own]) => `<tbody>
<tr class="question"><th scope="rowgroup" colspan="4">${escapeHtml(question)}</th></tr>
${own.map(row => rowHtml(row, footnotes.numberOf(row.footnotes))).join('\n')}
</tbody>`,
  )
  return framePage({
    title: `Kafka Trial: ${title}`,
    description: summary,
    style: `${PAGE_STYLE}${PILL_STYLE}${STYLE}`,
    script: buttonScript(),
    body: `<header class="top">
${isMet ? '<strong>Kafka Trial</strong>' : '<strong class="badge bad">not as expected</strong>'}
<span class="dim wide">base seed ${escapeHtml(baseSeed)}, build ${escapeHtml(build)}</span>
<nav aria-label="Sections"><a href="#matrix">Guarantees</a><a href="#next">Next steps</a></nav>
${THEME_BUTTON}
</header>
<main>
<h1>${escapeHtml(title)}</h1>
<p>${sentence(about)} <span class="dim">${escapeHtml(summary)}.</span></p>
<ul class="legend">
${legend.map(verdict => `<li>${pill(verdict)} ${escapeHtml(verdict.meaning)}</li>`).join('\n')}
</ul>
<section id="matrix" class="block matrix" aria-label="Guarantees">
<table class="plain"><thead><tr>
<th scope="col">Configuration</th><th scope="col">Outcome</th><th scope="col">What was seen</th>
<th scope="col" class="number">Trials</th>
</tr></thead>
${groups.join('\n')}
</table>
</section>
${metSection(rows)}
${footnotesHtml(footnotes)}
<section id="next" class="block"><h2>Next steps</h2>
<dl class="terms">
${commands.map(({ what, line }) => `<dt>${escapeHtml(what)}</dt><dd>${commandHtml(line)}</dd>`).join('\n')}
</dl>
</section>
</main>`,
  })
}

const pill = ({ word, tone }: MatrixVerdict): string => `<span class="pill ${tone}">${word.toLowerCase()}</span>`

const linked = (href: string | undefined, html: string): string =>
  href === undefined ? html : `<a href="${escapeHtml(href)}">${html}</a>`

function rowHtml(row: MatrixRow, footnote: number | undefined): string {
  const { id, label, claim, verdict, seen, trials, notes, witness, footnotes, trialsApart } = row
  const size = witness && `Its plan has ${count(witness.faults, 'fault')} and ${count(witness.operations, 'operation')}`
  const details = [
    ...(size === undefined ? [] : [`${size}${witness?.needs ? `. It ${witness.needs}` : ''}.`]),
    ...notes,
  ]
  const link = `<a href="#note-${footnote}">[${footnote}] ${count(footnotes.length, 'known issue')} can break this</a>`
  const apart = `<p><a href="#met">Not counted: ${count(trialsApart, 'trial')} that met a known issue</a></p>`
  return `<tr id="${escapeHtml(id)}">
<th scope="row"><b>${escapeHtml(label)}</b> <code>${escapeHtml(id)}</code><p class="dim">${sentence(claim)}</p></th>
<td>${pill(verdict)}</td>
<td>${witness?.href === undefined ? escapeHtml(seen) : reportLink(witness.href, escapeHtml(seen))}${footnote === undefined ? '' : `<p>${link}</p>`}
${details.map(text => `<p class="dim">${sentence(text)}</p>`).join('')}${trialsApart === 0 ? '' : apart}</td>
<td class="number">${trials}<span class="unit"> ${trials === 1 ? 'trial' : 'trials'}</span></td>
</tr>`
}

function metSection(rows: readonly MatrixRow[]): string {
  const issues = rows.flatMap(row => row.met.map(issue => metHtml(row, issue)))
  return issues.length === 0
    ? ''
    : `<section id="met" class="block"><h2>Trials that met a known issue of Kafka</h2>
<p class="dim">The table does not count these trials.</p>
${issues.join('\n')}
</section>`
}

function metHtml(row: MatrixRow, issue: MetIssue): string {
  const { id, anomalies, trials, breaksClaim, href, command } = issue
  const elsewhere = issue.harms.length === 0 ? '' : ` In other trials it can, by ${harmsText(issue)}.`
  const concern = breaksClaim ? 'breaks the claim of the row.' : `does not break the claim of the row.${elsewhere}`
  const report = href === undefined ? 'For its report, run:' : reportLink(href, 'Report')
  return `<div class="issue${breaksClaim ? ' harm' : ''}" data-row="${escapeHtml(row.id)}">
<p>In ${count(trials, 'trial')} of ${linked(`#${row.id}`, escapeHtml(row.label))}, ${escapeHtml(id)} caused
${escapeHtml(anomalies.join(', '))}. That ${concern} ${report}</p>${href === undefined ? commandHtml(command) : ''}
<p>${issueHtml(issue)}</p></div>`
}

const issueHtml = (issue: MatrixIssue): string =>
  `${linked(issue.link, escapeHtml(issue.id))}: ${sentence(issue.symptom)} ` +
  `<span class="dim">It ${escapeHtml(issue.needs)}. It was ${evidenceText(issue)}.</span>`

function footnotesHtml({ all }: Footnotes): string {
  const notes = all.map(
    (issues, index) => `<h3 id="note-${index + 1}">[${index + 1}] ${escapeHtml(footnoteSummary(issues))}</h3>
<ul>${issues.map(issue => `<li>${issueHtml(issue)} It breaks the claim by ${harmsText(issue)}.</li>`).join('\n')}</ul>`,
  )
  return notes.length === 0
    ? ''
    : `<section id="issues" class="block"><h2>Known issues of Kafka</h2>
<p class="dim">Most of them take several faults at just the right moments, so a few trials seldom meet them.</p>
${notes.join('\n')}
</section>`
}
