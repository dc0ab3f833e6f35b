/**
 * Splits what a client sends to PostgreSQL into units, which the server runs and answers as a whole. A unit is a simple
 * query, or all messages up to a Sync or Flush. The rows of a COPY belong to the unit of their statement.
 */
import { classifyStatement } from '../../../base/sql/classify.ts'
import type { Env } from '../../../simulator/api/env.ts'
import type { Connection } from '../../../simulator/api/network.ts'
import { boundValues } from './binary-values.ts'
import { commandTags, errorFields, message, type Message, splitMessages, textsOf } from './protocol.ts'

/** Messages after which a client waits for a response: query, function call, sync and flush. */
const ENDS_UNIT = 'QFSH'
const TERMINATE = 'X'
const COPY_DATA = 'd'
const COPY_ENDS = 'cf'

const COPIES_IN = /^\s*copy\b[^;]*\bfrom\s+stdin\b/i

export interface Unit {
  readonly bytes: Uint8Array
  /** The statements that it runs, with their parameters. */
  readonly statements: readonly string[]
  /** Its Parse messages, and the Close messages for statements. */
  readonly prepares: readonly Preparation[]
}

/** A unit that has run. */
export interface SettledUnit {
  readonly unit: Unit
  readonly response: readonly Message[]
  /** Whether the unit has written. With PGlite, only the first write of a transaction is noticed. */
  readonly hasWritten: boolean
  /** Whether the unit's error was injected by a fault. */
  readonly isInjected: boolean
  /** The lower-case names of the functions and procedures that may write. */
  readonly volatileRoutines: readonly string[]
}

/** Whether a command tag says that the statement has changed rows. */
export const changesRows = (tag: string): boolean => /^(?:INSERT 0|UPDATE|DELETE|MERGE|COPY) [1-9]/.test(tag)

/** What fault injection and the tracking of writes need to know of a session. */
export interface SessionState {
  readonly connection: Connection
  /** The transaction status of the latest ReadyForQuery. `I` means that no transaction is open. */
  readonly status: string
  readonly isInTransaction: boolean
  /** The open transaction has found or changed something. */
  readonly hasEffects: boolean
  /** The open transaction may get a serialization failure. */
  readonly isIsolated: boolean
}

/** Statements outside of a transaction that only read, unless they call a function. */
const ONLY_READS = new Set(
  'SELECT SHOW SET RESET BEGIN ROLLBACK LISTEN UNLISTEN DISCARD EXPLAIN VALUES TABLE'.split(' '),
)
/** Matches the command tags of statements that leave nothing to commit. */
const WITHOUT_EFFECT = /^(?:BEGIN|START TRANSACTION|SET|SHOW|(?:SELECT|UPDATE|DELETE|INSERT 0) 0)$/

export const hasEffect = (response: readonly Message[]): boolean =>
  commandTags(response).some(tag => !WITHOUT_EFFECT.test(tag))

/** Whether the unit would commit changes. */
export function isCommit({ status, hasEffects }: SessionState, { statements }: Unit): boolean {
  const classified = statements.map(sql => classifyStatement(sql, 'postgres'))
  if (status === 'I') return classified.some(({ verb, writes }) => writes.length > 0 || !ONLY_READS.has(verb))
  return (hasEffects || statements.length > 1) && classified.some(({ verb }) => verb === 'COMMIT')
}

/** Checks the response to a commit. PostgreSQL answers a COMMIT after an error with ROLLBACK. */
export const hasCommitted = (messages: readonly Message[]): boolean =>
  !messages.some(({ type }) => type === 'E') && !commandTags(messages).includes('ROLLBACK')

/** Adds the unit's statements and their results to the trace. */
export function observeUnit(env: Env, client: string, { statements }: Unit, response: readonly Message[]): void {
  if (!env.isTraced) return
  const results = response.flatMap(one =>
    one.type === 'C' ? [textsOf(one.bytes, 5)[0]!] : one.type === 'E' ? [errorFields(one).get('M') ?? 'error'] : [],
  )
  for (const [index, sql] of statements.entries())
    env.observe({ kind: 'database-statement', client, sql, result: results[index] ?? '' })
}

/** A Parse message that prepares a statement, or without `parse` a Close. The name '' is the unnamed statement. */
export interface Preparation {
  readonly name: string
  readonly parse: Message | undefined
}

