/** The real `mongod`: a replica set of one on a Unix socket. No command waits in it, so one connection serves all. */
import { join } from 'node:path'
import type { FoundProgram } from '../stores/find-program.ts'
import { RealServer, type Wire } from '../stores/real-server.ts'
import { bson, type Document, hex } from './documents.ts'
import { decode, encode, errorOf, nameOf, sizeOf } from './messages.ts'

const SOCKET = 'mongod.sock'
/** Nothing may happen by the real clock. */
const PARAMETERS = [
  'ttlMonitorEnabled=false',
  'diagnosticDataCollectionEnabled=false',
  'writePeriodicNoops=false',
  'transactionLifetimeLimitSeconds=86400',
  'maxTransactionLockRequestTimeoutMillis=50000',
  'cursorTimeoutMillis=86400000',
  'localLogicalSessionTimeoutMinutes=1440',
  // The files of dropped collections go with the next checkpoint.
  'minSnapshotHistoryWindowInSeconds=0',
]
const OPTIONS = '--nounixsocket --replSet trial --oplogSize 64 --wiredTigerCacheSizeGB 0.25 --syncdelay 10 --quiet'
const SYSTEM_DATABASE = /^(?:admin|config|local)$/
export const ALL = 2 ** 30
/** The default, a majority, waits for threads in the background. */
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

  /** For commands of the harness, which must succeed. */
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

  /** A plan draws the same ids in each run, and the server would take the writes of the second for retries. */
  newSession(): Document {
    return { id: new (bson().UUID)(hex(++this.sessions, 32)) }
  }

  /** Change streams read only what a majority has. */
  waitForMajority(): void {
    this.call('admin', { appendOplogNote: 1, data: { trial: 1 }, writeConcern: { w: 'majority' } })
  }
}
