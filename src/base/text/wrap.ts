/**
 * Breaks text into lines for a terminal. The package `wrap-ansi` is not used, because it also breaks commands, which
 * then cannot be copied.
 */
import { stripVTControlCharacters } from 'node:util'

/** Longer lines are hard to read, even if the terminal has room for them. */
export const MAX_COLUMNS = 120
/** The number of a step, or a label such as `cause`, with the spaces around it. */
const LABEL = /^[ >] *(?:\d+\. |[a-z]+(?: [a-z]+)? {2,})/
/** One of the forms of `commandName` after a label or a colon, with its colour and the rest of the line. */
const COMMAND = /(?<=^|: | {2})(?:\p{Cc}\[\d+m)*(?:(?:npx )?(?:kafka-)?trial|node (?:'[^']*'|\S+\.js)) .*/u
/** Commands and quoted code count as one word, so that they can be copied. */
const WORD = new RegExp(` *(?:${COMMAND.source}|(?:\`[^\`]*\`|[^ ])+)`, 'gu')
/** The code in a step of a story is to be read, and may be longer than a line. */
const STEP = /^[ >] *\d+\. /

const widthOf = (text: string): number => stripVTControlCharacters(text).length

/** Breaks at spaces; further lines are indented. A word that is longer than a line stays whole. */
export function wrapped(text: string, width: number, indent = 0): string[] {
  if (widthOf(text) <= width) return [text]
  const lines: string[] = []
  let line = ''
  const isStep = STEP.test(stripVTControlCharacters(text))
  const partsOf = (word: string): string[] =>
    isStep && indent + widthOf(word.trimStart()) > width ? word.match(/ *[^ ]+/g)! : [word]
  for (const word of (text.trimEnd().match(WORD) ?? []).flatMap(partsOf)) {
    if (widthOf(line) <= indent || widthOf(line + word) <= width) line += word
    else {
      lines.push(line)
      line = ' '.repeat(indent) + word.trimStart()
    }
  }
  return [...lines, line]
}

export const labelOf = (line: string): string => LABEL.exec(line)?.[0] ?? ''

/** Continues a line below the text after its label. Without a label, it continues two columns further right. */
export function wrappedLine(line: string, width = MAX_COLUMNS): string[] {
  const plain = stripVTControlCharacters(line)
  return wrapped(line, Math.min(width, MAX_COLUMNS), labelOf(plain).length || plain.search(/[^ ]|$/) + 2)
}
