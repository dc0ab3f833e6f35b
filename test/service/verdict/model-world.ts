/** Provides the tables, topics and hosts of a model service (model-service.ts), and records what it does to them. */
import { classifyStatement } from '../../../src/base/sql/classify.ts'
import { draw32 } from '../../../src/base/random.ts'
import type { SinkError, SinkWrite } from '../../../src/service/record/writes.ts'
import type { LoggedError } from '../../../src/service/record/service-record.ts'
import { idsIn, type SideEffect, sideEffectOfCall, sideEffectOfRow } from '../../../src/service/side-effects.ts'

type Row = Record<string, string | number | null>

/** Holds all that a model service can read and write in one run: its memory, tables, topics, calls and log. */
export class World {
  now = 0
  /** The number of restarts so far. */
  process = 0
  readonly memory: number[] = []
  readonly writes: SinkWrite[] = []
  readonly errors: SinkError[] = []
  readonly loggedErrors: LoggedError[] = []
  readonly sent: SideEffect[] = []
  /** The ids that the writes of the open transaction share. */
  transaction: number | readonly number[] | undefined = undefined
  private readonly tables = new Map<string, Map<unknown, SideEffect>>()
  private readonly seed: number
  private readonly numbered: readonly string[]
  private randomCount = 0

  constructor(seed: number, numbered: readonly string[] = []) {
    this.numbered = numbered
    this.seed = seed
  }

  get rows(): readonly SideEffect[] {
    return [...this.tables.values()].flatMap(rows => [...rows.values()])
  }

  /** Returns a number that differs between runs, and is too large to be taken for an id. */
  random(): number {
    return 1e10 + draw32(this.seed, 'model', ++this.randomCount)
  }

  get(table: string, key: unknown): Row | undefined {
    return this.tables.get(table)?.get(key)?.row as Row | undefined
  }

  /** Inserts or replaces a row. The column `key` is its primary key. */
  put(table: string, row: Row): void {
    const effect = {
      ...sideEffectOfRow(`table ${table}`, row),
      key: 'key' in row ? ['key'] : [],
      ...(this.numbered.includes(`table ${table}`) && { generated: { key: `table ${table}` } }),
    }
    this.tables.set(table, (this.tables.get(table) ?? new Map()).set(row['key'] ?? effect, effect))
    this.wrote(`table ${table}`, row)
  }

  /** Changes a row as this SQL statement would. */
  upsert(table: string, row: Row, sql: string): void {
    this.put(table, { ...this.get(table, row['key']), ...row })
    this.writes.push({ ...this.writes.pop()!, overwrites: true, statement: classifyStatement(sql, 'postgres').words })
  }

  /** Adds to the column `total` of a row. */
  add(table: string, key: string | number, amount: number): void {
    this.put(table, { key, total: Number(this.get(table, key)?.['total'] ?? 0) + amount })
  }

  /** Inserts a row with this key unless it exists, as an inbox does. Returns whether the row is new. */
  claim(table: string, key: number | string): boolean {
    if (this.get(table, key) !== undefined) return false
    this.put(table, { key })
    return true
  }

  expire(table: string, isOld: (row: Row) => boolean): void {
    for (const [key, { row }] of this.tables.get(table) ?? [])
      if (isOld(row as Row)) this.tables.get(table)!.delete(key)
  }

  send(topic: string, value: unknown, key: string | null = null): void {
    this.sent.push({ sink: `topic ${topic}`, text: JSON.stringify(value), fields: { key, value }, time: this.now })
    this.wrote(`topic ${topic}`, value)
  }

  call(url: string, body: unknown, headers: Record<string, string> = {}, method = 'POST'): void {
    const call = sideEffectOfCall({
      method,
      url,
      headers,
      body: typeof body === 'string' || Buffer.isBuffer(body) ? body.toString() : JSON.stringify(body),
      ...(Buffer.isBuffer(body) && { bytes: body }),
    })
    this.sent.push({ ...call, time: this.now, process: `${this.process}` })
    this.wrote(call.sink, Buffer.isBuffer(body) ? call.text : body)
  }

  /** Records a write that the sink has refused. */
  refuse(sink: string | undefined, id: number | undefined, isConflict = false): void {
    const ids = new Set(id === undefined ? [] : [id])
    this.errors.push({ sink, ids, code: '42601', message: 'refused', isConflict, time: ++this.now })
  }

  /** Records an UPDATE that finds no row. */
  updateNothing(table: string, id: number | undefined): void {
    const ids = new Set(id === undefined ? [] : [id])
    this.writes.push({ sink: `table ${table}`, ids, hasChanged: false, overwrites: true, time: ++this.now })
  }

  logError(text: string): void {
    this.loggedErrors.push({ text, time: ++this.now })
  }

  wrote(sink: string, content: unknown): void {
    const ids = idsIn(JSON.stringify(content))
    const { transaction } = this
    const transactionIds = transaction === undefined ? ids : new Set([transaction].flat())
    this.writes.push({ sink, ids, transactionIds, hasChanged: true, time: ++this.now })
  }
}
