/**
 * Serves one connection of a service to MySQL. It handles the login and the commands of the protocol, and passes
 * statements to `SessionStatements` once they are rewritten to be deterministic.
 */
import type { ServerClock } from '../server-clock.ts'
import type { StoreClient, StoreMachine, StoreSession } from '../stores/store-machine.ts'
import type { Databases } from './databases.ts'
import type { LockWaits } from './lock-waits.ts'
import type { Mysqld } from './mysqld.ts'
import {
  asksForTls,
  COMMAND,
  command,
  errorPayload,
  greeting,
  MAX_PAYLOAD,
  MULTI_STATEMENTS,
  packets,
  payloadOf,
  Reader,
  readLogin,
} from './packets.ts'
import { Response } from './response.ts'
import { type Request, SessionStatements } from './session-statements.ts'
import { deniedIn, repeatableSql, statementsOf, withValues } from './sql.ts'
import { Prepared, withJsonType, withName } from './values.ts'

/** What the sessions share from a start of the simulated server until it crashes. */
export interface MysqlProcess {
  readonly machine: StoreMachine
  readonly clock: ServerClock
  readonly mysqld: Mysqld
  readonly databases: Databases
  readonly waits: LockWaits
  readonly sessions: Set<SessionStatements>
  draw(): number
}

/** MySQL's error for a statement that needs a further privilege. */
const ACCESS_DENIED = 1227

type Rename = (column: string) => string

export class MysqlSession implements StoreSession {
  private readonly process: MysqlProcess
  private readonly client: StoreClient
  /** This is undefined before the login. */
  private statements: SessionStatements | undefined = undefined
  private takesSeveral = false
  /** Prepared statements get ids from the harness, because the server's ids depend on earlier sessions. */
  private readonly prepared = new Map<
    number,
    { readonly id: number; readonly own: Prepared; readonly rename: Rename }
  >()
  private preparations = 0

  constructor(process: MysqlProcess, client: StoreClient) {
    this.process = process
    this.client = client
    if (client.injected(['store-connect'], 'a new session', []) === undefined)
      client.send(packets([greeting(process.mysqld.control.version, client.id)], 0))
    else {
      client.send(packets([errorPayload(1040, '08004', 'Too many connections')], 0))
      client.close()
    }
  }

  closed(): void {
    if (this.statements === undefined) return
    this.process.sessions.delete(this.statements)
    this.statements.close()
    this.process.waits.freed()
  }

  request(packet: Buffer): void {
    const { machine } = this.process
    const payload = payloadOf(packet)
    if (payload.length === MAX_PAYLOAD) machine.refuse('a statement of 16 MB', 'send smaller statements')
    if (this.statements === undefined) return this.logIn(payload, packet[3]!)
    const { statements } = this
    switch (payload[0]) {
      case COMMAND.quit:
        return this.client.close()
      case COMMAND.query:
        return this.query(payload.toString('latin1', 1))
      case COMMAND.prepare:
        return this.prepare(payload.toString('latin1', 1))
      case COMMAND.execute:
      case COMMAND.longData:
      case COMMAND.closeStatement:
      case COMMAND.resetStatement:
        return this.usePrepared(payload)
      case COMMAND.ping:
        return this.respond([statements.ok()])
      case COMMAND.use:
        return this.respond([statements.use(payload.toString('utf8', 1))])
      case COMMAND.changeUser:
      case COMMAND.resetConnection: {
        const reader = new Reader(payload, 1)
        reader.terminated()
        reader.counted()
        this.prepared.clear()
        statements.reset()
        return this.respond([statements.use(reader.terminated())])
      }
      default:
        machine.refuse(`the command ${payload[0]} of the protocol`, 'use queries and prepared statements')
    }
  }

  private logIn(payload: Buffer, sequence: number): void {
    if (asksForTls(payload)) return
    const login = readLogin(payload)
    if (login === undefined) return this.client.close()
    this.takesSeveral = (login.capabilities & MULTI_STATEMENTS) > 0
    this.statements = new SessionStatements(this.process, this.client, login)
    this.process.sessions.add(this.statements)
    const response = this.statements.use(login.database)
    this.client.send(packets(response.payloads, sequence + 1))
    if (response.error !== undefined) this.client.close()
  }

