/**
 * The first things that the page says: what broke, what Kafka guarantees, what happened, why it is wrong, and which
 * faults it takes.
 */
import { findAnomaly } from '../../checkers/anomalies.ts'
import { count } from '../../src/base/words.ts'
import { faultList, type Need } from '../fault-sentence.ts'
import { escapeHtml, link } from '../html/escape.ts'
import type { ReportModel, ReportStep } from '../report-model.ts'
import { ONLY_IF_INTENDED, toldCauses } from '../text/cause-lines.ts'
import { type CodeExcerpts, frameOf, placeOf } from './code-frame.ts'
import { sentence } from './page-text.ts'
import { realKafkaNoteHtml } from './server-logs-html.ts'
import { shownTime } from './shown-time.ts'
import { counterexampleParts } from '../counterexample.ts'

type VerdictSection = ReportModel['verdict']

export function verdictHtml(model: ReportModel): string {
  const { verdict, code = {} } = model
  const { whatBroke, whatHappened, whyImpossible, howFound } = verdict
  const found = howFound === undefined ? '' : `\n<p class="faults"><b>How it was found:</b> ${sentence(howFound)}</p>`
  const notes = (verdict.notes ?? []).map(text => `\n<p class="faults"><b>Note:</b> ${sentence(text)}</p>`)
  const steps =
    whatHappened.length === 0
      ? ''
      : `<h2>What happened</h2>\n<ol class="story">\n${storyItems(whatHappened, code).join('\n')}\n</ol>`
  const details = warningsHtml(verdict) + counterexampleHtml(verdict) + causesHtml(verdict)
  const whyTitle = isAllowed(verdict) ? 'What shows it' : 'Why that is wrong'
  return `<h1>${sentence(whatBroke)}</h1>${clusterNoteHtml(verdict)}${realKafkaNoteHtml(model)}
<p class="promise">${promiseHtml(verdict)}</p>${details}
${steps}
${whyImpossible === '' ? '' : `<p class="why"><b>${whyTitle}:</b> ${sentence(whyImpossible)}</p>`}
${acceptHtml(verdict)}${faultsHtml(model)}${found}${notes.join('')}`
}

const warningsHtml = ({ warnings = [] }: VerdictSection): string =>
  warnings.map(text => `\n<p role="note" class="warning"><b>Warning:</b> ${escapeHtml(text)}</p>`).join('')

const counterexampleHtml = ({ counterexample }: VerdictSection): string =>
  counterexampleParts(counterexample)
    .map(({ label, title, lines }) => {
      const shown = lines.map(line => (label === 'diff' ? diffLineHtml(line) : escapeHtml(line)))
      return `\n<h2>${title}</h2>\n<pre>${shown.join('\n')}</pre>`
    })
    .join('')

function diffLineHtml(line: string): string {
  const side = { '- ': 'minus', '+ ': 'plus' }[line.slice(0, 2)]
  return side === undefined ? escapeHtml(line) : `<span class="${side}">${escapeHtml(line)}</span>`
}

const acceptHtml = ({ accept }: VerdictSection): string =>
  accept === undefined ? '' : `<p class="faults">${sentence(ONLY_IF_INTENDED)}</p>\n<pre>${escapeHtml(accept)}</pre>\n`

function causesHtml({ causes }: VerdictSection): string {
  const items = toldCauses(causes).map(({ code, texts, fix }) => {
    const usual = fix === undefined ? '' : `<br><b>Usual fix:</b> ${sentence(fix)}`
    return `\n<p class="why" data-cause="${code}"><code>${code}</code> ${texts.map(sentence).join('<br>')}${usual}</p>`
  })
  return items.length === 0 ? '' : `\n<h2>Cause</h2>${items.join('')}`
}

/** A plan that was not shrunk may have dozens. */
const MAX_FAULTS = 6
const PILLS: Readonly<Record<Need, string>> = {
  needed: ' <span class="pill warn" title="Without it this failure does not occur, as tested">needed</span>',
  'not needed': ' <span class="pill none" title="Without it the run still fails, as tested">not needed</span>',
  'not tested': '',
}

function faultsHtml(model: ReportModel): string {
  const faults = faultList(model)
  if (faults.length === 0) return `<p class="faults"><b>Faults:</b> ${sentence(model.verdict.whichFaults)}</p>`
  const needed = faults.filter(({ need }) => need === 'needed')
  const shown = faults.length <= MAX_FAULTS ? faults : [...new Set([...needed, ...faults])].slice(0, MAX_FAULTS)
  const list = (some: typeof faults): string =>
    `<ul class="faults">${some.map(({ text, need }) => `<li>${sentence(text)}${PILLS[need]}</li>`).join('\n')}</ul>`
  const rest = faults.filter(fault => !shown.includes(fault))
  const unshrunk = model.realKafka === undefined ? ' (the plan was not shrunk)' : ''
  const note =
    model.story.remaining.length === 0
      ? unshrunk
      : faults.every(({ need }) => need === 'not tested')
        ? ' (not tested one by one)'
        : ''
  const more = rest.length === 0 ? '' : `\n<details><summary>${rest.length} more</summary>${list(rest)}</details>`
  return `<h2>${count(faults.length, 'fault')}${note}</h2>\n${list(shown)}${more}`
}

