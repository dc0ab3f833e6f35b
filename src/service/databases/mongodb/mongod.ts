/**
 * Starts a real `mongod` as a single-member replica set on a Unix socket. The harness never lets a command wait in the
 * server, so one connection serves all clients.
 */
import { join } from 'node:path'
import type { FoundProgram } from '../stores/find-program.ts'
import { RealServer, type Wire } from '../stores/real-server.ts'
import { bson, type Document, hex } from './documents.ts'
import { decode, encode, errorOf, nameOf, sizeOf } from './messages.ts'

const SOCKET = 'mongod.sock'
/** These parameters turn off or put off everything that the server would do by the real clock. */
const PARAMETERS = [
  'ttlMonitorEnabled=false',
  'diagnosticDataCollectionEnabled=false',
  'writePeriodicNoops=false',
  'transactionLifetimeLimitSeconds=86400',
  'maxTransactionLockRequestTimeoutMillis=50000',
  'cursorTimeoutMillis=86400000',
  'localLogicalSessionTimeoutMinutes=1440',
  // This lets the next checkpoint delete the files of dropped collections.
  'minSnapshotHistoryWindowInSeconds=0',
]
const OPTIONS = '--nounixsocket --replSet trial --oplogSize 64 --wiredTigerCacheSizeGB 0.25 --syncdelay 10 --quiet'
const SYSTEM_DATABASE = /^(?:admin|config|local)$/
export const ALL = 2 ** 30
/** The write concern for all writes. The default, `majority`, would wait for background threads. */
export const AT_ONCE = { w: 1, j: false } as const

export const isSystemDatabase = (name: string): boolean => SYSTEM_DATABASE.test(name)

export class Mongod {
  readonly real: RealServer
  readonly hello: Document
  private readonly wire: Wire
  private sessions = 0

  constructor({ path, version }: FoundProgram) {
    const real = (this.real = new RealServer(version))
    const socket = join(real.folder, SOCKET)
    real.start(path, [
      `--dbpath=${real.folder}`,
      `--bind_ip=${socket}`,
      ...OPTIONS.split(' '),
      '--wiredTigerEngineConfigString=log=(file_max=4MB,prealloc=false)',
      ...PARAMETERS.flatMap(one => ['--setParameter', one]),
    ])
    this.wire = real.connect(SOCKET, sizeOf)
    const members = [{ _id: 0, host: socket }]
    this.call('admin', { replSetInitiate: { _id: 'trial', writeConcernMajorityJournalDefault: false, members } })
    real.poll(() => this.call('admin', { hello: 1 })['isWritablePrimary'] === true, 10)
    // By default an index build fails with less than 500 MB of free space. Older servers lack the parameter.
    this.ask({ setParameter: 1, indexBuildMinAvailableDiskSpaceMB: 0, $db: 'admin' })
    this.hello = this.call('admin', { hello: 1 })
  }

  ask(command: Document): Document {
    this.wire.write(encode(command))
    return decode(this.wire.read())!.body
  }

  /** Runs a command of the harness, which must succeed. */
  call($db: string, command: Document): Document {
    const response = this.ask({ ...command, $db })
    const error = errorOf(response)
    if (error !== undefined) throw new Error(`${nameOf(command)}: ${error['errmsg']}`)
    return response
  }

  /** All documents of a command that returns a cursor. */
  all(database: string, command: Document): Document[] {
    let { cursor } = this.call(database, command)
    const batches: Document[][] = [cursor.firstBatch]
    while (!cursor.id.isZero()) {
      const collection = cursor.ns.slice(database.length + 1)
      cursor = this.call(database, { getMore: cursor.id, collection }).cursor
      batches.push(cursor.nextBatch)
    }
    return batches.flat()
  }

  /**
   * Creates an unused session id. Clients reuse their session ids in a replay, so the server would otherwise mistake
   * their writes for retries.
   */
  newSession(): Document {
    return { id: new (bson().UUID)(hex(++this.sessions, 32)) }
  }

  /** Waits until all writes are majority-committed, because change streams see only such writes. */
  waitForMajority(): void {
    this.call('admin', { appendOplogNote: 1, data: { trial: 1 }, writeConcern: { w: 'majority' } })
  }
}
