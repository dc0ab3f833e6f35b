/**
 * Emulates Redis's `appendfsync everysec`. Each write appends to a file on the simulated disk, which decides whether a
 * crash loses the writes since the last fsync. A power loss may lose them, but a killed process does not.
 */
import { US_PER_SECOND } from '../../../base/time.ts'
import type { FileSystem } from '../../../simulator/api/disk.ts'
import type { StoreMachine } from '../stores/store-machine.ts'
import type { Keyspace, RedisSnapshot } from './keyspace.ts'

const FOLDER = 'redis'
const LOG = 'redis/appendonly.aof'

export class EverySecond {
  private readonly keyspace: Keyspace
  /** A snapshot from before the first unsynced write, or undefined if all writes are synced. */
  private synced: RedisSnapshot | undefined = undefined
  /** How many committed writes `RowWrites` had at that snapshot. */
  private syncedRows = 0
  /** The number of writes since the start. The log has one byte for each. */
  private writes = 0
  private isDue = false

  constructor(keyspace: Keyspace) {
    this.keyspace = keyspace
  }

  /** Goes back to the snapshot if the disk has lost part of the log. Call it when Redis starts. */
  recover({ env, rowWrites: { committed, lost } }: StoreMachine): void {
    const log = env.disk.open(LOG)
    if (log.size < this.writes && this.synced !== undefined) {
      this.keyspace.restore(this.synced)
      for (const write of committed.splice(this.syncedRows))
        (write.table.startsWith('key ') ? lost : committed).push(write)
    }
    log.truncate((this.writes = 0))
    for (const path of [LOG, FOLDER, '']) (env.disk as FileSystem).syncNow(path)
    this.synced = undefined
    this.isDue = false
  }

  mayWrite({ rowWrites }: StoreMachine): void {
    if (this.synced !== undefined) return
    this.synced = this.keyspace.snapshot()
    this.syncedRows = rowWrites.committed.length
  }

  wrote(machine: StoreMachine): void {
    const disk = machine.env.disk as FileSystem
    disk.open(LOG).append(new Uint8Array(1))
    this.writes++
    if (this.isDue) return
    this.isDue = true
    machine.timer(US_PER_SECOND, () => {
      disk.syncNow(LOG)
      this.synced = undefined
      this.isDue = false
    })
  }
}
