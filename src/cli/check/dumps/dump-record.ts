/** Reads the records in the text of a dump: the JSON of kcat and similar tools, columns, or bare values. */
import { parseExactly } from '../../../base/exact-json.ts'
import { PastedJson } from '../../../service/feeds/samples/pasted-json.ts'
import { envelopeOf, isMetadataColumn, printedHeaders } from '../../../service/feeds/samples/read-samples.ts'
import { type DumpEntry, incomplete } from './dump-entries.ts'

export interface DumpRecord {
  readonly line: number
  /** All records of a dump have the same. `columns` begin with metadata, and `values` have at most headers and a key. */
  readonly format: 'json' | 'columns' | 'values'
  readonly topic?: unknown
  readonly partition?: unknown
  readonly offset?: unknown
  readonly headers?: unknown
  readonly key?: unknown
  /** Null: a tombstone. */
  readonly value: unknown
}

/** A double holds every number of fewer digits. */
const LONG_NUMBER = /[\d.]{16}/
const OPENING = /^\s*[{[]/

/** The object or list in a text, with all digits of its numbers. Undefined: it is none. @throws LimitError */
export function structureOf(text: string, path: string): object | undefined {
  if (!OPENING.test(text)) return undefined
  if (LONG_NUMBER.test(text)) return parseExactly(text, path) as object | undefined
  try {
    return JSON.parse(text)
  } catch {
    return undefined
  }
}

/**
 * @param wantsHeaders whether a single column before the value holds the headers, and not the key
 * @throws TrialError('input')
 */
export function recordsOf(entry: DumpEntry, path: string, wantsHeaders: boolean): readonly DumpRecord[] {
  const { text, line, hasMetadata } = entry
  const data = structureOf(text, path)
  if (data !== undefined && !Array.isArray(data)) return [ofJson(data, line)]
  if (hasMetadata || (data === undefined && /^[^\n]*\S\t/.test(text))) return [ofColumns(entry, path, wantsHeaders)]
  return pastedRecords(entry, path) ?? [ofColumns(entry, path, wantsHeaders)]
}

function ofJson(data: unknown, line: number): DumpRecord {
  const envelope = envelopeOf(data)
  if (envelope === undefined) return { line, format: 'values', value: data }
  const { topic, partition, offset, headers, key, value } = envelope
  return { line, format: 'json', topic, partition, offset, headers, key, value }
}

/** A list of records, several in one line, or a value after a key and its separator. Undefined: it is other text. */
function pastedRecords({ text, line }: DumpEntry, path: string): DumpRecord[] | undefined {
  if (!/[{[]/.test(text)) return undefined
  const pasted = new PastedJson(text, path, false, line)
  const records = Array.from(pasted.values(), (found): DumpRecord => {
    const [data, [key]] = [pasted.parse(found), found.columns]
    if (key === undefined) return ofJson(data, found.line)
    return { line: found.line, format: 'values', key: key === 'null' ? null : key, value: data }
  })
  // Brackets that hold no JSON have joined lines that may be records of their own.
  if (pasted.skipped.length > 0 && text.includes('\n')) throw incomplete(path, line)
  return pasted.skipped.length > 0 ? undefined : records
}

/** The console consumer prints metadata, headers, key and value, with tabs between them. A value may have tabs, too. */
function ofColumns({ text, line, hasMetadata, isUnterminated }: DumpEntry, path: string, wantsHeaders: boolean) {
  const columns = text.split('\t')
  const metadata = new Map<string, string>()
  while (columns.length > 1 && isMetadataColumn(columns[0]!))
    metadata.set(...(columns.shift()!.split(':') as [string, string]))
  const most = Math.min(columns.length - 1, /^NO_HEADERS$|^[^{[].*:/.test(columns[0]!) ? 2 : 1)
  let [before, data] = [most, undefined as object | undefined]
  while (before >= 0 && (data = structureOf(columns.slice(before).join('\t'), path)) === undefined) before--
  if (data === undefined) before = most
  const value = columns.slice(before).join('\t')
  const isText = data === undefined && value !== 'null'
  if (isText && (isUnterminated || (!hasMetadata && text.includes('\n')))) throw incomplete(path, line)
  // A message of a tool after a complete value would pass for a further line of that value.
  const [firstLine, ...more] = isText ? value.split('\n') : []
  if (more.length > 0 && (firstLine === 'null' || structureOf(firstLine!, path) !== undefined))
    throw incomplete(path, line + 1 + more.findIndex(one => one !== ''))
  const hasHeaders = before === 2 || (before === 1 && (wantsHeaders || columns[0] === 'NO_HEADERS'))
  const key = before > Number(hasHeaders) ? columns[before - 1] : undefined
  return {
    line,
    format: hasMetadata ? 'columns' : 'values',
    partition: metadata.get('Partition'),
    offset: metadata.get('Offset'),
    headers: hasHeaders && wantsHeaders ? headersOfColumn(columns[0]!) : undefined,
    key: key === 'null' ? null : key,
    value: data ?? (isText ? value : null),
  } satisfies DumpRecord
}

const headersOfColumn = (column: string): Record<string, string> =>
  Object.fromEntries(Object.entries(printedHeaders(column)).filter(([, value]) => value !== 'null'))
