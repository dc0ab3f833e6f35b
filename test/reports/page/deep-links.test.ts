import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest'
import { TimeView } from '../../../reports/page/client/time-view.ts'

// The module needs the types of a browser, which the tests do not have.
const { linkToAddress } = (await import('../../../reports/page/client/deep-links.ts' as string)) as {
  linkToAddress: (view: TimeView, page: { messageCount: number; tabs: string[]; reveal: () => void }) => void
}

/** A browser changes the address at once and reports that later. Here the test decides what runs in between. */
function openPage(hash = '') {
  const location = { hash }
  const events = new EventTarget()
  const entries = [{ state: null as unknown, hash }]
  const replaceState = (state: unknown, _title: string, to: string): void => {
    entries.splice(-1, 1, { state, hash: to })
    Object.assign(history, { state })
    location.hash = to
  }
  const pushState: typeof replaceState = (...entry) => {
    entries.push(entries.at(-1)!)
    replaceState(...entry)
  }
  const history = { state: null, replaceState, pushState }
  vi.stubGlobal('location', location)
  vi.stubGlobal('history', history)
  vi.stubGlobal('addEventListener', events.addEventListener.bind(events))
  const moments = Float64Array.of(1_000, 2_000, 3_000)
  const view = new TimeView({ end: 4_000, moments, storyTimes: moments, stepTimes: [...moments] })
  view.tab = 'step'
  linkToAddress(view, { messageCount: 0, tabs: ['step', 'logs'], reveal: () => {} })
  const goBack = (): void => {
    entries.pop()
    replaceState(entries.at(-1)!.state, '', entries.at(-1)!.hash)
  }
  const click = (href: string, isInDetails: boolean): void => {
    const link = { getAttribute: () => href, closest: () => (isInDetails ? {} : null) }
    events.dispatchEvent(Object.defineProperty(new Event('click'), 'target', { value: { closest: () => link } }))
  }
  return { view, entries, click, goBack, reportAddress: () => events.dispatchEvent(new Event('hashchange')) }
}

describe('the address of a report', () => {
  beforeEach(() => {
    vi.useFakeTimers()
  })
  afterEach(() => {
    vi.useRealTimers()
    vi.unstubAllGlobals()
  })

  it('follows the step and the tab in one further entry of the history', () => {
    const { view, entries } = openPage()
    view.go(1_500)
    view.select(0)
    view.change({ tab: 'logs' })
    vi.runAllTimers()
    expect(entries.map(({ hash }) => hash)).toEqual(['', '#step=1&tab=logs'])
  })

  it('adds an entry for each link in the details of a step, so that Back retraces them', () => {
    const { entries, click } = openPage()
    click('#step=1', false)
    click('#step=3', false)
    click('#step=2', true)
    click('#step=1', true)
    vi.runAllTimers()
    expect(entries.map(({ hash }) => hash)).toEqual(['', '#step=3&tab=step', '#step=2&tab=step', '#step=1&tab=step'])
  })

  it('has the choice in "What if"', () => {
    const { view, entries } = openPage('#step=1&without=2')
    expect(view.without).toBe(2)
    view.change({ without: 3 })
    expect(entries.at(-1)!.hash).toBe('#step=1&tab=step&without=3')
  })

  it.each([
    ['#step=2&tab=logs', 1, 'logs'],
    ['#t=1000', 0, 'step'],
    ['#logs', 2, 'logs'],
    ['#step=9&tab=none', 2, 'step'],
  ])('opens at %s', (hash, selected, tab) => {
    const { view, entries } = openPage(hash)
    expect(view).toMatchObject({ selected, tab })
    expect(entries).toHaveLength(1)
  })

  it('shows the opening step and tab after Back, even if a change was not written yet', () => {
    const { view, entries, goBack, reportAddress } = openPage()
    view.select(0)
    view.change({ tab: 'logs' })
    goBack()
    vi.runAllTimers()
    reportAddress()
    vi.runAllTimers()
    expect(view).toMatchObject({ selected: 2, tab: 'step' })
    expect(entries.map(({ hash }) => hash)).toEqual([''])
  })
})
