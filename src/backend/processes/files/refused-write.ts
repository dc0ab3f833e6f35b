/**
 * Recognizes a write that isolation has refused. The kernel tells only the process, so its output is the evidence. The
 * texts are those of the C library, which all runtimes pass on.
 */
import { isReadOnly, MountTable } from '../namespace/mount-table.ts'
import { realPathOf } from './paths.ts'

/** EROFS, and the EOVERFLOW with which an overlay in a user namespace refuses to change a file of another owner. */
const REFUSAL = /read-only file system|value too large for (?:defined )?data type|\b(?:EROFS|EOVERFLOW)\b/i
const ABSOLUTE_PATH = /(?<![\w./])\/[^\s'"`‘’:,()]+/g
/** The path stands next to the error, also in a long line of a structured log. */
const CONTEXT = 200

/**
 * @param outside returns the mounts that the process would have without isolation
 * @returns the part of the line that tells of the write
 */
export function refusedWriteIn(line: string, outside = () => MountTable.of('self')): string | undefined {
  const at = line.search(REFUSAL)
  if (at < 0) return undefined
  const excerpt = line.slice(Math.max(0, at - CONTEXT), at + CONTEXT).trim()
  const paths = excerpt.match(ABSOLUTE_PATH) ?? []
  const mounts = outside()
  const failsAnyway = paths.length > 0 && paths.every(path => isReadOnly(mounts.holding(realPathOf(path))))
  return failsAnyway ? undefined : excerpt
}
