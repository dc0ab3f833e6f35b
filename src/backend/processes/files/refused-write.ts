/**
 * Recognizes a write that isolation has refused. The kernel tells only the process, so its output is the evidence. The
 * texts are those of the C library, which all runtimes pass on.
 */
import { existsSync } from 'node:fs'
import { isReadOnly, MountTable } from '../namespace/mount-table.ts'
import { ancestorsOf, isWritable, realPathOf } from './paths.ts'

/** EROFS, and the EOVERFLOW with which an overlay in a user namespace refuses to change a file of another owner. */
const TEXT = /read-only file system|value too large for (?:defined )?data type/i
const REFUSAL = new RegExp(String.raw`${TEXT.source}|\b(?:EROFS|EOVERFLOW)\b`, 'i')
const ABSOLUTE_PATH = /(?<![\w./])\/[^\s'"`‘’:,()]+/g
/** The path stands next to the error, also in a long line of a structured log. */
const CONTEXT = 200

/** The route of a request, such as `/orders`, looks like a path too, but begins with no folder of the machine. */
const beginsWithFolder = (path: string): boolean => existsSync(path.split('/', 2).join('/'))

/** Whether this user could write to the path, or create it, without isolation. */
export function isWritableOutside(path: string, mounts = MountTable.of('self'), hasPermission = isWritable): boolean {
  const real = realPathOf(path)
  return !isReadOnly(mounts.holding(real)) && hasPermission([real, ...ancestorsOf(real)].find(existsSync)!)
}

/**
 * The kernel reports a read-only mount before a missing permission, so a forbidden write has this error too.
 * @returns the part of the line that tells of the write
 */
export function refusedWriteIn(
  line: string,
  couldWrite = (path: string) => isWritableOutside(path),
): string | undefined {
  const at = line.search(REFUSAL)
  if (at < 0) return undefined
  const excerpt = line.slice(Math.max(0, at - CONTEXT), at + CONTEXT).trim()
  const paths = excerpt.match(ABSOLUTE_PATH)?.filter(beginsWithFolder) ?? []
  // The name of the error alone may stand in any list of codes.
  const isRefused = paths.length === 0 ? TEXT.test(excerpt) : paths.some(couldWrite)
  return isRefused ? excerpt : undefined
}
