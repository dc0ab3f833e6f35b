/** Finds and reads the files that the processes of a run have written. It follows no link. */
import { closeSync, constants, fstatSync, openSync, readSync, type Stats } from 'node:fs'
import { entriesOf, ifReadable, statOf } from './paths.ts'

export interface ChangedFile {
  /** Where the user would have the file, had the processes run without protection. */
  readonly path: string
  /** Where the harness keeps it. */
  readonly stored: string
  readonly stats: Stats
}

/** Lists the regular files below `stored`, which stands for `path`. */
export function filesBelow(stored: string, path: string): readonly ChangedFile[] {
  const stats = statOf(stored)
  if (stats?.isDirectory() !== true) return stats?.isFile() === true ? [{ path, stored, stats }] : []
  return entriesOf(stored).flatMap(({ name }) => filesBelow(`${stored}/${name}`, `${path}/${name}`))
}

/** @returns undefined if the file cannot be read, or has been replaced since it was found */
export function readChanged({ stored, stats }: ChangedFile, maxBytes: number): Buffer | undefined {
  return ifReadable(() => {
    const descriptor = openSync(stored, constants.O_RDONLY | constants.O_NOFOLLOW | constants.O_NONBLOCK)
    try {
      const { ino, dev } = fstatSync(descriptor)
      if (ino !== stats.ino || dev !== stats.dev) return undefined
      const bytes = Buffer.alloc(Math.min(stats.size, maxBytes))
      return bytes.subarray(0, readSync(descriptor, bytes, 0, bytes.length, 0))
    } finally {
      closeSync(descriptor)
    }
  })
}

/** Returns the contents of the user's own file, if the processes have left them at the start of `bytes`. */
export function keptStartOf({ path }: ChangedFile, bytes: Buffer): Buffer | undefined {
  const stats = path.startsWith('/') ? statOf(path) : undefined
  if (stats?.isFile() !== true || stats.size === 0 || stats.size > bytes.length) return undefined
  const original = readChanged({ path, stored: path, stats }, stats.size)
  return original?.equals(bytes.subarray(0, original.length)) === true ? original : undefined
}
