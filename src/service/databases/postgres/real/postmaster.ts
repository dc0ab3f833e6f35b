/**
 * Starts a real PostgreSQL server and manages its data directories. The server listens only on a Unix socket in a
 * private temporary folder. Every run gets a new copy of the migrated directory, so no role, slot or database is left
 * over.
 */
import { join } from 'node:path'
import { RealServer } from '../../stores/real-server.ts'
import { ControlConnection, OWN_ROLE, SOCKET } from './connection.ts'
import type { Installation } from './installation.ts'

/** Nothing needs to be durable. These override whatever a migration sets with ALTER SYSTEM. */
const SETTINGS = `listen_addresses= port=5432 fsync=off full_page_writes=off wal_level=logical max_connections=500
  max_wal_senders=50 max_replication_slots=50 max_prepared_transactions=100 shared_buffers=32MB autovacuum=off jit=off
  dynamic_shared_memory_type=mmap restart_after_crash=off archive_mode=off logging_collector=off log_min_messages=fatal
  log_min_error_statement=panic`
const OF_INITDB = `--username=${OWN_ROLE} --auth=trust --encoding=UTF8 --locale=C --no-sync --wal-segsize=1`
/** libpq refuses to connect when PGSERVICE is unknown, so dblink, foreign tables and subscriptions reach no server. */
const WITHOUT_OTHER_SERVERS = 'PGSERVICE=a trial connects to no other server'

const EMPTY = 'empty'
const MIGRATED = 'migrated'
const RUNNING = 'running'

export class Postmaster {
  readonly real: RealServer
  private readonly installation: Installation

  constructor(installation: Installation) {
    this.installation = installation
    // PostgreSQL refuses to run as root.
    const real = (this.real = new RealServer(installation.version, undefined, true))
    try {
      real.run(installation.initdb, [...OF_INITDB.split(' '), EMPTY])
    } catch (error) {
      real.remove()
      throw error
    }
  }

  get socket(): string {
    return join(this.real.folder, SOCKET)
  }

  /** Starts an empty server for the migrations. Its directory, after a clean shutdown, is copied for each run. */
  startEmpty(): void {
    this.start(EMPTY, MIGRATED, 'INT')
    const connection = new ControlConnection(this.real, 'postgres')
    connection.execute('create role postgres superuser login createdb createrole replication bypassrls')
    connection.execute('alter database postgres owner to postgres')
    connection.close()
  }

  startMigrated(): void {
    this.start(MIGRATED, RUNNING, 'QUIT')
  }

  /** `stopSignal` is never SIGKILL, which would leave child processes and a shared memory segment behind. */
  private start(from: string, directory: string, stopSignal: 'INT' | 'QUIT'): void {
    const { real } = this
    real.run('/bin/sh', ['-c', 'PATH=$PATH:/bin:/usr/bin; rm -rf "$1" && cp -Rp "$0" "$1"', from, directory])
    const settings = SETTINGS.split(/\s+/).flatMap(setting => ['-c', setting])
    const command = [this.installation.path, '-D', directory, '-k', real.folder, ...settings]
    real.start('/usr/bin/env', [WITHOUT_OTHER_SERVERS, ...command], stopSignal)
  }
}
