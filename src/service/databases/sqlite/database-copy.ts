/** Opens an in-memory copy of an SQLite database outside any simulation, for migrations, seeds and checks. */
import { draw32 } from '../../../base/random.ts'
import { Connection } from './connection.ts'
import { Engine } from './engine.ts'
import { JOURNALS, MemoryFile, MemoryStorage, type Storage } from './storage.ts'

/** The fixed time that SQL sees in a copy: 2026-01-01. */
const NOW_MS = 1_767_225_600_000
const NAME = 'copy'

/** The files of a database, keyed by their suffix: '', '-journal' or '-wal'. */
export type DatabaseFiles = ReadonlyMap<string, Uint8Array>

export function filesIn(storage: Storage, path: string): DatabaseFiles {
  return new Map(
    ['', ...JOURNALS].flatMap(ending => {
      const file = storage.open(path + ending, false)
      return file === undefined ? [] : [[ending, file.read(0, file.size)] as const]
    }),
  )
}

/** Replaces a database, durably. */
export function putFiles(storage: Storage, path: string, files: DatabaseFiles): void {
  for (const ending of ['', ...JOURNALS]) storage.remove(path + ending)
  for (const [ending, bytes] of files) {
    storage.open(path + ending, true)!.write(0, bytes)
    storage.sync(path + ending)
  }
}

export class DatabaseCopy {
  /** This connection sees the committed rows, because SQLite recovers from the copied journals. */
  readonly connection: Connection
  private readonly storage = new MemoryStorage()

  constructor(files: DatabaseFiles) {
    const { storage } = this
    for (const [ending, bytes] of files) storage.files.set(NAME + ending, new MemoryFile(bytes))
    let draws = 0
    const engine = new Engine({
      storage,
      now: () => NOW_MS,
      zoneOffsetMs: () => 0,
      draw: () => draw32(1, 'sqlite', ++draws),
      requireAlive() {},
    })
    this.connection = new Connection(engine, NAME, { takesDoubleQuotes: true })
  }

  close(): DatabaseFiles {
    this.connection.close()
    return filesIn(this.storage, NAME)
  }
}
