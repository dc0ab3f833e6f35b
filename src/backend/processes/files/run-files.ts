/**
 * Gives the processes of one run their view of the user's files. With namespaces, their writes go to a layer. Without
 * them, or where the project cannot have a layer, they work in a copy of it. The next run sees none of their writes.
 */
import { existsSync } from 'node:fs'
import { TrialError } from '../../../base/trial-error.ts'
import { seenBy } from '../namespace/holder.ts'
import { MountNamespace } from '../namespace/mounts.ts'
import type { CommandOptions } from '../process-group.ts'
import { Layer, removeLayer } from './layer.ts'
import { isWithin, realPathOf } from './paths.ts'
import { ProjectCopy } from './project-copy.ts'
import { UserFiles } from './user-files.ts'

/** What the processes of a run have written. It is plain data, so that runs in other threads can start from it. */
export interface WrittenFiles {
  readonly project: Project
  readonly layer: string | undefined
  readonly copy: string | undefined
}

export interface RunFilesOptions {
  /** The folders and files of the project. Without any, the processes change the real files. */
  readonly paths: readonly string[]
  readonly hasNamespaces: boolean
  /** The harness's folders, which stay real. The first one lasts as long as the run. */
  readonly ownFolders: readonly string[]
  /** What an earlier run with the same paths has kept. */
  readonly written?: WrittenFiles | undefined
  /** Ends the copying early, after which no process may start. */
  readonly signal?: AbortSignal | undefined
}

interface Project {
  readonly roots: readonly string[]
  /** The folders that get a layer. */
  readonly layered: readonly string[]
  readonly needsCopy: boolean
}

/** Each project is searched once, since that reads all of its folders. */
const projects = new Map<string, Project>()
const idleCopies = new Map<string, ProjectCopy[]>()

export class RunFiles {
  namespace: MountNamespace | undefined = undefined
  /** Says which folders the processes cannot write to, and why. */
  note: string | undefined = undefined
  private project: Project | undefined = undefined
  private layer: Layer | undefined = undefined
  private copy: ProjectCopy | undefined = undefined
  private readonly options: RunFilesOptions
  private readonly key: string

  constructor(options: RunFilesOptions) {
    this.options = options
    this.key = JSON.stringify([options.paths, options.hasNamespaces, process.env['HOME']])
  }

  /** @throws TrialError if the user's files cannot be protected. `close` must still be called. */
  async open(): Promise<void> {
    try {
      await this.protect()
    } catch (error) {
      if (error instanceof TrialError) throw error
      throw new TrialError(
        'config',
        `no process was started, because your files could not be protected from it: ${(error as Error).message}`,
        'set TMPDIR to a local folder with free space; if the service may change your files and servers, set `isolate: false`',
      )
    }
  }

  /** @param network the file of the network namespace in which the command runs */
  optionsFor(options: CommandOptions, network?: string): CommandOptions {
    const { namespace, copy } = this
    if (namespace !== undefined)
      return { ...options, wrapper: namespace.wrapper(options.cwd, network), root: seenBy(namespace.held, '') }
    if (copy === undefined) return options
    const cwd = copy.folder + realPathOf(options.cwd)
    const env = Object.entries(options.env).map(([name, value]) => [name, copy.relocated(value)])
    return {
      ...options,
      command: options.command.map(word => copy.relocated(word)),
      cwd,
      env: { ...Object.fromEntries(env), PWD: cwd },
      // Stack traces and messages should name the user's own files.
      onLine: line => options.onLine?.(line.replaceAll(copy.folder, '')),
    }
  }

  /** Keeps what the processes have written, until the harness ends. They must have exited. */
  keep(): WrittenFiles | undefined {
    const written = this.project && { project: this.project, layer: this.layer?.folder, copy: this.copy?.folder }
    this.layer = this.copy = undefined
    return written
  }

  /** Throws away what the processes have written. They must have exited. */
  close(): void {
    const { namespace, layer, copy, key } = this
    this.layer = this.copy = undefined
    namespace?.release()
    if (layer !== undefined) removeLayer(namespace!.parent, layer.folder)
    if (copy !== undefined) idleCopies.set(key, [...(idleCopies.get(key) ?? []), copy])
  }

  private async protect(): Promise<void> {
    const { paths, hasNamespaces, ownFolders, written } = this.options
    if (hasNamespaces) this.namespace = await MountNamespace.create(ownFolders[0]!)
    if (paths.length === 0) return
    const project = (this.project = written?.project ?? projects.get(this.key) ?? this.search())
    if (this.namespace === undefined) return void (await this.takeCopy(project))
    const { readOnly, problem } = (this.layer = Layer.prepare(this.namespace, project.layered, written?.layer))
    const isOfProject = (path: string): boolean => project.roots.some(root => isWithin(path, root))
    const failed = problem === undefined ? [] : readOnly
    const lacksLayer = failed.some(path => isOfProject(path) || project.roots.some(root => isWithin(root, path)))
    const copy = project.needsCopy || lacksLayer ? await this.takeCopy(project) : undefined
    const copied = project.roots.flatMap(root => (copy === undefined ? [] : [[root, copy.folder + root] as const]))
    const own = ownFolders.map(folder => [realPathOf(folder), folder] as const)
    this.layer.cover([...copied.filter(([, source]) => existsSync(source)), ...own])
    const others = failed.filter(path => !isOfProject(path))
    if (others.length > 0)
      this.note = `outside the project, ${others.slice(0, 3).join(', ')} can only be read, for want of an overlay`
  }

  private search(): Project {
    const files = new UserFiles(this.options.paths)
    const layered = this.namespace === undefined ? [] : files.folders()
    const needsCopy = this.namespace?.held.hasUserNamespace === true && files.hasOtherOwners(layered)
    const project = { roots: files.project, layered, needsCopy }
    projects.set(this.key, project)
    return project
  }

  private async takeCopy({ roots }: Project): Promise<ProjectCopy> {
    const { paths, hasNamespaces, written, signal } = this.options
    const aliases = paths.filter(path => realPathOf(path) !== path)
    this.copy =
      idleCopies.get(this.key)?.pop() ?? (await ProjectCopy.create({ roots, aliases, isMounted: hasNamespaces }))
    await this.copy.restore(written?.copy, signal)
    return this.copy
  }
}
