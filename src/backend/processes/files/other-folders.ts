/**
 * Finds the folders of the machine that can have an overlay cheaply, such as `/data` or a second disk. A user namespace
 * cannot have one overlay for a folder with a mount below it, so such a folder is split into its subfolders.
 */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { isReadOnly, MountTable } from '../namespace/mount-table.ts'
import { ancestorsOf, entriesOf, isOfKernel, isWithin, isWritable, statOf } from './paths.ts'

/** Each overlay delays every run a little. The deepest folders beyond this number stay read-only. */
const MAX_OVERLAYS = 64
/** A folder with more stays read-only, as `/etc` in a container does. */
const MAX_SUBFOLDERS = 32

/** @param layered the folders that have layers of their own */
export function otherFolders(layered: readonly string[]): readonly string[] {
  const mounts = MountTable.of('self')
  const local = new Set([...diskTypes(), 'tmpfs', 'overlay', mounts.holding('/').type])
  const visit = (folder: string, limits: readonly string[]): readonly string[] => {
    if (isOfKernel(folder) || layered.includes(folder)) return []
    const mount = mounts.holding(folder)
    // A share is never touched, since one whose server is gone would block the harness.
    const canHaveOverlay = local.has(mount.type) && !isReadOnly(mount)
    const below = limits.filter(path => path !== folder && isWithin(path, folder))
    if (below.length === 0) return canHaveOverlay && canChange(folder) ? [folder] : []
    const onWay = below.map(path => [path, ...ancestorsOf(path)].at(-ancestorsOf(folder).length - 2)!)
    const subfolders = canHaveOverlay ? entriesOf(folder).filter(entry => entry.isDirectory()) : []
    const all = folder === '/' || subfolders.length <= MAX_SUBFOLDERS ? subfolders : []
    return [...new Set([...onWay, ...all.map(({ name }) => join(folder, name))])].flatMap(path => visit(path, below))
  }
  return visit('/', [...mounts.visible.map(({ path }) => path), ...layered])
    .toSorted((a, b) => ancestorsOf(a).length - ancestorsOf(b).length)
    .slice(0, MAX_OVERLAYS)
}

/** The kernel marks all other types with `nodev`. */
const diskTypes = (): readonly string[] => readFileSync('/proc/filesystems', 'utf8').match(/(?<=^\t)\S+/gm) ?? []

/** Deeper files do not count, because an overlay cannot change what lies below a subfolder of another user. */
const canChange = (folder: string): boolean =>
  statOf(folder)?.isDirectory() === true &&
  (isWritable(folder) ||
    entriesOf(folder).some(entry => !entry.isSymbolicLink() && isWritable(join(folder, entry.name))))
