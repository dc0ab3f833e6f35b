/**
 * The page of a failure as one offline file. Without JavaScript it is complete text: verdict, what happened, faults,
 * reproduction, and the panels. The script of the page (`client`) finds its places by these names:
 *
 * - `#data` and `#bodies` hold the packed run (`packed.ts`); both are absent when no trace was kept.
 * - The script puts the explorer at the top of `#app`, and makes a tab of each `.panel`.
 * - It replaces what `#step-at-cursor`, `#logs-at-cursor`, `#operations-table` and `#what-if-runs` hold.
 * - `[data-time]` is a line of a panel that is shown from that moment on, and is pending until `data-end`.
 * - `.step` is a link to a step, such as `#step=3`. `.at` is a link to a moment, `#t=` and its microseconds.
 * - `[data-copy]` is a button that copies the text of the element with that id. `#theme` changes light and dark.
 * - `.js` and `.js-only` are shown when the root element has the class `scripted`.
 */
import { LATENCY_STYLE, latencyPlotHtml } from '../history/latency-plot.ts'
import { PICTURE_STYLE } from '../history/picture-style.ts'
import { labelled } from '../host-labels.ts'
import type { ReportModel } from '../report-model.ts'
import type { ClientScript } from './client-script.ts'
import { FAILURE_STYLE } from './failure-style.ts'
import { headerHtml } from './sections/header-html.ts'
import type { PageLists } from './page-data.ts'
import { framePage } from './page-frame.ts'
import { pageLabels } from './page-labels.ts'
import { PAGE_STYLE } from './page-style.ts'
import { panelsHtml } from './sections/panels-html.ts'
import { reproduceHtml } from './sections/reproduce-html.ts'
import { certaintyHtml, storyHtml } from './sections/story-html.ts'
import { verdictHtml } from './sections/verdict-html.ts'
import { SIDE_BY_SIDE_STYLE } from './sections/side-by-side-html.ts'

/** Packed by `pack-page.ts`. */
export interface PackedRun {
  readonly data: string
  readonly bodies: string
  /** What `data` holds for the lists of the static page. */
  readonly lists: PageLists
}

export interface PageParts extends ClientScript {
  readonly model: ReportModel
  /** This is null if no trace was kept. The report is then text only. */
  readonly run: PackedRun | null
  /** The address of the page of the campaign that made the run. */
  readonly campaign?: string | undefined
}

export function renderPage({ model: withIds, run, campaign, script, style }: PageParts): string {
  const model = labelled(withIds, pageLabels(withIds.hostLabels))
  const { whatBroke, whatHappened, whyImpossible, whichFaults } = model.verdict
  const optionalStyle = (model.picture ? PICTURE_STYLE : '') + (model.sideBySide ? SIDE_BY_SIDE_STYLE : '')
  const latencies = model.realKafka && run?.lists.latencies?.()
  const plot = latencies === undefined ? '' : latencyPlotHtml(latencies, true)
  return framePage({
    title: whatBroke,
    description: [...whatHappened.map(({ text }) => text), whyImpossible, whichFaults].join(' ').trim(),
    style: `${PAGE_STYLE}${FAILURE_STYLE}${optionalStyle}${plot && LATENCY_STYLE}${style}`,
    body: `${headerHtml(model, campaign)}\n${mainHtml(model, run, plot)}`,
    script,
  })
}

function mainHtml(model: ReportModel, run: PackedRun | null, plot: string): string {
  return `<main>
${verdictHtml(model)}
<div class="screen">
<aside aria-label="The story">
${storyHtml(model)}
${reproduceHtml(model)}
${certaintyHtml(model)}
</aside>
<section id="app" aria-label="The run, moment by moment">
${panelsHtml(model, run?.lists ?? null)}
</section>
</div>${plot}
</main>
${run === null ? '' : packedHtml(run)}`
}

/** Where the script of the page finds its data. */
export function packedHtml({ data, bodies }: PackedRun): string {
  return `<script type="text/plain" id="data">${data}</script>\n<script type="text/plain" id="bodies">${bodies}</script>`
}
