/**
 * The HTML page of a campaign: each distinct failure with its story and a link to its report, results by workload,
 * speed, and what the trials reached and never reached.
 */
import { type KnownCause, sourceText } from '../../checkers/known-source.ts'
import { buttonScript } from '../page/client-script.ts'
import { framePage } from '../page/page-frame.ts'
import { PAGE_STYLE } from '../page/page-style.ts'
import { commandHtml, reportLink, sentence, THEME_BUTTON } from '../page/page-text.ts'
import { clusterNoteHtml } from '../page/sections/verdict-html.ts'
import { definitionOf, FAULT_KINDS } from '../../src/nemesis/fault.ts'
import { escapeHtml, link } from './escape.ts'
import { sweepHtml } from './sweep-html.ts'
import type { SweepTable } from '../../src/plan/sweep/sweep-table.ts'
import { count, timeSpan } from '../../src/base/text/words.ts'
import type { Cause } from '../../checkers/catalogue/mistakes.ts'
import { causesHtml, paragraph, stepsHtml } from './told-html.ts'

export interface CampaignPage {
  readonly totals: ResultCounts & { readonly events: number }
  /** The result in one line. */
  readonly summary?: string
  readonly settings?: readonly string[]
  readonly failures: readonly CampaignFailure[]
  /** Findings about the simulated servers alone that do not fail the campaign. */
  readonly clusterBugs?: readonly CampaignFailure[]
  /** Other reasons why the campaign did not pass, such as an interruption or a missed coverage threshold. */
  readonly problems: readonly string[]
  /** Problems that services showed even without faults. */
  readonly notes?: readonly string[]
  readonly warnings?: readonly string[]
  /** What the verdicts on services cover, as indented lines. */
  readonly sideEffects?: readonly string[]
  /** The HTML of what the sweeps have shown: risks, and the tables of faults and conditions. */
  readonly sweeps?: readonly string[]
  readonly unknownTrials: readonly {
    readonly seed: string
    readonly workload: string
    readonly reason: string
    readonly report?: string | undefined
    readonly command?: string
  }[]
  readonly known: readonly (KnownCause & {
    readonly anomaly: string
    readonly seed: string
    readonly command?: string
    readonly workload: string
  })[]
  readonly workloads: { readonly [workload: string]: ResultCounts }
  /** Further columns for the workloads that are no services. */
  readonly rows?: readonly WorkloadRow[]
  /** Sentences on the faults that fired, and on permitted losses. */
  readonly belowRows?: readonly string[]
  /** How often each fault fired and each important branch was reached, including counts of 0. */
  readonly coverage: { readonly faults: readonly Reached[]; readonly marks: readonly Reached[] }
  readonly virtualSeconds: number
  /** The elapsed real time, or null if it is unknown, as for shards that ran in parallel. */
  readonly wallSeconds: number | null
  readonly baseSeed: string
  readonly build: string
}

export interface WorkloadRow {
  readonly name: string
  readonly property: string
  readonly trials: number
  readonly operations: number
  readonly result: string
}

interface ResultCounts {
  readonly trials: number
  readonly valid: number
  readonly invalid: number
  readonly unknown: number
  readonly known: number
  readonly expected?: number
}

export interface CampaignFailure {
  readonly anomaly: string
  readonly isClusterBug?: true
  readonly clusterNote?: string
  readonly title: string
  readonly workload: string
  readonly seed: string
  readonly command: string
  /** The URL of its report relative to this page, or null if none was written. */
  readonly report: string | null
  /** Number of trials with this failure. */
  readonly count: number
  readonly seedCommand?: string | undefined
  /** The seeds of the other trials, in words. */
  readonly others: string
  /** What happened, step by step. */
  readonly story: readonly string[]
  readonly why: string
  readonly faults: string
  readonly causes?: readonly Cause[] | undefined
  readonly when?: { readonly text: string }
}

type Reached = readonly [name: string, count: number]

const STYLE = `
main { max-width: 1100px; }
.failure .dim, li { overflow-wrap: anywhere; }
.top + main h1 { margin-top: 18px; }
.risks h3 { margin-top: 16px; overflow-wrap: anywhere; }
.failure ol, .risks ol { margin: 0 0 8px; padding-left: 22px; }
.failure h2 { display: flex; gap: 10px; align-items: baseline; }
.failure h2 a { overflow-wrap: anywhere; }
.number { text-align: right; }
.sweep { overflow-x: auto; }
.plain td.number, .plain th.number { width: 90px; }
.sweep td, .sweep th { overflow-wrap: normal; }
.conditions td:last-child { min-width: 40ch; }
.sweep [scope=row] { min-width: 16ch; }
.columns { display: grid; grid-template-columns: repeat(auto-fit, minmax(min(400px, 100%), 1fr)); gap: 12px 28px;
  align-items: start; }
`.replace(/\n\s*/g, '\n')

