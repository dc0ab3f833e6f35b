/** Recognises the format of a history by its first characters. */
import { ZERO_BYTES } from '../base/files/file-text.ts'
import { TrialError } from '../base/trial-error.ts'
import { type ByteSource, recognise } from './byte-source.ts'
import { isLogHead } from './log-lines.ts'

export type HistoryFormat = 'jsonl' | 'edn'
/** The formats that are written. */
export const HISTORY_FORMATS: readonly HistoryFormat[] = ['jsonl', 'edn']

/** `json`: a list of operations; `log`: lines of Jepsen's log, or its history.txt. */
export type ReadFormat = HistoryFormat | 'json' | 'log'
export const READ_FORMATS: readonly ReadFormat[] = ['jsonl', 'json', 'edn', 'log']

/** Archives and other binary files have a zero among this many first bytes. */
const BINARY_HEAD = 16

/**
 * Returns the format, and a source that repeats the bytes that were read to recognise it. A JSON list is recognised as
 * `jsonl`, because one parser reads both.
 */
export function recogniseFormat(source: ByteSource): readonly [ReadFormat, ByteSource] {
  const [format, again] = recognise(source, (head, isAll) => formatOf(head.toString('latin1'), isAll))
  return [format ?? 'jsonl', again]
}

function formatOf(head: string, ended: boolean): ReadFormat | undefined {
  const text = head.replace(/^[\s,]*/, '')
  if (text.slice(0, BINARY_HEAD).includes('\0'))
    throw new TrialError('input', `this is not a text file: it ${ZERO_BYTES}.`, 'Unpack it, or save it as UTF-8.')
  if (text === '') return ended ? 'jsonl' : undefined
  if (/^[;#(]/.test(text)) return 'edn'
  // In a map or a vector, the first character after the brackets decides: JSON has no `:`, `;`, `#` or `(` there.
  const next = /^(?:\[[\s,]*)?(?:\{[\s,]*)?([^\s,])/.exec(text)
  if (next === null) return ended ? 'jsonl' : undefined
  const inside = text[0] === '{' || text[0] === '['
  if (!inside) return isLogHead(text, ended)
  if (next[1] === ':' || next[1] === ';' || next[1] === '#' || next[1] === '(') return 'edn'
  // Up to 4 characters may be only the brackets before an operation, such as `[ {`: more bytes are needed. A longer
  // text is no operation, which the parser then reports.
  if (next[1] === '{' || next[1] === '[') return text.length > 4 || ended ? 'jsonl' : undefined
  // `[]` alone is an empty vector of EDN.
  return next[1] === ']' && text[0] === '[' ? 'edn' : 'jsonl'
}
