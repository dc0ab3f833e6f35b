/** Marks the selected step of the story. The steps themselves are static HTML. */
import { focusDetails, isInView } from './keep-focus.ts'
import type { TimeView } from './time-view.ts'

/** The pixels above the diagram when it sticks to the top of the window. */
const MARGIN = 4

export function markSteps(view: TimeView): void {
  const steps = [...document.querySelectorAll('a.step[href^="#step="]')]
  const mark = (): void =>
    steps.forEach((step, index) => {
      step.classList.toggle('here', index === view.selected)
      step.ariaCurrent = index === view.selected ? 'step' : null
    })
  mark()
  let marked = view.selected
  view.onChange(() => {
    if (marked === view.selected) return
    marked = view.selected
    mark()
    // On a narrow screen the story is above the diagram, and scrolling to it would hide the diagram.
    if (isBeside() && !isPointedAt()) steps[marked]?.scrollIntoView({ block: 'nearest' })
  })
  for (const step of steps) step.addEventListener('pointerdown', keepPageHeight)
}

const isBeside = (): boolean => getComputedStyle(document.getElementById('app')!).position === 'sticky'

const isPointedAt = (): boolean => document.querySelector('.step.here:hover') !== null

/** The details of the next step may be shorter, and the browser would then scroll the page. */
function keepPageHeight(): void {
  const screen = document.querySelector<HTMLElement>('.screen')!
  screen.style.minHeight = `${innerHeight - screen.getBoundingClientRect().top}px`
}

/** Near the end of a long story, the end of the page would push the diagram out of the window. */
function makeRoomForDetails(): void {
  const screen = document.querySelector<HTMLElement>('.screen')!
  const { top, height } = screen.getBoundingClientRect()
  const needed = document.getElementById('app')!.offsetHeight + MARGIN - top
  if (needed > height) screen.style.minHeight = `${needed}px`
}

/** Scrolls as little as shows the diagram with the tab below it, and if there is room the selected step too. */
export function revealStep(): void {
  // The reader may want to click the next step, so the list holds still under the pointer.
  if (isBeside() && isPointedAt()) return void requestAnimationFrame(makeRoomForDetails)
  requestAnimationFrame(() => {
    const app = document.getElementById('app')!
    if (isBeside()) {
      const { top, bottom } = app.getBoundingClientRect()
      scrollBy(0, Math.min(top - MARGIN, Math.max(0, bottom - innerHeight)))
      document.querySelector('.step.here')?.scrollIntoView({ block: 'nearest' })
    } else app.scrollIntoView({ block: 'start' })
    const { activeElement, body } = document
    if (activeElement !== body && !isInView(activeElement!)) focusDetails()
  })
}