export function campaignHtml(page: CampaignPage): string {
  const { totals, problems, baseSeed, build } = page
  const isPassed = totals.invalid === 0 && totals.unknown === 0 && problems.length === 0
  const failures = [...page.failures].sort((a, b) => b.count - a.count)
  const title = titleOf(totals, failures.length)
  return framePage({
    title: `Kafka Trial: ${title}`,
    description: failures.map(failure => failure.title).join(' '),
    style: `${PAGE_STYLE}${STYLE}`,
    script: buttonScript(),
    body: `<header class="top">
<strong class="badge ${isPassed ? 'good' : 'bad'}">${totals.invalid > 0 ? 'invalid' : isPassed ? 'valid' : 'incomplete'}</strong>
<span class="dim wide">base seed ${escapeHtml(baseSeed)}, build ${escapeHtml(build)}</span>
<nav aria-label="Sections"><a href="#results">Results</a><a href="#coverage">Coverage</a></nav>
${THEME_BUTTON}
</header>
<main>
<h1>${title}</h1>${page.summary === undefined ? '' : `<p>${escapeHtml(page.summary)}</p>`}
${problems.map(problem => `<p role="note"><strong>${sentence(problem)}</strong></p>`).join('\n')}
${(page.warnings ?? []).map(text => `<p role="note" class="warning">${sentence(text)}</p>`).join('\n')}
${(page.notes ?? []).map(note => `<p role="note">${sentence(note)}</p>`).join('\n')}
${[...failures, ...(page.clusterBugs ?? [])].map(failureHtml).join('\n')}
${(page.sweeps ?? []).join('\n')}${resultsHtml(page)}${linesHtml('What was checked', page.sideEffects)}
${coverageHtml(page)}${linesHtml('Settings', page.settings)}
</main>`,
  })
}

/** Renders a campaign that only tries each fault at each injection point, as the test of a client library does. */
export function sweepPage(table: SweepTable, linkTo: (report: string) => string): string {
  const body = `<main><h1>Kafka Trial</h1>${sweepHtml(table, linkTo)}</main>`
  return framePage({
    title: table.title,
    description: '',
    style: `${PAGE_STYLE}${STYLE}`,
    script: buttonScript(),
    body,
  })
}

function titleOf({ trials, invalid, unknown }: ResultCounts, failures: number): string {
  const found = failures === 0 ? 'No failure' : failures === 1 ? 'One failure' : `${failures} different failures`
  const open = unknown === 0 ? '' : `; ${unknown} without a verdict`
  return `${found}${invalid > failures ? `, seen in ${invalid} of` : ' in'} ${count(trials, 'trial')}${open}`
}

const replayHtml = (command: string | undefined): string => (command === undefined ? '' : commandHtml(command))

function failureHtml(failure: CampaignFailure): string {
  const { anomaly, report, workload, title, command, story, why, faults, causes, when } = failure
  const name = sentence(title)
  return `<section class="block failure"><h2>${report === null ? `<span>${name}</span>` : reportLink(report, name)} <span class="pill bad">${count(failure.count, 'trial')}</span></h2>${clusterNoteHtml(failure)}
<p class="dim"><code>${escapeHtml(anomaly)}</code> in ${escapeHtml(workload)}</p>
${stepsHtml(story)}
${paragraph('Why that is wrong', why)}
${causesHtml(causes)}${paragraph('Conditions', when?.text)}
${paragraph('Faults', faults)}
<p><b>Replay this failure:</b></p>${commandHtml(command)}
${seedsHtml(failure)}
</section>`
}

function seedsHtml({ seed, others, command, seedCommand = command }: CampaignFailure): string {
  const asFound = `<p><b>Replay the trial as it was found, before shrinking:</b></p>${commandHtml(seedCommand)}`
  return `<details><summary>Seeds</summary><div>
<p class="dim">seed ${escapeHtml(others === '' ? seed : `${seed}; ${others}`)}</p>${seedCommand === command ? '' : asFound}
</div></details>`
}

function unknownHtml({ seed, workload, reason, command, report }: CampaignPage['unknownTrials'][number]): string {
  const text = sentence(`${workload}, seed ${seed}: ${reason}`)
  return `<li>${text}${report ? ` ${reportLink(report, 'Report')}` : ''}${replayHtml(command)}</li>`
}

const RESULTS = ['trials', 'valid', 'invalid', 'unknown', 'known'] as const
const HEADINGS: Readonly<Record<string, string>> = { known: 'known issues', expected: 'expected failures' }

