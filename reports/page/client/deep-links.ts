/**
 * Keeps the address of the page (`#t=3044900`) in step with the cursor. Following a link adds to the history of the
 * browser; moving the cursor only changes the address.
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
  // The browser reports no change when the address already is that of the link.
  addEventListener('click', event => {
    const link = event.target instanceof Element ? event.target.closest('a[href^="#t="]') : null
    if (link === null || link.getAttribute('href') !== location.hash) return
    follow()
    reveal(element)
  })
  view.onChange(() => {
    // An address that still waits belongs to a moment that the reader has left.
    clearTimeout(waiting)
    const hash = hashOf({ time: view.cursor, message: view.message })
    // The address of a section of the page, such as `#environment`, stays, even when the cursor moves.
    if (hash !== location.hash && (location.hash === '' || parseHash(location.hash) !== null)) replaceHash(hash)
  })
}

const WAIT_MS = 200
let waiting: ReturnType<typeof setTimeout> | undefined
/** The address that the page has last followed or written. */
let knownHash = ''

/** Browsers refuse more than some hundred changes in half a minute. */
function replaceHash(hash: string): void {
  waiting = setTimeout(() => {
    // Another address comes from a click on a link that the browser has not reported yet.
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
