/**
 * Keeps the URL fragment in sync with the selected step and tab. The first change adds an entry to the browser's
 * history, and later ones replace it. Each link in the details of a step adds another, so Back retraces those links,
 * and then leads to the report as it opened.
 */
import { hashOf, parseHash, type ShownState } from './moment-link.ts'
import type { TimeView } from './time-view.ts'

/** The state of the history entry that the page has added. */
const MOVED = 'moved'
/** Browsers limit the rate of `replaceState` calls. */
const WAIT_MS = 200
/** These tabs are the same for every step, so a link to a step or a moment leaves them. */
const STATIC_TABS = ['picture', 'reference', 'environment', 'server-logs']

interface Page {
  readonly messageCount: number
  readonly tabs: readonly string[]
  /** Scrolls to the selected step. */
  readonly reveal: () => void
}

export function linkToAddress(view: TimeView, { messageCount, tabs, reveal }: Page): void {
  const opening = shownBy(view)
  const namesSomething = ({ step, t, tab = '' }: ShownState): boolean => (step ?? t) !== undefined || tabs.includes(tab)
  const show = ({ step = 0, t, m = -1, tab = '', without }: ShownState): void => {
    view.isPlaying = false
    view.without = without
    if (tabs.includes(tab)) view.tab = tab
    if (view.stepTimes[step - 1] !== undefined) view.select(step - 1)
    else if (t !== undefined) view.go(t, m < messageCount ? m : -1)
    else view.change({})
  }
  const address = new Address(hashOf(opening))
  const follow = (): void => {
    const named = parseHash(location.hash)
    const isNamed = namesSomething(named)
    // Any other fragment names a section, to which the browser scrolls.
    if (!isNamed && location.hash !== '') return address.adopt(() => hashOf(shownBy(view)))
    address.adopt(() => {
      show(isNamed ? { ...named, tab: named.tab ?? opening.tab } : opening)
      return hashOf(shownBy(view))
    })
    if (isNamed) reveal()
  }
  follow()
  addEventListener('hashchange', follow)
  addEventListener('click', event => {
    const link = (event.target as Element).closest?.('a[href^="#"]')
    const named = parseHash(link?.getAttribute('href') ?? '')
    if (!namesSomething(named) || event.ctrlKey || event.metaKey || event.shiftKey || event.defaultPrevented) return
    event.preventDefault()
    const leavesTab = STATIC_TABS.includes(view.tab) || (view.tab === 'what-if' && named.step !== undefined)
    if (link!.closest('#app') !== null) address.keepEntry()
    show({ ...named, tab: named.tab ?? (leavesTab ? 'step' : undefined), without: view.without })
    reveal()
  })
  view.onChange(() => address.write(hashOf(shownBy(view))))
}

function shownBy({ selected, cursor, message, tab, without }: TimeView): ShownState {
  const position = selected >= 0 ? { step: selected + 1 } : { t: cursor, m: message < 0 ? undefined : message }
  return { ...position, tab: tab || undefined, without }
}

class Address {
  /** The fragment for what the page shows, and the one that the browser had when the page last looked. */
  #wanted: string
  #known = location.hash
  #isAdopting = false
  #isEntryKept = false
  #pause: ReturnType<typeof setTimeout> | undefined

  constructor(shown: string) {
    this.#wanted = shown
  }

  /** Takes over the browser's fragment. `show` changes the page, and returns the fragment for the result. */
  adopt(show: () => string): void {
    clearTimeout(this.#pause)
    this.#pause = undefined
    this.#isAdopting = true
    this.#wanted = show()
    this.#isAdopting = false
    this.#known = location.hash
  }

  /** Completes the current entry of the history, so that the next change adds a new one. */
  keepEntry(): void {
    if (this.#pause !== undefined && this.#wanted !== this.#known) this.#flush()
    clearTimeout(this.#pause)
    this.#pause = undefined
    this.#isEntryKept = true
  }

  write(hash: string): void {
    if (this.#isAdopting || hash === this.#wanted) return
    this.#wanted = hash
    if (this.#pause === undefined) this.#flush()
  }

  #flush(): void {
    // Another fragment means that the reader has gone back, and its `hashchange` event has not fired yet.
    if (location.hash !== this.#known) return
    const hash = (this.#known = this.#wanted)
    if (history.state === MOVED && !this.#isEntryKept) history.replaceState(MOVED, '', hash)
    else history.pushState(MOVED, '', hash)
    this.#isEntryKept = false
    clearTimeout(this.#pause)
    this.#pause = setTimeout(() => {
      this.#pause = undefined
      if (this.#wanted !== hash) this.#flush()
    }, WAIT_MS)
  }
}
