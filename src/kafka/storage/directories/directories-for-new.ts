/**
 * Candidate log directories for a new log, the best first (Partition#createLogInAssignedDirectoryId,
 * LogManager#nextLogDirs).
 */
import { DirectoryId } from '../../protocol/directory-id.ts'
import type { LogDirectory } from './log-directory.ts'
import type { Log } from '../log.ts'

/**
 * `directoryId`: the directory in the metadata. Returns no directory if the log may already exist in an offline
 * directory.
 */
export function directoriesForNew(
  directories: readonly LogDirectory[],
  directoryId: string,
  logs: Iterable<Log>,
): readonly LogDirectory[] {
  // A single directory never goes offline: its failure stops the process.
  if (directories.length === 1) return directories
  const online = directories.filter(({ isOnline }) => isOnline)
  const assigned = online.find(({ id }) => id === directoryId)
  if (assigned !== undefined) return [assigned]
  if (online.length < directories.length && directoryId !== DirectoryId.UNASSIGNED) return []
  const counts = new Map(online.map(({ env }) => [env, 0]))
  for (const { env } of logs) counts.set(env, (counts.get(env) ?? 0) + 1)
  return online.sort((a, b) => counts.get(a.env)! - counts.get(b.env)!)
}
