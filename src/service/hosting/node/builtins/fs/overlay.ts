/**
 * Implements the overlay file system of a simulated service. The lower layer is the real disk, which is only read. The
 * upper layer is the simulated disk of the service's machine, which receives all writes.
 */
import { existsSync, readdirSync, realpathSync, statSync } from 'node:fs'
import { homedir, tmpdir } from 'node:os'
import { dirname, join, resolve } from 'node:path'
import { fileURLToPath } from 'node:url'
import { isInPackages, withSlashes } from '../../../../../base/files/native-path.ts'
import type { Disk, File, FileSystem } from '../../../../../simulator/api/disk.ts'
import { readForService } from '../../../env-files.ts'
import { noteFileRead } from '../../../secrets/file-settings.ts'
import type { Incarnation } from '../../incarnation.ts'
import { fileError } from '../system-error.ts'

export type Kind = 'file' | 'directory'
export type PathLike = string | Uint8Array | URL

/** These real folders are hidden from the service, because their content changes or belongs to other programs. */
const HIDDEN = ['/proc', '/sys', '/dev', '/run', '/tmp', '/var', tmpdir(), ...homeFolders()].map(
  folder => `${withSlashes(folder)}/`,
)
/** Returns no folder in a container whose user has no entry in the password database. */
function homeFolders(): string[] {
  try {
    return [homedir()]
  } catch {
    return []
  }
}

/** Folders that every machine has. */
const USUAL = [
  '/',
  '/data',
  '/dev',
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

/** Finds the topmost folder with a package.json or .git, because a service may read its whole workspace. */
function projectOf(folder: string): string {
  let found = folder
  for (let at = folder; dirname(at) !== at; at = dirname(at))
    if (existsSync(join(at, 'package.json')) || existsSync(join(at, '.git'))) found = at
  return found
}

const projects = new Map<string, string>()

export class Overlay {
  readonly notes: Notes
  private readonly incarnation: Incarnation
  private readonly disk: FileSystem
  private readonly folder: () => string
  private readonly project: string

  /** @param folder returns the working directory */
  constructor(incarnation: Incarnation, folder: () => string) {
    this.incarnation = incarnation
    this.folder = folder
    // The disk of a machine that runs a service is always a full `FileSystem`.
    this.disk = incarnation.env.disk as FileSystem
    let project = projects.get(folder())
    if (project === undefined) projects.set(folder(), (project = projectOf(folder())))
    this.project = `${withSlashes(project)}/`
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
    if (typeof given === 'string') return resolve(this.folder(), given)
    if (given instanceof URL) return fileURLToPath(given)
    if (given instanceof Uint8Array) return resolve(this.folder(), Buffer.from(given).toString())
    throw Object.assign(new TypeError(`The "path" argument must be of type string. Received ${String(given)}`), {
      code: 'ERR_INVALID_ARG_TYPE',
    })
  }

  kindOf(path: string): Kind | undefined {
    const own = this.disk.kindOf(onDisk(path))
    if (own !== undefined) return own
    if (DIRECTORIES.has(path)) return 'directory'
    const real = this.isVisible(path) ? statSync(path, { throwIfNoEntry: false }) : undefined
    return real === undefined ? undefined : real.isDirectory() ? 'directory' : 'file'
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
    const content = this.kindOf(path) === 'file' ? readForService(path) : undefined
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
    const bytes = readForService(path)
    noteFileRead(path)
    return bytes
  }

  names(path: string): string[] {
    const own = this.disk.kindOf(onDisk(path)) === 'directory' ? this.disk.list(onDisk(path)) : []
    const real = this.isVisible(path) && existsSync(path) ? readdirSync(path) : []
    const usual = USUAL.filter(one => one !== '/' && dirname(one) === path).map(one =>
      one.slice(path.length).replace('/', ''),
    )
    const visible = real.filter(name => this.isVisible(join(path, name)))
    return [...new Set([...own, ...visible, ...usual])].sort()
  }

  makeDirectory(path: string): void {
    this.disk.makeDirectory(onDisk(path))
    this.touch(path)
  }

  remove(path: string): void {
    if (this.disk.kindOf(onDisk(path)) !== undefined) this.disk.remove(onDisk(path))
    if (this.isVisible(path) && existsSync(path)) this.notes.removed.add(path)
  }

  rename(from: string, to: string): void {
    this.bring(from)
    this.disk.rename(onDisk(from), onDisk(to))
    const times = this.notes.times.get(from)
    if (times !== undefined) this.notes.times.set(to, times)
    if (this.isVisible(from) && existsSync(from)) this.notes.removed.add(from)
  }

  /** Copies a real file, or a folder with all its content, to the simulated disk. */
  private bring(path: string): void {
    if (this.kindOf(path) === 'file') return void this.own(path)
    this.disk.makeDirectory(onDisk(path))
    for (const name of this.names(path)) this.bring(join(path, name))
    if (this.isVisible(path) && existsSync(path)) this.syncNow(path)
  }

  touch(path: string, changed = this.now): void {
    this.notes.times.set(path, { created: this.notes.times.get(path)?.created ?? this.now, changed })
  }

  realPath(path: string): string {
    return this.isVisible(path) && existsSync(path) ? realpathSync(path) : path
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

  private isVisible(path: string): boolean {
    for (let at = path; dirname(at) !== at; at = dirname(at)) if (this.notes.removed.has(at)) return false
    const asFolder = `${withSlashes(path)}/`
    if (asFolder.startsWith(this.project) || isInPackages(path)) return true
    return !HIDDEN.some(folder => asFolder.startsWith(folder))
  }
}

/** Paths on a simulated disk have no leading slash. */
const onDisk = (path: string): string => path.replace(/^\/+/, '')
