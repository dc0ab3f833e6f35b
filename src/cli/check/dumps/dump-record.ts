/** Reads the records in the text of a dump: the JSON of kcat and similar tools, columns, or bare values. */
import { TrialError } from '../../../base/trial-error.ts'
import { PastedJson } from '../../../service/feeds/samples/pasted-json.ts'
import { envelopeOf, isMetadataColumn, printedHeaders } from '../../../service/feeds/samples/read-samples.ts'
import { type DumpEntry, incomplete } from './dump-entries.ts'

export interface DumpRecord {
  readonly line: number
  /** As the dump has it. */
  readonly text: string
  /** Its numbers have all their digits, except in strings that hold JSON. */
  readonly isExact?: true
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

/** How the records of one dump are read. */
export interface DumpReading {
  readonly path: string
  /** A single column before the value holds the headers, and not the key. */
  readonly wantsHeaders: boolean
  /** The id is in the value, and not in the key or a header. */
  readonly wantsValue: boolean
  readonly parse: (text: string) => object | undefined
}

/** @throws TrialError('input') */
export function recordsOf(entry: DumpEntry, reading: DumpReading): readonly DumpRecord[] {
  const { text, line, hasMetadata } = entry
  if (hasMetadata) return [ofColumns(entry, reading)]
  const data = entry.data ?? reading.parse(text)
  if (data !== undefined && !Array.isArray(data)) return [ofJson(data, line, text)]
  if (data === undefined && /^[^\n]*\S\t/.test(text)) return [ofColumns(entry, reading)]
  return pastedRecords(entry, reading.path) ?? [ofColumns(entry, reading)]
}

function ofJson(data: unknown, line: number, text: string): DumpRecord {
  const envelope = envelopeOf(data)
  if (envelope === undefined) return { line, text, format: 'values', value: data }
  const { topic, partition, offset, headers, key, value } = envelope
  return { line, text, format: 'json', topic, partition, offset, headers, key, value }
}

/** A list of records, several in one line, or a value after a key and its separator. Undefined: it is other text. */
function pastedRecords({ text, line }: DumpEntry, path: string): DumpRecord[] | undefined {
  if (!/[{[]/.test(text)) return undefined
  const pasted = new PastedJson(text, path, false, line)
  const records = Array.from(pasted.values(), (found): DumpRecord => {
    const [data, [key]] = [pasted.parse(found), found.columns]
    if (key === undefined) return { ...ofJson(data, found.line, found.json), isExact: true }
    return { line: found.line, text, isExact: true, format: 'values', key: key === 'null' ? null : key, value: data }
  })
  // Brackets that hold no JSON have joined lines that may be records of their own.
  if (pasted.skipped.length > 0 && text.includes('\n')) throw incomplete(path, line)
  return pasted.skipped.length > 0 ? undefined : records
}

/** The console consumer prints metadata, headers, key and value, with tabs between them. A value may have tabs, too. */
function ofColumns({ text, line, hasMetadata, isUnterminated }: DumpEntry, reading: DumpReading) {
  const { path, wantsHeaders, wantsValue, parse } = reading
  const columns = text.split('\t')
  const metadata = [] as string[]
  while (columns.length > 1 && isMetadataColumn(columns[0]!)) metadata.push(columns.shift()!)
  const numberOf = (name: string) => metadata.find(column => column.startsWith(name))?.slice(name.length)
  const most = Math.min(columns.length - 1, /^NO_HEADERS$|^[^{[].*:/.test(columns[0]!) ? 2 : 1)
  let [before, data] = [most, undefined as object | undefined]
  while (before >= 0 && (data = parse(columns.slice(before).join('\t'))) === undefined) before--
  if (data === undefined) before = most
  const value = data === undefined ? columns.slice(before).join('\t') : ''
  const isText = data === undefined && value.trimEnd() !== 'null'
  if (isText && (isUnterminated || (!hasMetadata && text.includes('\n')))) throw incomplete(path, line)
  // A message of a tool after a complete value would pass for a further line of that value.
  const [firstLine, ...more] = isText ? value.split('\n') : []
  if (more.length > 0 && (firstLine === 'null' || parse(firstLine!) !== undefined))
    throw incomplete(path, line + 1 + more.findIndex(one => one !== ''))
  // Only within JSON is a further tab certain to belong to the value. Elsewhere it may cut off the key or a header.
  const hasOpenTab = before < columns.length - 1 && (data === undefined || columns[before]!.trim() === '')
  if (hasOpenTab && !wantsValue)
    throw new TrialError(
      'input',
      `the record in line ${line} of '${path}' has a tab that may belong to its headers, its key or its value`,
      'dump the topic with `kcat -C -J -e`, which keeps them apart',
    )
  const hasHeaders = before === 2 || (before === 1 && (wantsHeaders || columns[0] === 'NO_HEADERS'))
  const key = before > Number(hasHeaders) ? columns[before - 1] : undefined
  return {
    line,
    text,
    format: hasMetadata ? 'columns' : 'values',
    partition: numberOf('Partition:'),
    offset: numberOf('Offset:'),
    headers: hasHeaders && wantsHeaders ? headersOfColumn(columns[0]!) : undefined,
    key: key === 'null' ? null : key,
    value: data ?? (isText ? value : null),
  } satisfies DumpRecord
}

const headersOfColumn = (column: string): Record<string, string> =>
  Object.fromEntries(Object.entries(printedHeaders(column)).filter(([, value]) => value !== 'null'))
