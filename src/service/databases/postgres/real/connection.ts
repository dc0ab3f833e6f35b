/** Gives the harness a synchronous connection to a real PostgreSQL server, for migrations, seeds and checks. */
import type { SizeOf } from '../../stores/framer.ts'
import type { RealServer, Wire } from '../../stores/real-server.ts'
import { message, queryMessage, startupMessage } from '../protocol.ts'
import { PostgresError, type PostgresRow, type PostgresValue, rowsOf, statementMessages } from '../rows.ts'

export const SOCKET = '.s.PGSQL.5432'
/** Migrations may alter the role `postgres`, so the harness has its own. */
export const OWN_ROLE = 'kafka_trial'
const STARTING_UP = '57P03'
const READY = 'Z'.charCodeAt(0)
const COPY_IN = 'G'.charCodeAt(0)

export const sizeOfMessage: SizeOf = bytes => {
  const size = bytes.length < 5 ? Infinity : 1 + bytes.readInt32BE(1)
  return size <= bytes.length ? size : 0
}

export class ControlConnection {
  /** The transaction status of the latest ReadyForQuery. `I` means that no transaction is open. */
  status = 'I'
  private readonly server: RealServer
  private wire!: Wire

  /** Connects, and retries while the server is starting up. @throws PostgresError */
  constructor(server: RealServer, database: string, parameters: Readonly<Record<string, string>> = {}) {
    this.server = server
    const login = { user: OWN_ROLE, database, client_encoding: 'UTF8', ...parameters }
    server.poll(() => {
      this.wire = server.connect(SOCKET, sizeOfMessage)
      try {
        this.exchange(startupMessage(new Map(Object.entries(login))))
        return true
      } catch (error) {
        if (error instanceof PostgresError && error.code === STARTING_UP) return false
        throw error
      }
    }, 10)
  }

  /** A client can close this connection with `pg_terminate_backend`. @throws TrialError if the server has ended */
  get isClosed(): boolean {
    return this.server.waitAtMost(0, () => this.wire.isClosed || this.wire.hasMessage)
  }

  /** Runs any number of statements. `copied`: the rows for a `COPY ... FROM stdin`. @throws PostgresError */
  execute(sql: string, copied?: string): PostgresRow[] {
    return this.exchange(queryMessage(sql), copied)
  }

  /** @throws PostgresError */
  query(sql: string, values: readonly PostgresValue[] = []): PostgresRow[] {
    return this.exchange(statementMessages(sql, values))
  }

  /** Waits until the session has ended, because it would keep others from copying or dropping its database. */
  close(): void {
    this.wire.write(message('X'))
    while (this.wire.readUnlessClosed() !== undefined);
  }

  private exchange(request: Uint8Array, copied?: string): PostgresRow[] {
    const { wire } = this
    const response: Buffer[] = []
    wire.write(request)
    for (let one = wire.readUnlessClosed(); one !== undefined; one = wire.readUnlessClosed()) {
      response.push(one)
      if (one[0] === COPY_IN)
        wire.write(
          copied === undefined
            ? message('f', 'there are no rows')
            : Buffer.concat([message('d', Buffer.from(copied)), message('c')]),
        )
      if (one[0] !== READY) continue
      this.status = String.fromCharCode(one[5]!)
      return rowsOf(Buffer.concat(response))
    }
    // If the server sent a fatal error before it closed the connection, this throws that error.
    rowsOf(Buffer.concat(response))
    return this.server.fail('has closed a connection')
  }
}
