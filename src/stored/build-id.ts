/**
 * The identity of a build: a hash of its sources, equal for compiled code (read from `build-id.json`, which the build
 * writes) and for source code (computed). Tokens have 16 bits of this hash, so that a replay can report that another
 * build made the token.
 */
import { createHash } from 'node:crypto'
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { IS_COMPILED, PACKAGE, programFile } from '../base/package-folder.ts'

/** With `reports`, because a run folder keeps its page as long as the build is the same. */
const SOURCE_FOLDERS = ['src', 'checkers', 'workloads', 'reports']
const SOURCE = /(?:(?<!\.d)\.ts|\.tsx|\.css)$/
/** Commands that run in a clone write their results here. */
const RUNS = join('reports', 'runs')

function sourcesBelow(folder: string): string[] {
  return readdirSync(folder, { withFileTypes: true }).flatMap(entry => {
    const path = join(folder, entry.name)
    if (entry.isDirectory()) return path.endsWith(RUNS) ? [] : sourcesBelow(path)
    return SOURCE.test(path) ? [path] : []
  })
}

/** Hash of the sources below a project root, 16 hex digits. */
export function hashSources(root: string): string {
  const hash = createHash('sha256')
  for (const folder of SOURCE_FOLDERS) {
    for (const path of sourcesBelow(join(root, folder)).sort()) {
      hash.update(path.slice(root.length).replaceAll('\\', '/'))
      hash.update(readFileSync(path))
    }
  }
  return hash.digest('hex').slice(0, 16)
}

let cached: string | undefined

export function buildId(): string {
  if (cached !== undefined) return cached
  cached = IS_COMPILED
    ? (JSON.parse(readFileSync(programFile('build-id.json'), 'utf8')) as { id: string }).id
    : hashSources(PACKAGE)
  return cached
}
