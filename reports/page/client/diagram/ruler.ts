/** Chooses round times for the ticks of a diagram's ruler, with more digits where the scale is finer. */
import type { TimeView } from '../time-view.ts'

export interface Tick {
  readonly x: number
  readonly text: string
}

/** Least distance in pixels between two ticks, and from a tick to either end of the ruler. */
const LEAST_GAP = 84
const EDGE = 28

export function rulerTicks(view: TimeView, width: number): Tick[] {
  const isOrder = view.times.isOrder === true
  const ticks: Tick[] = []
  let last = -LEAST_GAP
  for (let x = EDGE; x <= width - EDGE; x += 10) {
    if (x - last < LEAST_GAP) continue
    // The time span (or number of events) in the 80 pixels around x decides how coarsely a tick may be rounded.
    const span = view.timeAt(Math.min(width, x + 40), width) - view.timeAt(Math.max(0, x - 40), width)
    const zeros = Math.min(6, Math.floor(Math.log10(Math.max(span / 2, isOrder ? 1 : 10))))
    const time = Math.round(view.timeAt(x, width) / 10 ** zeros) * 10 ** zeros
    const place = view.x(time, width)
    if (place < EDGE || place > width - EDGE || place - last < LEAST_GAP) continue
    last = place
    ticks.push({ x: place, text: isOrder ? view.shown(time) : `${(time / 1e6).toFixed(6 - zeros)} s` })
  }
  return ticks
}
