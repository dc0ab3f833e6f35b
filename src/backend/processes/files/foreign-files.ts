/**
 * Lets processes write the project's files that have another owner or group. A user namespace knows only the user's own
 * ids, so its layer would refuse to change such a file, or anything in such a folder. The layer therefore builds on
 * copies of just these, which belong to the user. No process changes the copies, so all runs share them.
 */
import { createHash } from 'node:crypto'
import { chmodSync, constants, copyFileSync, mkdirSync, mkdtempSync, readlinkSync } from 'node:fs'
import { symlinkSync, utimesSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'
import { setImmediate } from 'node:timers/promises'
import { seenBy } from '../namespace/holder.ts'
import type { ParentNamespace } from '../namespace/parent-namespace.ts'
import { ancestorsOf, ifReadable, isMine, isWithin, isWritable, stampOf, statOf, walk } from './paths.ts'

/** The copying pauses after this many files, so that the harness can react to a signal. */
const SLICE = 200
const OWNER_ACCESS = { folder: 0o700, file: 0o600 }

/**
 * Returns the paths that need a copy. A folder among them stands for itself and those above it, without its contents.
 * @param layered the folders that get a layer
 */
export function findForeignFiles(roots: readonly string[], layered: readonly string[]): readonly string[] {
  const isForeign = (path: string): boolean => {
    const stats = statOf(path)
    return stats !== undefined && !isMine(stats)
  }
  // The layer's own top folder belongs to the user.
  const isInLayer = (path: string): boolean => layered.some(folder => isWithin(dirname(path), folder))
  const found = new Set<string>()
  for (const root of roots) {
    /** The paths that are foreign, or lie in a foreign folder. */
    const blocked = new Set<string>()
    /** The foreign folders whose entries a process may remove. */
    const open = new Set<string>()
    const visit = (path: string, isLink: boolean): void => {
      const folder = dirname(path)
      const isOwn = !isForeign(path)
      if (isOwn && !blocked.has(folder)) return
      blocked.add(path)
      const canWrite = !isLink && isWritable(path)
      if (canWrite && !isOwn) open.add(path)
      if (canWrite || open.has(folder)) found.add(isOwn ? folder : path)
    }
    if (ancestorsOf(root).some(path => isInLayer(path) && isForeign(path))) blocked.add(dirname(root))
    visit(root, false)
    for (const [path, entry] of walk(root)) visit(path, entry.isSymbolicLink())
  }
  return [...found].filter(isInLayer)
}

/** By the store and the state of the originals, so that an edit between two runs is seen. */
const folders = new Map<string, string>()

function keyOf(paths: readonly string[], store: string): string {
  const hash = createHash('sha256').update(store)
  for (const path of paths) {
    const stats = statOf(path)
    // The layer shows the present entries of a folder in any case.
    hash.update(`\0${path} ${stats?.isDirectory() === true ? stats.mode : stampOf(stats)}`)
  }
  return hash.digest('hex')
}

/** @returns the folder of an earlier `copyForeignFiles`, unless a file has changed since */
export const currentCopies = (paths: readonly string[], store: string): string | undefined =>
  folders.get(keyOf(paths, store))

/** @returns a new folder in `store`, below which each copy lies at its whole path. It stays partial after an abort. */
export async function copyForeignFiles(
  paths: readonly string[],
  parent: ParentNamespace,
  store: string,
  signal: AbortSignal | undefined,
): Promise<string> {
  const key = keyOf(paths, store)
  const folder = join(store, basename(mkdtempSync(seenBy(parent, join(store, 'foreign-')))))
  const made = new Set(['/'])
  const copy = (path: string): void => {
    const stats = made.has(path) ? undefined : statOf(path)
    if (stats === undefined) return
    copy(dirname(path))
    made.add(path)
    const to = seenBy(parent, folder + path)
    if (stats.isSymbolicLink()) return symlinkSync(readlinkSync(path), to)
    if (stats.isDirectory()) mkdirSync(to)
    else if (stats.isFile()) copyFileSync(path, to, constants.COPYFILE_FICLONE)
    else return
    chmodSync(to, stats.mode | OWNER_ACCESS[stats.isDirectory() ? 'folder' : 'file'])
    // Build tools and Python's bytecode compare these times.
    utimesSync(to, stats.atimeMs / 1_000, stats.mtimeMs / 1_000)
  }
  for (const [index, path] of paths.entries()) {
    if (index % SLICE === 0) await setImmediate()
    if (signal?.aborted === true) return folder
    ifReadable(() => copy(path))
  }
  folders.set(key, folder)
  return folder
}
