/**
 * Gives the processes of one run their view of the user's files. With namespaces, their writes go to a layer or are
 * refused. Without them, or where the project cannot have a layer, they work in a copy of it. The next run sees none of
 * their writes.
 */
import { existsSync } from 'node:fs'
import { dirname } from 'node:path'
import { TrialError } from '../../../base/trial-error.ts'
import { seenBy } from '../namespace/holder.ts'
import { MountNamespace } from '../namespace/mounts.ts'
import type { ParentNamespace } from '../namespace/parent-namespace.ts'
import type { CommandOptions } from '../process-group.ts'
import type { ChangedFile } from './changed-files.ts'
import { CopySize } from './copy-size.ts'
import { copyForeignFiles, currentCopies, findForeignFiles } from './foreign-files.ts'
import { Layer, removeLayer, storeFor } from './layer.ts'
import { otherFolders } from './other-folders.ts'
import { isWithin, realPathOf, statOf } from './paths.ts'
import { ProjectCopy, rootsText } from './project-copy.ts'
import { makeReadOnly } from './read-only.ts'
import { refusedWriteIn } from './refused-write.ts'
import { coverTemporaryFolders, prepareTemporaryLayers } from './temporary-layers.ts'
import { UserFiles } from './user-files.ts'

/** What the processes of a run have written. It is plain data, so that runs in other threads can start from it. */
export interface WrittenFiles {
  readonly project: Project
  readonly layer: string | undefined
  readonly otherLayer: string | undefined
  /** By temporary folder. */
  readonly temporaryLayers: Readonly<Record<string, string>>
  readonly copy: string | undefined
}

export interface RunFilesOptions {
  /** The folders and files of the project. Without any, the processes change the real files. */
  readonly paths: readonly string[]
  readonly hasNamespaces: boolean
  /** The real files and folders that the user lets the processes change. They must exist. */
  readonly writable: readonly string[]
  /** The harness's folders, which stay real. The first one lasts as long as the run. */
  readonly ownFolders: readonly string[]
  /** What an earlier run with the same paths has kept. */
  readonly written?: WrittenFiles | undefined
  /** Ends the copying early, after which no process may start. */
  readonly signal?: AbortSignal | undefined
  /** Is told of a costly copy, before it is made. */
  readonly warn: (sentence: string) => void
}

interface Project {
  readonly roots: readonly string[]
  /** The folders that get a layer. */
  readonly layered: readonly string[]
  /** What has another owner or group, and needs a copy below the layer. */
  readonly foreign: readonly string[]
}

/** Each project is searched once, since that reads all of its folders. */
const projects = new Map<string, Project>()
const idleCopies = new Map<string, ProjectCopy[]>()
const announced = new Set<string>()

export class RunFiles {
  namespace: MountNamespace | undefined = undefined
  /** Says which folders the processes cannot write to, and why. */
  note: string | undefined = undefined
  /** The first output of a process that tells of a write which a read-only mount has refused. */
  refusedWrite: string | undefined = undefined
  private project: Project | undefined = undefined
  private layer: Layer | undefined = undefined
  /** The layer of all folders apart from the project, the home and the temporary ones. */
  private otherLayer: Layer | undefined = undefined
  private temporaryLayers: readonly Layer[] = []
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

