/** Collects the packets of one MySQL response, and decodes its status, error and rows. */
import { classifyStatement } from '../../../base/sql/classify.ts'
import { COMMAND, Reader } from './packets.ts'
import { binaryValue, type Column, isNullAt, NULL_VALUE, readColumn, type Row, textValue } from './values.ts'

export const IN_TRANSACTION = 1
export const AUTOCOMMIT = 2
const MORE_RESULTS = 8
const MAX_SHOWN_ROWS = 3
const UNREPEATABLE =
  /^(?:(?:create|update|check)_time|created|modified|last_altered|(?:table_)?rows|cardinality|data_free|(?:data|index|avg_row)_length)$/i

export interface MysqlError {
  readonly code: number
  readonly message: string
}

const isEof = (payload: Buffer): boolean => payload[0] === 254 && payload.length < 9

export class Response {
  readonly payloads: Buffer[] = []
  /** The indexes of the payloads that are column definitions. */
  readonly definitions: number[] = []
  isWhole = false
  error: MysqlError | undefined = undefined
  /** The server's status flags. They are undefined after an error, and in the response to a prepare. */
  status: number | undefined = undefined
  changed = 0
  /** An UPDATE has found a row. Without the flag FOUND_ROWS, `count` leaves out rows that had their values already. */
  hasMatched = false
  /** The columns of the latest result set. */
  columns: Column[] = []
  private rowPayloads: Buffer[] = []
  private readonly command: number
  private expects: 'result' | 'columns' | 'rows' = 'result'
  /** How many lists of definitions (parameters, columns) are still to come in the response to a prepare. */
  private lists = 0
  private statusAt = 0

  constructor(command: number) {
    this.command = command
  }

  /** Creates a response that the harness gives in place of the server. */
  static of(payload: Buffer): Response {
    const response = new Response(COMMAND.query)
    response.take(payload)
    return response
  }

  take(payload: Buffer): void {
    this.payloads.push(payload)
    if (payload[0] === 255) {
      this.error = { code: payload.readUInt16LE(1), message: payload.toString('utf8', payload[3] === 35 ? 9 : 3) }
      this.status = undefined
      this.isWhole = true
    } else if (this.expects === 'result') this.begin(payload)
    else if (this.expects === 'rows') {
      if (isEof(payload)) this.endResult(payload, 3)
      else this.rowPayloads.push(payload)
    } else if (!isEof(payload)) {
      this.definitions.push(this.payloads.length - 1)
      this.columns.push(readColumn(payload))
    } else if (this.command === COMMAND.prepare) this.isWhole = --this.lists === 0
    else this.expects = 'rows'
  }

  /** Tells the client that the response to a further statement follows. */
  announceMore(): void {
    this.payloads.at(-1)![this.statusAt]! |= MORE_RESULTS
  }

  /** Tells the client that no transaction is open, although the harness has opened one for this statement. */
  announceCommitted(): void {
    if (this.status === undefined) return
    this.status = (this.status & ~IN_TRANSACTION) | AUTOCOMMIT
    this.payloads.at(-1)!.writeUInt16LE(this.status, this.statusAt)
  }

  get count(): number {
    return this.rowPayloads.length + this.changed
  }

  rows(limit = Infinity): Row[] {
    const { columns } = this
    const isBinary = this.command === COMMAND.execute
    return this.rowPayloads.slice(0, limit).map(payload => {
      const reader = new Reader(payload, isBinary ? 1 : 0)
      const nulls = reader.take(isBinary ? (columns.length + 9) >> 3 : 0)
      const valueOf = (column: Column, at: number) =>
        !isBinary ? textValue(reader, column) : isNullAt(nulls, at, 2) ? null : binaryValue(reader, column)
      return Object.fromEntries(columns.map((column, at) => [column.name, valueOf(column, at)]))
    })
  }

  /** Makes a result from the catalog deterministic: times and estimates become NULL, and unordered rows are sorted. */
  makeCatalogRepeatable(isOrdered: boolean): void {
    const { columns, payloads, rowPayloads } = this
    if (this.error !== undefined || rowPayloads.length === 0) return
    const isBinary = this.command === COMMAND.execute
    const names = this.rows().map(row => String(row['TABLE_NAME'] ?? row['table_name'] ?? ''))
    const rows = rowPayloads.map((payload, index) => {
      const reader = new Reader(payload)
      const head = reader.take(isBinary ? 1 + ((columns.length + 9) >> 3) : 0)
      const cells = columns.map((column, at) => {
        const from = reader.at
        if (!isBinary) textValue(reader, column)
        else if (!isNullAt(head, at, 10)) binaryValue(reader, column)
        if (!UNREPEATABLE.test(column.name)) return payload.subarray(from, reader.at)
        if (isBinary) head[(at + 10) >> 3]! |= 1 << ((at + 10) & 7)
        return isBinary ? Buffer.alloc(0) : Buffer.of(NULL_VALUE)
      })
      return { name: isOrdered ? '' : names[index]!, payload: Buffer.concat([head, ...cells]) }
    })
    this.rowPayloads = rows.sort((a, b) => Number(a.name > b.name) - Number(a.name < b.name)).map(row => row.payload)
    payloads.splice(-1 - rows.length, rows.length, ...this.rowPayloads)
  }

  /** Summarizes the response for the report of a failure. */
  describe(sql: string): string {
    if (this.error !== undefined) return this.error.message
    const { verb } = classifyStatement(sql, 'mysql')
    if (verb === 'COMMIT' || verb === 'ROLLBACK') return verb
    if (this.columns.length === 0) return `${this.changed} ${this.changed === 1 ? 'row' : 'rows'} changed`
    const shown = (_: string, one: unknown) => (one instanceof Uint8Array ? Buffer.from(one).toString('hex') : one)
    const rows = this.rows(MAX_SHOWN_ROWS).map(row => JSON.stringify(row, shown))
    return [`SELECT ${this.rowPayloads.length}`, ...rows].join(' ')
  }

  private begin(payload: Buffer): void {
    if (this.command === COMMAND.prepare) {
      this.lists = [5, 7].filter(at => payload.readUInt16LE(at) > 0).length
      this.isWhole = this.lists === 0
      this.expects = 'columns'
    } else if (payload[0] === 0) {
      const reader = new Reader(payload, 1)
      this.changed += reader.count()
      reader.count()
      this.hasMatched ||= /Rows matched: [1-9]/.test(payload.toString('latin1', reader.at))
      this.endResult(payload, reader.at)
    } else {
      this.expects = 'columns'
      this.columns = []
      this.rowPayloads = []
    }
  }

  private endResult(payload: Buffer, statusAt: number): void {
    this.statusAt = statusAt
    this.status = payload.readUInt16LE(statusAt)
    this.isWhole = (this.status & MORE_RESULTS) === 0
    this.expects = 'result'
  }
}
