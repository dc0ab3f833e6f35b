/** The inputs of a watched campaign: finds their changes, and decides whether a warm process can take them in. */
import { tmpdir } from 'node:os'
import { dirname, join, sep } from 'node:path'
import { isEnvFile } from '../../base/secrets/env-file.ts'
import { isInPackages } from '../../base/files/native-path.ts'
import { type FileRead, type FileUse, stateOf } from '../../campaign/subjects/simulation/executors/file-uses.ts'

export interface FileChange {
  readonly path: string
  readonly state: string
  /** False only for a source file that nothing but the harness has read: `reload` drops all that was made of it. */
  readonly needsRestart: boolean
}

const SOURCE = /\.[cm]?[jt]sx?$/
/** The files of the system, and of the servers that a run starts, change by themselves. */
const VOLATILE = [tmpdir(), '/tmp', '/proc', '/sys', '/dev']
/** Editors keep swap files and backups beside the edited file. */
const isScratch = (name: string): boolean => /~$|\.sw.$/.test(name) || (/^[.#]/.test(name) && !isEnvFile(name))
const isBelow = (folder: string, path: string): boolean => (path + sep).startsWith(join(folder, sep))

export class WatchedFiles {
  private readonly reads = new Map<string, FileRead>()
  /** Keys of `reads`. Installed packages have too many files to poll. */
  private readonly polled = new Set<string>()
  private readonly written = new Set<string>()
  /** Folders that a run may have created for its output. */
  private readonly aboveWritten = new Set<string>()
  private readonly project: string

  constructor(project: string) {
    this.project = project
  }

  add(use: FileUse): void {
    if ('written' in use) {
      if (isBelow(use.written, process.cwd())) return
      this.written.add(use.written)
      for (const folder of withParents(use.written)) this.aboveWritten.add(folder)
    } else if (this.isInput(use)) {
      const key = `${use.aspect} ${use.path}`
      if (!isInPackages(use.path + sep)) this.polled.add(key)
      const first = this.reads.get(key) ?? use
      this.reads.set(key, { ...first, isRetained: first.isRetained || use.isRetained })
    }
  }

  /** The user's own files, in the order in which they were read. */
  get paths(): string[] {
    const paths = [...this.reads.values()]
      .filter(
        ({ path, aspect, state }) =>
          ['content', 'checksum'].includes(aspect) && state !== '' && isBelow(this.project, path),
      )
      .map(({ path }) => path)
      .filter(path => !isInPackages(path) && !this.isOutput(path))
    return [...new Set(paths)]
  }

  /** The changes outside of installed packages. */
  peek(): FileChange[] {
    return [...this.polled]
      .map(key => this.reads.get(key)!)
      .flatMap(read => this.changesOf(read, stateOf(read.path, read.aspect)))
  }

  /** All changes, also in installed packages. They do not count again. */
  take(): FileChange[] {
    return [...this.reads].flatMap(([key, read]) => {
      const state = stateOf(read.path, read.aspect)
      this.reads.set(key, { ...read, state })
      return this.changesOf(read, state)
    })
  }

  private changesOf(read: FileRead, state: string): FileChange[] {
    if (state === read.state) return []
    const paths = read.aspect === 'entries' ? differentEntries(read, state) : [read.path]
    return paths
      .filter(path => !this.isOutput(path))
      .map(path => ({ path, state, needsRestart: read.isRetained || !SOURCE.test(path) }))
  }

  private isInput({ path }: FileRead): boolean {
    return isBelow(this.project, path) || SOURCE.test(path) || !VOLATILE.some(folder => isBelow(folder, path))
  }

  private isOutput(path: string): boolean {
    return this.aboveWritten.has(path) || withParents(path).some(one => this.written.has(one))
  }
}

const withParents = (path: string): string[] => (dirname(path) === path ? [] : [path, ...withParents(dirname(path))])

function differentEntries({ path, state }: FileRead, now: string): string[] {
  const before = new Set(state.split('/'))
  const after = new Set(now.split('/'))
  return [...before, ...after]
    .filter(name => name !== '' && before.has(name) !== after.has(name) && !isScratch(name))
    .map(name => join(path, name))
}
