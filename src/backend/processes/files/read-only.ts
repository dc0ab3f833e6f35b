/**
 * Makes every mount of a run read-only that is not known to be harmless. This alone protects the user's files. Layers
 * only let processes write all the same, so a folder that they miss is safe.
 */
import { lstatSync } from 'node:fs'
import { seenBy } from '../namespace/holder.ts'
import { isReadOnly, type MountEntry, MountTable } from '../namespace/mount-table.ts'
import type { MountNamespace } from '../namespace/mounts.ts'

/** These hold no files, and a process gets its user id by a write to /proc. */
const WITHOUT_FILES = ['proc', 'autofs']
/** A remount drops these flags unless it repeats them, which a user namespace may not do. */
const KEPT_FLAGS = ['nosuid', 'nodev', 'noexec', 'nosymfollow']

/**
 * @param staysWritable is asked for each mount point that has no overlay of this run
 * @throws Error if a mount is still writable
 */
export function makeReadOnly(namespace: MountNamespace, staysWritable: (path: string) => boolean): void {
  const unprotected = (): readonly MountEntry[] =>
    MountTable.of(namespace.held.pid).visible.filter(
      mount =>
        !isReadOnly(mount) &&
        !WITHOUT_FILES.includes(mount.type) &&
        !namespace.isOwnOverlay(mount) &&
        !staysWritable(mount.path),
    )
  const cause = namespace.tryToMount(
    unprotected().map(({ path, flags }) => {
      const options = ['remount', 'bind', 'ro', ...flags.filter(flag => KEPT_FLAGS.includes(flag))]
      // `mount --all` skips the target `/`, and a source that is mounted at its target. The kernel ignores the source.
      return ['/proc', path === '/' ? '/.' : path, 'none', options.join()]
    }),
  )
  const open = unprotected().find(({ path }) => !isForbidden(seenBy(namespace.held, path)))
  if (open !== undefined)
    throw new Error(`${open.path} could not be made read-only${cause === undefined ? '' : ` (${cause})`}`)
}

/** A mount in another user's private folder cannot be changed, but no process can reach it either. */
function isForbidden(path: string): boolean {
  try {
    lstatSync(path)
    return false
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === 'EACCES'
  }
}
