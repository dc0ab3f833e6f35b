/** The first things that the page says: what went wrong, its cause, the settings that decide it, and the fix. */
import { findAnomaly } from '../../../checkers/anomalies.ts'
import { count } from '../../../src/base/text/words.ts'
import { counterexampleParts } from '../../counterexample.ts'
import { escapeHtml, link } from '../../html/escape.ts'
import type { ReportModel, VerdictSection } from '../../report-model.ts'
import { causeTitle, type ToldCause, toldCauses } from '../../text/cause-lines.ts'
import { sentence } from '../page-text.ts'
import { realKafkaNoteHtml } from './server-logs-html.ts'
import { frameHtml, leadsWithContradiction } from './story-html.ts'

export function verdictHtml(model: ReportModel): string {
  const { verdict } = model
  const hasFinding =
    verdict.excuse !== null || verdict.risk !== undefined || (verdict.badge !== 'VALID' && verdict.badge !== 'UNKNOWN')
  return `<section class="verdict" aria-label="Verdict">
<h1>${sentence(verdict.whatBroke)}</h1>
<p class="promise">${promiseHtml(model)}</p>${clusterNoteHtml(verdict)}${realKafkaNoteHtml(model)}
${hasFinding || verdict.causes !== undefined ? answersHtml(model) : ''}
</section>`
}

function answersHtml(model: ReportModel): string {
  // The line that is shown below the causes needs no mention in their texts.
  const causes = toldCauses(
    model.verdict.causes?.map(({ source, steps, ...cause }) => ({
      ...cause,
      // A cause that comes from a chain rests on all of its steps.
      ...(steps &&
        !model.verdict.whatHappened.some(({ isOnChain }) => isOnChain) && {
          text: `${cause.text} See ${steps.length === 1 ? 'step' : 'steps'} ${steps.join(', ')}.`,
        }),
      ...(source !== undefined && (source !== sourceOfCause(model.verdict) || cause.callers) && { source }),
    })),
  )
  const { settings, when, wrongClocks, risk } = model.verdict
  const clocks =
    wrongClocks === undefined ? '' : `<div id="clocks"><h2>Clocks</h2><p>${sentence(wrongClocks.text)}</p></div>`
  const conditions =
    risk === undefined
      ? when && box('conditions', 'Conditions', `<p>${sentence(when.text)}</p>`)
      : box('conditions', 'When', `<p>${sentence(risk.text)}</p>`)
  const needed =
    settings === undefined ? '' : `<div id="settings"><h2>Deciding settings</h2><p>${sentence(settings.text)}</p></div>`
  const fixes = [...new Set(causes.flatMap(({ fix }) => fix ?? []))].map(fix => `<p>${sentence(fix)}</p>`)
  const docs = docsHtml(causes)
  const boxes = [
    leadsWithContradiction(model) &&
      box(
        'contradiction',
        'Contradiction',
        `<p>${sentence(model.verdict.whyImpossible)}</p>${causes.length === 0 ? sourceHtml(model) : ''}`,
      ),
    diffHtml(model.verdict),
    programHtml(model.verdict),
    causes.length > 0 &&
      box(
        'cause',
        causeTitle(causes.every(({ isSymptom }) => isSymptom)),
        causesHtml(causes) + sourceHtml(model) + (fixes.length > 0 ? '' : docs),
      ),
    clocks,
    conditions,
    needed,
    fixes.length > 0 && box('fix', 'Fix', folded(fixes) + docs),
  ].filter(Boolean)
  return boxes.length === 0 ? '' : `<div class="answers">${boxes.join('\n')}</div>`
}

const box = (id: string, title: string, content: string): string => `<div id="${id}"><h2>${title}</h2>${content}</div>`

const programHtml = ({ program }: VerdictSection): string =>
  program === undefined ? '' : `\n<div id="program"><h2>Program at fault</h2><p>${sentence(program.text)}</p></div>`

/** More lines than this would push the story off the first screen, so they are folded. */
const MAX_DIFF_LINES = 6

/** For a failed assertion or a wrong state, the diff says what went wrong. */
function diffHtml({ counterexample }: VerdictSection): string {
  const diff = counterexampleParts(counterexample).find(({ label }) => label === 'diff')
  if (diff === undefined) return ''
  const lines = diff.lines.map(line => {
    const side = { '- ': 'minus', '+ ': 'plus' }[line.slice(0, 2)]
    return side === undefined ? escapeHtml(line) : `<span class="${side}">${escapeHtml(line)}</span>`
  })
  const rest = lines.slice(MAX_DIFF_LINES)
  const more = `<details><summary>${count(rest.length, 'more line')}</summary><pre>${rest.join('\n')}</pre></details>`
  return `\n${box('diff', diff.title, `<pre>${lines.slice(0, MAX_DIFF_LINES).join('\n')}</pre>${rest.length === 0 ? '' : more}`)}`
}

