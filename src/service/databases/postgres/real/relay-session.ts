/**
 * Relays one client connection to a real PostgreSQL. It splits the requests into units (a query, or the messages up to
 * a Sync), and finds the end of each unit's response.
 */
import { type Chunk, chunkFrame, type Connection } from '../../../../simulator/api/network.ts'
import {
  ASKS_TO_ENCRYPT,
  CANCELS,
  type Message,
  splitMessages,
  startupMessage,
  startupParameters,
} from '../protocol.ts'
import { isReplication } from '../replication.ts'
import { hasEffect, type SessionState, type Unit, UnitReader } from '../units.ts'
import type { RelayServer } from './relay-server.ts'

/** Messages that get a response of their own, and the types with which those responses end. */
const REQUESTS = 'PBCDE'
const RESPONSES = '123TnCIs'

export interface RunningUnit {
  readonly unit: Unit
  readonly isCommit: boolean
  /** Whether a fault will close the connection in place of the response. */
  readonly isLost: boolean
  /** The result of `Databases#writeMark` before the unit, or undefined if the response will show any write. */
  readonly mark: string | undefined
  readonly response: Message[]
  /** What the client has sent for its COPY. */
  readonly rows: Uint8Array[]
}

export class RelaySession implements SessionState {
  readonly id: number
  readonly connection: Connection
  status = 'I'
  hasEffects = false
  /** This is always false, because real processes get no injected serialization failures. */
  readonly isIsolated = false
  /** The process id of the session's backend in the real server. */
  pid = 0
  isClosed = false
  running: RunningUnit | undefined = undefined
  /** `raw` is for replication connections and cancel requests, whose bytes are passed on unchanged. */
  private phase: 'new' | 'login' | 'units' | 'raw' = 'new'
  private lacksSync = false
  /** After an error, the server ignores all messages before a Sync. */
  private isSkipping = false
  /** The server reads the rows of a COPY. */
  private isCopying = false
  private readonly server: RelayServer
  private readonly reader = new UnitReader(undefined)
  private readonly unread: Message[] = []
  private fromClient: Uint8Array = new Uint8Array()
  private fromServer: Uint8Array = new Uint8Array()

  constructor(id: number, server: RelayServer, connection: Connection) {
    this.id = id
    this.server = server
    this.connection = connection
    connection.onFrame = ({ body }) => {
      const { bytes } = body as Chunk
      if (bytes.length === 0) this.close()
      else if (!this.isClosed) this.request(bytes)
    }
    connection.onClose = () => this.close()
  }

  get isInTransaction(): boolean {
    return this.status !== 'I' || this.lacksSync
  }

  get awaitsResponse(): boolean {
    return this.phase === 'login' || this.running !== undefined
  }

  /** Whether all responses to the running unit have arrived. */
  get isAnswered(): boolean {
    if (this.running === undefined) return false
    const { unit, response } = this.running
    if (response.at(-1)?.type === 'Z') return true
    const { messages } = splitMessages(unit.bytes)
    if (messages.at(-1)!.type !== 'H' || this.running.rows.length > 0) return response.some(({ type }) => type === 'Z')
    const count = (all: readonly Message[], types: string): number => all.filter(one => types.includes(one.type)).length
    return this.isSkipping || count(response, 'E') > 0 || count(response, RESPONSES) >= count(messages, REQUESTS)
  }

  /** Takes the next unit, if the session is ready for one. */
  next(): Unit | undefined {
    while (this.phase === 'units' && this.running === undefined && !this.isClosed && this.unread.length > 0) {
      const [unit] = this.reader.read(this.unread.shift()!.bytes)
      if (unit !== undefined) return unit
      if (this.reader.isOver) this.close()
    }
    return undefined
  }

  /** Ends the running unit, and notes what it has changed in the session. */
  settle(): RunningUnit {
    const running = this.running!
    const ready = running.response.findLast(({ type }) => type === 'Z')
    this.running = undefined
    this.isCopying = false
    this.lacksSync = ready === undefined
    this.isSkipping = this.lacksSync && (this.isSkipping || running.response.some(({ type }) => type === 'E'))
    if (ready !== undefined) this.status = String.fromCharCode(ready.bytes[5]!)
    this.hasEffects = this.isInTransaction && (this.hasEffects || hasEffect(running.response))
    return running
  }

