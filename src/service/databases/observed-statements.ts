/**
 * Decodes the bytes of a service's connection to PostgreSQL, and records each statement and its result as events, for
 * the report of a failure.
 */
import { accessOf } from '../../base/sql/classify.ts'
import type { Env } from '../../simulator/api/env.ts'
import { boundValues, guessedText, sizedValues, textOfValue } from './postgres/binary-values.ts'
import { errorFields, message, type Message, splitMessages, textsOf } from './postgres/protocol.ts'
import { rowsOf } from './postgres/rows.ts'
import type { EndedStatement } from '../hosting/probe.ts'
import type { ByteTap } from '../hosting/runtime.ts'
import { shortened } from '../../base/text/shortened.ts'
import { type OfLine, uncutField } from '../../simulator/api/observations/service.ts'

/** The codes of SSLRequest and GSSENCRequest, each of which the server answers with a single byte. */
const ASKS: ReadonlySet<number> = new Set([80_877_103, 80_877_104])
const MAX_ROWS = 3
/** A report searches this many rows for the values of a failure. */
const MAX_SEARCHED_ROWS = 200
const LONGEST = 400

interface Statement {
  readonly id: number
  readonly sql: string
  readonly line: OfLine
  /** A query of the simple protocol may hold several statements. */
  readonly isSimple: boolean
  /** The number of the ReadyForQuery that ends the statement. A client may pipeline several batches. */
  readonly batch: number
  result: string
  uncut?: string
  error: string | null
}

export class ObservedStatements implements ByteTap {
  private readonly env: Env
  private readonly connection: number
  private readonly link: number | undefined
  private readonly line: () => OfLine
  private readonly number: () => number
  private readonly onEnd: ((statement: EndedStatement) => void) | undefined
  private sent: Uint8Array = new Uint8Array()
  private answers: Uint8Array = new Uint8Array()
  private hasStarted = false
  /** The login is the first batch. */
  private sentBatches = 1
  private endedBatches = 0
  /** How many single-byte answers to encryption requests are still to come. */
  private asked = 0
  /** These map prepared statements to their SQL, and portals to their SQL with the bound values. */
  private readonly prepared = new Map<string, string>()
  private readonly portals = new Map<string, string>()
  private readonly running: Statement[] = []
  private readonly ended: Statement[] = []
  /** The messages of the current result that have arrived so far. */
  private result: Message[] = []

  /** `line` returns the service's current source line. `number` returns a new id for a connection or statement. */
  constructor(
    env: Env,
    line: () => OfLine,
    number: () => number,
    onEnd?: (statement: EndedStatement) => void,
    link?: number,
  ) {
    this.link = link
    this.onEnd = onEnd
    this.env = env
    this.connection = number()
    this.line = line
    this.number = number
  }

  sends(bytes: Uint8Array, send: () => void): void {
    const { env } = this
    const { cause } = env
    this.sent = Buffer.concat([this.sent, bytes])
    while (!this.hasStarted && this.start());
    if (this.hasStarted) {
      const { messages, rest } = splitMessages(this.sent)
      this.sent = rest
      for (const one of messages) this.take(one)
    }
    send()
    env.cause = cause
  }

  received(bytes: Uint8Array): void {
    const skipped = Math.min(this.asked, bytes.length)
    this.asked -= skipped
    const { messages, rest } = splitMessages(Buffer.concat([this.answers, bytes.subarray(skipped)]))
    this.answers = rest
    for (const one of messages) this.takeAnswer(one)
  }

  /** Reads one startup message, which has no type letter. @returns whether another startup message may follow */
  private start(): boolean {
    const view = Buffer.from(this.sent)
    if (view.length < 8 || view.length < view.readInt32BE(0)) return false
    this.hasStarted = !ASKS.has(view.readInt32BE(4))
    if (!this.hasStarted) this.asked++
    this.sent = view.subarray(view.readInt32BE(0))
    return !this.hasStarted
  }

  private take({ type, bytes }: Message): void {
    const [first = '', second = ''] = textsOf(bytes, 5)
    if (type === 'Q') this.begin(first, true)
    else if (type === 'P') this.prepared.set(first, second)
    else if (type === 'B')
      this.portals.set(first, withValues(this.prepared.get(second) ?? '', boundValues(bytes).map(textOfValue)))
    else if (type === 'E') this.begin(this.portals.get(first) ?? '', false)
    if (type === 'Q' || type === 'S' || type === 'F') this.sentBatches++
  }

