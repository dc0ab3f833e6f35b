/** Extracts from a service's output the error that stopped it, with all its causes, for `trial doctor` to print. */
import { stripVTControlCharacters } from 'node:util'
import { isLoggedError, messageOf } from '../../base/text/log-message.ts'
import { shortened } from '../../base/text/shortened.ts'
import { masked } from '../../base/secrets/secrets.ts'
import type { WatchedProcess } from '../../service/hosting/watch.ts'

const FIRST_LINES = 8
const LAST_LINES = 22
/** How many lines are shown of a process that is still running and has logged no error. */
const QUIET_LINES = 5
const LONGEST_LINE = 600
/** Matches a stack frame of Node or the JVM. */
const CALL = /^\s+(?:at |\.{3} \d+ )/
/** Matches a field without a value in an error that Node prints as an object. */
const EMPTY_FIELD = /^\s+\w+: undefined,?$/
/** A frame of a Python traceback outside the project. */
const LIBRARY_FRAME = /^ +File "(?:<frozen|.*[/\\]lib[/\\]python|.*-packages[/\\])/

/** Masks the numbers in a line, so that lines which differ only in times, ids and counts compare as equal. */
export const shapeOfLine = (line: string): string => line.replace(/[\da-f-]*\d[\da-f-]*/gi, '#')

/** Drops repeated lines, all but the innermost frame of a stack, and the library frames of a Python traceback. */
function withoutNoise(output: readonly string[]): readonly string[] {
  // Secrets are masked before lines are shortened, because a truncated secret might not be recognized.
  const lines = masked(stripVTControlCharacters(output.join('\n'))).split('\n')
  const seen = new Set<string>()
  let isInLibrary = false
  return lines.flatMap((line, at) => {
    isInLibrary = /^ +File "/.test(line) ? LIBRARY_FRAME.test(line) : isInLibrary && line.startsWith('    ')
    const text = messageOf(line)
    const isOuterCall = CALL.test(line) && (CALL.test(lines[at - 1] ?? '') || !line.includes('at '))
    if (isInLibrary || isOuterCall || EMPTY_FIELD.test(line) || !/\w/.test(text) || seen.has(shapeOfLine(text)))
      return []
    seen.add(shapeOfLine(text))
    return shortened(text, LONGEST_LINE)
  })
}

export function errorLines({ output, end }: Pick<WatchedProcess, 'output' | 'end'>): readonly string[] {
  const lines = withoutNoise(output)
  const first = lines.findIndex(isLoggedError)
  if (first < 0) return lines.slice(end === undefined ? -QUIET_LINES : -LAST_LINES)
  // The frames of a traceback come before its exception.
  const before = lines.findLastIndex((line, at) => at < first && /^\S/.test(line))
  const error = lines.slice(before < first - 1 ? Math.max(0, before) : first)
  const left = error.length - FIRST_LINES - LAST_LINES
  return left > 1 ? [...error.slice(0, FIRST_LINES), `… ${left} more lines`, ...error.slice(-LAST_LINES)] : error
}

/** Picks the process whose output is shown: the first that ended by itself, or else the one with the most output. */
export const processInQuestion = (processes: readonly WatchedProcess[]): WatchedProcess | undefined =>
  processes.find(({ end }) => end !== undefined) ?? processes.toSorted((a, b) => b.output.length - a.output.length)[0]
