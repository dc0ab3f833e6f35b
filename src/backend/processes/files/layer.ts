/**
 * Covers folders with overlays in a mount namespace. Processes there see the user's files at their own paths, and their
 * writes go to a layer in the harness's folder. A folder that cannot have an overlay becomes read-only.
 */
import { chmodSync, chownSync, cpSync, existsSync, lstatSync, mkdirSync, mkdtempSync } from 'node:fs'
import { readlinkSync, statSync, symlinkSync, writeFileSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'
import { runInside, seenBy, tool } from '../namespace/holder.ts'
import { MountTable } from '../namespace/mount-table.ts'
import { hashOf, type Mount, type MountNamespace } from '../namespace/mounts.ts'
import type { ParentNamespace } from '../namespace/parent-namespace.ts'
import { type ChangedFile, filesBelow } from './changed-files.ts'
import { entriesOf, ifReadable, isWithin, realPathOf } from './paths.ts'
import { fillReplacement } from './replaced-folder.ts'

/** A larger file beside a mount point is read-only, because each run would have to copy it. */
const MAX_COPIED_BYTES = 16 * 2 ** 20

/** What gets one mount. */
interface Part {
  readonly path: string
  /** A frame has mount points below it. Its overlay shows copies of its files, and each subfolder is a further part. */
  readonly kind: 'folder' | 'frame' | 'file'
}

/** What lies between a layer and the user's files. */
export interface Below {
  /** The folder of an earlier layer. */
  readonly layer: string | undefined
  /** A folder with copies of some files, each at its whole path. */
  readonly copies: string | undefined
}

/** Returns where a layer and what is below it can be kept. The kernel refuses layers that lie within each other. */
export function storeFor({ disk, memory }: ParentNamespace, roots: readonly string[]): string {
  return realPathOf(roots.some(root => isWithin(realPathOf(disk), root)) ? memory : disk)
}

export class Layer {
  /** Holds what the processes have written. */
  readonly folder: string
  /** The folders and files that have no overlay, and so become read-only. */
  readOnly: readonly string[] = []
  /** Why the first overlay could not be mounted. */
  problem: string | undefined = undefined
  readonly roots: readonly string[]
  private readonly namespace: MountNamespace
  /** The folders whose changes the layer holds. */
  overlaid: readonly string[] = []

  /**
   * Mounts the overlays out of sight, since they would hide folders that later mounts need. `cover` puts them in place.
   * @param roots none lies within another
   */
  static prepare(namespace: MountNamespace, roots: readonly string[], below: Below): Layer {
    const store = storeFor(namespace.parent, roots)
    if (store === realPathOf(namespace.parent.memory)) return Layer.inMemory(namespace, roots, below)
    // Not every file system can hold a layer, such as that of a container, which is an overlay itself.
    const onDisk = new Layer(namespace, roots, store).stage(below, false)
    if (onDisk.problem === undefined || onDisk.readOnly.length > 0) return onDisk
    removeLayer(namespace.parent, onDisk.folder)
    return Layer.inMemory(namespace, roots, below)
  }

  static inMemory(namespace: MountNamespace, roots: readonly string[], below: Below): Layer {
    return new Layer(namespace, roots, realPathOf(namespace.parent.memory)).stage(below, true)
  }

  /**
   * Mounts overlays in place, so they need no `cover`. A folder whose overlay fails stays as it is.
   * @param folders none has a mount, a folder of the harness or the root of another layer below it
   */
  static inPlace(namespace: MountNamespace, folders: readonly string[], store: string, written?: string): Layer {
    const layer = new Layer(namespace, folders, store)
    const below = { layer: written, copies: undefined }
    // A folder may have vanished by now.
    const overlayOf = (path: string) => ifReadable(() => layer.overlayOf(layer.partsOf(path, [])[0]!, below, path))
    namespace.tryToMount(folders.map(overlayOf).filter(mount => mount !== undefined))
    const mounts = MountTable.of(namespace.held.pid)
    layer.overlaid = folders.filter(path => namespace.isOwnOverlay(mounts.mountedAt(path)))
    return layer
  }

  /**
   * Prepares a new folder in the place of one that cannot have an overlay.
   * @param kept the folders that `cover` may be given
   */
  static replacing(
    namespace: MountNamespace,
    path: string,
    written: string | undefined,
    kept: readonly string[],
  ): Layer {
    const layer = new Layer(namespace, [path], realPathOf(namespace.parent.memory))
    const upper = partFolder(layer.folder, path, 'upper')
    const earlier = written && layer.seen(partFolder(written, path, 'upper'))
    fillReplacement({ path, view: namespace.setAside(path, 'real'), stored: layer.seen(upper), earlier, kept })
    namespace.bind(upper, layer.staged(path))
    layer.overlaid = [path]
    return layer
  }

  private constructor(namespace: MountNamespace, roots: readonly string[], store: string) {
    this.namespace = namespace
    this.roots = roots
    this.folder = join(store, basename(mkdtempSync(this.seen(join(store, 'layer-')))))
  }

  private stage(below: Below, isLastTry: boolean): this {
    const { namespace, roots } = this
    const { points } = MountTable.of('self')
    const parts = roots.flatMap(root => this.partsOf(root, points))
    for (const root of roots) mkdirSync(this.seen(this.staged(root)), { recursive: true })
    const folders = parts.filter(({ kind }) => kind !== 'file')
    this.overlaid = folders.map(({ path }) => path)
    this.problem = namespace.tryToMount(folders.map(part => this.overlayOf(part, below, this.staged(part.path))))
    const mounted = new Set(MountTable.of(namespace.held.pid).points)
    const failed = parts.filter(({ path }) => !mounted.has(this.staged(path)))
    const isGivenUp = failed.length === parts.length && !isLastTry
    this.readOnly = isGivenUp ? [] : failed.flatMap(({ path, kind }) => (kind === 'frame' ? [] : path))
    if (!isGivenUp) this.protect(failed)
    return this
  }

  /**
   * @param replaced paths within the roots, each with the real file or folder that processes get there
   * @throws Error
   */
  cover(replaced: readonly (readonly [path: string, source: string])[]): void {
    const { roots, folder } = this
    const binds = replaced.filter(([path]) => roots.some(root => isWithin(path, root)))
    const hidesLayer = (root: string): number => Number(isWithin(folder, root))
    for (const [path, source] of binds) this.namespace.bind(source, this.staged(path))
    for (const root of roots.toSorted((a, b) => hidesLayer(a) - hidesLayer(b)))
      runInside(this.namespace.held, [tool('mount'), '--no-mtab', '--move', this.staged(root), root])
  }

  /** An overlay keeps each file that was opened for writing in its upper folder. */
  changed(): readonly ChangedFile[] {
    return this.overlaid.flatMap(path => filesBelow(this.seen(partFolder(this.folder, path, 'upper')), path))
  }

  /** A user namespace may not look under the mounts of the host, so it cannot have one overlay for a folder with any. */
  private partsOf(path: string, mountPoints: readonly string[]): readonly Part[] {
    const lower = this.seen(partFolder(this.folder, path, 'lower'))
    mkdirSync(dirname(lower))
    const inner = mountPoints.filter(one => one !== path && isWithin(one, path))
    if (inner.length === 0) {
      // The options of an overlay cannot hold every path, so they name a link.
      symlinkSync(path, lower)
      return [{ path, kind: 'folder' }]
    }
    mkdirSync(lower)
    const parts = entriesOf(path).flatMap(({ name }): readonly Part[] => {
      const source = join(path, name)
      const target = join(lower, name)
      const stats = ifReadable(() => lstatSync(source))
      if (stats?.isDirectory() === true) {
        mkdirSync(target)
        return this.partsOf(source, inner)
      }
      if (stats?.isSymbolicLink() === true) symlinkSync(readlinkSync(source), target)
      if (stats?.isFile() !== true) return []
      if (stats.size > MAX_COPIED_BYTES) {
        writeFileSync(target, '')
        return [{ path: source, kind: 'file' }]
      }
      ifReadable(() => cpSync(source, target, { preserveTimestamps: true }))
      return []
    })
    return [{ path, kind: 'frame' }, ...parts]
  }

  private overlayOf({ path, kind }: Part, below: Below, target: string): Mount {
    const [lower, copies, upper, work] = ['lower', 'copies', 'upper', 'work'].map(name =>
      partFolder(this.folder, path, name),
    )
    for (const folder of [upper!, work!]) mkdirSync(this.seen(folder))
    // The top folder of an overlay has the mode and the owner of the upper one.
    const { mode, uid, gid } = statSync(path)
    const { hasUserNamespace } = this.namespace.held
    chmodSync(this.seen(upper!), mode)
    if (!hasUserNamespace) chownSync(this.seen(upper!), uid, gid)
    const written = below.layer === undefined ? [] : [partFolder(below.layer, path, 'upper')]
    const earlier = written.filter(one => existsSync(this.seen(one)))
    // A frame shows copies of its files anyway.
    if (below.copies !== undefined && kind === 'folder' && existsSync(this.seen(below.copies + path))) {
      symlinkSync(below.copies + path, this.seen(copies!))
      earlier.push(copies!)
    }
    // Without `volatile`, the end of each run would wait until the whole file system is flushed.
    const options = [`lowerdir=${[...earlier, lower].join(':')}`, `upperdir=${upper}`, `workdir=${work}`, 'volatile']
    return [
      this.namespace.overlaySource,
      target,
      'overlay',
      [...options, ...(hasUserNamespace ? ['userxattr'] : [])].join(),
    ]
  }

  /** Shows these parts without an overlay. `makeReadOnly` protects them afterwards. */
  private protect(parts: readonly Part[]): void {
    const sourceOf = ({ path, kind }: Part): string =>
      kind === 'frame' ? partFolder(this.folder, path, 'lower') : path
    this.namespace.tryToMount(parts.map(part => [sourceOf(part), this.staged(part.path), 'none', 'bind']))
  }

  private staged(path: string): string {
    return join(this.folder, 'stage', path)
  }

  private seen(path: string): string {
    return seenBy(this.namespace.parent, path)
  }
}

const partFolder = (layer: string, path: string, name: string): string => join(layer, hashOf(path), name)

/** The parent namespace has none of the layer's mounts, so no file of the user lies below the folder there. */
export function removeLayer(parent: ParentNamespace, ...folders: readonly string[]): void {
  try {
    runInside(parent, ['/bin/sh', '-c', 'PATH=$PATH:/bin:/usr/bin; rm -rf "$@"', 'sh', ...folders])
  } catch {
    // A daemon that has escaped may still write there. The folder then goes when the harness ends.
  }
}
