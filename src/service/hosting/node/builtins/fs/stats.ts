/**
 * Builds the `Stats` and `Dirent` objects that `stat` and `readdir` return to a simulated service. Real files get a
 * fixed timestamp, because their true timestamps differ between machines.
 */
import * as fs from 'node:fs'
import { dirname } from 'node:path/posix'
import { mixString } from '../../../../../base/random.ts'
import { FILE_CONSTANTS } from '../linux-constants.ts'
import type { Kind } from './overlay.ts'

/** Files that the service has not written get this timestamp. */
const UNKNOWN = Date.UTC(2020, 0, 1)
const OWNER = 1_000
const BLOCK = 4_096
const SECTOR = 512
const NS_PER_MS = 1_000_000n

const { S_IFDIR, S_IFIFO, S_IFREG } = FILE_CONSTANTS
const TYPES = { file: S_IFREG | 0o644, directory: S_IFDIR | 0o755, output: S_IFIFO | 0o600 }
const NAMES = ['atime', 'mtime', 'ctime', 'birthtime'] as const

export interface Facts {
  readonly path: string
  readonly kind: Kind | 'output'
  readonly size: number
  readonly created?: number | undefined
  readonly changed?: number | undefined
  readonly mode?: number | undefined
}

let bigPrototype: object | undefined

export function statsOf(facts: Facts, isBig = false): fs.Stats {
  const { path, kind, size, created = UNKNOWN, changed = UNKNOWN, mode } = facts
  const times = { atimeMs: changed, mtimeMs: changed, ctimeMs: changed, birthtimeMs: created }
  const figures: Record<string, number> = {
    dev: 1,
    mode: mode === undefined ? TYPES[kind] : (TYPES[kind] & ~0o777) | (mode & 0o777),
    nlink: 1,
    uid: OWNER,
    gid: OWNER,
    rdev: 0,
    blksize: BLOCK,
    ino: mixString(0, path) >>> 0,
    size,
    blocks: Math.ceil(size / SECTOR),
    ...times,
  }
  bigPrototype ??= Object.getPrototypeOf(fs.statSync('.', { bigint: true })) as object
  const stats = Object.create(isBig ? bigPrototype : fs.Stats.prototype) as fs.Stats
  for (const [name, value] of Object.entries(figures)) define(stats, name, isBig ? BigInt(Math.trunc(value)) : value)
  for (const name of NAMES) {
    define(stats, name, new Date(times[`${name}Ms`]))
    if (isBig) define(stats, `${name}Ns`, BigInt(Math.trunc(times[`${name}Ms`])) * NS_PER_MS)
  }
  return stats
}

const define = (target: object, name: string, value: unknown): unknown =>
  Object.defineProperty(target, name, { value, writable: true, enumerable: true, configurable: true })

const { UV_DIRENT_DIR, UV_DIRENT_FILE } = fs.constants as unknown as Record<string, number>

export const entryOf = (path: string, name: string, kind: Kind): fs.Dirent =>
  new (fs.Dirent as unknown as new (name: string, type: number, folder: string) => fs.Dirent)(
    name,
    kind === 'directory' ? UV_DIRENT_DIR! : UV_DIRENT_FILE!,
    dirname(path),
  )
