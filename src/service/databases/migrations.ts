/**
 * Resolves the `migrations` of a service definition to an ordered list of SQL texts and Node programs. The definition
 * may give SQL, files, folders, Prisma schemas or commands.
 */
import { existsSync, readdirSync, statSync } from 'node:fs'
import { createRequire } from 'node:module'
import { basename, join, relative, resolve } from 'node:path'
import { isHidden, isSqlFile } from '../../base/files/file-names.ts'
import { readWithin } from '../../base/files/read-file.ts'
import { decodeFile } from '../../base/files/file-text.ts'
import { PACKAGE } from '../../base/package-folder.ts'
import { TrialError } from '../../base/trial-error.ts'
import type { MigrationCommand, PostgresDefinition } from '../definition/definition.ts'
import { compareNames, inFlywayOrder } from './migration-order.ts'
import { sqlOfPrisma } from './prisma-schema.ts'

/** One migration. Its `name` appears in error messages. */
export type Migration =
  | { readonly name: string; readonly sql: string }
  /** A file that Node runs. */
  | { readonly name: string; readonly program: string; readonly args?: readonly string[] }

/** Lists the extensions named by CREATE EXTENSION in SQL or in a program's source, even unavailable ones. */
export const extensionsIn = (text: string): readonly string[] =>
  [...text.matchAll(/create\s+extension\s+(?:if\s+not\s+exists\s+)?\\?"?(\w[\w-]*)/gi)].map(([, name]) =>
    name!.toLowerCase(),
  )

const PROGRAM = /\.[cm]?[jt]s$/
/** The program that runs a folder of JavaScript or TypeScript migrations. */
export const RUNNER = join(PACKAGE, 'dist/src/service/databases/run-migrations.js')
/** The command that creates tables from the entities of a service. */
export const SYNCHRONIZE = 'kafka-trial/synchronize'
const SYNCHRONIZER = join(PACKAGE, 'dist/src/service/databases/synchronize.js')

/**
 * Reads the given migrations, whose paths are relative to `folder`. Packages are looked up from `cwd`, and `adapt`
 * transforms the SQL of each file. @throws TrialError('config') for a missing file
 */
export function readMigrations(
  folder: string,
  given: PostgresDefinition['migrations'],
  cwd = folder,
  adapt = withoutServerStatements,
): Migration[] {
  return [given ?? []].flat().flatMap((one, index) => {
    if (typeof one !== 'string') return commandOf(one, folder, cwd)
    const path = resolve(folder, one)
    if (!/[\0\n]/.test(one) && existsSync(path))
      return migrationsAt(folder, path).map(found => ('sql' in found ? { ...found, sql: adapt(found.sql) } : found))
    if (/\s/.test(one.trim())) return [{ name: `migration ${index + 1}`, sql: one }]
    throw new TrialError(
      'config',
      `there is no migration at ${one}`,
      '`migrations` takes SQL, or paths relative to the file of the definition',
    )
  })
}

function commandOf({ entry, args = [] }: MigrationCommand, folder: string, cwd: string): Migration {
  // `require.resolve` would not do, because a package's `exports` often hide its command-line program.
  const packages = createRequire(join(cwd, 'package.json')).resolve.paths('package') ?? []
  const program =
    entry === SYNCHRONIZE
      ? SYNCHRONIZER
      : [folder, ...packages].map(place => resolve(place, entry)).find(path => existsSync(path))
  if (program !== undefined) return { name: [entry, ...args].join(' '), program, args }
  throw new TrialError(
    'config',
    `there is no program at ${entry} to run the migrations`,
    'install its package, or give a path relative to the file of the definition',
  )
}

function migrationsAt(folder: string, path: string): Migration[] {
  const name = relative(folder, path)
  const schemas = (statSync(path).isDirectory() ? prismaFilesIn(path) : [path]).filter(file => file.endsWith('.prisma'))
  if (schemas.length > 0) return [{ name, sql: sqlOfPrisma(schemas.map(textOf).join('\n')) }]
  if (!statSync(path).isDirectory())
    return [PROGRAM.test(path) ? { name, program: path } : { name, sql: upwards(path) }]
  const files = inFlywayOrder(sqlFilesIn(path))
  if (files.length > 0) return files.map(file => ({ name: relative(folder, file), sql: upwards(file) }))
  if (readdirSync(path).some(file => PROGRAM.test(file) && !isHidden(file)))
    return [{ name, program: RUNNER, args: [path] }]
  throw new TrialError(
    'config',
    `there are no files with SQL in ${name}`,
    'when a program runs your migrations, name its file in `migrations`, such as migrate.js, or ' +
      "its command: { entry: 'knex/bin/cli.js', args: ['migrate:latest'] }",
  )
}

/** Several tools keep both directions in one file: what follows such a line undoes the migration. */
const UNDOES = /^--\s*(?:migrate:down|down migration|\+goose down|\+migrate down)\b[\s\S]*/im

/**
 * Matches psql commands and statements on whole databases, as in a container's init script. They are dropped, because a
 * trial serves one database under every name.
 */
const FOR_SERVER =
  /^[ \t]*(?:\\(?:c|connect|set|echo|restrict|unrestrict)\b.*|(?:(?:create|drop) database|grant [^;]* on database)\s[^;]*;|select\s+'create database[^;\\]*\\gexec;?)/gim

export const withoutServerStatements = (sql: string): string => sql.replace(FOR_SERVER, '')

const AS_TEXT = 'save it as UTF-8, with binary values in hexadecimal; for pg_dump, add --format=plain --encoding=UTF8'

const textOf = (file: string): string => decodeFile(readWithin('data-size', file), file, AS_TEXT)

const upwards = (file: string): string => textOf(file).replace(UNDOES, '')

/** Lists the files that may form a Prisma schema. SQL migrations in the folder take precedence over a schema. */
const prismaFilesIn = (folder: string): readonly string[] =>
  sqlFilesIn(folder).length > 0 ? [] : filesIn(folder).sort()

/** Lists the SQL files of a folder in order, without the down migrations. */
const sqlFilesIn = (folder: string): string[] =>
  filesIn(folder).filter(
    file => isSqlFile(file) && !/(?:^|[._-])(?:down|undo|rollback|revert)\.sql$/i.test(basename(file)),
  )

/** Lists the files of a folder and its subfolders in order, without the hidden ones. */
const filesIn = (folder: string): string[] =>
  readdirSync(folder, { withFileTypes: true })
    .filter(({ name }) => !isHidden(name))
    .sort((a, b) => compareNames(a.name, b.name))
    .flatMap(entry => (entry.isDirectory() ? filesIn(join(folder, entry.name)) : join(folder, entry.name)))
