/** Filters the lists in the tabs to the latest entries up to the cursor, and highlights those since the previous step. */
import { render } from 'preact'
import { firstAtLeast } from '../search-sorted.ts'
import { shownTime } from '../shown-time.ts'
import { element, tabOf, type Tabs } from './tabs.ts'
import type { TimeView } from './time-view.ts'

/** No window has room for more entries below the diagram. */
const MAX_SHOWN = 30
const MIN_SHOWN = 3

const linesIn = (panel: HTMLElement): HTMLElement[] => [...panel.querySelectorAll<HTMLElement>('[data-time]')]
const timeOf = ({ dataset }: HTMLElement): number => Number(dataset['time'])

export function filterLines({ panels, bar }: Tabs, view: TimeView): void {
  const lists = new Map(panels.map(panel => [panel, linesIn(panel)]))
  const status = element('span', { class: 'dim', role: 'status' })
  const withAll = element('input', { type: 'checkbox', id: 'later' }) as HTMLInputElement
  const label = element('label', {})
  label.append(withAll, 'show all')
  bar.append(status, label)
  const show = (): void => {
    const { cursor, times } = view
    const since = times.storyTimes[firstAtLeast(times.storyTimes, cursor) - 1] ?? -1
    for (const [panel, lines] of lists) {
      const done = lines.filter(line => timeOf(line) <= cursor)
      if (lines.length > 0) tabOf(panel).lastElementChild!.textContent = ` ${done.length}/${lines.length}`
      if (panel.id !== view.tab) continue
      bar.hidden = lines.length === 0
      const shown = withAll.checked ? [...lines] : done.slice(-MAX_SHOWN)
      for (const line of lines) {
        const time = timeOf(line)
        line.hidden = !shown.includes(line)
        line.classList.toggle('later', time > cursor)
        line.classList.toggle('recent', time > since && time <= cursor)
        line.classList.toggle('open', time <= cursor && Number(line.dataset['end']) > cursor)
      }
      // The entry at the cursor is the last one, and must fit into the window together with the diagram.
      const app = panel.closest<HTMLElement>('#app')!
      while (!withAll.checked && shown.length > MIN_SHOWN && app.offsetHeight > innerHeight)
        shown.shift()!.hidden = true
      const part = shown.length < done.length ? `the last ${shown.length} of ` : ''
      render(`${part}${done.length} until ${shownTime(cursor)}`, status)
    }
  }
  let shownFor = ''
  const update = (): void => {
    if (shownFor !== `${view.cursor} ${view.tab}`) show()
    shownFor = `${view.cursor} ${view.tab}`
  }
  update()
  view.onChange(update)
  withAll.addEventListener('change', show)
}
