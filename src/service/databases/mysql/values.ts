/** Decodes MySQL's column definitions and values, in the text and binary protocols, and formats SQL literals. */
import { toJson } from '../../../../workloads/user/input/stored-data.ts'
import { Reader } from './packets.ts'
import { isDate } from '../../../base/runtime/built-ins.ts'

export type Value = string | number | Uint8Array | null
export type Row = Record<string, Value>

export interface Column {
  readonly name: string
  readonly type: number
  readonly isUnsigned: boolean
  readonly isBinary: boolean
  readonly isKey: boolean
}

const INTEGER_SIZES: Readonly<Record<number, number>> = { 1: 1, 2: 2, 3: 4, 8: 8, 9: 4, 13: 2 }
const FLOAT = 4
const DOUBLE = 5
const NULL = 6
const TIME = 11
const BIT = 16
const JSON_TYPE = 245
const BLOB = 252
const DATES: ReadonlySet<number> = new Set([7, 10, 12])
const BINARY_COLLATION = 63
export const NULL_VALUE = 251
const KEY_FLAG = 2
const UNSIGNED_FLAG = 32
const BINARY_FLAG = 128
/** These offsets count back from the end of a column definition. */
const AT = { collation: 12, length: 10, type: 6, flags: 5 }

export function readColumn(payload: Buffer): Column {
  const reader = new Reader(payload)
  const name = Array.from({ length: 5 }, () => reader.counted())[4]!.toString()
  const { length } = payload
  const type = payload[length - AT.type]!
  const flags = payload.readUInt16LE(length - AT.flags)
  const hasBytes = type === BIT || (type >= 249 && payload.readUInt16LE(length - AT.collation) === BINARY_COLLATION)
  return { name, type, isUnsigned: (flags & UNSIGNED_FLAG) > 0, isBinary: hasBytes, isKey: (flags & KEY_FLAG) > 0 }
}

/** MariaDB keeps JSON as LONGTEXT with a binary collation. Clients parse it only if it has MySQL's type. */
export function withJsonType(payload: Buffer): Buffer {
  const { length } = payload
  const isLongText =
    payload[length - AT.type] === BLOB &&
    payload.readUInt32LE(length - AT.length) >= 2 ** 30 &&
    payload.readUInt16LE(length - AT.collation) !== BINARY_COLLATION
  if (isLongText && payload.readUInt16LE(length - AT.flags) & BINARY_FLAG) payload[length - AT.type] = JSON_TYPE
  return payload
}

export function withName(payload: Buffer, rename: (name: string) => string): Buffer {
  const reader = new Reader(payload)
  for (let skipped = 0; skipped < 4; skipped++) reader.counted()
  const before = payload.subarray(0, reader.at)
  const old = reader.counted().toString('latin1')
  if (rename(old) === old) return payload
  const name = Buffer.from(rename(old).slice(0, 250), 'latin1')
  return Buffer.concat([before, Buffer.of(name.length), name, payload.subarray(reader.at)])
}

const exactly = (text: string): Value => (Number.isSafeInteger(Number(text)) ? Number(text) : text)

export function textValue(reader: Reader, { type, isBinary }: Column): Value {
  if (reader.bytes[reader.at] === NULL_VALUE) {
    reader.at++
    return null
  }
  const bytes = reader.counted()
  if (isBinary) return Uint8Array.from(bytes)
  if (type in INTEGER_SIZES) return exactly(bytes.toString())
  return type === FLOAT || type === DOUBLE ? Number(bytes.toString()) : bytes.toString()
}

export function binaryValue(reader: Reader, column: Pick<Column, 'type' | 'isUnsigned' | 'isBinary'>): Value {
  const { type, isUnsigned, isBinary } = column
  const size = INTEGER_SIZES[type]
  if (size !== undefined) {
    const whole = Buffer.concat([reader.take(size)], 8).readBigUInt64LE()
    return exactly(String(isUnsigned ? whole : BigInt.asIntN(8 * size, whole)))
  }
  if (type === NULL) return null
  if (type === FLOAT) return Buffer.concat([reader.take(4)], 4).readFloatLE()
  if (type === DOUBLE) return Buffer.concat([reader.take(8)], 8).readDoubleLE()
  const bytes = reader.counted()
  if (type !== TIME && !DATES.has(type)) return isBinary ? Uint8Array.from(bytes) : bytes.toString()
  const parts = Buffer.concat([bytes], 8)
  const two = (from: number, to: number, between: string): string =>
    [...parts.subarray(from, to)].map(part => String(part).padStart(2, '0')).join(between)
  return type === TIME ? two(5, 8, ':') : `${parts.readUInt16LE(0)}-${two(2, 4, '-')} ${two(4, 7, ':')}`
}

/** Reads a NULL bitmap, in which the first value has the bit `offset`. */
export const isNullAt = (bitmap: Buffer, index: number, offset = 0): boolean =>
  ((bitmap[(index + offset) >> 3] ?? 0) & (1 << ((index + offset) & 7))) > 0

export function literalOf(value: unknown): string {
  if (value === null || value === undefined) return 'NULL'
  if (typeof value === 'number' || typeof value === 'bigint' || typeof value === 'boolean') return String(value)
  if (value instanceof Uint8Array) return `x'${Buffer.from(value).toString('hex')}'`
  if (isDate(value)) return literalOf(value.toISOString().slice(0, -1).replace('T', ' '))
  const text = typeof value === 'string' ? value : toJson(value, bytes => Buffer.from(bytes).toString('base64'))
  return `'${text.replace(/['\\]/g, '$&$&')}'`
}

export const quoted = (name: string): string => `\`${name.replaceAll('`', '``')}\``

/** A prepared statement of one connection. Clients send the types of its parameters only when they change. */
export class Prepared {
  readonly sql: string
  private readonly count: number
  private types: Buffer = Buffer.alloc(0)

  constructor(sql: string, count: number) {
    this.sql = sql
    this.count = count
  }

  /** Decodes the parameter values in the payload of a COM_STMT_EXECUTE. */
  valuesOf(payload: Buffer): readonly Value[] {
    if (this.count === 0) return []
    const reader = new Reader(payload, 10)
    const nulls = reader.take((this.count + 7) >> 3)
    if (reader.integer(1) === 1) this.types = Buffer.from(reader.take(2 * this.count))
    return Array.from({ length: this.count }, (_, index) => {
      const [type = NULL, flags = 0] = this.types.subarray(2 * index)
      return isNullAt(nulls, index) ? null : binaryValue(reader, { type, isUnsigned: flags > 0, isBinary: false })
    })
  }
}