  /** `sql` is decoded as Latin-1, so that the bytes of any encoding pass through unchanged. */
  private rewrite(sql: string): { readonly sql: string; readonly rename: Rename } {
    const { machine, mysqld } = this.process
    const refuse = machine.refuse.bind(machine)
    return repeatableSql(sql, { connectionId: this.client.id, isMariadb: mysqld.isMariadb, refuse })
  }

  private denied(sql: string): Response | undefined {
    const what = deniedIn(sql)
    if (what === undefined) return undefined
    this.process.machine.options.runState.activity.denied.add(what)
    const denial = `Access denied; a trial does not show ${what}, which differs between runs`
    const response = Response.of(errorPayload(ACCESS_DENIED, '42000', denial))
    this.client.ran(() => ({ sql: asText(sql), result: response.describe(sql) }))
    return response
  }

  /** Splits a query into its statements, so that each can wait or fail separately. */
  private query(text: string): void {
    const several = this.takesSeveral ? statementsOf(text) : []
    const parts = several.length > 1 ? several : [text]
    const responses: Response[] = []
    const next = (): void => {
      const written = parts[responses.length]!
      const denial = this.denied(written)
      if (denial !== undefined) return this.respond([...responses, denial])
      const { sql, rename } = this.rewrite(written)
      const request: Request = { text: asText(written), payload: command(COMMAND.query, sql, 'latin1') }
      this.statements!.run(request, response => {
        responses.push(this.asExpected(response, rename))
        if (response.error !== undefined || responses.length === parts.length) return this.respond(responses)
        response.announceMore()
        next()
      })
    }
    next()
  }

  private prepare(written: string): void {
    const denial = this.denied(written)
    if (denial !== undefined) return this.respond([denial])
    const { sql, rename } = this.rewrite(written)
    const request = { text: asText(written), payload: command(COMMAND.prepare, sql, 'latin1') }
    this.statements!.run(request, response => {
      const first = response.payloads[0]!
      if (response.error === undefined) {
        const own = new Prepared(request.text, first.readUInt16LE(7))
        this.prepared.set(++this.preparations, { id: first.readUInt32LE(1), own, rename })
        first.writeUInt32LE(this.preparations, 1)
      }
      this.respond([this.asExpected(response, rename)])
    })
  }

  private usePrepared(payload: Buffer): void {
    const code = payload[0]
    const number = new Reader(payload, 1).integer(4)
    const { connection } = this.statements!
    const prepared = this.prepared.get(number)
    const isSilent = code === COMMAND.longData || code === COMMAND.closeStatement
    if (prepared === undefined) {
      if (!isSilent) this.respond([Response.of(errorPayload(1243, 'HY000', 'Unknown prepared statement handler'))])
      return
    }
    payload.writeUInt32LE(prepared.id, 1)
    if (code === COMMAND.closeStatement) this.prepared.delete(number)
    if (isSilent) return connection.tell(payload)
    if (code === COMMAND.resetStatement) return this.respond(connection.ask(payload))
    if ((payload[5] ?? 0) & 1) this.process.machine.refuse('a cursor of a prepared statement', 'read the rows at once')
    const text = withValues(prepared.own.sql, prepared.own.valuesOf(payload))
    this.statements!.run({ text, payload }, response => this.respond([this.asExpected(response, prepared.rename)]))
  }

  private asExpected(response: Response, rename: Rename): Response {
    const { payloads, definitions } = response
    for (const at of definitions)
      payloads[at] = withName(this.process.mysqld.isMariadb ? withJsonType(payloads[at]!) : payloads[at]!, rename)
    return response
  }

  private respond(responses: readonly Response[]): void {
    this.client.send(
      packets(
        responses.flatMap(({ payloads }) => payloads),
        1,
      ),
    )
  }
}

const asText = (bytes: string): string => Buffer.from(bytes, 'latin1').toString()
