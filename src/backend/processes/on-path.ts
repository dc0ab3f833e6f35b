/** Finds installed programs. */
import { delimiter, resolve } from 'node:path'
import which from 'which'

/** Debian has servers and network tools there, but only root has them on the PATH. */
const SYSTEM_FOLDERS = ['/usr/local/sbin', '/usr/sbin', '/sbin']

export const isProgram = (path: string): boolean => which.sync(resolve(path), { nothrow: true }) !== null

/** The first of these programs that is on the PATH. */
export function onPath(names: readonly string[]): string | undefined {
  const path = [...(process.env['PATH'] ?? '').split(delimiter).filter(Boolean), ...SYSTEM_FOLDERS].join(delimiter)
  const [found] = names.flatMap(name => which.sync(name, { path, nothrow: true }) ?? [])
  return found && resolve(found)
}
