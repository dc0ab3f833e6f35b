/** Measures the files of a copy before it is made, so that the user learns its cost, and it fills no disk. */
import { statfsSync } from 'node:fs'
import { count } from '../../../base/text/words.ts'
import { statOf } from './paths.ts'

const MIB = 2 ** 20
/** A smaller copy takes less time than the start of a process. */
const NOTICEABLE = { files: 1_000, bytes: 16 * MIB }

export class CopySize {
  private files = 0
  private bytes = 0

  constructor(paths: Iterable<string>) {
    for (const path of paths) {
      const stats = statOf(path)
      if (stats?.isDirectory() === false) this.files++
      this.bytes += stats?.size ?? 0
    }
  }

  get isNoticeable(): boolean {
    return this.files >= NOTICEABLE.files || this.bytes >= NOTICEABLE.bytes
  }

  get text(): string {
    return `${count(this.files, 'file')}, ${bytesText(this.bytes)}`
  }

  /** Half of the free space is left for what the processes write. */
  fitsInto(folder: string): boolean {
    return this.bytes <= freeBytes(folder) / 2
  }
}

export const bytesText = (bytes: number): string =>
  bytes < MIB ? `${Math.ceil(bytes / 1_024)} KiB` : `${Math.round(bytes / MIB)} MiB`

export function freeBytes(folder: string): number {
  const { bavail, bsize } = statfsSync(folder)
  return bavail * bsize
}
