import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { TimeView } from '../../../reports/page/client/time-view.ts'

// The module needs the types of a browser, which the tests do not have.
const { linkToAddress } = (await import('../../../reports/page/client/deep-links.ts' as string)) as {
  linkToAddress: (view: TimeView, element: object, messageCount: number) => void
}

/** A browser changes the address at the click and reports that later. Here the test decides what runs in between. */
function openPage() {
  const [location, events] = [{ hash: '' }, new EventTarget()]
  vi.stubGlobal('location', location)
  vi.stubGlobal('history', { replaceState: (_state: null, _title: string, hash: string) => (location.hash = hash) })
  vi.stubGlobal('addEventListener', events.addEventListener.bind(events))
  vi.stubGlobal('innerHeight', 900)
  const moments = Float64Array.of(1_000, 2_000, 3_000)
  const view = new TimeView({ end: 4_000, moments, storyTimes: moments })
  linkToAddress(view, { getBoundingClientRect: () => ({ top: 0, bottom: 900 }) }, 0)
  return { view, location, reportAddress: () => events.dispatchEvent(new Event('hashchange')) }
}

describe('the address of a report', () => {
  beforeEach(() => {
    vi.useFakeTimers()
  })
  afterEach(() => {
    vi.useRealTimers()
    vi.unstubAllGlobals()
  })

  it('follows the cursor', () => {
    const { view, location } = openPage()
    for (const time of [1_000, 2_000]) {
      view.go(time)
      vi.runAllTimers()
      expect(location.hash).toBe(`#t=${time}`)
    }
  })

  it.each([
    ['a step', '#t=2000', 2_000],
    ['a section', '#environment', 1_000],
  ])('keeps a link to %s that is followed just after the cursor moved', (_, link, cursor) => {
    const { view, location, reportAddress } = openPage()
    view.go(1_000)
    location.hash = link
    vi.runAllTimers()
    reportAddress()
    vi.runAllTimers()
    expect({ address: location.hash, cursor: view.cursor }).toEqual({ address: link, cursor })
  })

  it('keeps a link if the cursor moves before the browser reports it, and then follows the cursor again', () => {
    const { view, location, reportAddress } = openPage()
    location.hash = '#t=2000'
    view.go(1_000)
    vi.runAllTimers()
    reportAddress()
    expect(view.cursor).toBe(2_000)
    view.go(3_000)
    vi.runAllTimers()
    expect(location.hash).toBe('#t=3000')
  })
})
