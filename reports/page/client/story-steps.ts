/** Marks the steps of the story at which the cursor is. The steps themselves are static HTML. */
import { parseHash } from './moment-link.ts'
import type { TimeView } from './time-view.ts'

export function markSteps(view: TimeView): void {
  const steps = [...document.querySelectorAll('a.step')].map(
    step => [step, parseHash(step.getAttribute('href') ?? '')?.time] as const,
  )
  const mark = (): void => {
    for (const [step, time] of steps) {
      const isHere = time === view.cursor
      if (isHere === step.hasAttribute('aria-current')) continue
      step.classList.toggle('here', isHere)
      if (!isHere) step.removeAttribute('aria-current')
      else {
        step.setAttribute('aria-current', 'step')
        reveal(step)
      }
    }
  }
  mark()
  view.onChange(mark)
}

/** Scrolls only the column of the story: `scrollIntoView` would move the page, too. */
function reveal(step: Element): void {
  const column = step.closest('aside')
  if (column === null) return
  const [own, room] = [step.getBoundingClientRect(), column.getBoundingClientRect()]
  if (own.top < room.top || own.bottom > room.bottom)
    column.scrollTop += Math.min(own.top - room.top, own.bottom - room.bottom + 8)
}
