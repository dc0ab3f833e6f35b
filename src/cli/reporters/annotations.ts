/** Workflow commands of GitHub Actions, within the limits of its runner. */
import { showInvisible } from '../../base/text/plain-text.ts'
import { shortened } from '../../base/text/shortened.ts'

/** For each level, in one step. */
const MAX_ANNOTATIONS = 10
/** The runner cuts off the rest of a message, where the command is. */
const MAX_CHARACTERS = 4_096
const LONGEST_HEADLINE = 1_000
const LEFT_OUT = '  … the log has the whole text'
/** The lines with which a reader repeats the failure. */
const CLOSING = /^ {2}(?:seed|report|replay) /

export interface Annotation {
  readonly title: string
  readonly text: string
}

export function annotationLines(level: 'error' | 'warning', all: readonly Annotation[]): string[] {
  const shown = all.length > MAX_ANNOTATIONS ? all.slice(0, MAX_ANNOTATIONS - 1) : all
  // In the title, `:` would end it and `,` begin the next property.
  const lines = shown.map(({ title, text }) => {
    const message = fitted(showInvisible(text)).replace(/[%\r\n]/g, encodeURIComponent)
    return `::${level} title=${showInvisible(title).replace(/[%\r\n:,]/g, encodeURIComponent)}::${message}`
  })
  return shown === all ? lines : [...lines, `::${level}::and ${all.length - shown.length} more`]
}

/** Keeps whole lines: the first, the closing ones, and then as much of the story as fits. */
function fitted(text: string): string {
  if (text.length <= MAX_CHARACTERS) return text
  const [first = '', ...lines] = text.split('\n')
  const headline = shortened(first, LONGEST_HEADLINE)
  let room = MAX_CHARACTERS - headline.length - LEFT_OUT.length - 1
  const take = (line: string): boolean => line.length < room && (room -= line.length + 1) >= 0
  const closing = lines.filter(line => CLOSING.test(line)).filter(take)
  const story = lines.filter(line => !CLOSING.test(line))
  const end = story.findIndex(line => !take(line))
  return [headline, ...(end < 0 ? story : story.slice(0, end)), LEFT_OUT, ...closing].join('\n')
}
