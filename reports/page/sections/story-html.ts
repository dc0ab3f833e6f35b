/** Renders the column beside the diagram: what happened, why it is wrong, and which faults are needed. */
import { count } from '../../../src/base/text/words.ts'
import { counterexampleParts } from '../../counterexample.ts'
import { faultList, type Need } from '../../fault-sentence.ts'
import { escapeHtml } from '../../html/escape.ts'
import type { ReportModel, ReportStep, VerdictSection } from '../../report-model.ts'
import { ONLY_IF_INTENDED } from '../../text/cause-lines.ts'
import { type CodeExcerpts, frameOf, placeOf } from '../code-frame.ts'
import { sentence } from '../page-text.ts'
import { shownTime } from '../shown-time.ts'
import { shownLine } from '../../callers.ts'

/** What is wrong with a history is its contradiction, so that stands above the picture and the story. */
export const leadsWithContradiction = ({ historyChecker, picture, verdict }: ReportModel): boolean =>
  (historyChecker ?? picture) !== undefined && verdict.whyImpossible !== ''

export function storyHtml(model: ReportModel): string {
  const { verdict, code = {} } = model
  const { whatHappened, whyImpossible, howFound } = verdict
  const found = howFound === undefined ? '' : `\n<p class="faults"><b>How it was found:</b> ${sentence(howFound)}</p>`
  const notes = (verdict.notes ?? []).map(text => `\n<p class="faults"><b>Note:</b> ${sentence(text)}</p>`)
  const steps =
    whatHappened.length === 0
      ? ''
      : `<h2>What happened</h2>\n<ol class="story">\n${storyItems(whatHappened, code).join('\n')}\n</ol>`
  const whyTitle = verdict.excuse === 'allowed' ? 'What shows it' : 'Why that is wrong'
  const why = leadsWithContradiction(model) ? '' : whyImpossible
  return `${warningsHtml(verdict)}
${steps}
${why === '' ? '' : `<p class="why"><b>${whyTitle}:</b> ${sentence(why)}</p>`}
${counterexampleHtml(verdict)}${acceptHtml(verdict)}${faultsHtml(model)}${found}${notes.join('')}`
}

const warningsHtml = ({ warnings = [] }: VerdictSection): string =>
  warnings.map(text => `\n<p role="note" class="warning"><b>Warning:</b> ${sentence(text)}</p>`).join('')

/** Omits the diff, which is shown next to the cause. */
const counterexampleHtml = ({ counterexample }: VerdictSection): string =>
  counterexampleParts(counterexample)
    .filter(({ label }) => label !== 'diff')
    .map(({ title, lines }) => `\n<h2>${title}</h2>\n<pre>${lines.map(escapeHtml).join('\n')}</pre>`)
    .join('')

const acceptHtml = ({ accept }: VerdictSection): string =>
  !accept ? '' : `<p class="faults">${sentence(ONLY_IF_INTENDED)}</p>\n<pre>${escapeHtml(accept)}</pre>\n`

/** Further faults are collapsed, because a plan that was not shrunk may have dozens. */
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

function storyItems(steps: readonly ReportStep[], code: CodeExcerpts): string[] {
  const hasMarks = steps.some(({ isOnChain }) => isOnChain)
  return steps.map((step, index) => {
    const source = step.source === undefined ? '' : ` <code class="source">${escapeHtml(shownLine(step))}</code>`
    const name = step.isDecisive ? 'step decisive' : hasMarks && !step.isOnChain ? 'step context' : 'step'
    const final = step.isDecisive ? ' <span class="final">Decisive step</span>' : ''
    const text = `<span class="n">${index + 1}</span><span class="x">${sentence(step.text)}${source}${final}</span>`
    const time = step.time === undefined ? '' : `<time>${shownTime(step.time)}</time>`
    const frame = step.source === undefined ? '' : frameHtml(step.source, code)
    return `<li><a class="${name}" href="#step=${index + 1}">${text}${time}${frame}</a></li>`
  })
}

export function frameHtml(source: string, code: CodeExcerpts): string {
  const { file, line } = placeOf(source)
  const lines = frameOf(code, file, [line], 0).map(({ number, isMarked, pieces }) => {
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
      `<li><code>${escapeHtml(anomaly)}</code> × ${count} (${status}) ${sentence(note)}</li>`,
  )
  return `<details><summary>How sure is this</summary>
<ul>${howSure.map(text => `<li>${sentence(text)}</li>`).join('')}</ul>
${allowed.length === 0 ? '' : `<p>Seen, too, but not counted as failures:</p><ul>${allowed.join('')}</ul>`}
${evidence === null ? '' : `<p>Evidence as data:</p><pre>${escapeHtml(JSON.stringify(evidence, null, 2))}</pre>`}
</details>`
}
