/**
 * A small text file that is always replaced as a whole (Kafka's CheckpointFile: version, number of entries, one line
 * per entry). Also used for partition.metadata.
 *
 * Kafka writes `name.tmp`, fsyncs and renames it while the caller waits. Here an append to a log never waits, although
 * it may have to write the checkpoint of leader epochs. So `write` only writes the temporary file to the page cache,
 * and a task fsyncs and renames it later.
 *
 * If the process crashes before the rename, nothing is lost, as in Kafka: reading prefers an intact temporary file,
 * which is newer than the final file. After a machine crash the temporary file may be torn, which is detected by its
 * number of entries and final newline. Reading then uses the final file, which was durable before.
 */
import { Future } from '../../base/task.ts'
import type { Task } from '../../base/task.ts'
import type { Env } from '../../simulator/api/env.ts'
import { isStorageError } from './directories/guarded-disk.ts'

const VERSION = 0

export class CheckpointFile {
  private readonly env: Env
  private readonly directory: string
  private readonly path: string
  private readonly temporary: string
  /** Number of calls of `write`, and how many of them are durable. */
  private written = 0
  private durable = 0
  private flushing: Future<void> | undefined = undefined
  private abandoned = false

  constructor(env: Env, directory: string, name: string) {
    this.env = env
    this.directory = directory
    this.path = `${directory}/${name}`
    this.temporary = `${this.path}.tmp`
  }

  /** The entries of the newest intact version; undefined when there is none. */
  read(): string[] | undefined {
    return this.readIntact(this.temporary) ?? this.readIntact(this.path)
  }

  write(lines: readonly string[]): void {
    if (this.abandoned) return
    const text = `${VERSION}\n${lines.length}\n${lines.map(line => `${line}\n`).join('')}`
    const file = this.env.disk.open(this.temporary)
    file.truncate(0)
    file.append(new TextEncoder().encode(text))
    this.written++
    if (this.flushing === undefined) {
      this.flushing = new Future<void>()
      this.env.spawn('checkpoint-flush', this.replace())
    }
  }

  /** Waits until everything written so far is durable, or `abandon` has stopped the writing. */
  *flush(): Task<void> {
    if (this.flushing !== undefined) yield* this.flushing.wait()
  }

  /** Stops writing, because the directory is about to be deleted or renamed. */
  abandon(): void {
    this.abandoned = true
  }

  private *replace(): Task<void> {
    try {
      yield* this.replaceUntilDurable()
    } catch (error) {
      // The directory is offline: fail `flush` instead of waiting forever.
      if (isStorageError(error)) this.flushing?.fail(error)
      throw error
    }
    const flushing = this.flushing
    this.flushing = undefined
    flushing?.complete()
  }

  private *replaceUntilDurable(): Task<void> {
    const { disk } = this.env
    const { temporary } = this
    while (this.durable < this.written && !this.abandoned) {
      const version = this.written
      yield* disk.open(temporary).fsync()
      if (this.written !== version || this.abandoned) continue
      disk.rename(temporary, this.path)
      yield* disk.syncDirectory(this.directory)
      this.durable = version
    }
  }

  private readIntact(path: string): string[] | undefined {
    const { disk } = this.env
    if (!disk.exists(path)) return undefined
    const file = disk.open(path)
    const lines = new TextDecoder().decode(file.read(0, file.size)).split('\n')
    if (lines.length < 3 || lines.at(-1) !== '' || lines[0] !== String(VERSION)) return undefined
    const entries = lines.slice(2, -1)
    return entries.length === Number(lines[1]) ? entries : undefined
  }
}
