/** Ranges of offsets in one partition. Both ends belong to the range. */

export type OffsetRange = readonly [first: number, last: number]

export const ALL_OFFSETS: OffsetRange = [0, Infinity]

export function overlap(a: OffsetRange, b: OffsetRange): boolean {
  return a[0] <= b[1] && b[0] <= a[1]
}

export function includes(range: OffsetRange | undefined, offset: number): boolean {
  return range !== undefined && overlap(range, [offset, offset])
}
