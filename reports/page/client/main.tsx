/**
 * The script of the report page. The static HTML around it is complete without it (`render-page.ts`). Here the packed
 * run becomes an explorer with one cursor, the operations a table, and runs without a fault stand beside the failing
 * run.
 */
import { render, type VNode } from 'preact'
import type { PageContents } from '../page-data.ts'
import { unpackText } from '../unpack.ts'
import { MessageBodies } from './bodies.ts'
import { linkToAddress } from './deep-links.ts'
import { Explorer } from './explorer.tsx'
import { ExplorerState } from './explorer-state.ts'
import { processRows } from './history/history-bars.ts'
import { HistoryExplorer, historyTimes } from './history/history-explorer.tsx'
import { KeyList, listenToKeys } from './keys.tsx'
import { Live } from './live.ts'
import { Operations } from './history/operations.tsx'
import { DARK, listenToPageButtons } from './page-buttons.ts'
import { playWith } from './play.ts'
import { buildRun } from './run.ts'
import { markSteps } from './story-steps.ts'
import { TimeView } from './time-view.ts'
import { WhatIfRuns } from './what-if.tsx'

async function start(): Promise<void> {
  const root = document.documentElement
  root.classList.add('scripted')
  listenToPageButtons()
  const packed = document.getElementById('data')?.textContent ?? ''
  if (packed.trim() !== '') explore(await unpackText<PageContents>(packed))
  root.dataset['ready'] = String(Math.round(performance.now()))
}

function explore(data: PageContents): void {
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
  const table = (): VNode => <Operations operations={operations} view={view} />
  draw(document.getElementById('operations-table'), <Live view={view} draw={table} />)
  if (whatIf !== null && whatIf.variants.length > 0)
    draw(document.getElementById('what-if-runs'), <WhatIfRuns whatIf={whatIf} />)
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

/** Replaces what is there for readers without JavaScript. */
function draw(element: Element | null, content: VNode): void {
  if (element === null) return
  element.textContent = ''
  render(content, element)
}

/** Puts the explorer above the static list of key events, and folds that list. */
function placeExplorer(): HTMLElement {
  const app = document.getElementById('app')!
  const element = document.createElement('div')
  const list = app.querySelector('.static')
  if (list !== null) {
    const details = document.createElement('details')
    details.className = 'key-events'
    const summary = document.createElement('summary')
    summary.textContent = list.getAttribute('aria-label') ?? 'Key events as a list'
    list.before(details)
    details.append(summary, list)
  }
  app.prepend(element)
  return element
}

void start()
