/**
 * `appendfsync everysec`. The machine's simulated disk decides whether a crash takes the writes since the last fsync:
 * a power loss may, the end of the process does not.
 */
import { US_PER_SECOND } from '../../../base/time.ts'
import type { FileSystem } from '../../../sim-api/disk.ts'
import type { StoreMachine } from '../stores/store-machine.ts'
import type { Keyspace, RedisSnapshot } from './keyspace.ts'

const [FOLDER, LOG] = ['redis', 'redis/appendonly.aof']

export class EverySecond {
  private readonly keyspace: Keyspace
  /** The data before the first write that is not synced; undefined: all are. */
  private synced: RedisSnapshot | undefined = undefined
  /** How many `RowWrites` there were then. */
  private syncedRows = 0
  /** The log has a byte for each write. */
  private writes = 0
  private isDue = false

  constructor(keyspace: Keyspace) {
    this.keyspace = keyspace
  }

  /** At the start of a process. */
  recover({ env, rowWrites: { committed } }: StoreMachine): void {
    const log = env.disk.open(LOG)
    if (log.size < this.writes && this.synced !== undefined) {
      this.keyspace.restore(this.synced)
      committed.push(...committed.splice(this.syncedRows).filter(({ table }) => !table.startsWith('key ')))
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
