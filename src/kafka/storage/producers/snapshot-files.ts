/**
 * The producer snapshot files in the directory of one log, by offset. Creating this object reads the directory once.
 */
import { msToUs } from '../../../base/time.ts'
import type { File } from '../../../simulator/api/disk.ts'
import type { Env } from '../../../simulator/api/env.ts'
import { DELETED_SUFFIX, offsetFileName, offsetOfFile, SNAPSHOT_SUFFIX } from '../file-names.ts'
import type { ProducerEntry } from './producer-entry.ts'
import { decodeSnapshot, encodeSnapshot } from './producer-snapshot.ts'

export class SnapshotFiles {
  private readonly env: Env
  private readonly directory: string
  /** Ascending. */
  private offsets: number[]

  constructor(env: Env, directory: string) {
    this.env = env
    this.directory = directory
    this.offsets = this.list()
  }

  get latest(): number | undefined {
    return this.offsets.at(-1)
  }

  /** The newest snapshot at or below `offset`. */
  floor(offset: number): number | undefined {
    return this.offsets.findLast(other => other <= offset)
  }

  /** Returns undefined when the snapshot is torn or corrupt. */
  read(offset: number): readonly ProducerEntry[] | undefined {
    const file = this.env.disk.open(this.path(offset))
    return decodeSnapshot(file.read(0, file.size))
  }

  /**
   * Writes a snapshot. The caller must fsync it. Kafka writes only the last batch of each producer; with `--fix
   * KAFKA-5494-snapshot` the file has all batches by which the log recognises duplicates.
   */
  write(offset: number, producers: ReadonlyMap<number, ProducerEntry>): File {
    const file = this.env.disk.open(this.path(offset))
    file.truncate(0)
    file.append(encodeSnapshot(producers, this.env.fixes.has('KAFKA-5494-snapshot')))
    const place = this.offsets.findLastIndex(other => other <= offset)
    if (this.offsets[place] !== offset) this.offsets.splice(place + 1, 0, offset)
    return file
  }

  remove(offset: number): void {
    this.offsets.splice(this.offsets.indexOf(offset), 1)
    this.env.disk.remove(this.path(offset))
  }

  /** Removes the snapshots outside [first, last]. */
  removeOutside(first: number, last: number): void {
    for (const offset of this.offsets.filter(other => other < first || other > last)) this.remove(offset)
  }

  removeAllButLatest(): void {
    for (const offset of this.offsets.slice(0, -1)) this.remove(offset)
  }

  removeAll(): void {
    while (this.offsets.length > 0) this.remove(this.offsets[0]!)
  }

  /**
   * Removes snapshots at offsets where no segment begins, which recovery may have left. Keeps the newest of them if it
   * is above the last segment's base offset, because a clean shutdown writes a snapshot at the end of the log.
   */
  removeStray(baseOffsets: readonly number[]): void {
    this.offsets = this.list()
    const segments = new Set(baseOffsets)
    const stray = this.offsets.filter(offset => !segments.has(offset))
    const newest = stray.pop()
    for (const offset of stray) this.remove(offset)
    if (newest !== undefined && newest < (baseOffsets.at(-1) ?? 0)) this.remove(newest)
  }

  /** Deletes the snapshot of a removed segment: renames it now and removes it after `delayMs`. */
  deleteLater(baseOffset: number, delayMs: number): void {
    const index = this.offsets.indexOf(baseOffset)
    if (index < 0) return
    this.offsets.splice(index, 1)
    const path = this.path(baseOffset)
    this.env.disk.rename(path, path + DELETED_SUFFIX)
    this.env.timer(msToUs(delayMs), () => this.env.disk.remove(path + DELETED_SUFFIX))
  }

  private list(): number[] {
    const offsets: number[] = []
    for (const name of this.env.disk.list(this.directory)) {
      const offset = offsetOfFile(name, SNAPSHOT_SUFFIX)
      if (offset !== undefined) offsets.push(offset)
    }
    return offsets
  }

  private path(offset: number): string {
    return `${this.directory}/${offsetFileName(offset, SNAPSHOT_SUFFIX)}`
  }
}
