/**
 * Connects the SQLite engine to one process of a simulated service. The engine gets the process's disk, clock and
 * random numbers, and the trial can observe each connection. All three SQLite drivers open their databases here.
 */
import type { Incarnation } from '../incarnation.ts'
import { Overlay } from '../builtins/fs/overlay.ts'
import { Connection, type ConnectionObserver, type ConnectionOptions } from '../../../databases/sqlite/connection.ts'
import { Engine } from '../../../databases/sqlite/engine.ts'
import type { Storage } from '../../../databases/sqlite/storage.ts'

export class SqliteHost {
  readonly incarnation: Incarnation
  private readonly folder: () => string
  /** Each process has a separate engine, whose memory is freed with the process. */
  private engine: Engine | undefined = undefined

  /** @param folder the working directory */
  constructor(incarnation: Incarnation, folder: () => string) {
    this.incarnation = incarnation
    this.folder = folder
  }

  /** @throws SqliteFailure */
  connect(source: string | Uint8Array, options: ConnectionOptions): Connection {
    const { incarnation } = this
    const engine = (this.engine ??= new Engine({
      storage: machineStorage(new Overlay(incarnation, this.folder)),
      now: () => incarnation.env.wallClock(),
      zoneOffsetMs: timeMs => incarnation.timeZone.offsetAt(timeMs),
      draw: () => incarnation.draw(),
      requireAlive: () => incarnation.requireAlive(),
    }))
    const observe = (path: string | undefined): ConnectionObserver | undefined =>
      incarnation.surroundings.followSqlite?.({
        path,
        storage: engine.machine.storage,
        onHost: incarnation.mounts.onHost,
      })
    return new Connection(engine, source, { ...options, observe })
  }
}

/** Gives SQLite the files that `node:fs` shows. Opening a project file copies it to the simulated disk. */
export function machineStorage(overlay: Overlay): Storage {
  return {
    pathOf: name => overlay.pathOf(name),
    open(path, isCreated) {
      const kind = overlay.kindOf(path)
      if (kind === 'directory' || (kind === undefined && !isCreated)) return undefined
      if (kind === undefined) overlay.needFolder(path, 'open')
      return overlay.own(path)
    },
    remove(path) {
      overlay.remove(path)
      // Removing a journal commits a transaction. A real system persists the removal within seconds, but the simulated
      // disk does so only on a sync.
      overlay.syncNow(path)
    },
    sync: path => overlay.syncNow(path),
  }
}
