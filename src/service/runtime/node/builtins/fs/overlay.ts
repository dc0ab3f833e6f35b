/**
 * The files that a service sees: those of its project as they are on the real disk, and above them what it wrote
 * itself, which is on the simulated disk of its machine. Nothing is ever written to the real disk.
 */
import { existsSync, readdirSync, realpathSync, statSync } from 'node:fs'
import { homedir, tmpdir } from 'node:os'
import { dirname, join, resolve } from 'node:path'
import { fileURLToPath } from 'node:url'
import { isInPackages, withSlashes } from '../../../../../base/native-path.ts'
import type { Disk, File, FileSystem } from '../../../../../sim-api/disk.ts'
import { readForService } from '../../../../env-files.ts'
import type { Incarnation } from '../../incarnation.ts'
import { fileError } from '../system-error.ts'

export type Kind = 'file' | 'directory'
export type PathLike = string | Uint8Array | URL

/** The content of these real folders changes, or belongs to other programs. A service sees its own instead. */
const HIDDEN = ['/proc', '/sys', '/dev', '/run', '/tmp', '/var', tmpdir(), ...homeFolders()].map(
  folder => `${withSlashes(folder)}/`,
)
/** None in a container whose user is not in the system's list. */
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

/** What the simulated disk does not keep: changes of real files' names, and the figures of `stat`. */
interface Notes {
  /** Real files that the service has removed. */
  readonly removed: Set<string>
  readonly times: Map<string, { readonly created: number; readonly changed: number }>
  readonly modes: Map<string, number>
}

const notesOf = new WeakMap<Disk, Notes>()

/** The topmost folder with a package.json or a repository: a service may read files of its whole workspace. */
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

  /** `folder`: the working directory. */
  constructor(incarnation: Incarnation, folder: () => string) {
    this.incarnation = incarnation
    this.folder = folder
    // Machines have disks with all that programs of users need.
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

  /** The whole path, without links to the folder above. */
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

  /** @throws Error with the code ENOENT */
  need(path: string, call: string): Kind {
    const kind = this.kindOf(path)
    if (kind === undefined) throw fileError('ENOENT', call, path)
    return kind
  }

  /** @throws Error when the folder of the path does not exist */
  needFolder(path: string, call: string): void {
    if (this.need(dirname(path), call) !== 'directory') throw fileError('ENOTDIR', call, path)
  }

  /** The file on the simulated disk; undefined: it is only on the real disk. */
  find(path: string): File | undefined {
    return this.disk.kindOf(onDisk(path)) === 'file' ? this.disk.open(onDisk(path)) : undefined
  }

  /** The file on the simulated disk, with the content of the real file if there was none yet. */
  own(path: string): File {
    const known = this.find(path)
    if (known !== undefined) return known
    const content = this.kindOf(path) === 'file' ? readForService(path) : undefined
    const file = this.disk.open(onDisk(path))
    if (content !== undefined && content.length > 0) file.append(content)
    // The file was there before, so a power failure must not take it away.
    if (content !== undefined) this.syncNow(path)
    this.touch(path)
    return file
  }

  /** The whole content. */
  read(path: string): Uint8Array {
    const file = this.find(path)
    return file === undefined ? readForService(path) : file.read(0, file.size)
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

  /** Brings a real file, or a folder with all that is in it, to the simulated disk. */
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

  /** A sync that takes virtual time: of the file, and of the names in its folder. */
  *sync(path: string, file: File | undefined) {
    if (file !== undefined) yield* file.fsync()
    yield* this.disk.syncDirectory(onDisk(file === undefined ? path : dirname(path)))
  }

  /** For calls that return when the disk has written. */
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

/** Paths on simulated disks have no slash in front. */
const onDisk = (path: string): string => path.replace(/^\/+/, '')
