/** Reads the code of a user's definition, which shows the variables that it may read and the values that it spells out. */
import { existsSync, readFileSync } from 'node:fs'
import { withImports } from '../../src/base/files/imported-files.ts'
import { isUserPath } from './scripts/user-place.ts'

/** Only those that begin a line, since a string may hold a URL or a pattern of files. */
const COMMENTS = /^[ \t]*(?:\/\/.*|\/\*[^]*?\*\/)/gm

/** A test file may define hundreds of workloads. */
const known = new Map<string, readonly string[]>()

/** @returns the texts of the file and of the user's modules that it imports; none if there is no such file */
export function codeOfDefinition(file = ''): readonly string[] {
  if (!existsSync(file)) return []
  const key = `${file}\n${readFileSync(file, 'utf8')}`
  if (!known.has(key)) {
    const modules = withImports(file, path => isUserPath(path) && !path.endsWith('.json'))
    known.set(
      key,
      modules.map(path => readFileSync(path, 'utf8').replace(COMMENTS, '')),
    )
  }
  return known.get(key)!
}
