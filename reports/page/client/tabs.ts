/** Makes tabs of the panels of the static page, as the ARIA pattern describes them: arrow keys move between them. */

export interface Tabs {
  /** Does nothing if the page has no such panel. */
  select(id: string): void
  /** The listener is called when the reader chooses a tab. */
  onChoose(listener: (id: string) => void): void
  /** The toolbar between the tabs and their panels. */
  readonly bar: HTMLElement
  readonly panels: readonly HTMLElement[]
}

export const tabOf = (panel: Element): HTMLElement => document.getElementById(`tab-${panel.id}`)!

/** @returns null if the page has no panels */
export function makeTabs(): Tabs | null {
  const panels = [...document.querySelectorAll<HTMLElement>('.panel')]
  if (panels.length === 0) return null
  const listeners: ((id: string) => void)[] = []
  const select = (id: string): void => {
    const chosen = panels.find(panel => panel.id === id)
    if (chosen === undefined) return
    for (const panel of panels) {
      panel.hidden = panel !== chosen
      tabOf(panel).setAttribute('aria-selected', String(panel === chosen))
      tabOf(panel).tabIndex = panel === chosen ? 0 : -1
    }
  }
  const choose = (id: string): void => {
    select(id)
    for (const listener of listeners) listener(id)
    // The page may be scrolled far down, and a tab of another height then moves the tabs out of the window.
    list.scrollIntoView({ block: 'nearest' })
  }
  const list = element('div', { role: 'tablist', 'aria-label': 'Details of the run' })
  const bar = element('div', { class: 'tab-bar' })
  for (const panel of panels) list.append(makeTab(panel, choose))
  list.addEventListener('keydown', event => {
    const at = panels.findIndex(({ hidden }) => !hidden)
    const next = { ArrowRight: (at + 1) % panels.length, ArrowLeft: at - 1, Home: 0, End: -1 }[event.key]
    if (next === undefined || event.altKey || event.metaKey) return
    event.preventDefault()
    choose(panels.at(next)!.id)
    tabOf(panels.at(next)!).focus()
  })
  panels[0]!.before(list, bar)
  return { select, onChoose: listener => listeners.push(listener), bar, panels }
}

function makeTab(panel: HTMLElement, select: Tabs['select']): HTMLElement {
  const id = `tab-${panel.id}`
  const tab = element('button', { id, role: 'tab', 'aria-controls': panel.id })
  tab.append(panel.querySelector('h2')!.textContent, element('small', {}))
  tab.addEventListener('click', () => select(panel.id))
  panel.setAttribute('role', 'tabpanel')
  panel.setAttribute('aria-labelledby', id)
  panel.tabIndex = 0
  return tab
}

export function element(name: string, attributes: Readonly<Record<string, string>>): HTMLElement {
  const made = document.createElement(name)
  for (const [attribute, value] of Object.entries(attributes)) made.setAttribute(attribute, value)
  return made
}
