/**
 * Shrinks the list of an entity's steps (its records and requests) when a failing plan is shrunk. Each remaining step
 * keeps its id, its time and its generated values.
 */
import { stringify } from 'fast-check'
import type { Shrinkable } from '../../../base/shrinkable.ts'

export interface NumberedStep<T> {
  readonly step: T
  /** The position of the step in the list before any shrinking. */
  readonly position: number
}

/**
 * Only the user's arbitrary removes steps from within a list, because only it knows which lists are legal. A list may
 * also end early, as it does whenever a fault prevents a step.
 */
export function numberSteps<T>(
  lists: Shrinkable<readonly T[]>,
  positions: readonly number[] = lists.value.map((_, index) => index),
  length = positions.length,
): Shrinkable<readonly NumberedStep<T>[]> {
  return {
    value: lists.value.slice(0, length).map((step, index) => ({ step, position: positions[index]! })),
    *shrink() {
      for (let shorter = 1; shorter < length; shorter++) yield numberSteps(lists, positions, shorter)
      const last = positions[length - 1]!
      for (const smaller of lists.shrink())
        for (const kept of remainingPositions(lists.value, smaller.value, positions)) {
          const count = kept.filter(position => position <= last).length
          if (count > 0) yield numberSteps(smaller, kept, count)
        }
    },
  }
}

/**
 * Returns the possible positions of the steps that remain. fast-check does not say which steps it has removed, but it
 * removes adjacent ones. Among equal steps there are several possibilities, which differ in their generated values.
 */
function remainingPositions<T>(before: readonly T[], after: readonly T[], positions: readonly number[]) {
  const removed = before.length - after.length
  if (removed <= 0) return removed === 0 ? [positions] : []
  const old = before.map(step => stringify(step))
  const wanted = after.map(step => stringify(step))
  const starts = Array.from({ length: after.length + 1 }, (_, start) => start)
  const matching = starts.filter(start => old.toSpliced(start, removed).every((text, index) => text === wanted[index]))
  return (matching.length > 0 ? matching : [after.length, 0]).map(start => positions.toSpliced(start, removed))
}
