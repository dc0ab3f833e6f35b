/** Reads the records in the text of a dump: the JSON of kcat and similar tools, columns, or bare values. */
import { LimitError } from '../../base/files/input-limits.ts'
import { TrialError } from '../../base/trial-error.ts'
import { PastedJson } from '../samples/pasted-json.ts'
import { envelopeOf, isMetadataColumn, printedHeaders } from '../samples/read-samples.ts'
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
  /** What was assumed about the column with the id, if the text allows another reading. */
  readonly guess?: string | undefined
}

export const USE_KCAT_JSON = 'dump the topic with `kcat -C -J -e`, without `-f`'
const RPK_FIELDS = ['topic', 'partition', 'offset', 'timestamp']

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
  return pastedRecords(entry, reading) ?? [ofColumns(entry, reading)]
}

/** rpk omits the field `value` of a tombstone. */
function rpkTombstoneOf(data: unknown): ReturnType<typeof envelopeOf> {
  if (typeof data !== 'object' || data === null || !RPK_FIELDS.every(name => name in data)) return undefined
  const isRecord = Object.keys(data).every(name => RPK_FIELDS.includes(name) || name === 'key' || name === 'headers')
  return isRecord ? { ...data, value: null } : undefined
}

function ofJson(data: unknown, line: number, text: string): DumpRecord {
  const envelope = envelopeOf(data) ?? rpkTombstoneOf(data)
  if (envelope === undefined) return { line, text, format: 'values', value: data }
  const { topic, partition, offset, headers, key, value } = envelope
  return { line, text, format: 'json', topic, partition, offset, headers, key, value }
}

/** A list of records, several in one line, or a value after a key and its separator. Undefined: it is other text. */
function pastedRecords({ text, line }: DumpEntry, { path, wantsValue }: DumpReading): DumpRecord[] | undefined {
  if (!/[{[]/.test(text)) return undefined
  const pasted = new PastedJson(text, path, false, line)
  const records = parsedValues(pasted).map(({ found, data }): DumpRecord => {
    const [before] = found.columns
    if (before === undefined) return { ...ofJson(data, found.line, found.json), isExact: true }
    const [ending] = /^ ?\W? ?/.exec(text.slice(text.indexOf(before) + before.length))!
    const { key, separator } = keyAndSeparator(before, ending)
    const guess = wantsValue
      ? undefined
      : `the text before the separator ${JSON.stringify(separator)} was taken for the key`
    return {
      line: found.line,
      text,
      isExact: true,
      format: 'values',
      key: key === 'null' ? null : key,
      value: data,
      guess,
    }
  })
  // Brackets that hold no JSON have joined lines that may be records of their own.
  if (pasted.skipped.length > 0 && text.includes('\n')) throw incomplete(path, line)
  return pasted.skipped.length > 0 ? undefined : records
}

function parsedValues(pasted: PastedJson) {
  try {
    return Array.from(pasted.values(), found => ({ found, data: pasted.parse(found) }))
  } catch (error) {
    if (!(error instanceof TrialError) || error instanceof LimitError) throw error
    // The original hint is about samples that were copied by hand.
    throw new TrialError('input', error.message, USE_KCAT_JSON)
  }
}

function leadingMetadata(columns: string): string | undefined {
  const [first = ''] = /^[A-Za-z]+:-?\w+|^\w+/.exec(columns) ?? []
  return isMetadataColumn(first) ? first : undefined
}

/** The signs after the first column of metadata, if the whole line was taken for a value. */
export function unreadSeparatorOf({ text, value }: DumpRecord): string | undefined {
  const column = value === text ? leadingMetadata(text) : undefined
  return column && /^[^\w{["]{1,16}/.exec(text.slice(column.length))?.[0]
}

/**
 * The console consumer prints its `key.separator` after each column of metadata, too, which shows how long it is.
 * @param ending the last sign before the value, with its spaces
 */
function keyAndSeparator(before: string, ending: string): { key: string; separator: string } {
  let rest = before + ending
  let column = leadingMetadata(rest)
  if (column === undefined) return { key: before, separator: ending }
  const [, separator = ending] = /^(\W{1,16})(?:.*\1)?$/.exec(rest.slice(column.length)) ?? []
  for (; column !== undefined && rest.startsWith(separator, column.length); column = leadingMetadata(rest))
    rest = rest.slice(column.length + separator.length)
  return { key: rest.slice(0, rest.length - separator.length), separator }
}

/** The console consumer prints metadata, headers, key and value, with tabs between them. A value may have tabs, too. */
function ofColumns({ text, line, hasMetadata, isUnterminated }: DumpEntry, reading: DumpReading) {
  const { path, wantsHeaders, wantsValue, parse } = reading
  const columns = text.split('\t')
  const metadata = [] as string[]
  while (columns.length > 1 && isMetadataColumn(columns[0]!)) metadata.push(columns.shift()!)
  const numberOf = (name: string) => metadata.find(column => column.startsWith(name))?.slice(name.length)
  const most = Math.min(columns.length - 1, /^NO_HEADERS$|^[^{[].*:/.test(columns[0]!) ? 2 : 1)
  let before = most
  let data = undefined as object | undefined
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
  const headers = hasHeaders && (wantsHeaders || isText) ? headersOfColumn(columns[0]!) : undefined
  return {
    line,
    text,
    format: hasMetadata ? 'columns' : 'values',
    partition: numberOf('Partition:'),
    offset: numberOf('Offset:'),
    headers,
    key: key === 'null' ? null : key,
    value: data ?? (isText ? value : null),
    guess:
      guessOf(columns.slice(0, before), isText && !hasMetadata, reading) ??
      (wantsHeaders ? guessOfHeaders(headers) : undefined),
  } satisfies DumpRecord
}

/**
 * @param before the columns between the metadata and the value
 * @param isPlainText neither JSON nor metadata shows where the value begins
 */
function guessOf(before: readonly string[], isPlainText: boolean, reading: DumpReading): string | undefined {
  if (reading.wantsValue) return isPlainText ? 'text that may have several columns was taken for the value' : undefined
  // Headers are printed as `name:value`, and a key may look the same.
  if (before.length !== 1 || !/^[^{[].*:/.test(before[0]!)) return undefined
  return `the only column before the value was taken for the ${reading.wantsHeaders ? 'headers' : 'key'}`
}

/** With another `headers.separator`, the first header seems to have all others in its value. */
function guessOfHeaders(headers: Record<string, string> = {}): string | undefined {
  const mayBeJoined = Object.values(headers).some(value => /\W[\w.-]+:/.test(value))
  return mayBeJoined ? 'only commas were taken to separate the headers' : undefined
}

const headersOfColumn = (column: string): Record<string, string> =>
  Object.fromEntries(Object.entries(printedHeaders(column)).filter(([, value]) => value !== 'null'))
