/**
 * A copy of the project, for processes that cannot have a layer. Each file lies at its whole path below one folder, so
 * relative paths keep working. Runs take turns with a copy, and each restores only the files that differ.
 */
import { chmodSync, constants, copyFileSync, mkdirSync, readFileSync, readlinkSync, rmSync } from 'node:fs'
import { type Stats, symlinkSync, utimesSync, writeFileSync } from 'node:fs'
import { dirname, relative, resolve } from 'node:path'
import { setImmediate } from 'node:timers/promises'
import { TrialError } from '../../../base/trial-error.ts'
import { FOLDER_PREFIX, lastingFolder } from '../process-group.ts'
import { type ChangedFile, filesBelow } from './changed-files.ts'
import { bytesText, CopySize, freeBytes } from './copy-size.ts'
import { entriesOf, ifReadable, isOfProject, isWithin, realPathOf, stampOf, statOf, walk } from './paths.ts'

/** Scripts and settings, which may name the project by its absolute path, are smaller than this. */
const MAX_TEXT_BYTES = 2 ** 18
/** The copying pauses this often, so that the harness can react to a signal. */
const SLICE_MS = 50
/** What precedes an absolute path: a separator, a URL without a host, a default in the shell, or a short option. */
const BEFORE_PATH = /^|[^\w./~})-]|:\/{2,3}|\$\{\w+:?-|(?:^|[\s"'])-[A-Za-z]/
const OWNER_ACCESS = 0o700
const MAX_NAMED_ROOTS = 3

export interface CopyOptions {
  /** Real paths, none of which lies within another. */
  readonly roots: readonly string[]
  /** Other absolute paths of the project's folders, which lead there through links. */
  readonly aliases: readonly string[]
  /** Whether processes see the copy at the paths of the project, so that no path must change. */
  readonly isMounted: boolean
}

export const rootsText = (roots: readonly string[]): string =>
  roots.slice(0, MAX_NAMED_ROOTS).join(', ') +
  (roots.length > MAX_NAMED_ROOTS ? ` and ${roots.length - MAX_NAMED_ROOTS} more` : '')

function* pathsIn(roots: readonly string[]): Generator<string> {
  for (const root of roots) {
    yield root
    for (const [path] of walk(root)) yield path
  }
}

export class ProjectCopy {
  readonly folder: string
  private readonly options: CopyOptions
  private readonly names: readonly string[]
  /** By path, the state of the original and of the copy when the file was copied. */
  private readonly stamps = new Map<string, string>()
  /** The folder of the copy from which the files come, or the empty text for the project itself. */
  private source = ''
  private pausesAt = 0

  /**
   * @param announce is called before any file is copied
   * @throws TrialError('output') if the copy would not fit
   */
  static async create(options: CopyOptions, announce?: (size: CopySize) => void): Promise<ProjectCopy> {
    const folder = realPathOf(await lastingFolder('copy'))
    const size = new CopySize(pathsIn(options.roots))
    if (!size.fitsInto(folder))
      throw new TrialError(
        'output',
        `the processes must run in a copy of ${rootsText(options.roots)} (${size.text}), which is too large for the ` +
          `${bytesText(freeBytes(folder))} that are free in the temporary folder`,
        'set TMPDIR to a folder with more space, or move what the service does not need out of the project',
      )
    announce?.(size)
    return new ProjectCopy(folder, options)
  }

  private constructor(folder: string, options: CopyOptions) {
    this.folder = folder
    this.options = options
    this.names = options.isMounted ? [] : [...options.roots, ...options.aliases]
  }

  /** Makes the copy equal to the project, or to the earlier copy in `source`. It stays partial after an abort. */
  async restore(source = '', signal?: AbortSignal): Promise<void> {
    const { roots } = this.options
    this.source = source
    this.clearAround('')
    for (const root of roots) {
      mkdirSync(dirname(this.folder + root), { recursive: true })
      await this.restorePath(root, signal)
    }
  }

  /** Lists the files that are not as `restore` has left them. */
  changed(): readonly ChangedFile[] {
    return filesBelow(this.folder, '').filter(({ path, stats }) => !this.stamps.get(path)?.endsWith(stampOf(stats)))
  }

  /** Lets the absolute paths of the project in a text lead into the copy. */
  relocated(text: string): string {
    const { source, folder, names } = this
    const original = source === '' ? text : text.replaceAll(source, '')
    if (!names.some(name => original.includes(name))) return original
    const escaped = names.toSorted((a, b) => b.length - a.length).map(name => name.replace(/[^\w/]/g, '\\$&'))
    const paths = new RegExp(`(?<=${BEFORE_PATH.source})(${escaped.join('|')})(?![\\w.-])(/[\\w./-]*)?`, 'g')
    return original.replace(paths, (all, name: string, rest = '') => {
      // A name such as /app may also begin the route of an HTTP server, so it counts only before a file of the project.
      const isPath = dirname(name) !== '/' || statOf(`${name}/${rest.split('/')[1] ?? ''}`) !== undefined
      return isPath && !rest.includes(FOLDER_PREFIX) ? folder + realPathOf(name) + rest : all
    })
  }

  /** Removes what a process has written above or beside the roots. */
  private clearAround(path: string): void {
    const { roots } = this.options
    for (const { name } of entriesOf(this.folder + path)) {
      const inner = `${path}/${name}`
      if (roots.includes(inner)) continue
      const leadsToRoot = roots.some(root => isWithin(root, inner)) && statOf(this.folder + inner)?.isDirectory()
      if (leadsToRoot === true) this.clearAround(inner)
      else remove(this.folder + inner)
    }
  }

  private async restorePath(path: string, signal: AbortSignal | undefined): Promise<void> {
    if (performance.now() > this.pausesAt) this.pausesAt = (await setImmediate(), performance.now() + SLICE_MS)
    if (signal?.aborted === true) return
    const from = this.source + path
    const to = this.folder + path
    const original = statOf(from)
    const copy = statOf(to)
    if (original?.isDirectory() === true) {
      if (copy?.isDirectory() !== true) {
        remove(to)
        mkdirSync(to)
      }
      if (copy?.mode !== (original.mode | OWNER_ACCESS)) chmodSync(to, original.mode | OWNER_ACCESS)
      const names = new Set(entriesOf(from).flatMap(({ name }) => (isOfProject(name) ? name : [])))
      for (const { name } of entriesOf(to)) if (!names.has(name)) remove(`${to}/${name}`)
      for (const name of names) await this.restorePath(`${path}/${name}`, signal)
    } else if (this.stamps.get(path) !== stampOf(original) + stampOf(copy)) {
      if (copy !== undefined) remove(to)
      if (original?.isSymbolicLink() === true) symlinkSync(this.targetOf(path), to)
      else if (original?.isFile() === true) ifReadable(() => this.copyFile(from, to, original))
      this.stamps.set(path, stampOf(original) + stampOf(statOf(to)))
    }
  }

  private copyFile(from: string, to: string, { size, mode, atimeMs, mtimeMs }: Stats): void {
    const bytes = size <= MAX_TEXT_BYTES && this.names.length > 0 ? readFileSync(from) : undefined
    if (bytes !== undefined && this.names.some(name => bytes.includes(name)) && !bytes.includes(0))
      writeFileSync(to, this.relocated(bytes.toString()), { mode })
    else copyFileSync(from, to, constants.COPYFILE_FICLONE)
    // Build tools and Python's bytecode compare these times.
    utimesSync(to, atimeMs / 1_000, mtimeMs / 1_000)
  }

  /** A link into the project must lead into the copy, and any other one to where it led before. */
  private targetOf(path: string): string {
    const { source, folder, options } = this
    const text = readlinkSync(source + path)
    if (options.isMounted) return text
    const inCopy = (target: string): boolean => options.roots.some(root => isWithin(target, root))
    const real = realPathOf(source + path)
    const target = source !== '' && isWithin(real, source) ? real.slice(source.length) : real
    if (inCopy(target)) return relative(dirname(path), target) || '.'
    // The next link of a chain is kept, because a program may look at each of them.
    const next = resolve(dirname(path), text)
    return inCopy(next) ? folder + next : next
  }
}

/** A process may have left folders that their owner cannot change, as Go does with its modules. */
function remove(path: string): void {
  if (statOf(path)?.isDirectory() === true) {
    chmodSync(path, OWNER_ACCESS)
    for (const [inner, entry] of walk(path)) if (entry.isDirectory()) chmodSync(inner, OWNER_ACCESS)
  }
  rmSync(path, { recursive: true, force: true })
}
