/** Reads the mounts of a mount namespace from the kernel. */
import { readFileSync } from 'node:fs'
import { isWithin } from '../files/paths.ts'

export interface MountEntry {
  readonly id: string
  readonly parent: string
  readonly path: string
  /** The flags of this mount, such as `ro` and `nosuid`. */
  readonly flags: readonly string[]
  readonly type: string
  readonly source: string
}

const unescaped = (field: string): string =>
  field.replace(/\\([0-7]{3})/g, (_, octal: string) => String.fromCharCode(parseInt(octal, 8)))

export class MountTable {
  /** Includes the mounts that others hide. */
  readonly all: readonly MountEntry[]

  static of(pid: number | 'self'): MountTable {
    return new MountTable(readFileSync(`/proc/${pid}/mountinfo`, 'utf8'))
  }

  constructor(mountinfo: string) {
    const entryOf = (line: string): MountEntry => {
      const [id, parent, , , path, flags, ...rest] = line.split(' ')
      const [type, source] = rest.slice(rest.indexOf('-') + 1)
      return {
        id: id!,
        parent: parent!,
        path: unescaped(path!),
        flags: flags!.split(','),
        type: type!,
        source: source!,
      }
    }
    this.all = mountinfo.trimEnd().split('\n').map(entryOf)
  }

  get points(): readonly string[] {
    return [...new Set(this.all.map(({ path }) => path))]
  }

  /** The mounts that a path can lead to. */
  get visible(): readonly MountEntry[] {
    return this.points.flatMap(path => this.mountedAt(path) ?? [])
  }

  /** Returns the topmost mount at exactly this path, unless a mount on a folder above hides it. */
  mountedAt(path: string): MountEntry | undefined {
    const mount = this.holding(path)
    return mount.path === path ? mount : undefined
  }

  /**
   * Returns the mount in which a real path lies. As the kernel does, this enters the first mount on the way.
   * @throws Error in a chroot, where the table lacks the root
   */
  holding(path: string): MountEntry {
    const onWay = this.all.filter(one => isWithin(path, one.path)).sort((a, b) => a.path.length - b.path.length)
    const descend = (from: MountEntry): MountEntry => {
      const next = onWay.find(one => one !== from && one.parent === from.id)
      return next === undefined ? from : descend(next)
    }
    if (onWay[0]?.path !== '/') throw new Error('the root folder is no mount point')
    return descend(onWay[0])
  }
}

export const isReadOnly = ({ flags }: MountEntry): boolean => flags.includes('ro')
