/** Finds the id of a record in a dump. Ids are compared as text, since keys and headers cannot hold numbers. */
import { createHash } from 'node:crypto'
import { exactJson, WrittenNumber } from '../../../base/exact-json.ts'
import { shortened } from '../../../base/shortened.ts'
import { TrialError } from '../../../base/trial-error.ts'
import { headersOf } from '../../../service/feeds/samples/read-samples.ts'
import type { DumpFile } from '../check-request.ts'
import { type DumpRecord, type DumpReading, recordsOf } from './dump-record.ts'
import { exactStructureOf, structureOf } from './structure-of.ts'

/** A longer id is kept as its beginning and its hash. */
const LONGEST_ID = 80
const LISTED_FIELDS = 8
const NUMBER = /-?\d[\d.eE+-]*/g

export class IdField {
  readonly reading: DumpReading
  private readonly exactReading: DumpReading
  private readonly file: DumpFile
  private readonly part: 'value' | 'key' | 'headers'
  private readonly names: readonly string[]

  constructor(file: DumpFile) {
    const [part, ...names] = file.id.split('.')
    this.file = file
    this.part = part as IdField['part']
    this.names = names
    this.reading = {
      path: file.path,
      wantsHeaders: part === 'headers',
      wantsValue: part === 'value',
      parse: structureOf,
    }
    this.exactReading = { ...this.reading, parse: text => exactStructureOf(text, file.path) }
  }

  /** Undefined: the field is absent, null or empty. @throws LimitError */
  idOf(record: DumpRecord): string | undefined {
    const field = fieldOf(this.partOf(record), this.names, this.reading)
    const found = field instanceof WrittenNumber ? Number(field) : field
    if (found === undefined || found === null || found === '') return undefined
    const isExact = typeof found === 'string' || Number.isSafeInteger(found)
    const text = isExact ? String(found) : (digitsOf(found, record.text) ?? this.exactId(record))
    if (text.length <= LONGEST_ID) return text
    return `${text.slice(0, LONGEST_ID / 2)}…${createHash('sha256').update(text, 'utf16le').digest('base64')}`
  }

  /** The hint names fields, but no values, which may be confidential. */
  missingIn(record: DumpRecord): TrialError {
    const { part, file } = this
    const data = decoded(this.partOf(record), this.reading)
    const fields =
      typeof data === 'object' && data !== null ? Object.keys(data).map(name => `${part}.${shortened(name, 40)}`) : []
    const hint =
      fields.length > 0
        ? `--id and --output-id must name a field that is never null or empty; this record has ` +
          fields.slice(0, LISTED_FIELDS).join(', ')
        : part === 'value'
          ? 'its value is no JSON object; remove the line if it is no record, or take the id from the key or a header'
          : `dump the topic with \`kcat -C -J -e\`, or with print.${part}=true in the console consumer`
    return new TrialError('input', `the record in line ${record.line} of '${file.path}' has no ${file.id}`, hint)
  }

  /** Reads the record again, with all digits of its numbers. */
  private exactId(record: DumpRecord): string {
    const entry = {
      text: record.text,
      line: record.line,
      hasMetadata: record.format === 'columns',
      isUnterminated: false,
    }
    const exact = record.isExact ? record : recordsOf(entry, this.exactReading)[0]!
    return exactJson(fieldOf(this.partOf(exact), this.names, this.exactReading))
  }

  private partOf(record: DumpRecord): unknown {
    return this.part === 'headers' ? headersOf(record.headers) : record[this.part]
  }
}

/** The name of a field may have dots itself, as those of headers often do. */
function fieldOf(outer: unknown, names: readonly string[], reading: DumpReading): unknown {
  const data = decoded(outer, reading)
  if (names.length === 0) return data
  if (typeof data !== 'object' || data === null) return undefined
  for (let length = 1; length <= names.length; length++) {
    const name = length === 1 ? names[0]! : names.slice(0, length).join('.')
    // The `length` of an array is its own property, but no field of the record.
    const isField = Object.prototype.propertyIsEnumerable.call(data, name)
    const found = isField ? fieldOf(Reflect.get(data, name), names.slice(length), reading) : undefined
    if (found !== undefined) return found
  }
  return undefined
}

/** One tool prints JSON as a string, and another as it is. */
const decoded = (data: unknown, { parse }: DumpReading): unknown =>
  typeof data === 'string' ? (parse(data) ?? data) : data

/** The digits from which a number was rounded, unless the text has several numbers that round to it. */
function digitsOf(rounded: unknown, text: string): string | undefined {
  if (typeof rounded !== 'number') return undefined
  const [first, ...others] = text.match(NUMBER)?.filter(digits => Number(digits) === rounded) ?? []
  return others.every(digits => digits === first) ? first : undefined
}
