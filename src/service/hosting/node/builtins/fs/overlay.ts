/**
 * Implements the overlay file system of a simulated service. The lower layer holds the mounted folders of the host,
 * which are only read. The upper layer is the simulated disk of the service's machine, which receives all writes.
 */
import { readdirSync, realpathSync, statSync } from 'node:fs'
import { dirname, join } from 'node:path/posix'
import type { Disk, File, FileSystem } from '../../../../../simulator/api/disk.ts'
import { readForService } from '../../../env-files.ts'
import { noteFileRead } from '../../../secrets/file-settings.ts'
import type { Incarnation } from '../../incarnation.ts'
import type { Mounts } from '../../mounts.ts'
import { pathOfUrl } from '../paths.ts'
import { fileError } from '../system-error.ts'

export type Kind = 'file' | 'directory'
export type PathLike = string | Uint8Array | URL

/** Folders that every machine has. */
const USUAL = [
  '/',
  '/data',
  '/dev',
  '/etc',
  '/home',
  '/home/service',
  '/run',
  '/tmp',
  '/var',
  '/var/lib',
  '/var/log',
  '/var/tmp',
]
const DIRECTORIES: ReadonlySet<string> = new Set(USUAL)

/** Holds what the simulated disk does not store: deletions of real files, timestamps and permissions. */
interface Notes {
  /** Real files that the service has removed. */
  readonly removed: Set<string>
  readonly times: Map<string, { readonly created: number; readonly changed: number }>
  readonly modes: Map<string, number>
}

const notesOf = new WeakMap<Disk, Notes>()

export class Overlay {
  readonly notes: Notes
  private readonly incarnation: Incarnation
  private readonly disk: FileSystem
  private readonly folder: () => string
  private readonly mounts: Mounts

  /** @param folder returns the working directory */
  constructor(incarnation: Incarnation, folder: () => string) {
    this.incarnation = incarnation
    this.folder = folder
    // The disk of a machine that runs a service is always a full `FileSystem`.
    this.disk = incarnation.env.disk as FileSystem
    this.mounts = incarnation.mounts
    let notes = notesOf.get(this.disk)
    if (notes === undefined)
      notesOf.set(this.disk, (notes = { removed: new Set(), times: new Map(), modes: new Map() }))
    this.notes = notes
  }

  get now(): number {
    return this.incarnation.env.wallClock()
  }

  /** Returns the absolute, normalized path. */
  pathOf(given: PathLike): string {
    this.incarnation.requireAlive()
    if (typeof given === 'string') return this.mounts.resolve(this.folder(), given)
    if (given instanceof URL) return this.pathOf(pathOfUrl(given))
    if (given instanceof Uint8Array) return this.pathOf(Buffer.from(given).toString())
    throw Object.assign(new TypeError(`The "path" argument must be of type string. Received ${String(given)}`), {
      code: 'ERR_INVALID_ARG_TYPE',
    })
  }

  kindOf(path: string): Kind | undefined {
    const own = this.disk.kindOf(onDisk(path))
    if (own !== undefined) return own
    if (DIRECTORIES.has(path) || this.mounts.namesIn(path).length > 0) return 'directory'
    const real = this.onHost(path)
    return real === undefined ? undefined : statSync(real).isDirectory() ? 'directory' : 'file'
  }

  /** Returns the kind of an existing path, and throws ENOENT for a missing path. */
  need(path: string, call: string): Kind {
    const kind = this.kindOf(path)
    if (kind === undefined) throw fileError('ENOENT', call, path)
    return kind
  }

  /** Throws unless the parent of the path is an existing folder. */
  needFolder(path: string, call: string): void {
    if (this.need(dirname(path), call) !== 'directory') throw fileError('ENOTDIR', call, path)
  }

  /** Returns the file on the simulated disk, or undefined if it is not there. */
  find(path: string): File | undefined {
    return this.disk.kindOf(onDisk(path)) === 'file' ? this.disk.open(onDisk(path)) : undefined
  }

