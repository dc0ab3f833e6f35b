/** Places the numbered marks of the story's steps, and moves overlapping marks apart. */
import type { DrawnStep } from '../drawn-steps.ts'

export const STEP_RADIUS = 9

export interface StepMark {
  readonly step: DrawnStep
  readonly x: number
  readonly y: number
}

const DISTANCE = STEP_RADIUS * 2 + 1

/** @param wanted each mark at its time and lane. Those outside the diagram are left out. */
export function placeSteps(wanted: readonly StepMark[], width: number): StepMark[] {
  const inView = wanted.filter(({ x }) => x >= 0 && x <= width).sort((a, b) => a.x - b.x)
  return [...new Set(inView.map(({ y }) => y))].flatMap(y => {
    const lane = inView.filter(mark => mark.y === y)
    let left = -STEP_RADIUS
    const pushed = lane.map(mark => ({ ...mark, x: (left = Math.max(mark.x, left + DISTANCE)) }))
    // Marks that were pushed over the right edge push the others back.
    let right = width + STEP_RADIUS
    return pushed
      .reverse()
      .map(mark => ({ ...mark, x: (right = Math.min(mark.x, right - DISTANCE)) }))
      .filter(({ x }) => x >= STEP_RADIUS)
  })
}
