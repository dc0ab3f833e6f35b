/**
 * What the failure needs, and what it does not: the elements of the shrunk plan, its size before and after, and runs
 * without one element beside the failing run.
 */
import { isExperimentToken } from '../../../src/base/names/token-form.ts'
import { count } from '../../../src/base/text/words.ts'
import { escapeHtml } from '../../html/escape.ts'
import type { ReportModel } from '../../report-model.ts'
import { foldEvents } from './fold-events.ts'
import type { AlignedEvent, Variant, WhatIf } from '../page-data.ts'
import { copyButton, momentLink, sentence } from '../page-text.ts'
import { shownTime } from '../shown-time.ts'
import { endingOf, isInBoth, matchVariants } from '../variants.ts'

type Remaining = ReportModel['story']['remaining'][number]

export function whatIfHtml(model: ReportModel): string {
  const { story, whatIf } = model
  return `<div class="cols">
<div><h3>What the failure needs</h3>
${needsHtml(model)}
</div>
<div>${sizesHtml(story)}${removedHtml(story)}</div>
</div>
<div id="what-if-runs">
${whatIf === undefined ? '' : nearestHtml(whatIf)}
</div>`
}

type Pill = ReturnType<typeof endingOf>

const NOT_TRIED: Pill = ['none', 'not tried']
/**
 * Labels an element whose removal made this failure disappear during shrinking. Whether that run passed or failed in
 * another way is not recorded.
 */
const NEEDED: Pill = ['ok', 'needed']

const isShape = ({ kind }: Remaining): boolean => kind === 'server' || kind === 'partition'

function needsHtml({ story, whatIf, reproduce }: ReportModel): string {
  const { remaining, executions, cutShort } = story
  const elements = remaining.filter(one => !isShape(one))
  const { ofElements, others } = matchVariants(elements, whatIf)
  const ofPlan = elements.map((element, index) => ({ ...element, pill: pillOf(element, ofElements[index], whatIf) }))
  // A plan that was not shrunk has no remaining elements. Only some of its faults were tried.
  const ofFaults = [
    ...others.map(variant => ({ text: variant.without, pill: endingOf(variant) })),
    ...(elements.length === 0 ? (whatIf?.untried ?? []) : []).map(text => ({ text, pill: NOT_TRIED })),
  ]
  const rows = [...ofPlan, ...ofFaults]
  if (rows.length === 0) return '<p>The plan was not shrunk, so this is not known.</p>'
  const lines = rows.map(
    ({ text, pill: [name, words] }) =>
      `<tr><td><span class="pill ${name}">${escapeHtml(words)}</span></td><td>${sentence(text)}</td></tr>`,
  )
  const shape = remaining.filter(isShape).map(({ text }) => text)
  const tried = executions === 0 ? '' : `Shrinking made ${executions} runs, each without a part of the plan. `
  const end = cutShort ? 'The budget ended before the smallest plan was found.' : ''
  const whole = remaining.length === 0 ? 'The plan was not shrunk. These faults fired near the failure.' : ''
  return `<p class="dim">${tried}${end}${whole}</p>
<table class="plain"><tbody>
${lines.join('\n')}${keptOperationsHtml(story)}
${shape.length === 0 ? '' : `<tr><td class="dim">cluster</td><td class="dim">${escapeHtml(shape.join(', '))}</td></tr>`}
</tbody></table>
${untriedHtml(
  rows.map(({ pill }) => pill),
  whatIf,
  reproduce,
)}`
}

/** The size of the plan also counts operations that shrinking cannot remove alone. */
function keptOperationsHtml({ sizes, remaining }: ReportModel['story']): string {
  const all = Number(sizes.find(({ what }) => what === 'client operations')?.after)
  const kept = all - remaining.filter(({ kind }) => kind === 'operation').length
  if (remaining.length === 0 || !(kept > 0)) return ''
  const text = `${count(kept, 'further operation')}, such as the start of a program or a later input of the same entity`
  return `\n<tr><td><span class="pill none">always kept</span></td><td>${text}</td></tr>`
}

function pillOf({ text, without }: Remaining, variant: Variant | undefined, whatIf: WhatIf | undefined): Pill {
  if (variant !== undefined) return endingOf(variant)
  if (without === 'passes') return NEEDED
  if (without === 'still fails') return ['bad', 'fails without it, too']
  return whatIf === undefined || whatIf.untried.includes(text) ? NOT_TRIED : ['none', 'always kept']
}

