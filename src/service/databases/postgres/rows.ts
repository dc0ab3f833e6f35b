/** Encodes the harness's own queries as PostgreSQL messages, and decodes the rows in the responses. */
import { errorFields, message, type Message, splitMessages, textsOf } from './protocol.ts'

export type PostgresValue = string | number | boolean | null
export type PostgresRow = Readonly<Record<string, PostgresValue>>

/** An error that PostgreSQL has reported. */
export class PostgresError extends Error {
  override readonly name = 'PostgresError'
  readonly code: string

  constructor(code: string, text: string) {
    super(text)
    this.code = code
  }
}

/** Encodes one statement and its parameters in the extended query protocol. */
export function statementMessages(sql: string, values: readonly PostgresValue[]): Uint8Array {
  const count = Buffer.alloc(2)
  count.writeInt16BE(values.length)
  const parameters = values.flatMap(value => {
    const text = value === null ? new Uint8Array() : Buffer.from(String(value))
    const length = Buffer.alloc(4)
    length.writeInt32BE(value === null ? -1 : text.length)
    return [length, text]
  })
  const none = new Uint8Array(2)
  return Buffer.concat([
    message('P', '', sql, none),
    message('B', '', '', none, count, ...parameters, none),
    message('D', Uint8Array.of(0x50), ''),
    message('E', '', new Uint8Array(4)),
    message('S'),
  ])
}

/** @throws PostgresError for the first error in the response */
export function rowsOf(answer: Uint8Array): PostgresRow[] {
  const { messages } = splitMessages(answer)
  const failure = messages.find(({ type }) => type === 'E')
  if (failure !== undefined) {
    const fields = errorFields(failure)
    throw new PostgresError(fields.get('C') ?? '', fields.get('M') ?? '')
  }
  let columns: readonly Column[] = []
  const rows: PostgresRow[] = []
  for (const one of messages) {
    if (one.type === 'T') columns = columnsOf(one)
    if (one.type === 'D') rows.push(Object.fromEntries(valuesOf(one).map((text, at) => columns[at]!(text))))
  }
  return rows
}

/** Converts the text of a value to a pair of column name and typed value. */
type Column = (text: string | null) => readonly [string, PostgresValue]

const BOOLEAN = 16
/** The type ids of int8, int2, int4, oid, float4 and float8. */
const NUMBERS: ReadonlySet<number> = new Set([20, 21, 23, 26, 700, 701])

function columnsOf({ bytes }: Message): readonly Column[] {
  const view = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length)
  let at = 7
  return Array.from({ length: view.readInt16BE(5) }, () => {
    const name = textsOf(bytes, at)[0]!
    at += Buffer.byteLength(name) + 1
    const type = view.readInt32BE(at + 6)
    at += 18
    return text => [name, text === null ? null : valueOf(type, text)]
  })
}

function valueOf(type: number, text: string): PostgresValue {
  if (type === BOOLEAN) return text === 't'
  const isExact = NUMBERS.has(type) && (type !== 20 || Number.isSafeInteger(Number(text)))
  return isExact ? Number(text) : text
}

function valuesOf({ bytes }: Message): (string | null)[] {
  const view = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length)
  let at = 7
  return Array.from({ length: view.readInt16BE(5) }, () => {
    const length = view.readInt32BE(at)
    at += 4
    if (length < 0) return null
    at += length
    return view.toString('utf8', at - length, at)
  })
}