export function clusterNoteHtml({
  clusterNote,
  isClusterBug,
}: Pick<VerdictSection, 'clusterNote' | 'isClusterBug'>): string {
  if (clusterNote === undefined) return ''
  return `\n<p role="note">${isClusterBug === true ? '<b>Not your code.</b> ' : ''}${escapeHtml(clusterNote)}</p>`
}

/** A valid session whose settings allowed what was found. */
const isAllowed = ({ badge, excuse }: Pick<VerdictSection, 'badge' | 'excuse'>): boolean =>
  badge === 'VALID' && excuse === 'allowed'

function promiseHtml({ badge, anomaly, excuse, promise, isClientBug, knownIssue }: VerdictSection): string {
  if (badge === 'UNKNOWN') return 'The run could not be checked completely, so it does not count as valid.'
  if (isClientBug === true) return 'This is a known bug of your client library; the trial counts as valid.'
  if (isAllowed({ badge, excuse })) {
    const text = 'The settings of this run allow it, so it counts as valid.'
    return promise === null
      ? text
      : `<b>Not guaranteed here:</b> ${escapeHtml(promise.text)} ${link(promise.link, 'source')} ${text}`
  }
  const issue = `known issue of Kafka${knownIssue === undefined ? '' : ` (<code>${escapeHtml(knownIssue)}</code>)`}`
  const isKnown = excuse === 'known' ? ` A ${issue} breaks this; the trial counts as valid.` : ''
  if (promise !== null)
    return `<b>Kafka guarantees:</b> ${escapeHtml(promise.text)} ${link(promise.link, 'source')}${isKnown}`
  if (isKnown !== '') return `This is a ${issue}; the trial counts as valid.`
  if (badge === 'VALID') return 'No guarantee was broken.'
  if (anomaly === 'client-error') return 'This is an error in your own code, not a broken guarantee of Kafka.'
  const listed = findAnomaly(anomaly)
  if (listed === undefined) return 'This is your own rule, not a guarantee of Kafka.'
  if (listed.checker === 'defineService' && listed.promise !== undefined)
    return `<b>Expected of your code:</b> ${escapeHtml(listed.promise)}`
  return 'Kafka documents no guarantee about this.'
}

function storyItems(steps: readonly ReportStep[], code: CodeExcerpts): string[] {
  return steps.map((step, index) => {
    const source = step.source === undefined ? '' : ` <code class="source">${escapeHtml(step.source)}</code>`
    const text = `<span class="n">${index + 1}</span><span class="x">${sentence(step.text)}${source}</span>`
    const frame = step.source === undefined ? '' : frameHtml(step.source, code)
    return step.time === undefined
      ? `<li><span class="step">${text}${frame}</span></li>`
      : `<li><a class="step" href="#t=${step.time}">${text}<time>${shownTime(step.time)}</time>${frame}</a></li>`
  })
}

function frameHtml(source: string, code: CodeExcerpts): string {
  const { file, line } = placeOf(source)
  const lines = frameOf(code, file, [line], 1).map(({ number, isMarked, pieces }) => {
    const text = pieces.map(([piece, kind]) =>
      kind === '' ? escapeHtml(piece) : `<span class="${kind}">${escapeHtml(piece)}</span>`,
    )
    return `<span${isMarked ? ' class="marked"' : ''} data-line="${number}"><span>${text.join('')}</span></span>`
  })
  return lines.length === 0 ? '' : `<code class="frame">${lines.join('')}</code>`
}

/** What the page says about its certainty, and what else was seen. */
export function certaintyHtml({ verdict }: ReportModel): string {
  const { howSure, seenButAllowed, evidence } = verdict
  const allowed = seenButAllowed.map(
    ({ anomaly, count, status, note }) =>
      `<li><code>${escapeHtml(anomaly)}</code> × ${count} (${status}) ${escapeHtml(note)}</li>`,
  )
  return `<details><summary>How sure is this</summary>
<ul>${howSure.map(text => `<li>${escapeHtml(text)}</li>`).join('')}</ul>
${allowed.length === 0 ? '' : `<p>Seen, too, but allowed here:</p><ul>${allowed.join('')}</ul>`}
${evidence === null ? '' : `<p>Evidence as data:</p><pre>${escapeHtml(JSON.stringify(evidence, null, 2))}</pre>`}
</details>`
}
