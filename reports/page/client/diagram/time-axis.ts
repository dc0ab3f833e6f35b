/**
 * Places times on the axis of the diagram: true to scale, or with quiet stretches shortened, so that events that are
 * microseconds apart can be told apart beside events that are seconds apart.
 */
import { firstAtLeast } from '../../search-sorted.ts'

export interface TimeAxis {
  /** The end of the run on this axis, which begins at 0. */
  readonly length: number
  position(time: number): number
  time(position: number): number
}

/** A gap of this length adds 1 to LEAST_DISTANCE. For long gaps, each doubling of the time adds 1 more. */
const SHORT_US = 1_500
const LEAST_DISTANCE = 0.25

export const trueAxis = (end: number): TimeAxis => axisThrough([0, end], [0, end])

/** The least distance between two steps of the story. */
const STEP_DISTANCE = 5

/**
 * Builds an axis on which the gaps between the event `times` are scaled logarithmically. `steps` are the sorted times
 * of the story's steps. They are spaced about evenly, whether a millisecond or a minute lies between them.
 */
export function shortenedAxis(times: ArrayLike<number>, end: number, steps: ArrayLike<number> = []): TimeAxis {
  const stops = Float64Array.from(new Set([0, ...Array.from(times), ...Array.from(steps), end])).sort()
  const gaps = stops.map((time, stop) =>
    stop === 0 ? 0 : LEAST_DISTANCE + Math.log2(1 + (time - stops[stop - 1]!) / SHORT_US),
  )
  for (let step = 1; step < steps.length; step++) {
    const part = gaps.subarray(firstAtLeast(stops, steps[step - 1]!) + 1, firstAtLeast(stops, steps[step]!) + 1)
    const width = part.reduce((sum, gap) => sum + gap, 0)
    part.set(part.map(gap => (gap * (STEP_DISTANCE + Math.log2(1 + width))) / width))
  }
  let position = 0
  return axisThrough(
    stops,
    gaps.map(gap => (position += gap)),
  )
}

function axisThrough(stops: ArrayLike<number>, positions: ArrayLike<number>): TimeAxis {
  return {
    length: positions[positions.length - 1]!,
    position: time => between(stops, positions, time),
    time: position => between(positions, stops, position),
  }
}

/** Maps a value from the scale `from` to the scale `to` by linear interpolation. */
function between(from: ArrayLike<number>, to: ArrayLike<number>, value: number): number {
  if (from.length < 2) return to[0]!
  const index = Math.min(Math.max(firstAtLeast(from, value), 1), from.length - 1)
  const low = from[index - 1]!
  const high = from[index]!
  const part = high === low ? 0 : (value - low) / (high - low)
  return to[index - 1]! + (to[index]! - to[index - 1]!) * Math.min(Math.max(part, 0), 1)
}
