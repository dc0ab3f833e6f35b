/** Breaks the lines of a failure's story for a reader. */
import { wrapped } from './wrap.ts'

/** Longer lines are hard to read, even if the terminal has room for them. */
export const MAX_COLUMNS = 120
/** The number of a step, or a label such as `why`, with the spaces around it. */
const LABEL = /^ {2}(?:\d+\. |[a-z]{7} |[a-z]+ {2,})/
/** Commands, paths and settings stay on one line, so that they can be copied. */
const COPIED = /^ {2}(?:repro|report|token|accept|docs) /

export const labelOf = (detail: string): string => LABEL.exec(detail)?.[0] ?? ''

export const wrappedHeadline = (headline: string, width: number): string[] => wrapped(headline, width, 'FAIL '.length)

export const wrappedDetail = (detail: string, width: number): string[] =>
  COPIED.test(detail) ? [detail] : wrapped(detail, width, labelOf(detail).length)

/** Wraps any line of a failure as a wide terminal does. */
export const wrappedLine = (line: string): string[] =>
  (line.startsWith('FAIL ') ? wrappedHeadline : wrappedDetail)(line, MAX_COLUMNS)
