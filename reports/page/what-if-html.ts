/**
 * What the failure needs, and what it does not: the elements of the shrunk plan, its size before and after, and runs
 * without one element beside the failing run.
 */
import { escapeHtml } from '../html/escape.ts'
import type { ReportModel } from '../report-model.ts'
import { foldEvents } from './fold-events.ts'
import type { AlignedEvent, Variant, WhatIf } from './page-data.ts'
import { momentLink } from './page-text.ts'
import { shownTime } from './shown-time.ts'
import { endingOf, isInBoth, matchVariants } from './variants.ts'

type Remaining = ReportModel['story']['remaining'][number]

export function whatIfHtml(model: ReportModel): string {
  const { story, whatIf } = model
  return `<div class="cols">
<div><h3>What it takes</h3>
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
      `<tr><td><span class="pill ${name}">${escapeHtml(words)}</span></td><td>${escapeHtml(text)}</td></tr>`,
  )
  const shape = remaining.filter(isShape).map(({ text }) => text)
  const tried = executions === 0 ? '' : `After ${executions} runs that left something out. `
  const end = cutShort ? 'The budget ended before the smallest plan was found.' : ''
  const whole = remaining.length === 0 ? 'The plan was not shrunk. These faults fired near the failure.' : ''
  return `<p class="dim">${tried}${end}${whole}</p>
<table class="plain"><tbody>
${lines.join('\n')}
${shape.length === 0 ? '' : `<tr><td class="dim">cluster</td><td class="dim">${escapeHtml(shape.join(', '))}</td></tr>`}
</tbody></table>
${untriedHtml(
  rows.map(({ pill }) => pill),
  whatIf,
  reproduce.command,
)}`
}

function pillOf({ text, without }: Remaining, variant: Variant | undefined, whatIf: WhatIf | undefined): Pill {
  if (variant !== undefined) return endingOf(variant)
  if (without === 'passes') return NEEDED
  if (without === 'still fails') return ['bad', 'fails without it, too']
  return whatIf === undefined || whatIf.untried.includes(text) ? NOT_TRIED : ['none', 'always kept']
}

/** Explains the word "needed" of the table, and gives the command that tries the runs that were not tried. */
function untriedHtml(pills: readonly Pill[], whatIf: WhatIf | undefined, command: string): string {
  const needed = pills.includes(NEEDED)
    ? '<b>Needed:</b> shrinking found that this failure does not occur without it. '
    : ''
  const untried = whatIf?.untried.length ?? 0
  if (untried === 0) return needed === '' ? '' : `<p class="dim">${needed}</p>`
  const runs =
    untried === 1 ? 'One run without a part of the plan was' : `${untried} runs without a part of the plan were`
  return `<p class="dim">${needed}${runs} not tried. To try all:</p>
<pre>${escapeHtml(`${command} --what-if ${whatIf!.variants.length + untried}`)}</pre>`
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
  const head = '<thead><tr><td></td><th scope="col">first run</th><th scope="col">left</th></tr></thead>'
  return `<h3>${isShrunk ? 'What it does not take' : 'Size of the run'}</h3>
<table class="plain sizes">${isShrunk ? head : ''}<tbody>
${rows.join('\n')}
</tbody></table>`
}

/** Faults that the failure does not need. */
function removedHtml({ removed = [] }: ReportModel['story']): string {
  if (removed.length === 0) return ''
  const faults = removed.length === 1 ? '1 fault was' : `${removed.length} faults were`
  return `
<details><summary>${faults} removed, and it still failed</summary>
<ul>
${removed.map(text => `<li>${escapeHtml(text)}</li>`).join('\n')}
</ul></details>`
}

/** The passing run that differs least, beside the failing run. */
function nearestHtml({ variants, nearest: index }: WhatIf): string {
  if (index === null) return ''
  const nearest = variants[index]!
  return `<details class="variant" open><summary>The nearest run that passes, without: ${escapeHtml(nearest.without)}</summary>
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
  const words = escapeHtml(host === '' ? text : `${host} ${text}`)
  return (
    `<tr class="${name}${weight >= 2 ? ' key' : ''}"><td>${time}</td>` +
    `<td><span class="sign">${sign}</span>${words}</td></tr>`
  )
}
