/** Lists and reads the files that a user's project consists of, without dependencies and build results. */
import { existsSync, readdirSync, statSync } from 'node:fs'
import { homedir } from 'node:os'
import { dirname, join, resolve } from 'node:path'
import { LimitError, warnOfSkipped } from '../../base/files/input-limits.ts'
import { readWithin } from '../../base/files/read-file.ts'
import { isEnvFile } from '../../base/secrets/env-file.ts'
import { decodeLeniently } from '../../base/files/file-text.ts'

/** Folders with these names hold dependencies or build results. */
const SKIPPED = new Set(['node_modules', 'dist', 'build', 'out', 'coverage', 'reports', 'vendor', 'tmp'])
/** Below `src`, a folder with a name in `SKIPPED` is a module of the project, and is listed. */
const OF_SOURCES = /(?:^|\/)src(?:\/|$)/
const MAX_FILES = 20_000

/** XML counts as source, because most of its URLs only name schemas. */
export const SOURCE = /\.(?:xml|py|go|java|kt|scala|clj|[cm]?[jt]s|rb|rs|cs|php|exs?|c|cc|cpp|sh)$/

const MAX_LEVELS = 4
const ROOT_FILES = /^(?:\.git|pnpm-workspace\.yaml|nx\.json|lerna\.json|turbo\.json|(?:docker-)?compose[\w.-]*\.ya?ml)$/

/** Finds the root of the repository or workspace around a package. It may hold shared code, `.env` files and SQL. */
export function repositoryOf(start: string): string {
  let found = resolve(start)
  let folder = found
  for (let level = 0; level < MAX_LEVELS && !existsSync(join(folder, '.git')); level++) {
    folder = dirname(folder)
    if (folder === homedir() || dirname(folder) === dirname(dirname(folder))) break
    const hasWorkspaces = /"workspaces"\s*:/.test(readText(join(folder, 'package.json')) ?? '')
    if (hasWorkspaces || entriesOf(folder).some(({ name }) => ROOT_FILES.test(name))) found = folder
  }
  return found
}

/**
 * Lists the files as sorted relative paths.
 * @param first a subfolder that is listed first, so that `MAX_FILES` cuts off its files last
 */
export function listFiles(folder: string, first = ''): readonly string[] {
  const files: string[] = []
  const list = (start: string): void => {
    // Breadth first, so that a limit cuts off the deepest folders.
    const folders = [start]
    for (const inner of folders) {
      if (files.length >= MAX_FILES) break
      const entries = entriesOf(join(folder, inner))
      const has = (file: string): boolean => entries.some(({ name }) => name === file)
      // A virtual environment of Python may have any name.
      for (const entry of has('pyvenv.cfg') && inner !== start ? [] : entries) {
        const { name } = entry
        const path = inner === '' ? name : `${inner}/${name}`
        const isSkipped =
          name.startsWith('.') ||
          (name === 'target' && has('pom.xml')) ||
          (SKIPPED.has(name) && (name === 'node_modules' || !OF_SOURCES.test(inner)))
        if (entry.isDirectory() && path !== first && (!isSkipped || name === '.docker')) folders.push(path)
        // On a disk of another system, macOS keeps the attributes of a file under its name with this prefix.
        if (name.startsWith('._')) continue
        if ((entry.isFile() || entry.isSymbolicLink()) && files.length < MAX_FILES) files.push(path)
      }
    }
  }
  for (const start of new Set([first, ''])) list(start)
  return files.sort()
}

export function entriesOf(folder: string) {
  try {
    return readdirSync(folder, { withFileTypes: true })
  } catch {
    return []
  }
}

/**
 * Returns undefined if the file is missing, unreadable or too large. A file that is too large also causes a warning.
 * @param consequence what skipping the file means for the user, to be included in that warning
 */
export function readText(path: string, consequence?: string): string | undefined {
  try {
    // Password managers offer `.env` as a pipe, which would block.
    if (!statSync(path).isFile()) return undefined
    return decodeLeniently(readWithin(isEnvFile(path) ? 'file-size' : 'project-file-size', path))
  } catch (error) {
    if (error instanceof LimitError) warnOfSkipped(error, consequence)
    return undefined
  }
}
