/** Finds the mark or line of the diagram that the pointer is at. */
import type { EventMark, MessageLine, DiagramLayout } from './scene.ts'
import type { StepMark } from './step-marks.ts'

const MARK_REACH = 11
const LINE_REACH = 6

/** @returns null if nothing is near enough */
export function nearest(
  { steps, marks, lines }: DiagramLayout,
  x: number,
  y: number,
): StepMark | EventMark | MessageLine | null {
  const distance = (one: StepMark | EventMark): number => Math.hypot(one.x - x, one.y - y)
  const mark = closest(steps, distance, MARK_REACH) ?? closest(marks, distance, MARK_REACH)
  return mark ?? closest(lines, line => distanceTo(line, x, y), LINE_REACH)
}

function closest<T>(items: readonly T[], distanceOf: (item: T) => number, reach: number): T | null {
  let best: T | null = null
  for (const item of items) {
    const distance = distanceOf(item)
    if (distance >= reach) continue
    reach = distance
    best = item
  }
  return best
}

function distanceTo({ x0, y0, x1, y1 }: MessageLine, x: number, y: number): number {
  const width = x1 - x0
  const height = y1 - y0
  const along = ((x - x0) * width + (y - y0) * height) / (width * width + height * height || 1)
  const part = Math.min(Math.max(along, 0), 1)
  return Math.hypot(x - x0 - part * width, y - y0 - part * height)
}
