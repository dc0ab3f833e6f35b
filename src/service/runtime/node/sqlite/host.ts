/** What the modules for SQLite need of the process in which they run, and what a trial learns from them. */
import type { Incarnation } from '../incarnation.ts'
import { Overlay } from '../builtins/fs/overlay.ts'
import { Connection, type ConnectionObserver, type ConnectionOptions } from '../../../databases/sqlite/connection.ts'
import { Engine } from '../../../databases/sqlite/engine.ts'
import type { Storage } from '../../../databases/sqlite/storage.ts'

export class SqliteHost {
  readonly incarnation: Incarnation
  private readonly folder: () => string
  /** Each incarnation has its own, and its memory is freed with the incarnation. */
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
      // The thread has the time zone of the process that runs.
      zoneOffsetMs: timeMs => -60_000 * new Date(timeMs).getTimezoneOffset(),
      draw: () => incarnation.draw(),
      requireAlive: () => incarnation.requireAlive(),
    }))
    const observe = (path: string | undefined): ConnectionObserver | undefined =>
      incarnation.surroundings.followSqlite?.({ path, storage: engine.machine.storage })
    return new Connection(engine, source, { ...options, observe })
  }
}

/** The files that a service also sees with `node:fs`. Opening a file of the project copies it to the machine. */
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
      // Removing a journal commits. A real system writes that within seconds, the simulated disk only when it is told
      // to.
      overlay.syncNow(path)
    },
    sync: path => overlay.syncNow(path),
  }
}