  received(bytes: Uint8Array): void {
    if (this.phase === 'raw') return this.send(bytes)
    const { messages, rest } = splitMessages(Buffer.concat([this.fromServer, bytes]))
    this.fromServer = rest
    const passed: Uint8Array[] = []
    for (const one of messages) {
      if (one.type === 'K') this.pid = Buffer.from(one.bytes).readInt32BE(5)
      if (one.type === 'Z' && this.phase === 'login') this.phase = 'units'
      this.running?.response.push(one)
      if (this.running === undefined) passed.push(one.bytes)
      else if (one.type === 'G') {
        // The client waits for this much of the response before it sends its rows.
        passed.push(...this.running.response.slice(this.toldOf(this.running.response, 1)).map(told => told.bytes))
        this.isCopying = true
      }
    }
    this.send(Buffer.concat(passed))
    this.passRows()
  }

  /** Counts the messages that the client has already got: those up to the latest CopyInResponse. */
  toldOf(response: readonly Message[], ignored = 0): number {
    return response.slice(0, response.length - ignored).findLastIndex(({ type }) => type === 'G') + 1
  }

  send(bytes: Uint8Array): void {
    if (bytes.length > 0 && !this.isClosed) this.connection.send(chunkFrame(bytes))
  }

  close(): void {
    if (this.isClosed) return
    this.isClosed = true
    this.connection.close()
    // As in PostgreSQL, a statement runs to its end without its client, unless it needs rows.
    if (this.running === undefined || this.isCopying) this.server.end(this)
  }

  private request(bytes: Uint8Array): void {
    if (this.phase === 'raw') return this.server.link?.write(this.id, bytes)
    this.fromClient = Buffer.concat([this.fromClient, bytes])
    while (this.phase === 'new') if (!this.start()) return
    const { messages, rest } = splitMessages(this.fromClient)
    this.fromClient = rest
    for (const one of messages) this.unread.push(one)
    this.passRows()
    this.server.work()
  }

  /** Forwards the rows of a COPY, up to CopyDone or CopyFail, and in the extended protocol up to the next Sync. */
  private passRows(): void {
    while (this.isCopying && this.unread.length > 0) {
      const { type, bytes } = this.unread.shift()!
      const { unit, rows, response } = this.running!
      const hasEnded = rows.some(row => 'cf'.includes(String.fromCharCode(row[0]!)))
      const hasFailed = response.at(-1)?.type === 'E'
      this.server.link?.write(this.id, bytes)
      rows.push(bytes)
      if (unit.bytes[0] === 'Q'.charCodeAt(0) ? 'cf'.includes(type) : type === 'S' && (hasEnded || hasFailed))
        this.isCopying = false
    }
  }

  /** Reads one startup message. @returns false if none is complete, or if no regular messages will follow */
  private start(): boolean {
    const view = Buffer.from(this.fromClient)
    if (view.length < 8 || view.length < view.readInt32BE(0)) return false
    const request = view.subarray(0, Math.max(8, view.readInt32BE(0)))
    this.fromClient = view.subarray(request.length)
    const code = request.readInt32BE(4)
    if (ASKS_TO_ENCRYPT.has(code)) {
      this.send(Buffer.from('N'))
      return true
    }
    const { link } = this.server
    const parameters = code === CANCELS ? undefined : startupParameters(request)
    if (parameters !== undefined && this.server.refuses(this)) return false
    const user = parameters?.get('user')
    if (user && link !== undefined) parameters!.set('database', link.admit(user, parameters!.get('database') || user))
    this.phase = parameters === undefined || isReplication(parameters) ? 'raw' : 'login'
    link?.open(this.id)
    link?.write(this.id, parameters === undefined ? request : startupMessage(parameters, code))
    if (this.phase === 'raw') link?.write(this.id, this.fromClient)
    return this.phase === 'login'
  }
}