  /** Returns the file on the simulated disk for writing. The first call copies the real file, if there is one. */
  own(path: string): File {
    const known = this.find(path)
    if (known !== undefined) return known
    const content = this.kindOf(path) === 'file' ? readForService(this.onHost(path)!) : undefined
    const file = this.disk.open(onDisk(path))
    if (content !== undefined && content.length > 0) file.append(content)
    // The real file existed before the trial, so its copy must survive a power failure.
    if (content !== undefined) this.syncNow(path)
    this.touch(path)
    return file
  }

  read(path: string): Uint8Array {
    const file = this.find(path)
    if (file !== undefined) return file.read(0, file.size)
    const real = this.onHost(path)
    if (real === undefined) throw fileError('ENOENT', 'open', path)
    const bytes = readForService(real)
    noteFileRead(real)
    return bytes
  }

  names(path: string): string[] {
    const own = this.disk.kindOf(onDisk(path)) === 'directory' ? this.disk.list(onDisk(path)) : []
    const folder = this.onHost(path)
    const real = folder === undefined ? [] : readdirSync(folder)
    const usual = USUAL.filter(one => one !== '/' && dirname(one) === path).map(one =>
      one.slice(path.length).replace('/', ''),
    )
    const visible = real.filter(name => !this.notes.removed.has(join(path, name)))
    return [...new Set([...own, ...visible, ...usual, ...this.mounts.namesIn(path)])].sort()
  }

  makeDirectory(path: string): void {
    this.disk.makeDirectory(onDisk(path))
    this.touch(path)
  }

  remove(path: string): void {
    if (this.disk.kindOf(onDisk(path)) !== undefined) this.disk.remove(onDisk(path))
    if (this.onHost(path) !== undefined) this.notes.removed.add(path)
  }

  rename(from: string, to: string): void {
    this.bring(from)
    this.disk.rename(onDisk(from), onDisk(to))
    const times = this.notes.times.get(from)
    if (times !== undefined) this.notes.times.set(to, times)
    if (this.onHost(from) !== undefined) this.notes.removed.add(from)
  }

  /** Copies a real file, or a folder with all its content, to the simulated disk. */
  private bring(path: string): void {
    if (this.kindOf(path) === 'file') return void this.own(path)
    this.disk.makeDirectory(onDisk(path))
    for (const name of this.names(path)) this.bring(join(path, name))
    if (this.onHost(path) !== undefined) this.syncNow(path)
  }

  /** Tells the run that a file has got these bytes. */
  wrote(path: string, bytes: Uint8Array): void {
    this.incarnation.surroundings.wroteFile?.(path, this.mounts.onHost(path), bytes)
  }

  /** Tells the run of each file that a renaming has put at this path or below it. */
  moved(path: string): void {
    const file = this.find(path)
    if (file !== undefined) this.wrote(path, file.stored())
    else for (const name of this.disk.list(onDisk(path))) this.moved(join(path, name))
  }

  touch(path: string, changed = this.now): void {
    this.notes.times.set(path, { created: this.notes.times.get(path)?.created ?? this.now, changed })
  }

  realPath(path: string): string {
    const real = this.onHost(path)
    // Mounting the target of a link would show all that lies beside it.
    return (real && this.mounts.known(realpathSync(real))) ?? path
  }

  /** Syncs the file and its directory entry, which takes virtual time. */
  *sync(path: string, file: File | undefined) {
    if (file !== undefined) yield* file.fsync()
    yield* this.disk.syncDirectory(onDisk(file === undefined ? path : dirname(path)))
  }

  /** Syncs without taking virtual time, for synchronous calls such as `fsyncSync`. */
  syncNow(path: string): void {
    this.disk.syncNow(onDisk(path))
    this.disk.syncNow(onDisk(dirname(path)))
  }

  /** Returns the file or folder of the lower layer, unless the service has removed it. */
  private onHost(path: string): string | undefined {
    for (let at = path; at !== '/'; at = dirname(at)) if (this.notes.removed.has(at)) return undefined
    return this.mounts.existing(path)
  }
}

/** Paths on a simulated disk have no leading slash. */
const onDisk = (path: string): string => path.replace(/^\/+/, '')
