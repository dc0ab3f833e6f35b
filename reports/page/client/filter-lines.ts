/**
 * Filters the lists in the tabs to the entries up to the selected time, and highlights those since the previous step.
 */
import { firstAtLeast } from '../search-sorted.ts'
import { shownTime } from '../shown-time.ts'
import { element, tabOf, type Tabs } from './tabs.ts'
import type { TimeView } from './time-view.ts'

const linesIn = (panel: HTMLElement): HTMLElement[] => [...panel.querySelectorAll<HTMLElement>('[data-time]')]
const timeOf = ({ dataset }: HTMLElement): number => Number(dataset['time'])

export function filterLines({ panels, bar, onSelect }: Tabs, view: TimeView): void {
  const lists = new Map(panels.map(panel => [panel, linesIn(panel)]))
  const status = element('span', { class: 'dim', role: 'status' })
  const withLater = element('input', { type: 'checkbox', id: 'later' }) as HTMLInputElement
  const label = element('label', {})
  label.append(withLater, 'also what comes later')
  bar.append(status, label)
  const show = (): void => {
    const { cursor, times } = view
    const since = times.storyTimes[firstAtLeast(times.storyTimes, cursor) - 1] ?? -1
    for (const [panel, lines] of lists) {
      const done = lines.filter(line => timeOf(line) <= cursor)
      if (lines.length > 0) tabOf(panel).lastElementChild!.textContent = ` ${done.length}/${lines.length}`
      if (panel.hidden) continue
      bar.hidden = lines.length === 0
      status.textContent = `${done.length} of ${lines.length} until ${shownTime(cursor)}`
      for (const line of lines) {
        const time = timeOf(line)
        line.hidden = time > cursor && !withLater.checked
        line.classList.toggle('later', time > cursor)
        line.classList.toggle('recent', time > since && time <= cursor)
        line.classList.toggle('open', time <= cursor && Number(line.dataset['end']) > cursor)
      }
      scrollTo(done.at(-1), panel)
    }
  }
  let shownAt = view.cursor
  view.onChange(() => {
    if (shownAt !== view.cursor) show()
    shownAt = view.cursor
  })
  onSelect(show)
  withLater.addEventListener('change', show)
}

/** Scrolls only the panel: `scrollIntoView` would move the page, too. */
function scrollTo(line: HTMLElement | undefined, panel: HTMLElement): void {
  if (line === undefined) return
  const [own, room] = [line.getBoundingClientRect(), panel.getBoundingClientRect()]
  if (own.top < room.top || own.bottom > room.bottom)
    panel.scrollTop += Math.min(own.top - room.top, own.bottom - room.bottom + 8)
}

/** Returns the id of a panel that has an entry at exactly this time, such as the statement of a step. */
export const panelWithLineAt = ({ panels }: Tabs, time: number, ids: readonly string[]): string | undefined =>
  panels.find(panel => ids.includes(panel.id) && linesIn(panel).some(line => timeOf(line) === time))?.id
