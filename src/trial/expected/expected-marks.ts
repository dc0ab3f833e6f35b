/**
 * Counts the entries of `expectedFailures` as marks. Marks are added up by threads, shards and resumed campaigns, and
 * each name holds its whole entry, so `trial merge` needs no config.
 */
import type { ExpectedFailure } from '../../config/expected-failure.ts'
import type { MarkCounts } from '../coverage/coverage.ts'

const PREFIX = 'expected-failure '

/** Each entry has a mark, which is 0 unless the run has met it. */
export const expectedMarks = (all: readonly ExpectedFailure[], met: readonly ExpectedFailure[]): MarkCounts =>
  Object.fromEntries(all.map(entry => [PREFIX + JSON.stringify(entry), Number(met.includes(entry))]))

export const isExpectedMark = (mark: string): boolean => mark.startsWith(PREFIX)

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
