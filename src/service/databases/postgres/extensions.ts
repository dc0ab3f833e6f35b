/** The extensions that `CREATE EXTENSION` can find. Each costs time when PostgreSQL starts, so it gets only some. */
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import type { PglitePackage } from './pglite-package.ts'

export const archivesOf = ({ folder }: PglitePackage, names: readonly string[]): Readonly<Record<string, URL>> =>
  Object.fromEntries(names.map(name => [name, pathToFileURL(join(folder, `${name}.tar.gz`))]))