/** Explains the word "needed" of the table, and gives the command that tries the runs that were not tried. */
function untriedHtml(
  pills: readonly Pill[],
  whatIf: WhatIf | undefined,
  { command, test }: ReportModel['reproduce'],
): string {
  const needed = pills.includes(NEEDED)
    ? '<b>Needed:</b> shrinking found that this failure does not occur without it. '
    : ''
  const untried = whatIf?.untried.length ?? pills.filter(pill => pill === NOT_TRIED).length
  if (untried === 0) return needed === '' ? '' : `<p class="dim">${needed}</p>`
  const runs = `${count(untried, 'run')} without a part of the plan ${untried === 1 ? 'was' : 'were'} not tried.`
  // Only the replay of a plan makes these runs. The command may also start a test runner, or real processes.
  const words = command.split(' ')
  if (test !== undefined || !words.includes('replay') || words.some(isExperimentToken))
    return `<p class="dim">${needed}${runs} To try them, run <code>trial replay FOLDER --what-if ${pills.length}</code> with
the folder of this report. The workload must be in a config file.</p>`
  const all = whatIf === undefined ? pills.length : whatIf.variants.length + untried
  return `<p class="dim">${needed}${runs} To try all: ${copyButton('what-if-command', 'Copy command')}</p>
<pre id="what-if-command">${escapeHtml(`${command} --what-if ${all}`)}</pre>`
}

function sizesHtml({ sizes }: ReportModel['story']): string {
  // A time such as `2.345678s` (`formatTime`) becomes `2.345 s`. All other sizes are counts.
  const cell = (text: string): string => escapeHtml(text.replace(/^(\d+\.\d{3})\d*s$/, '$1 s'))
  const isShrunk = sizes.some(({ before, after }) => before !== after)
  const rows = sizes.map(
    ({ what, before, after }) =>
      `<tr><th scope="row">${escapeHtml(what)}</th>${isShrunk ? `<td>${cell(before)}</td>` : ''}` +
      `<td><b>${cell(after)}</b></td></tr>`,
  )
  const head = '<thead><tr><td></td><th scope="col">as found</th><th scope="col">shrunk</th></tr></thead>'
  return `<h3>Size of the run</h3>
<table class="plain sizes">${isShrunk ? head : ''}<tbody>
${rows.join('\n')}
</tbody></table>`
}

/** Faults that the failure does not need. */
function removedHtml({ removed }: ReportModel['story']): string {
  if (removed.length === 0) return ''
  const faults = removed.length === 1 ? '1 fault was' : `${removed.length} faults were`
  return `
<details><summary>${faults} removed, and it still failed</summary>
<ul>
${removed.map(text => `<li>${sentence(text)}</li>`).join('\n')}
</ul></details>`
}

/** The passing run that differs least, beside the failing run. */
function nearestHtml({ variants, nearest: index }: WhatIf): string {
  if (index === null) return ''
  const nearest = variants[index]!
  return `<details class="variant" open><summary>The nearest run that passes, without: ${sentence(nearest.without)}</summary>
<p class="legend"><span class="pill bad">✕ only when it fails</span> <span class="pill ok">✓ only without it</span></p>
<table class="diff"><tbody>
${foldEvents(nearest.events).map(stretchHtml).join('\n')}
</tbody></table></details>`
}

const stretchHtml = (stretch: readonly AlignedEvent[]): string =>
  stretch.length === 1
    ? rowOf(stretch[0]!)
    : `<tr class="fold"><td></td><td>${stretch.length} events are the same</td></tr>`

function rowOf(event: AlignedEvent): string {
  const { failing, other, host, text, weight } = event
  const [name, sign] = isInBoth(event) ? ['same', ' '] : failing === null ? ['ok', '✓'] : ['bad', '✕']
  const time = failing === null ? shownTime(other ?? 0) : momentLink(failing)
  const words = sentence(host === '' ? text : `${host} ${text}`)
  return (
    `<tr class="${name}${weight >= 2 ? ' key' : ''}"><td>${time}</td>` +
    `<td><span class="sign">${sign}</span>${words}</td></tr>`
  )
}
