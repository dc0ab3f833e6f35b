/** Joins the lines of a dump that belong to one record, and leaves out the messages of kcat and the console consumer. */
import { checkLimit } from '../../base/files/input-limits.ts'
import { TrialError } from '../../base/trial-error.ts'
import { isMetadataColumn } from '../samples/read-samples.ts'
import { structureOf } from '../../../checkers/pairing/structure-of.ts'

export interface DumpEntry {
  text: string
  /** Of its first line, from 1. */
  readonly line: number
  /** It begins with columns such as `Partition:0`. */
  readonly hasMetadata: boolean
  /** If the entry is one line of JSON: its data, from `structureOf`. */
  readonly data?: object | undefined
  /** No line break follows it, so it may be cut off. */
  isUnterminated: boolean
}

/** What a dump has beside its records. */
export interface OtherLines {
  /** Empty lines between entries. */
  empty: number
  /** The number of records that the console consumer says it has printed. */
  total: number | undefined
}

/** Both tools print these when all is well. Their other messages may mean that records are missing. */
const MESSAGES = [
  /% Reached end of topic \S+ \[\d+\] at offset \d+(?:: exiting)?/,
  /Processed a total of (\d+) messages/,
  /The consumer rebalance protocol \(KIP-848\) is production-ready!.*/,
  /Option --[\w.-]+ is deprecated and will be removed in a future version\.(?: Use --[\w.-]+ instead\.)?/,
  // `--timeout-ms` ends the console consumer with these two lines.
  /\[.*ERROR.* Error processing message, terminating consumer process:.*/,
  /org\.apache\.kafka\.common\.errors\.TimeoutException/,
]
const MESSAGE = new RegExp(`^(?:${MESSAGES.map(({ source }) => source).join('|')})\\s*$`)

/** @param other is filled while the lines are read. @throws TrialError('input') */
export function* dumpEntries(lines: Iterable<string>, path: string, other: OtherLines): Generator<DumpEntry> {
  let entry: DumpEntry | undefined
  let line = 0
  let depth = 0
  let emptyLines = 0
  for (const raw of lines) {
    const text = raw.startsWith('\ufeff') ? raw.slice(1) : raw
    line++
    if (entry !== undefined) entry.isUnterminated = false
    const message = MESSAGE.exec(text)
    if (message?.[1] !== undefined) other.total = (other.total ?? 0) + Number(message[1])
    if (message !== null || text.trim() === '') {
      if (message === null) emptyLines++
      continue
    }
    const hasMetadata = isMetadataColumn(text.slice(0, Math.max(0, text.indexOf('\t'))))
    // The console consumer prints the line breaks of a value as they are.
    if (entry !== undefined && !hasMetadata && (entry.hasMetadata || depth > 0)) {
      checkLimit('data-size', 2 * (entry.text.length + text.length), path)
      entry.text += '\n'.repeat(emptyLines + 1) + text
      entry.isUnterminated = true
    } else {
      if (depth > 0) throw incomplete(path, entry!.line)
      if (entry !== undefined) yield entry
      entry = {
        text,
        line,
        hasMetadata,
        data: text.endsWith('}') ? structureOf(text) : undefined,
        isUnterminated: true,
      }
      other.empty += emptyLines
    }
    emptyLines = 0
    if (!entry.hasMetadata && entry.data === undefined) depth = depthAfter(text, depth)
    if (Number.isNaN(depth)) throw incomplete(path, entry.line)
  }
  if (depth > 0) throw incomplete(path, entry!.line)
  if (entry !== undefined) yield entry
}

export const incomplete = (path: string, line: number): TrialError =>
  new TrialError(
    'input',
    `the record in line ${line} of '${path}' is cut off or damaged`,
    'unpack the file if it is packed, or dump the topic again with `kcat -C -J -e` and keep standard error out of it',
  )

/** How many brackets of JSON are open after the line. NaN: it ends within a string, which JSON does not allow. */
function depthAfter(line: string, before: number): number {
  let depth = before
  for (let at = 0; at < line.length; at++) {
    const sign = line[at]
    if (sign === '{' || sign === '[') depth++
    else if (depth > 0 && (sign === '}' || sign === ']')) depth--
    else if (depth > 0 && sign === '"') {
      for (at++; at < line.length && line[at] !== '"'; at++) if (line[at] === '\\') at++
      if (at >= line.length) return NaN
    }
  }
  return depth
}
