/** Values that change in the course of a run. */

/** Rows of time and value, in order of time. A value holds from its time on, until the time of the next row. */
export type Track<T> = readonly (readonly [time: number, value: T])[]

/** A track that is still being built. */
export type GrowingTrack<T> = (readonly [time: number, value: T])[]

/** The value that holds at a time; undefined before the first row. */
export function valueAt<T>(track: Track<T>, time: number): T | undefined {
  let low = 0
  let high = track.length
  while (low < high) {
    const middle = (low + high) >> 1
    if (track[middle]![0] <= time) low = middle + 1
    else high = middle
  }
  return track[low - 1]?.[1]
}

/** Adds a value. Leaves it out when it is the same as before; of several values at one time, only the last is kept. */
export function addValue<T>(track: GrowingTrack<T>, time: number, value: T): void {
  if (track.at(-1)?.[0] === time) track.pop()
  const last = track.at(-1)
  if (last === undefined || !isSame(last[1], value)) track.push([time, value])
}

/** Compares plain values: scalars, lists and objects of them. */
function isSame(a: unknown, b: unknown): boolean {
  if (a === b) return true
  if (typeof a !== 'object' || typeof b !== 'object' || a === null || b === null) return false
  const keys = Object.keys(a)
  if (keys.length !== Object.keys(b).length) return false
  return keys.every(key => isSame((a as Record<string, unknown>)[key], (b as Record<string, unknown>)[key]))
}
