/**
 * Keeps the URL fragment (`#t=3044900`) in sync with the time cursor. Following a link adds an entry to the browser's
 * history, whereas moving the cursor only replaces the URL.
 */
import { hashOf, parseHash } from './moment-link.ts'
import type { TimeView } from './time-view.ts'

export function linkToAddress(view: TimeView, element: HTMLElement, messageCount: number): void {
  const follow = (): void => {
    knownHash = location.hash
    const place = parseHash(location.hash)
    if (place === null) return
    view.message = place.message < messageCount ? place.message : -1
    view.isPlaying = false
    view.go(place.time)
  }
  follow()
  addEventListener('hashchange', () => {
    follow()
    if (parseHash(location.hash) !== null) reveal(element)
  })
  // The browser fires no `hashchange` event for a link to the current fragment.
  addEventListener('click', event => {
    const link = event.target instanceof Element ? event.target.closest('a[href^="#t="]') : null
    if (link === null || link.getAttribute('href') !== location.hash) return
    follow()
    reveal(element)
  })
  view.onChange(() => {
    // Cancel the pending URL update, which is for a position that the reader has left.
    clearTimeout(waiting)
    const hash = hashOf({ time: view.cursor, message: view.message })
    // Keep a fragment that names a section, such as `#environment`, even when the cursor moves.
    if (hash !== location.hash && (location.hash === '' || parseHash(location.hash) !== null)) replaceHash(hash)
  })
}

const WAIT_MS = 200
let waiting: ReturnType<typeof setTimeout> | undefined
/** The fragment that the page last followed or wrote. */
let knownHash = ''

/** Delays the update, because browsers limit the rate of `replaceState` calls. */
function replaceHash(hash: string): void {
  waiting = setTimeout(() => {
    // A different fragment means that the reader clicked a link whose `hashchange` event has not fired yet.
    if (location.hash !== knownHash) return
    history.replaceState(null, '', hash)
    knownHash = hash
  }, WAIT_MS)
}

/** Scrolls to the explorer when it is out of sight. */
function reveal(element: HTMLElement): void {
  const { top, bottom } = element.getBoundingClientRect()
  if (bottom < 200 || top > innerHeight - 200) element.scrollIntoView({ block: 'start' })
}
