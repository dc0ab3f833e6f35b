/** Starts a real MariaDB or MySQL server on a Unix socket, and provides synchronous connections to it. */
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import type { FoundProgram } from '../stores/find-program.ts'
import { RealServer, type Wire } from '../stores/real-server.ts'
import { COMMAND, command, type Login, loginPayload, OWN_LOGIN, packets, payloadOf, Reader, sizeOf } from './packets.ts'
import { Response } from './response.ts'
import { TIME_ZONE_TABLES, timeZoneInserts } from './time-zones.ts'
import type { Row } from './values.ts'
import { shortened } from '../../../base/text/shortened.ts'

const SOCKET = 'mysqld.sock'
/** The real timeout for row locks, in seconds, is never reached. The harness ends such waits in virtual time. */
export const NO_TIMEOUT = 1_000_000
/** Seconds for which the harness waits for a table. */
const OWN_TIMEOUT = 10
/** Nothing needs to be durable, and nothing may happen in the background. */
const OPTIONS = `--skip-networking --socket=${SOCKET} --innodb-flush-log-at-trx-commit=0 --innodb-doublewrite=0
  --innodb-buffer-pool-size=64M --innodb-file-per-table=0 --innodb-stats-persistent=0 --innodb-use-native-aio=0
  --innodb-flush-method=fsync --innodb-autoinc-lock-mode=2 --innodb-lock-wait-timeout=${NO_TIMEOUT} --sysdate-is-now
  --default-time-zone=+00:00 --character-set-server=utf8mb4 --max-connections=1000 --event-scheduler=OFF
  --wait-timeout=2000000 --max-allowed-packet=16776192 --innodb-autoextend-increment=1`
const OF_MARIADB = `--skip-grant-tables --debug-no-sync --innodb-log-file-size=16M --lock-wait-timeout=0
  --loose-innodb-snapshot-isolation=0`
const OF_MYSQL = `--lock-wait-timeout=1 --skip-log-bin --loose-mysqlx=OFF --loose-innodb-redo-log-capacity=16M
  --auto-generate-certs=0 --tls-version= --loose-innodb-log-writer-threads=0
  --loose-innodb-log-spin-cpu-abs-lwm=1000000`
const BOOTSTRAP = ['--bootstrap', '--skip-innodb', '--default-storage-engine=MyISAM']

export class Connection {
  /** The server's id for this connection. */
  readonly id: number
  readonly version: string
  private readonly wire: Wire
  private readonly server: RealServer
  /** The responses that are still incomplete, oldest first. */
  private readonly awaited: Response[] = []

  constructor(server: RealServer, login: Login) {
    this.server = server
    const wire = (this.wire = server.connect(`data/${SOCKET}`, sizeOf))
    const greeting = new Reader(payloadOf(wire.read()), 1)
    this.version = greeting.terminated()
    this.id = greeting.integer(4)
    wire.write(packets([loginPayload(login)], 1))
    let reply = wire.read()
    // The server asks to switch the authentication method. An empty password is the same in every method.
    if (reply[4] === 254) {
      wire.write(packets([Buffer.alloc(0)], reply[3]! + 1))
      reply = wire.read()
    }
    if (reply[4] !== 0) throw new Error(`the login has failed: ${reply.toString('utf8', 7)}`)
  }

  /** Pipelines requests. @returns their responses, which are filled in whenever `isIdle` is read */
  send(...payloads: readonly Buffer[]): Response[] {
    this.wire.write(Buffer.concat(payloads.map(payload => packets([payload], 0))))
    const responses = payloads.map(payload => new Response(payload[0]!))
    for (const response of responses) this.awaited.push(response)
    return responses
  }

  /** Sends a request that gets no response. */
  tell(payload: Buffer): void {
    this.wire.write(packets([payload], 0))
  }

  /** Reads what has arrived, without blocking, and tells whether all responses are complete. */
  get isIdle(): boolean {
    const { awaited, wire } = this
    while (awaited.length > 0 && wire.hasMessage) {
      awaited[0]!.take(payloadOf(wire.read()))
      if (awaited[0]!.isWhole) awaited.shift()
    }
    return awaited.length === 0
  }

  wait(): void {
    this.server.waitFor(() => this.isIdle || this.wire.isClosed)
    if (!this.isIdle) this.server.fail('has closed a connection')
  }

  ask(...payloads: readonly Buffer[]): Response[] {
    const responses = this.send(...payloads)
    this.wait()
    return responses
  }

  run(statements: readonly string[]): Response[] {
    return this.ask(...statements.map(sql => command(COMMAND.query, sql)))
  }

  /** Runs statements of the harness, which must succeed. */
  call(statements: readonly string[]): Response[] {
    const responses = this.run(statements)
    for (const [at, { error }] of responses.entries())
      if (error !== undefined) throw new Error(`${shortened(statements[at]!, 80)}: ${error.message}`)
    return responses
  }