  /** @param network the folder of the instance's namespaces, in which the command runs */
  optionsFor(options: CommandOptions, network?: string): CommandOptions {
    const { namespace, copy } = this
    if (namespace !== undefined) {
      const onLine = (line: string): void => {
        if (this.layer !== undefined) this.refusedWrite ??= refusedWriteIn(line)
        options.onLine?.(line)
      }
      return { ...options, onLine, wrapper: namespace.wrapper(options.cwd, network), root: seenBy(namespace.held, '') }
    }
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

  get projectRoots(): readonly string[] {
    return this.project?.roots ?? []
  }

  /** The folders in which `changed` finds every change. */
  get covered(): readonly string[] {
    return [
      ...this.projectRoots,
      ...(this.project?.layered ?? []),
      ...(this.otherLayer?.overlaid ?? []),
      ...this.temporaryLayers.flatMap(({ roots }) => roots),
    ]
  }

  /** Lists what the processes have written to the layer or the copy so far. */
  changed(): readonly ChangedFile[] {
    return [this.layer, this.otherLayer, ...this.temporaryLayers, this.copy].flatMap(one => one?.changed() ?? [])
  }

  /** Keeps what the processes have written, until the harness ends. They must have exited. */
  keep(): WrittenFiles | undefined {
    const { project, layer, otherLayer, copy } = this
    const temporaryLayers = Object.fromEntries(this.temporaryLayers.map(({ roots, folder }) => [roots[0]!, folder]))
    this.layer = this.otherLayer = this.copy = undefined
    this.temporaryLayers = []
    return (
      project && { project, layer: layer?.folder, otherLayer: otherLayer?.folder, temporaryLayers, copy: copy?.folder }
    )
  }

  /** Throws away what the processes have written. They must have exited. */
  close(): void {
    const { namespace, layer, otherLayer, temporaryLayers, copy, key } = this
    this.layer = this.otherLayer = this.copy = undefined
    this.temporaryLayers = []
    namespace?.release()
    const folders = [layer, otherLayer, ...temporaryLayers].flatMap(one => one?.folder ?? [])
    if (folders.length > 0) removeLayer(namespace!.parent, ...folders)
    if (copy !== undefined) idleCopies.set(key, [...(idleCopies.get(key) ?? []), copy])
  }

  private async protect(): Promise<void> {
    const { paths, hasNamespaces, ownFolders, written } = this.options
    if (hasNamespaces) this.namespace = await MountNamespace.create(ownFolders[0]!)
    if (paths.length === 0) return
    const project = (this.project = written?.project ?? projects.get(this.key) ?? this.search())
    if (this.namespace === undefined) return void (await this.takeCopy(project, 'there are no namespaces'))
    // If `setup` has written to a copy of the project, this run needs one too.
    const copies = written?.copy === undefined ? await this.copyForeign(project, this.namespace.parent) : undefined
    this.layer = Layer.prepare(this.namespace, project.layered, { layer: written?.layer, copies })
    const { readOnly, problem } = this.layer
    const isOfProject = (path: string): boolean => project.roots.some(root => isWithin(path, root))
    const failed = problem === undefined ? [] : readOnly
    const bare = failed.find(path => isOfProject(path) || project.roots.some(root => isWithin(root, path)))
    const whyCopied =
      bare !== undefined
        ? `${bare} can have no overlay (${problem})`
        : project.foreign.length > 0 && copies === undefined
          ? `its files of other owners or groups, such as ${exampleOf(project)}, are too large for the layer`
          : undefined
    const copy = whyCopied === undefined ? undefined : await this.takeCopy(project, whyCopied)
    const copied = project.roots.flatMap(root => (copy === undefined ? [] : [[root, copy.folder + root] as const]))
    const isUsable = ([root, source]: readonly [string, string]): boolean =>
      existsSync(source) && project.layered.some(folder => isWithin(root, folder))
    this.coverAll(this.namespace, this.layer, copied.filter(isUsable))
    const others = failed.filter(path => !isOfProject(path))
    if (others.length > 0)
      this.note = `outside the project, ${others.slice(0, 3).join(', ')} can only be read, for want of an overlay`
  }

  /**
   * Puts all layers in place, and makes the rest read-only.
   * @param copied the roots of the project that a copy replaces, each with its copy
   */
  private coverAll(namespace: MountNamespace, layer: Layer, copied: readonly (readonly [string, string])[]): void {
    const { ownFolders, writable, written } = this.options
    // The temporary layers wait in the folder `memory` until they are put in place.
    const own = [...ownFolders, namespace.parent.memory].map(folder => realPathOf(folder))
    const named = writable.map(path => [path, namespace.setAside(path, 'writable')] as const)
    this.temporaryLayers = prepareTemporaryLayers(namespace, layer.roots, own, written?.temporaryLayers)
    const temporary = this.temporaryLayers.flatMap(({ roots }) => roots)
    const others = otherFolders([...layer.roots, ...temporary])
    this.otherLayer = Layer.inPlace(namespace, others, dirname(layer.folder), written?.otherLayer)
    layer.cover([...copied, ...own.map(one => [one, one] as const)])
    coverTemporaryFolders(this.temporaryLayers, [...layer.roots, ...own])
    const harmless = [...own, ...temporary, ...copied.map(([root]) => root)]
    makeReadOnly(namespace, path => harmless.includes(path) || named.some(([, source]) => isWithin(path, source)))
    for (const [path, source] of named) namespace.bind(source, path)
  }

  private search(): Project {
    const files = new UserFiles(this.options.paths)
    const layered = this.namespace === undefined ? [] : files.folders()
    const foreign = this.namespace?.held.hasUserNamespace === true ? findForeignFiles(files.project, layered) : []
    const project = { roots: files.project, layered, foreign }
    projects.set(this.key, project)
    return project
  }

  /** @returns undefined if there is no foreign file, or no room for their copies */
  private async copyForeign(project: Project, parent: ParentNamespace): Promise<string | undefined> {
    const { foreign, layered } = project
    if (foreign.length === 0) return undefined
    const store = storeFor(parent, layered)
    const current = currentCopies(foreign, store)
    if (current !== undefined) return current
    const size = new CopySize(foreign)
    if (!size.fitsInto(seenBy(parent, store))) {
      if (this.options.written === undefined) return undefined
      // A copy of the project would hide what `setup` has written to its layer.
      throw new Error(`there is no room to copy the files of other owners or groups (${size.text})`)
    }
    if (size.isNoticeable)
      this.warnOnce(
        'foreign',
        `the project's writable files of other owners or groups, such as ${exampleOf(project)}, are copied ` +
          `(${size.text}). To save that time, give them your user and group with chown`,
      )
    return copyForeignFiles(foreign, parent, store, this.options.signal)
  }

  private async takeCopy({ roots }: Project, why: string): Promise<ProjectCopy> {
    const { paths, hasNamespaces, written, signal } = this.options
    const aliases = paths.filter(path => realPathOf(path) !== path)
    const announce = (size: CopySize): void =>
      this.warnOnce('project', `its processes run in a copy of ${rootsText(roots)} (${size.text}), because ${why}`)
    this.copy =
      idleCopies.get(this.key)?.pop() ??
      (await ProjectCopy.create({ roots, aliases, isMounted: hasNamespaces }, announce))
    await this.copy.restore(written?.copy, signal)
    return this.copy
  }

  private warnOnce(subject: 'foreign' | 'project', sentence: string): void {
    if (!announced.has(subject + this.key)) this.options.warn(sentence)
    announced.add(subject + this.key)
  }
}

/** The largest file, since the user gains most by changing its owner. */
function exampleOf({ foreign }: Project): string {
  const sized = foreign.map(path => ({ path, stats: statOf(path) }))
  const sizeOf = ({ stats }: (typeof sized)[number]): number => (stats?.isFile() === true ? stats.size : -1)
  return sized.reduce((largest, one) => (sizeOf(one) > sizeOf(largest) ? one : largest)).path
}
