/** Joins tables of detectors that may have entries for the same kind of observation. */
import type { AnyDetector, Detectors } from './detector.ts'

/** For each observation, the detectors run in the order of their tables. */
export function joinDetectors(...tables: readonly Detectors[]): Detectors {
  const joined: Record<string, AnyDetector> = {}
  for (const [kind, detector] of tables.flatMap(table => Object.entries(table))) {
    const first = joined[kind]
    const second = detector as AnyDetector
    joined[kind] =
      first === undefined
        ? second
        : (event, node, time) => {
            const a = first(event, node, time)
            const b = second(event, node, time)
            return a === undefined || b === undefined ? (a ?? b) : [a, b].flat()
          }
  }
  return joined
}

/** Runs the detector only for the observations whose precondition holds. */
export function onlyIf<E, R>(
  holds: (event: E, node: string, time: number) => boolean,
  detect: (event: E, node: string, time: number) => R,
): (event: E, node: string, time: number) => R | undefined {
  return (event, node, time) => (holds(event, node, time) ? detect(event, node, time) : undefined)
}
