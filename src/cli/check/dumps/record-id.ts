/** Finds the id of a record in a dump. Ids are compared as text, since keys and headers cannot hold numbers. */
import { createHash } from 'node:crypto'
import { isObject } from '../../../../workloads/user/input/record-parts.ts'
import { exactJson, WrittenNumber } from '../../../base/exact-json.ts'
import { withinDepth } from '../../../base/input-limits.ts'
import { shortened } from '../../../base/shortened.ts'
import { TrialError } from '../../../base/trial-error.ts'
import { headersOf } from '../../../service/feeds/samples/read-samples.ts'
import type { DumpFile } from '../check-request.ts'
import { type DumpRecord, structureOf } from './dump-record.ts'

/** A longer id is kept as its beginning and its hash. */
const LONGEST_ID = 80
const LISTED_FIELDS = 8

export class IdField {
  private readonly file: DumpFile
  private readonly part: 'value' | 'key' | 'headers'
  private readonly names: readonly string[]

  constructor(file: DumpFile) {
    const [part, ...names] = file.id.split('.')
    this.file = file
    this.part = part as IdField['part']
    this.names = names
  }

  /** Undefined: the field is absent, null or empty. @throws LimitError */
  idOf(record: DumpRecord): string | undefined {
    const found = this.fieldOf(this.partOf(record), this.names)
    if (found === undefined || found === null || found === '') return undefined
    // One tool prints JSON as a string, and another as it is.
    const data = this.decoded(found)
    const isScalar = typeof data !== 'object' || data instanceof WrittenNumber
    const text = isScalar ? String(data) : exactJson(withinDepth(data, this.file.path))
    if (text.length <= LONGEST_ID) return text
    return `${text.slice(0, LONGEST_ID / 2)}…${createHash('sha256').update(text, 'utf16le').digest('base64')}`
  }

  /** The hint names fields, but no values, which may be confidential. */
  missingIn(record: DumpRecord): TrialError {
    const { part, file } = this
    const data = this.decoded(this.partOf(record))
    const fields = isObject(data) ? Object.keys(data).map(name => `${part}.${shortened(name, 40)}`) : []
    const hint =
      fields.length > 0
        ? `--id and --output-id must name a field that is never null or empty; this record has ` +
          fields.slice(0, LISTED_FIELDS).join(', ')
        : part === 'value'
          ? 'its value is no JSON object; remove the line if it is no record, or take the id from the key or a header'
          : `dump the topic with \`kcat -C -J -e\`, or with print.${part}=true in the console consumer`
    return new TrialError('input', `the record in line ${record.line} of '${file.path}' has no ${file.id}`, hint)
  }

  private partOf(record: DumpRecord): unknown {
    return this.part === 'headers' ? headersOf(record.headers) : record[this.part]
  }

  /** The name of a field may have dots itself, as those of headers often do. */
  private fieldOf(outer: unknown, names: readonly string[]): unknown {
    if (names.length === 0) return outer
    const data = this.decoded(outer)
    if (typeof data !== 'object' || data === null) return undefined
    for (let length = 1; length <= names.length; length++) {
      const name = length === 1 ? names[0]! : names.slice(0, length).join('.')
      const found = Object.hasOwn(data, name) ? this.fieldOf(Reflect.get(data, name), names.slice(length)) : undefined
      if (found !== undefined) return found
    }
    return undefined
  }

  private decoded(data: unknown): unknown {
    return typeof data === 'string' ? (structureOf(data, this.file.path) ?? data) : data
  }
}
