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
import { filterLines, panelWithLineAt } from './filter-lines.ts'
import { processRows } from './history/history-bars.ts'
import { HistoryExplorer, historyTimes } from './history/history-explorer.tsx'
import { KeyList, listenToKeys } from './keys.tsx'
import { Live } from './live.ts'
import { Operations } from './history/operations.tsx'
import { DARK, listenToPageButtons } from './page-buttons.ts'
import { playWith } from './play.ts'
import { buildRun } from './run.ts'
import { SourcePanel } from './source-panel.tsx'
import { markSteps } from './story-steps.ts'
import { makeTabs, type Tabs } from './tabs.ts'
import { TimeView } from './time-view.ts'
import { WhatIfRuns } from './what-if.tsx'

async function start(): Promise<void> {
  const root = document.documentElement
  root.classList.add('scripted')
  listenToPageButtons()
  const packed = document.getElementById('data')?.textContent ?? ''
  const tabs = makeTabs()
  tabs?.select('events')
  if (packed.trim() !== '') explore(await unpackText<PageContents>(packed), tabs)
  tabs?.select(location.hash.slice(1))
  root.dataset['ready'] = String(Math.round(performance.now()))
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
    explorer = () => <HistoryExplorer view={view} operations={operations} rows={rows} showKeys={showKeys} />
  } else {
    const state = new ExplorerState(buildRun(data, timeline))
    const bodies = new MessageBodies(document.getElementById('bodies')?.textContent ?? '')
    view = state
    explorer = () => <Explorer state={state} bodies={bodies} showKeys={showKeys} />
  }
  view.width = element.clientWidth
  linkToAddress(view, element, timeline?.messages.length ?? 0)
  draw(element, <Live view={view} draw={explorer} />)
  if (view instanceof ExplorerState && tabs !== null) fillTabs(view, tabs)
  const table = (): VNode => <Operations operations={operations} view={view} />
  draw(document.getElementById('operations-table'), <Live view={view} draw={table} />)
  if (whatIf !== null && whatIf.variants.length > 0)
    draw(document.getElementById('what-if-runs'), <WhatIfRuns whatIf={whatIf} />)
  listenToKeys(view, showKeys, tabs)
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
  const { user, involved } = state.run.data
  draw(document.getElementById('logs-at-cursor'), <Live view={state} draw={() => <StateAtCursor state={state} />} />)
  const source = (): VNode => <SourcePanel state={state} code={user?.code ?? {}} />
  draw(document.getElementById('code-at-cursor'), <Live view={state} draw={source} />)
  filterLines(tabs, state)
  // Start on the tab that best shows the decisive step. The last selection that names an existing tab wins.
  tabs.select('logs')
  if (involved?.replicas === false) tabs.select('code')
  tabs.select(panelWithLineAt(tabs, state.cursor, ['database', 'http']) ?? '')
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