  rows(sql: string): Row[] {
    return this.call([sql])[0]!.rows()
  }

  /** Resets the connection first, because after a mere close the server frees its locks asynchronously. */
  close(): void {
    this.ask(command(COMMAND.resetConnection))
    this.tell(command(COMMAND.quit))
    this.wire.close()
  }
}

export class Mysqld {
  readonly real: RealServer
  readonly isMariadb: boolean
  readonly control: Connection
  /** The smallest `lock_wait_timeout` that the server accepts. A statement that hits it is retried by the harness. */
  readonly metadataTimeout: number
  private readonly oldestReader: Connection

  constructor({ path, version }: FoundProgram) {
    const real = (this.real = new RealServer(version))
    this.isMariadb = version.startsWith('MariaDB')
    this.metadataTimeout = this.isMariadb ? 0 : 1
    const data = join(real.folder, 'data')
    const options = [
      '--no-defaults',
      `--datadir=${data}`,
      ...(process.getuid?.() === 0 ? ['--user=root'] : []),
      ...`${OPTIONS} ${this.isMariadb ? OF_MARIADB : OF_MYSQL}`.split(/\s+/),
    ]
    if (this.isMariadb) {
      mkdirSync(join(data, 'mysql'), { recursive: true })
      writeFileSync(join(real.folder, 'tables.sql'), TIME_ZONE_TABLES.map(sql => `${sql};\n`).join(''))
      real.run('/bin/sh', ['-c', '"$0" "$@" < tables.sql', path, ...options, ...BOOTSTRAP])
    } else real.run(path, [...options, '--initialize-insecure'])
    real.start(path, options)
    this.control = this.connect()
    this.oldestReader = this.connect()
    this.control.call([`set lock_wait_timeout = ${OWN_TIMEOUT}, innodb_lock_wait_timeout = 1`, ...timeZoneInserts()])
    if (this.isMariadb) this.createTableOfRoutines()
  }

  connect(login = OWN_LOGIN): Connection {
    return new Connection(this.real, login)
  }

  /** Runs statements of the harness. One that meets a client's lock on its table gets an error. */
  withoutWaiting(statements: readonly string[]): Response[] {
    const timeout = (seconds: number): string => `set lock_wait_timeout = ${seconds}`
    return this.control.run([timeout(this.metadataTimeout), ...statements, timeout(OWN_TIMEOUT)]).slice(1, -1)
  }

  /** Holds back InnoDB's purge by keeping a snapshot open. Purging moves row locks at unpredictable times. */
  holdPurge(isHeld: boolean): void {
    this.oldestReader.call([isHeld ? 'start transaction with consistent snapshot' : 'commit'])
  }

  /** Whether exactly so many statements wait for a row, and the server has found no deadlock among them. */
  hasWaiting(count: number): boolean {
    if (!this.isMariadb) return this.waitsWithoutCycle() === count
    // The counter includes a wait only after its deadlock check, but lags behind its end, so check the status too.
    const counters = "show global status like 'Innodb_row_lock%waits'"
    const [before, status, after] = this.control.call([counters, 'show engine innodb status', counters])
    const [current] = before!.rows()
    const transactions = String(status!.rows()[0]!['Status']).split('LIST OF TRANSACTIONS').at(-1)!
    return (
      Number(current!['Value']) === count &&
      transactions.match(/^LOCK WAIT /gm)?.length === count &&
      JSON.stringify(before!.rows()) === JSON.stringify(after!.rows())
    )
  }

  /** Counts the waiting transactions, or returns -1 for a deadlock that MySQL's background check has yet to resolve. */
  private waitsWithoutCycle(): number {
    let edges = this.control.rows(`select requesting_engine_transaction_id as waiter,
      blocking_engine_transaction_id as holder from performance_schema.data_lock_waits`)
    const count = new Set(edges.map(({ waiter }) => waiter)).size
    for (let left = count; left > 0; left--)
      edges = edges.filter(({ holder }) => edges.some(({ waiter }) => waiter === holder))
    return edges.length === 0 ? count : -1
  }

  /** Creates only the system table that MariaDB needs for routines, since creating all of them takes seconds. */
  private createTableOfRoutines(): void {
    const folder = dirname(String(this.control.rows('select @@character_sets_dir as folder')[0]!['folder']))
    const file = ['mariadb', 'mysql'].map(name => join(folder, `${name}_system_tables.sql`)).find(existsSync)
    const table = file && /^CREATE TABLE IF NOT EXISTS proc .*/m.exec(readFileSync(file, 'utf8'))?.[0]
    if (table) this.control.run(['use mysql', table])
  }
}
