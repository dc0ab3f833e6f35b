/**
 * Locates the archives that PGlite needs for `CREATE EXTENSION`. Each extension slows PostgreSQL's start, so callers
 * name only those that a workload uses.
 */
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import type { PglitePackage } from './pglite-package.ts'

export const archivesOf = ({ folder }: PglitePackage, names: readonly string[]): Readonly<Record<string, URL>> =>
  Object.fromEntries(names.map(name => [name, pathToFileURL(join(folder, `${name}.tar.gz`))]))
