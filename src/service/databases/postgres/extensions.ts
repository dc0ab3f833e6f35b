/** The extensions that `CREATE EXTENSION` can find. Each costs time when PostgreSQL starts, so it gets only some. */
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import type { PglitePackage } from './pglite-package.ts'

/** Each is also the name of its library. */
export const EXTENSIONS: readonly string[] = [
  'btree_gin',
  'btree_gist',
  'citext',
  'cube',
  'fuzzystrmatch',
  'hstore',
  'ltree',
  'pg_trgm',
  'pgcrypto',
  'tablefunc',
  'unaccent',
  'uuid-ossp',
]

export const archivesOf = ({ folder }: PglitePackage, names: readonly string[]): Readonly<Record<string, URL>> =>
  Object.fromEntries(names.map(name => [name, pathToFileURL(join(folder, `${name}.tar.gz`))]))
