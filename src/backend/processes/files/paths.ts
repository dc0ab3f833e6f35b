/** Compares and walks the real paths of the user's files. */
import { accessSync, constants, type Dirent, lstatSync, readdirSync, readlinkSync, realpathSync } from 'node:fs'
import type { Stats } from 'node:fs'
import { basename, dirname, join, resolve } from 'node:path'
import { FOLDER_PREFIX } from '../process-group.ts'

/** The kernel gives up on a chain of this many links. */
const MAX_LINKS = 40

/** Whether the path is the folder, or lies below it. */
export const isWithin = (path: string, folder: string): boolean =>
  path === folder || path.startsWith(folder === '/' ? '/' : `${folder}/`)

/** Whether the path leads to a device or to state of the kernel, as the target of a link to standard output does. */
export const isOfKernel = (path: string): boolean => ['/dev', '/proc', '/sys'].some(folder => isWithin(path, folder))

export const outermost = (paths: readonly string[]): readonly string[] =>
  [...new Set(paths)].filter(path => !paths.some(other => other !== path && isWithin(path, other)))

/** The folders above a path, from its parent up to the root. */
export const ancestorsOf = (path: string): readonly string[] =>
  path === '/' ? [] : [dirname(path), ...ancestorsOf(dirname(path))]

/** Returns undefined for a file that has vanished, that the user may not read, or whose file system has failed. */
export function ifReadable<Result>(read: () => Result): Result | undefined {
  try {
    return read()
  } catch (error) {
    const { syscall, code } = error as NodeJS.ErrnoException
    if (syscall === undefined || code === 'ENOSPC' || code === 'EDQUOT') throw error
    return undefined
  }
}

/** Follows no link. */
export const statOf = (path: string): Stats | undefined => ifReadable(() => lstatSync(path, { throwIfNoEntry: false }))

/** Differs after each change of a file. */
export const stampOf = (stats: Stats | undefined): string => `${stats?.ino} ${stats?.size} ${stats?.ctimeMs}`

export const isMine = ({ uid, gid }: Stats): boolean => uid === process.getuid!() && gid === process.getgid!()

export const isWritable = (path: string): boolean => ifReadable(() => accessSync(path, constants.W_OK) ?? true) ?? false

/** Returns the file that a write to this path would change or create. */
export function realPathOf(path: string, links = 0): string {
  const real = ifReadable(() => realpathSync.native(path))
  if (real !== undefined) return real
  const folder = realPathOf(dirname(path), links)
  const target = links < MAX_LINKS ? ifReadable(() => readlinkSync(path)) : undefined
  return target === undefined ? join(folder, basename(path)) : realPathOf(resolve(folder, target), links + 1)
}

export const entriesOf = (folder: string): readonly Dirent[] =>
  ifReadable(() => readdirSync(folder, { withFileTypes: true })) ?? []

/** Git's own files and the temporary folders of trials are no part of a project. */
export const isOfProject = (name: string): boolean => name !== '.git' && !name.startsWith(FOLDER_PREFIX)

/** Lists what lies below a folder, without following links. */
export function* walk(folder: string, depth = Infinity): Generator<readonly [path: string, entry: Dirent]> {
  for (const entry of entriesOf(folder)) {
    if (!isOfProject(entry.name)) continue
    const path = `${folder}/${entry.name}`
    yield [path, entry]
    if (entry.isDirectory() && depth > 1) yield* walk(path, depth - 1)
  }
}