function workloadsHtml({ totals, workloads, rows = [] }: CampaignPage): string {
  const ifDescribed = (html: string): string => (rows.length === 0 ? '' : html)
  const results = [...RESULTS, ...(totals.expected ? (['expected'] as const) : [])]
  const rowHtml = (name: string, counts: ResultCounts, row?: WorkloadRow): string =>
    `<tr>${ifDescribed(`<td><b>${escapeHtml(row?.result ?? '')}</b></td>`)}<td>${escapeHtml(name)}</td>` +
    ifDescribed(`<td>${escapeHtml(row?.property ?? '')}</td>`) +
    ifDescribed(`<td class="number">${escapeHtml(String(row?.operations ?? ''))}</td>`) +
    `${results.map(result => `<td class="number">${counts[result] ?? 0}</td>`).join('')}</tr>`
  const header = [
    ifDescribed('<th scope="col">result</th>'),
    '<th scope="col">workload</th>',
    ifDescribed('<th scope="col">property</th><th scope="col" class="number">operations</th>'),
    ...results.map(name => `<th scope="col" class="number">${HEADINGS[name] ?? name}</th>`),
  ]
  const rowOf = new Map(rows.map(row => [row.name, row]))
  const names = Object.keys(workloads).sort()
  const body = names.map(name => rowHtml(name, workloads[name]!, rowOf.get(name)))
  if (names.length !== 1) body.push(rowHtml('all', totals))
  return `<div class="sweep" tabindex="0"><table class="plain"><thead><tr>${header.join('')}</tr></thead><tbody>
${body.join('\n')}
</tbody></table></div>`
}

function resultsHtml(page: CampaignPage): string {
  const { totals, belowRows = [], unknownTrials, known, virtualSeconds, wallSeconds } = page
  const speed =
    wallSeconds === null || wallSeconds <= 0
      ? ''
      : ` in ${timeSpan(wallSeconds * 1000)}: ` +
        `${count(Number((totals.trials / wallSeconds).toPrecision(2)), 'trial')} and ` +
        `${Math.round(totals.events / wallSeconds)} events a second`
  return `<section id="results" class="block"><h2>Results by workload</h2>
${workloadsHtml(page)}${belowRows.map(line => `<p>${sentence(line)}</p>`).join('')}
<p>${timeSpan(virtualSeconds * 1000)} of virtual time${speed}.</p>
${unknownTrials.length === 0 ? '' : `<h3>Unknown</h3><ul>${unknownTrials.map(unknownHtml).join('')}</ul>`}
${known.length === 0 ? '' : `<h3>Known issues</h3><ul>${known.map(({ seed, workload, anomaly, source, fix, link: url, command }) => `<li>${escapeHtml(workload)}, seed ${escapeHtml(seed)}: ${escapeHtml(anomaly)} by ${link(url, fix)} (${sourceText(source)})${replayHtml(command)}</li>`).join('')}</ul>`}
</section>`
}

function linesHtml(heading: string, lines: readonly string[] = []): string {
  if (lines.length === 0) return ''
  return `\n<section class="block"><h2>${heading}</h2><pre>${escapeHtml(lines.join('\n'))}</pre></section>`
}

const ABOUT_BRANCHES =
  'A branch is a rare path in the code of the simulated brokers and clients. In its name, "isr" stands for the ' +
  'in-sync replicas, "elr" for the eligible leader replicas, and "leso" for the start offset of the leader epoch.'

function coverageHtml({ coverage: { faults, marks } }: CampaignPage): string {
  const faultRows = faults.toSorted((a, b) => b[1] - a[1])
  const never = marks.filter(([, reached]) => reached === 0).map(([name]) => `<code>${escapeHtml(name)}</code>`)
  const reached = marks.filter(([, times]) => times > 0)
  return `<section id="coverage" class="block"><h2>Coverage</h2>
<div class="columns">${reachedHtml('fault', 'fired', faultRows, summaryHtml)}<div><p>${escapeHtml(ABOUT_BRANCHES)}</p>
<p>${never.length === 0 ? 'Every important branch was reached.' : `<b>Never reached:</b> ${never.join(', ')}.`}</p>
${reachedHtml('branch', 'reached', reached, () => '')}</div></div>
</section>`
}

function summaryHtml(name: string): string {
  const kind = FAULT_KINDS.find(one => one === name)
  return kind === undefined ? '' : `: <span class="dim">${sentence(definitionOf(kind).summary)}</span>`
}

function reachedHtml(what: string, how: string, all: readonly Reached[], aboutHtml: (name: string) => string): string {
  const rows = all.map(
    ([name, times]) => `<tr><td>${escapeHtml(name)}${aboutHtml(name)}</td><td class="number">${times}</td></tr>`,
  )
  return rows.length === 0
    ? ''
    : `<table class="plain"><thead><tr><th scope="col">${what}</th><th scope="col" class="number">${how}</th></tr></thead><tbody>${rows.join('\n')}</tbody></table>`
}
