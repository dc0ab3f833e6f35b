/**
 * Writes to a path that the user named. With `writeWhole` a regular file appears complete or not at all, unless only
 * its content can be replaced (`replaceBy`). It keeps its owner, mode, symbolic links and hard links. Devices, pipes
 * and descriptors are written to, never replaced.
 *
 * The package `atomically` is not used: when a full disk takes only a part of the bytes, it replaces the file by that
 * part and reports no error. It also repeats each signal, so that one Ctrl-C counts as two.
 */
import { randomBytes } from 'node:crypto'
import {
  accessSync,
  chmodSync,
  chownSync,
  closeSync,
  constants,
  fstatSync,
  ftruncateSync,
  lstatSync,
  openSync,
  readlinkSync,
  realpathSync,
  renameSync,
  rmSync,
  type Stats,
  statSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { basename, dirname, join } from 'node:path'
import { TrialError } from '../trial-error.ts'
import { type Content, fill, partsOf, writeNew, writeTo } from './descriptors.ts'

/** The destination of a path after following all symbolic links. */
type Target =
  /** `before` is undefined for a file that does not exist yet. */
  | { readonly kind: 'file'; readonly path: string; readonly before: Stats | undefined }
  | { readonly kind: 'stream'; readonly path: string }
  | { readonly kind: 'descriptor'; readonly descriptor: number }

const MAX_LINKS = 40
/** System errors that another path would avoid. */
const WRONG_PATH = /^(?:ENOENT|ENOTDIR|EISDIR|EEXIST|EACCES|EPERM|EROFS|ELOOP|ENAMETOOLONG|EINVAL|EBADF)\b/

/** @throws TrialError('usage') for a path that cannot be written, TrialError('output') when disk or reader fail */
export function writeWhole(path: string, content: Content): void {
  try {
    const target = targetOf(path)
    if (target.kind === 'file') writeFile(target.path, target.before, content)
    else if (target.kind === 'stream') fill(openOld(target.path), content)
    else writeTo(target.descriptor, content)
  } catch (error) {
    throw unwritable(path, error)
  }
}

/** Checks that the path is writable before time is spent on a run. @throws TrialError('usage') */
export function checkWritable(path: string): void {
  try {
    const target = targetOf(path)
    if (target.kind === 'descriptor') fstatSync(target.descriptor)
    else if (target.kind === 'stream' || target.before !== undefined) accessSync(target.path, constants.W_OK)
    else accessSync(dirname(target.path), constants.W_OK)
  } catch (error) {
    throw unwritable(path, error)
  }
}

/** True if both paths lead to one regular file, also through links, or would create the same file. */
export function isSameFile(one: string, other: string): boolean {
  const [a, b] = [one, other].map(path => {
    try {
      const target = targetOf(path)
      if (target.kind === 'file' && target.before === undefined) return target.path
      const stats = statSync(path, { bigint: true })
      return stats.isFile() ? `${stats.dev}:${stats.ino}` : undefined
    } catch {
      // The code that reads or writes the path reports what is wrong with it.
      return undefined
    }
  })
  return a !== undefined && a === b
}

/**
 * A file, device or pipe that is written line by line. Earlier content of a file is removed at once. If two writers
 * name one file, the later has it alone, and the earlier gets an error.
 */
export class LineFile {
  private readonly path: string
  private readonly descriptor: number
  private readonly kind: Target['kind']
  /** Bytes of complete lines. */
  private length = 0

  /** @throws TrialError as `writeWhole` */
  constructor(path: string) {
    this.path = path
    try {
      const target = targetOf(path)
      this.kind = target.kind
      if (target.kind === 'file') this.descriptor = openAnew(target.path, target.before)
      else this.descriptor = target.kind === 'stream' ? openSync(target.path, 'w') : target.descriptor
    } catch (error) {
      throw unwritable(path, error)
    }
  }

  /** Writes a line. If this fails, a regular file keeps no part of the line. @throws TrialError as `writeWhole` */
  write(line: string): void {
    const bytes = Buffer.from(`${line}\n`)
    this.checkOwn()
    try {
      writeTo(this.descriptor, bytes)
      this.length += bytes.length
    } catch (error) {
      if (this.kind === 'file') ftruncateSync(this.descriptor, this.length)
      throw unwritable(this.path, error)
    }
  }

  /** @throws TrialError('output') if the lines are no longer in the file */
  close(): void {
    try {
      this.checkOwn()
    } finally {
      if (this.kind !== 'descriptor') closeSync(this.descriptor)
    }
  }

  private checkOwn(): void {
    if (this.kind !== 'file') return
    const { nlink, size } = fstatSync(this.descriptor)
    if (nlink > 0 && size === this.length) return
    const sentence = `cannot write '${this.path}': another program has replaced or changed it`
    throw new TrialError('output', sentence, 'give each campaign a file of its own')
  }
}

/** Opens an empty file that takes the place of the old one, which another writer may still have open. */
function openAnew(path: string, before: Stats | undefined): number {
  if (before !== undefined) accessSync(path, constants.W_OK)
  if (before !== undefined && !isWritable(dirname(path))) return openOld(path)
  const draft = draftIn(dirname(path))
  const descriptor = openSync(draft, 'wx')
  try {
    if (before === undefined) renameSync(draft, path)
    if (before === undefined || replaceBy(draft, path, before)) return descriptor
  } finally {
    rmSync(draft, { force: true })
  }
  closeSync(descriptor)
  return openOld(path)
}

const draftIn = (folder: string): string => join(folder, `.trial-${randomBytes(6).toString('hex')}.tmp`)

/** The reason as the system gives it: "ENOSPC: no space left on device". */
export function reasonOf(error: unknown): string {
  if (!(error instanceof Error)) return String(error)
  return isSystemError(error) ? error.message.split(', ')[0]! : error.message
}

/** True for errors of system calls, false for errors of the program. */
export function isSystemError(error: unknown): boolean {
  return error instanceof Error && typeof (error as { readonly syscall?: unknown }).syscall === 'string'
}

function unwritable(path: string, error: unknown): unknown {
  if (!isSystemError(error)) return error
  const reason = reasonOf(error)
  const sentence = `cannot write '${path}': ${reason}`
  return WRONG_PATH.test(reason)
    ? new TrialError('usage', sentence, 'give the path of a file in a folder that exists and can be written')
    : new TrialError('output', sentence, 'make room, or name a file elsewhere')
}

function targetOf(path: string): Target {
  let at = path
  for (let links = 0; links < MAX_LINKS; links++) {
    const folder = realpathSync.native(dirname(at))
    at = join(folder, basename(at))
    const isOpen = folder === '/dev/fd' || folder === `/proc/${process.pid}/fd`
    if (isOpen && /^\d+$/.test(basename(at))) return { kind: 'descriptor', descriptor: Number(basename(at)) }
    const before = lstatSync(at, { throwIfNoEntry: false })
    if (before === undefined || before.isFile()) return { kind: 'file', path: at, before }
    if (before.isDirectory()) throw systemError('EISDIR', 'it is a folder')
    if (!before.isSymbolicLink()) return { kind: 'stream', path: at }
    const link = readlinkSync(at)
    // `join` would drop `x/..` even where x is a symbolic link.
    at = link.startsWith('/') ? link : `${folder}/${link}`
  }
  throw systemError('ELOOP', 'too many symbolic links')
}

function systemError(code: string, text: string): Error {
  return Object.assign(new Error(`${code}: ${text}`), { code, syscall: 'open' })
}

/** Opens an existing path. Without O_CREAT, a pipe that was removed does not become a file. */
function openOld(path: string): number {
  return openSync(path, constants.O_WRONLY | constants.O_TRUNC)
}

function writeFile(path: string, before: Stats | undefined, content: Content): void {
  // Renaming would replace a write-protected file, too.
  if (before !== undefined) accessSync(path, constants.W_OK)
  // A file may be writable in a folder that accepts no new files. The draft is then written elsewhere and copied.
  const folder = before === undefined || isWritable(dirname(path)) ? dirname(path) : tmpdir()
  const draft = draftIn(folder)
  try {
    writeNew(draft, content)
    if (before === undefined) renameSync(draft, path)
    else if (!replaceBy(draft, path, before)) fill(openOld(path), partsOf(draft))
  } finally {
    rmSync(draft, { force: true })
  }
}

/**
 * Returns false if the draft cannot take the place of the file, because the file has hard links, is a mount point, is
 * on another file system, or has an owner that only root can set on the draft. The caller then replaces only the
 * content.
 */
function replaceBy(draft: string, path: string, before: Stats): boolean {
  if (before.nlink > 1) return false
  try {
    const made = statSync(draft)
    if (made.uid !== before.uid || made.gid !== before.gid) chownSync(draft, before.uid, before.gid)
    chmodSync(draft, before.mode & 0o7777)
    renameSync(draft, path)
    return true
  } catch {
    return false
  }
}

function isWritable(path: string): boolean {
  try {
    accessSync(path, constants.W_OK)
    return true
  } catch {
    return false
  }
}
