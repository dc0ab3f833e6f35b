/**
 * Counts the entries of `expectedFailures` as marks, both those of a definition and those that it lacks. Marks are added
 * up by threads, shards and resumed campaigns, and each name holds its whole entry, so `trial merge` needs no config.
 */
import type { ExpectedFailure, FailureEvidence } from '../../config/expected-failure.ts'
import type { MarkCounts } from '../coverage/coverage.ts'

const PREFIX = 'expected-failure '
const NEEDED = 'needed-entry '
const OBSTACLE = 'no-entry '

/** Each entry has a mark, which is 0 unless the run has met it. */
export const expectedMarks = (all: readonly ExpectedFailure[], met: readonly ExpectedFailure[]): MarkCounts =>
  Object.fromEntries(all.map(entry => [PREFIX + JSON.stringify(entry), Number(met.includes(entry))]))

export const isExpectedMark = (mark: string): boolean => mark.startsWith(PREFIX)

/** @param obstacles why a failing trial would not pass even with these entries */
export const neededMarks = (needed: readonly FailureEvidence[], obstacles: readonly string[]): MarkCounts =>
  Object.fromEntries(
    [...needed.map(one => NEEDED + JSON.stringify(one)), ...obstacles.map(why => OBSTACLE + why)].map(mark => [
      mark,
      1,
    ]),
  )

export const isEntryMark = (mark: string): boolean => [PREFIX, NEEDED, OBSTACLE].some(one => mark.startsWith(one))

/** Sorted, since threads add their marks in any order. */
const namesAfter = (prefix: string, marks: MarkCounts): readonly string[] =>
  Object.keys(marks)
    .flatMap(mark => (mark.startsWith(prefix) ? mark.slice(prefix.length) : []))
    .sort()

export const neededIn = (marks: MarkCounts): readonly FailureEvidence[] =>
  namesAfter(NEEDED, marks).map(text => JSON.parse(text) as FailureEvidence)

export const obstaclesIn = (marks: MarkCounts): readonly string[] => namesAfter(OBSTACLE, marks)

export const entriesIn = (marks: MarkCounts): readonly (ExpectedFailure & { readonly times: number })[] =>
  Object.keys(marks)
    .filter(isExpectedMark)
    .map(mark => ({ ...(JSON.parse(mark.slice(PREFIX.length)) as ExpectedFailure), times: marks[mark]! }))

export function hasFailedAsExpected(marks: MarkCounts): boolean {
  for (const mark in marks) if (isExpectedMark(mark) && marks[mark]! > 0) return true
  return false
}

/** Call this only between runs. During a run, the clock is virtual. */
export const today = (): string => new Date().toISOString().slice(0, 10)
