/** Formats virtual time as `3.045 s`, or as `3.0449 s` if it is not a whole number of milliseconds. */
export function shownTime(us: number): string {
  return `${(us / 1_000_000).toFixed(us % 1_000 === 0 ? 3 : 4)} s`
}
