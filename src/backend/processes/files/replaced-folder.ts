/**
 * Fills the new folder that replaces a temporary folder without an overlay. It gets a link for each real entry, so that
 * a tool or a file of settings there can still be read.
 */
import { chmodSync, cpSync, existsSync, mkdirSync, readlinkSync, symlinkSync } from 'node:fs'
import { join, relative, resolve } from 'node:path'
import { entriesOf, isWithin, statOf } from './paths.ts'

const SHARED_FOLDER_MODE = 0o1777

export interface ReplacedFolder {
  /** The real folder. */
  readonly path: string
  /** Where the processes see the real folder, which is read-only there. */
  readonly view: string
  /** Where the harness sees the new folder. */
  readonly stored: string
  /** Where it sees what an earlier run has left in its own. */
  readonly earlier: string | undefined
  /** The folders that will be mounted at their own paths, which must therefore lead through no link. */
  readonly kept: readonly string[]
}

export function fillReplacement({ path, view, stored, earlier, kept }: ReplacedFolder): void {
  mkdirSync(stored, { recursive: true })
  if (earlier !== undefined && existsSync(earlier)) {
    const isWritten = (source: string): boolean => {
      const stats = statOf(source)
      if (stats?.isSymbolicLink() !== true) return stats?.isFile() === true || stats?.isDirectory() === true
      return !isWithin(resolve(path + source.slice(earlier.length), '..', readlinkSync(source)), view)
    }
    cpSync(earlier, stored, { recursive: true, preserveTimestamps: true, verbatimSymlinks: true, filter: isWritten })
  }
  chmodSync(stored, SHARED_FOLDER_MODE)
  const link = (below: string): void => {
    for (const { name } of entriesOf(join(path, below))) {
      const entry = join(below, name)
      if (kept.some(one => isWithin(one, join(path, entry)))) {
        mkdirSync(join(stored, entry), { recursive: true })
        if (!kept.includes(join(path, entry))) link(entry)
      } else if (statOf(join(stored, entry)) === undefined) {
        // An absolute link would lead the harness out of the namespace, so that it would miss a socket to hide.
        symlinkSync(relative(join(path, below), join(view, entry)), join(stored, entry))
      }
    }
  }
  link('')
}