  private begin(text: string, isSimple: boolean): void {
    const { env, connection, link } = this
    const sql = shortened(text.replace(/\s+/g, ' ').trim(), LONGEST)
    const id = this.number()
    const batch = this.sentBatches
    const statement = { id, sql: text, line: this.line(), isSimple, batch, result: '', error: null }
    this.running.push(statement)
    const details = {
      access: accessOf(text, 'postgres'),
      ...uncutField(text, LONGEST),
      ...(link !== undefined && { link }),
    }
    env.cause = env.observe({ kind: 'service-queried', id, connection, sql, ...details, ...statement.line })
  }

  private takeAnswer(one: Message): void {
    const { type } = one
    this.result.push(one)
    if (type === 'C' || type === 'I' || type === 's' || type === 'E') this.endStatement(one)
    if (type !== 'Z') return
    // After an error, the server skips what came before the next Sync.
    this.endedBatches++
    const count = this.running.filter(({ batch }) => batch < this.endedBatches).length
    for (const statement of [...this.ended, ...this.running.splice(0, count)]) {
      const { id, result, uncut = result, error, line } = statement
      const isOpen = one.bytes[5] !== 'I'.charCodeAt(0)
      this.env.observe({
        kind: 'service-query-ended',
        id,
        result,
        ...uncutField(uncut, result.length),
        error,
        isOpen,
        ...line,
      })
    }
    this.ended.length = 0
    this.result = []
  }

  private endStatement({ type, bytes }: Message): void {
    const [statement] = this.running
    this.onEnd?.({
      sql: statement?.sql ?? '',
      rows: type === 'C' ? Number(/\d*$/.exec(textsOf(bytes, 5)[0]!)![0]) : 0,
      error: type === 'E' ? errorFields({ type, bytes }) : undefined,
    })
    if (statement === undefined) return
    // A Sync during a COPY gets no response, so counting alone would fall behind.
    if (type !== 'E') this.endedBatches = statement.batch
    if (type === 'E') statement.error = errorText(bytes)
    else if (type === 'C') {
      const parts = [textsOf(bytes, 5)[0]!, ...rowTexts(this.result, this.env.isTraced ? MAX_SEARCHED_ROWS : MAX_ROWS)]
      statement.result = parts.slice(0, MAX_ROWS + 1).join(' ')
      statement.uncut = parts.join(' ')
    }
    this.result = []
    if (!statement.isSimple) this.ended.push(this.running.shift()!)
  }
}

function errorText(bytes: Uint8Array): string {
  const fields = errorFields({ type: 'E', bytes })
  return `${fields.get('C') ?? ''} ${fields.get('M') ?? ''}`.trim()
}

/**
 * Returns the first rows as JSON, or none if the result lacks a RowDescription, which a client may ask for only once.
 */
function rowTexts(result: readonly Message[], count: number): string[] {
  const described = result.findIndex(({ type }) => type === 'T')
  if (described < 0) return []
  const rows = result.slice(described).filter(({ type }) => type === 'T' || type === 'D')
  return rowsOf(Buffer.concat(rows.slice(0, count + 1).map(inText))).map(row => JSON.stringify(row))
}

/** Converts a DataRow to the text format, since a driver may have asked for the binary format. */
function inText({ type, bytes }: Message): Uint8Array {
  if (type !== 'D') return bytes
  const view = Buffer.from(bytes)
  const values = sizedValues(view, 7, view.readUInt16BE(5)).map(value => {
    const text = value === null ? '' : guessedText(value).replace(/^true$/, value.length === 1 ? 't' : 'true')
    const sized = Buffer.concat([Buffer.alloc(4), Buffer.from(text)])
    sized.writeInt32BE(value === null ? -1 : sized.length - 4)
    return sized
  })
  return message('D', view.subarray(5, 7), ...values)
}

function withValues(sql: string, values: readonly (string | null)[]): string {
  return sql.replace(/'[^']*'|\$(\d+)/g, (part, number: string | undefined) => {
    const value = number === undefined ? undefined : values[Number(number) - 1]
    if (value === undefined) return part
    if (value === null) return 'NULL'
    return /^-?\d+(?:\.\d+)?$/.test(value) ? value : `'${value.replaceAll("'", "''")}'`
  })
}
