/** Reads the output of a process as lines that are safe to show, in bounded memory even if a line never ends. */
import type { Readable } from 'node:stream'
import { stripVTControlCharacters } from 'node:util'
import { masked } from '../../base/secrets/secrets.ts'

export const MAX_LINE_LENGTH = 2_000
/** More is read than is shown, so that a secret which begins in the shown part is masked as a whole. */
export const MAX_READ_LENGTH = 16_000

/**
 * Calls `onLine` with the start of each line, without colours and with secrets masked. A line ends with LF, CR or both.
 * One that is too long is reported at once, and its rest is dropped.
 */
export function readLines(output: Readable, onLine: (line: string) => void): void {
  /** Null while the rest of a long line is dropped. */
  let line: string | null = ''
  let isAfterReturn = false
  const report = (text: string): void => onLine(masked(stripVTControlCharacters(text)).slice(0, MAX_LINE_LENGTH))

  function append(text: string): void {
    if (line === null) return
    line += text
    if (line.length <= MAX_READ_LENGTH) return
    // Stripping colours can make the cut visible. The ellipsis makes `masked` hide a secret that was cut short.
    report(`${line.slice(0, MAX_READ_LENGTH)}…`)
    line = null
  }

  output.setEncoding('utf8')
  output.on('data', (chunk: string) => {
    const [first = '', ...others] = chunk.slice(isAfterReturn && chunk.startsWith('\n') ? 1 : 0).split(/\r\n|[\r\n]/)
    isAfterReturn = chunk.endsWith('\r')
    append(first)
    for (const text of others) {
      if (line !== null) report(line)
      line = ''
      append(text)
    }
  })
  output.on('end', () => {
    if (line) report(line)
  })
}
