/** Finds in the output of a service the error that has stopped it, with all its causes. */
import { stripVTControlCharacters } from 'node:util'
import { isLoggedError, messageOf } from '../../base/log-message.ts'
import { shortened } from '../../base/shortened.ts'
import { masked } from '../../base/secrets/secrets.ts'
import type { WatchedProcess } from '../../service/watch.ts'

const FIRST_LINES = 8
const LAST_LINES = 22
/** Of a process that runs, and has logged no error. */
const QUIET_LINES = 5
const LONGEST_LINE = 600
/** A call in a stack of Node or the JVM. */
const CALL = /^\s+(?:at |\.{3} \d+ )/
/** Of an error that Node prints as an object. */
const EMPTY_FIELD = /^\s+\w+: undefined,?$/
/** A frame of a Python traceback outside the project. */
const LIBRARY_FRAME = /^ +File "(?:<frozen|.*[/\\]lib[/\\]python|.*-packages[/\\])/

/** Lines that differ only in times, ids and counts say the same. */
export const shapeOfLine = (line: string): string => line.replace(/[\da-f-]*\d[\da-f-]*/gi, '#')

/** Each line once. Of a stack the innermost call stays, and of a traceback the frames of the project. */
function withoutNoise(output: readonly string[]): readonly string[] {
  // Masked before they are cut.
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

/** The first process that has crashed, or else the one that has written most. */
export const processInQuestion = (processes: readonly WatchedProcess[]): WatchedProcess | undefined =>
  processes.find(({ end }) => end !== undefined) ?? processes.toSorted((a, b) => b.output.length - a.output.length)[0]
