/** Marks the selected step of the story. The steps themselves are static HTML. */
import type { TimeView } from './time-view.ts'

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
    if (isBeside()) steps[marked]?.scrollIntoView({ block: 'nearest' })
  })
}

const isBeside = (): boolean => getComputedStyle(document.getElementById('app')!).position === 'sticky'

/** Scrolls as little as shows the diagram with the tab below it, and if there is room the selected step too. */
export function revealStep(): void {
  requestAnimationFrame(() => {
    const app = document.getElementById('app')!
    if (!isBeside()) return app.scrollIntoView({ block: 'start' })
    const { top, bottom } = app.getBoundingClientRect()
    scrollBy(0, Math.min(top - 4, Math.max(0, bottom - innerHeight)))
    document.querySelector('.step.here')?.scrollIntoView({ block: 'nearest' })
  })
}
