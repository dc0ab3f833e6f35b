/**
 * The entry point of the HTML report's browser script. The static HTML (`render-page.ts`) is complete without it. The
 * script adds an interactive diagram with a time cursor, a table of operations, and the "what if" comparisons.
 */
import { render, type VNode } from 'preact'
import type { PageContents } from '../page-data.ts'
import { unpackText } from '../unpack.ts'
import { MessageBodies } from './bodies.ts'
import { linkToAddress } from './deep-links.ts'
import { StateAtCursor, Explorer } from './explorer.tsx'
import { ExplorerState } from './explorer-state.ts'
import { filterLines } from './filter-lines.ts'
import { keepFocus } from './keep-focus.ts'
import { processRows } from './history/history-bars.ts'
import { HistoryExplorer, historyTimes } from './history/history-explorer.tsx'
import { KeyList, listenToKeys } from './keys.tsx'
import { Live } from './live.ts'
import { hashOf, parseHash } from './moment-link.ts'
import { Operations } from './history/operations.tsx'
import { DARK, listenToPageButtons } from './page-buttons.ts'
import { playWith } from './play.ts'
import { buildRun } from './run.ts'
import { StepPanel } from './step-panel.tsx'
import { markSteps, revealStep } from './story-steps.ts'
import { makeTabs, type Tabs } from './tabs.ts'
import { TimeView } from './time-view.ts'
import { WhatIfRuns } from './what-if.tsx'
import { keepAmountsWhole } from './whole-amounts.ts'

async function start(): Promise<void> {
  keepAmountsWhole()
  listenToPageButtons()
  const packed = document.getElementById('data')?.textContent ?? ''
  const tabs = makeTabs()
  tabs?.select(packed.trim() === '' ? 'events' : 'step')
  if (packed.trim() !== '') explore(await unpackText<PageContents>(packed), tabs)
  else if (tabs !== null) linkTabs(tabs)
  document.documentElement.dataset['ready'] = String(Math.round(performance.now()))
}

/** Without the data of its run, a page has only its tabs to link to. */
function linkTabs(tabs: Tabs): void {
  const follow = (): void => tabs.select(parseHash(location.hash).tab ?? '')
  follow()
  addEventListener('hashchange', follow)
  tabs.onChoose(tab => history.replaceState(null, '', hashOf({ tab })))
}

function explore(data: PageContents, tabs: Tabs | null): void {
  const { timeline, operations, whatIf } = data
  const element = placeExplorer()
  const keys = document.createElement('div')
  document.body.append(keys)
  const showKeys = (): void => draw(keys, <KeyList close={() => render(null, keys)} />)
  let view: TimeView
  let explorer: () => VNode
  if (timeline === null) {
    view = new TimeView(historyTimes(data))
    const rows = processRows(operations)
    explorer = () => <HistoryExplorer view={view} data={data} rows={rows} showKeys={showKeys} />
  } else {
    const state = new ExplorerState(buildRun(data, timeline))
    view = state
    explorer = () => <Explorer state={state} showKeys={showKeys} />
  }
  view.width = element.clientWidth
  if (tabs !== null) {
    view.tab = 'step'
    tabs.onChoose(tab => view.change({ tab }))
    view.onChange(() => tabs.select(view.tab))
  }
  const ids = tabs?.panels.map(({ id }) => id) ?? []
  linkToAddress(view, { messageCount: timeline?.messages.length ?? 0, tabs: ids, reveal: revealStep })
  draw(element, <Live view={view} draw={explorer} />)
  if (view instanceof ExplorerState && tabs !== null) fillTabs(view, tabs)
  const table = (): VNode => <Operations operations={operations} view={view} />
  draw(document.getElementById('operations-table'), <Live view={view} draw={table} />)
  if (whatIf !== null && whatIf.variants.length > 0) {
    const runs = (): VNode => <WhatIfRuns whatIf={whatIf} view={view} />
    draw(document.getElementById('what-if-runs'), <Live view={view} draw={runs} />)
  }
  keepFocus()
  listenToKeys(view, showKeys)
  playWith(view)
  markSteps(view)
  new ResizeObserver(() => {
    if (view.width !== element.clientWidth) view.change({ width: element.clientWidth })
  }).observe(element)
  const redraw = (): void => view.change({})
  document.getElementById('theme')?.addEventListener('click', redraw)
  DARK.addEventListener('change', redraw)
}

function fillTabs(state: ExplorerState, tabs: Tabs): void {
  const bodies = new MessageBodies(document.getElementById('bodies')?.textContent ?? '')
  draw(document.getElementById('logs-at-cursor'), <Live view={state} draw={() => <StateAtCursor state={state} />} />)
  const step = (): VNode => <StepPanel state={state} bodies={bodies} />
  draw(document.getElementById('step-at-cursor'), <Live view={state} draw={step} />)
  filterLines(tabs, state)
}

/** Replaces what is there for readers without JavaScript. */
function draw(element: Element | null, content: VNode): void {
  if (element === null) return
  element.textContent = ''
  render(content, element)
}

/** Inserts the interactive view at the top. For a history, it collapses the static picture of the same operations. */
function placeExplorer(): HTMLElement {
  const app = document.getElementById('app')!
  const element = document.createElement('div')
  const list = app.querySelector(':scope > .static')
  if (list !== null) {
    const details = document.createElement('details')
    details.className = 'key-events'
    const summary = document.createElement('summary')
    summary.textContent = list.getAttribute('aria-label')
    list.before(details)
    details.append(summary, list)
  }
  app.prepend(element)
  return element
}

void start()
