/** One connection of a client, and the state that PostgreSQL keeps for it. */
import { type Chunk, chunkFrame, type Connection } from '../../../env/network.ts'
import type { PostgresProcess } from './process.ts'
import { type Message, message, queryMessage, splitMessages, textsOf } from './protocol.ts'
import type { PostgresServer } from './server.ts'
import { bindsSession, setStatement, settingsIn, settingsOfOptions } from './session-state.ts'
import { type Preparation, type Unit, UnitReader } from './units.ts'

/** Codes in the place of a protocol version. */
const ASKS_FOR_TLS = 80_877_103
const ASKS_FOR_GSS = 80_877_104
const CANCELS = 80_877_102

/** Parameters of the first message that are no settings. */
const NO_SETTINGS: ReadonlySet<string> = new Set(['user', 'database', 'replication', 'options'])

/** Type of the response to a Parse message. */
const PARSED = '1'
const LISTENS = /(?:^|;)\s*listen\b/i
/** What PostgreSQL answers to statements that leave nothing to commit. */
const WITHOUT_EFFECT = /^(?:BEGIN|START TRANSACTION|SET|SHOW|(?:SELECT|UPDATE|DELETE|INSERT 0) 0)$/

export class Session {
  readonly id: number
  readonly connection: Connection
  /** It can be lent to another session between two transactions. */
  process: PostgresProcess | undefined = undefined
  /** What its process must run before the next unit, to know settings and prepared statements. */
  missing: readonly Uint8Array[] = []
  /** `I`: no transaction is open. */
  status = 'I'
  /** The open transaction has found or changed something. That of a worker that polls an empty table has not. */
  hasEffects = false
  /** The client has sent no Sync after its latest messages, so their transaction is open too. */
  private lacksSync = false
  /** A unit of work has begun, and its response is not sent yet. */
  isBusy = false
  isClosed = false
  /** It must keep its process. */
  isBound = false
  isListening = false
  private readonly server: PostgresServer
  private readonly reader = new UnitReader(bytes => this.send(bytes))
  private readonly units: Unit[] = []
  private first: Uint8Array = new Uint8Array()
  private hasStarted = false
  /** Statements that set what is not the default. */
  private readonly settings: string[] = []
  /** Those of the open transaction, which it may take back. */
  private newSettings: string[] = []
  /** Parse messages of the statements with a name, which live as long as the session. */
  private readonly prepared = new Map<string, Message>()

  constructor(id: number, server: PostgresServer, connection: Connection) {
    this.id = id
    this.server = server
    this.connection = connection
    connection.onFrame = ({ body }) => {
      const { bytes } = body as Chunk
      // The client has ended its direction.
      if (bytes.length === 0) this.close()
      else this.receive(bytes)
    }
    connection.onClose = () => this.close()
  }

  get hasWork(): boolean {
    return !this.isBusy && this.units.length > 0
  }

  /** The client has said goodbye, and has all responses. */
  get isLeaving(): boolean {
    return this.reader.isOver && !this.isBusy && this.units.length === 0
  }

  next(): Unit {
    return this.units.shift()!
  }

  get isInTransaction(): boolean {
    return this.status !== 'I' || this.lacksSync
  }

  /** No transaction and no other state depends on the process. */
  get canLend(): boolean {
    return !this.isBusy && !this.isBound && !this.isInTransaction
  }

  /** Units that make a process like the one that the session had. */
  restored(): readonly Uint8Array[] {
    const prepared = [...this.prepared.values()].map(({ bytes }) => Buffer.concat([bytes, message('S')]))
    return [...this.settings.map(queryMessage), ...prepared]
  }

  send(bytes: Uint8Array): void {
    if (bytes.length > 0 && !this.isClosed) this.connection.send(chunkFrame(bytes))
  }

  close(): void {
    if (this.isClosed) return
    this.isClosed = true
    this.connection.close()
    this.units.length = 0
    this.server.closed(this)
  }

  /** Notes what a unit has changed in the session. */
  note({ statements, prepares }: Unit, answer: Uint8Array): void {
    const { messages } = splitMessages(answer)
    const ready = messages.findLast(({ type }) => type === 'Z')
    this.lacksSync = ready === undefined
    if (ready !== undefined) this.status = String.fromCharCode(ready.bytes[5]!)
    const completed = messages.filter(({ type }) => type === 'C').map(({ bytes }) => textsOf(bytes, 5)[0]!)
    this.hasEffects = this.isInTransaction && (this.hasEffects || completed.some(tag => !WITHOUT_EFFECT.test(tag)))
    this.notePrepared(prepares, messages.filter(({ type }) => type === PARSED).length)
    for (const sql of statements) {
      if (bindsSession(sql)) this.isBound = true
      if (LISTENS.test(sql)) this.isListening = true
    }
    if (!messages.some(({ type }) => type === 'E')) this.newSettings.push(...statements.flatMap(settingsIn))
    if (this.isInTransaction) return
    const end = messages.findLast(({ type }) => type === 'C')
    if (end === undefined || textsOf(end.bytes, 5)[0] !== 'ROLLBACK') this.settings.push(...this.newSettings)
    this.newSettings = []
  }

  /** `parsed`: how many Parse messages have succeeded. */
  private notePrepared(prepares: readonly Preparation[], parsed: number): void {
    let left = parsed
    for (const { name, parse } of prepares) {
      if (parse === undefined) this.prepared.delete(name)
      else if (left-- > 0 && name !== '') this.prepared.set(name, parse)
    }
  }

  private receive(bytes: Uint8Array): void {
    let rest = bytes
    if (!this.hasStarted) {
      this.first = Buffer.concat([this.first, bytes])
      while (!this.hasStarted) if (!this.start()) return
      rest = this.first
    }
    this.units.push(...this.reader.read(rest))
    if (this.isLeaving) this.close()
    else this.server.work()
  }

  /** Reads one of the first messages. @returns false when none is complete, or the connection has ended */
  private start(): boolean {
    const view = Buffer.from(this.first)
    if (view.length < 8 || view.length < view.readInt32BE(0)) return false
    const request = view.subarray(0, view.readInt32BE(0))
    this.first = view.subarray(request.length)
    const code = request.readInt32BE(4)
    if (code === ASKS_FOR_TLS || code === ASKS_FOR_GSS) {
      // The TLS sockets of a service carry plain bytes, so nothing changes here after a yes.
      this.send(Buffer.from(code === ASKS_FOR_TLS ? 'S' : 'N'))
      return true
    }
    if (code === CANCELS) {
      this.server.cancel(request.readInt32BE(8))
      this.close()
      return false
    }
    this.hasStarted = true
    const texts = textsOf(request, 8)
    for (let at = 0; texts[at]; at += 2) {
      const name = texts[at]!
      if (name === 'options') this.settings.push(...settingsOfOptions(texts[at + 1]!))
      if (NO_SETTINGS.has(name) || name.startsWith('_pq_')) continue
      this.settings.push(setStatement(name, texts[at + 1]!))
    }
    this.server.greet(this)
    return true
  }
}