interface Copy {
  readonly statement: readonly Message[]
  readonly rows: Message[]
  readonly isExtended: boolean
}

export class UnitReader {
  /** The client has ended the session. */
  isOver = false
  /** Texts of the statements that the client has prepared, by name. */
  private readonly prepared = new Map<string, string>()
  private readonly send: ((bytes: Uint8Array) => void) | undefined
  private rest: Uint8Array = new Uint8Array()
  private messages: Message[] = []
  private copy: Copy | undefined = undefined

  /** `send` passes CopyInResponse to the client. It is undefined if a real server sends that message. */
  constructor(send: ((bytes: Uint8Array) => void) | undefined) {
    this.send = send
  }

  /** @returns the units that are complete now */
  read(bytes: Uint8Array): Unit[] {
    const { messages, rest } = splitMessages(Buffer.concat([this.rest, bytes]))
    this.rest = rest
    return messages.flatMap(one => this.take(one) ?? [])
  }

  private take(one: Message): Unit | undefined {
    if (one.type === TERMINATE) this.isOver = true
    if (this.copy !== undefined) return this.takeRow(this.copy, one)
    // Ignore whatever follows Terminate, and the rows of a COPY that has failed.
    if (this.isOver || one.type === COPY_DATA || COPY_ENDS.includes(one.type)) return undefined
    this.messages.push(one)
    if (!ENDS_UNIT.includes(one.type)) return undefined
    const unit = this.unitOf(this.messages)
    const statement = this.messages
    this.messages = []
    if (this.send === undefined || !unit.statements.some(sql => COPIES_IN.test(sql))) return unit
    const isExtended = one.type !== 'Q'
    this.copy = { statement: isExtended ? statement.slice(0, -1) : statement, rows: [], isExtended }
    // This CopyInResponse announces the text format and no columns.
    this.send(message('G', Uint8Array.of(0, 0, 0)))
    return undefined
  }

  /** Collects a message during a COPY. PostgreSQL ignores Sync and Flush until the rows have ended. */
  private takeRow({ statement, rows, isExtended }: Copy, one: Message): Unit | undefined {
    const isComplete = rows.length > 0 && COPY_ENDS.includes(rows.at(-1)!.type)
    const isRow = one.type === COPY_DATA || COPY_ENDS.includes(one.type)
    if (isRow || (isComplete && one.type === 'S')) rows.push(one)
    if (isExtended ? !(isComplete && one.type === 'S') : !COPY_ENDS.includes(one.type)) return undefined
    this.copy = undefined
    return this.unitOf([...statement, ...rows])
  }

  private unitOf(messages: readonly Message[]): Unit {
    const statements: string[] = []
    const prepares: Preparation[] = []
    for (const one of messages) {
      if (one.type === 'Q') statements.push(textsOf(one.bytes, 5)[0]!)
      if (one.type === 'P') {
        const [name = '', sql = ''] = textsOf(one.bytes, 5)
        this.prepared.set(name, sql)
        prepares.push({ name, parse: one })
      }
      if (one.type === 'B') {
        const [, name = ''] = textsOf(one.bytes, 5)
        statements.push(withParameters(this.prepared.get(name) ?? '', one))
      }
      if (one.type === 'C' && one.bytes[5] === 'S'.charCodeAt(0))
        prepares.push({ name: textsOf(one.bytes, 6)[0]!, parse: undefined })
    }
    return { bytes: Buffer.concat(messages.map(({ bytes }) => bytes)), statements, prepares }
  }
}

const LONGEST_PARAMETER = 200

/** Puts the values of a Bind message in place of `$1` and so on. */
function withParameters(sql: string, { bytes }: Message): string {
  // The values of `set_config` are not shortened, because the names of custom settings are read from this text.
  const longest = /\bset_config\b/i.test(sql) ? Infinity : LONGEST_PARAMETER
  const values = boundValues(bytes).map(({ bytes: value, isBinary }) => {
    if (value === null) return 'null'
    const text = isBinary ? `\\x${value.toString('hex')}` : value.toString()
    return `'${text.slice(0, longest).replaceAll("'", "''")}'`
  })
  return sql.replace(/\$(\d+)/g, (whole, number: string) => values[Number(number) - 1] ?? whole)
}

export const inserts = ({ statements }: Unit): boolean =>
  statements.some(sql => classifyStatement(sql, 'postgres').verb === 'INSERT')