/** More paragraphs than this would push the story off the first screen, so they are folded. */
const MAX_SHOWN = 2

function folded(paragraphs: readonly string[]): string {
  const rest = paragraphs.slice(MAX_SHOWN)
  const more =
    rest.length === 0 ? '' : `<details><summary>${rest.length} more</summary><div>${rest.join('')}</div></details>`
  return paragraphs.slice(0, MAX_SHOWN).join('') + more
}

/** Lists one cause of each kind first, because only the first paragraphs are visible. */
function causesHtml(causes: readonly ToldCause[]): string {
  const paragraph = (code: string, text: string): string =>
    `\n<p data-cause="${code}">${sentence(text)} <code class="dim nb">${code}</code></p>`
  return folded([
    ...causes.map(({ code, texts }) => paragraph(code, texts[0]!)),
    ...causes.flatMap(({ code, texts }) => texts.slice(1).map(text => paragraph(code, text))),
  ])
}

/** Shows the path as text rather than a link, because the location of the reader's manual is unknown. */
function docsHtml(causes: readonly ToldCause[]): string {
  const entries = [...new Set(causes.map(({ docs }) => docs))]
  return entries.map(entry => `<p class="dim" data-docs>${escapeHtml(entry)}</p>`).join('')
}

/** The line of the cause, or else that of the decisive step. */
function sourceHtml({ verdict, code = {} }: ReportModel): string {
  const at = verdict.whatHappened.findIndex(({ isDecisive }) => isDecisive)
  const ofCause = sourceOfCause(verdict)
  const source = ofCause ?? verdict.whatHappened[at]?.source
  if (source === undefined) return ''
  const place = `${ofCause === undefined ? `step ${at + 1}, ` : ''}${escapeHtml(source)}`
  return `\n<div id="source"><code class="dim">${place}</code>${frameHtml(source, code)}</div>`
}

const sourceOfCause = ({ causes = [] }: VerdictSection): string | undefined =>
  causes.find(({ source }) => source !== undefined)?.source

export function clusterNoteHtml({
  clusterNote,
  isClusterBug,
}: Pick<VerdictSection, 'clusterNote' | 'isClusterBug'>): string {
  if (clusterNote === undefined) return ''
  return `\n<p role="note">${isClusterBug === true ? '<b>Not your code.</b> ' : ''}${sentence(clusterNote)}</p>`
}

function promiseHtml({ verdict, isOwnAnomaly, historyChecker, picture, hostLabels }: ReportModel): string {
  const { badge, anomaly, excuse, promise, isClientBug, knownIssue } = verdict
  if (verdict.risk !== undefined)
    return `<b>A risk fails no campaign.</b> It is a failure with <code>${escapeHtml(verdict.risk.require)}</code>.`
  if (badge === 'UNKNOWN') return 'The run could not be checked completely, so it does not count as valid.'
  if (isClientBug === true) return 'This is a known bug of your client library; the trial counts as valid.'
  if (verdict.isLostByKafka === true)
    return 'Your service wrote the result. The settings of this run let Kafka lose it.'
  const promised = promise === null ? '' : `${escapeHtml(promise.text)} ${link(promise.link, 'source')}`
  if (excuse === 'allowed') {
    const text = `<b>The settings of this run permit this${badge === 'VALID' ? ', so it counts as valid' : ''}.</b>`
    return promise === null ? text : `${text} They give up this guarantee of Kafka: ${promised}`
  }
  const issue = `known issue of Kafka${knownIssue === undefined ? '' : ` (<code>${escapeHtml(knownIssue)}</code>)`}`
  const isKnown = excuse === 'known' ? ` A ${issue} breaks this; the trial counts as valid.` : ''
  const whose = findAnomaly(anomaly)?.checker === 'defineService' ? 'Expected of your code' : 'Kafka guarantees'
  if (promise !== null) return `<b>${whose}:</b> ${promised}${isKnown}`
  if (isKnown !== '') return `This is a ${issue}; the trial counts as valid.`
  if (badge === 'VALID') return 'No guarantee was broken.'
  if (anomaly === 'client-error') return 'This is an error in your own code, not a broken guarantee of Kafka.'
  if (historyChecker?.isBuiltIn === true)
    return (
      `<b>Your operations fail the checker <code>${escapeHtml(historyChecker.name)}</code>.</b> ` +
      escapeHtml(findAnomaly(anomaly)?.definition ?? '')
    )
  const listed = isOwnAnomaly === true ? undefined : findAnomaly(anomaly)
  if (listed === undefined) return 'This is your own rule, not a guarantee of Kafka.'
  if (listed.checker === 'defineService' && listed.promise !== undefined)
    return `<b>Expected of your code:</b> ${escapeHtml(listed.promise)}`
  if (picture !== undefined && hostLabels !== undefined) return '<b>Expected of your code:</b> Its API is linearizable.'
  return 'Kafka documents no guarantee about this.'
}
