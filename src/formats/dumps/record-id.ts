/** Finds the id of a record in a dump. Ids are compared as text, since keys and headers cannot hold numbers. */
import { createHash, hash } from 'node:crypto'
import { exactJson, WrittenNumber } from '../../base/files/exact-json.ts'
import { shortened } from '../../base/text/shortened.ts'
import { TrialError } from '../../base/trial-error.ts'
import { headersOf } from '../samples/read-samples.ts'
import { type DumpRecord, type DumpReading, recordsOf, unreadSeparatorOf, USE_KCAT_JSON } from './dump-record.ts'
import { decoded, fieldOf } from '../../../checkers/pairing/id-field.ts'
import { exactStructureOf, mayHaveSchemaPrefix, structureOf } from '../../../checkers/pairing/structure-of.ts'

export interface DumpFile {
  readonly path: string
  /** The field that identifies a record, such as `value.id`. */
  readonly id: string
}

/** A longer id is kept as its beginning and its hash. */
const LONGEST_ID = 80
const LISTED_FIELDS = 8
const SEARCHED_DEPTH = 8
const NUMBER = /-?\d[\d.eE+-]*/g
const MAY_BE_ROUNDED = /[\d.]{16}/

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

  /**
   * A hash of the key and the value. Headers count only if they may hold the id or a part of it, because a record that
   * is sent again often has a new trace header. Undefined: the tool has replaced bytes that are not UTF-8, as rpk does.
   */
  contentOf(record: DumpRecord): number | undefined {
    const isParsed = [record.key, record.value].some(part => typeof (part ?? '') !== 'string')
    const { key, value, headers, format } = isParsed && MAY_BE_ROUNDED.test(record.text) ? this.exactly(record) : record
    // If the id is plain text in columns, its beginning may have been taken for the headers.
    const isCut = this.file.id === 'value' && format !== 'json' && typeof value === 'string'
    const parts = [key, value, this.part === 'headers' || isCut ? headersOf(headers) : null]
    const text = parts.map(part => (typeof part === 'string' ? part : exactJson(part ?? null))).join('\t')
    return text.includes('\ufffd') ? undefined : hash('sha1', Buffer.from(text, 'utf16le'), 'buffer').readInt32BE()
  }

  missingIn(record: DumpRecord): TrialError {
    const { path, id } = this.file
    return new TrialError('input', `the record in line ${record.line} of '${path}' has no ${id}`, this.hintFor(record))
  }

  /** The hint names fields, but no values, which may be confidential. */
  private hintFor(record: DumpRecord): string {
    const { part, reading } = this
    const separator = unreadSeparatorOf(record)
    if (separator !== undefined)
      return `the key.separator ${JSON.stringify(separator)} cannot be read; use the default, or ${USE_KCAT_JSON}`
    const parts = { value: record.value, key: record.key, headers: headersOf(record.headers) }
    const paths = pathsTo((this.names.at(-1) ?? part).toLowerCase(), parts, reading, SEARCHED_DEPTH)
    if (paths.length > 0)
      return `this record has ${paths.slice(0, LISTED_FIELDS).join(', ')}; use such a path in --id or --output-id`
    const data = decoded(parts[part], reading)
    const fields =
      typeof data === 'object' && data !== null ? Object.keys(data).map(name => `${part}.${shortened(name, 40)}`) : []
    if (fields.length > 0)
      return (
        '--id and --output-id must name a field that is never null or empty; this record has ' +
        fields.slice(0, LISTED_FIELDS).join(', ')
      )
    if (typeof data === 'string' && mayHaveSchemaPrefix(data))
      return (
        `its ${part} may begin with the prefix of a schema registry, but no JSON follows; ` +
        'dump the topic with a tool that decodes it, or take the id from another part of the record'
      )
    if (part !== 'value') return `${USE_KCAT_JSON}, or with print.${part}=true in the console consumer`
    const advice = record.format === 'json' ? '' : `${USE_KCAT_JSON}, remove the line if it is no record, or `
    return `its value is no JSON object; ${advice}take the id from the key or a header`
  }

  private exactId(record: DumpRecord): string {
    return exactJson(fieldOf(this.partOf(this.exactly(record)), this.names, this.exactReading))
  }

  /** Reads the record again, with all digits of its numbers. */
  private exactly(record: DumpRecord): DumpRecord {
    const entry = {
      text: record.text,
      line: record.line,
      hasMetadata: record.format === 'columns',
      isUnterminated: false,
    }
    return record.isExact ? record : recordsOf(entry, this.exactReading)[0]!
  }

  private partOf(record: DumpRecord): unknown {
    return this.part === 'headers' ? headersOf(record.headers) : record[this.part]
  }
}

/** The paths of the fields that have a value, and whose name in lower case is `wanted`. */
function pathsTo(wanted: string, outer: unknown, reading: DumpReading, depth: number): string[] {
  const data = decoded(outer, reading)
  if (depth === 0 || typeof data !== 'object' || data === null || data instanceof WrittenNumber) return []
  return Object.entries(data).flatMap(([name, field]) =>
    name.toLowerCase() === wanted && (field ?? '') !== ''
      ? name
      : pathsTo(wanted, field, reading, depth - 1).map(path => `${shortened(name, 40)}.${path}`),
  )
}

/** The digits from which a number was rounded, unless the text has several numbers that round to it. */
function digitsOf(rounded: unknown, text: string): string | undefined {
  if (typeof rounded !== 'number') return undefined
  const [first, ...others] = text.match(NUMBER)?.filter(digits => Number(digits) === rounded) ?? []
  return others.every(digits => digits === first) ? first : undefined
}
