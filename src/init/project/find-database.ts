/**
 * Detects from the source code whether a Node.js service uses PostgreSQL or SQLite, for the first draft of the config
 * that `trial init` writes.
 */
import { posix } from 'node:path'
import { extensionsIn } from '../../service/databases/migrations.ts'
import { EXTENSIONS } from '../../service/definition/definition.ts'
import { TESTS } from './find-programs.ts'
import { declaredPackages, loadedDrivers } from './loaded-drivers.ts'
import type { ProgramCode } from '../parsers/code/program-code.ts'
import { isOperation, stringsAmong } from '../parsers/code/syntax.ts'
import { isBelow } from './project.ts'
import { SOURCE } from './sources.ts'
import { codeOf, type FoundService } from './survey.ts'
import type { Variables } from './variables.ts'

/** Matches the PostgreSQL drivers that use a Node.js socket, and the packages that load such a driver. */
const POSTGRES =
  /^(?:pg|postgres|pg-promise|slonik|@databases\/pg|postgres-pool|pg-pool|@prisma\/adapter-pg|@mikro-orm\/postgresql|drizzle-orm\/(?:node-postgres|postgres-js))$/
const SQLITE = /^(?:better-sqlite3|sqlite3|node:sqlite|drizzle-orm\/(?:better-sqlite3|node-sqlite))$/
const SQLITE_FILE = /^(?:(?:file|sqlite):(?:\/\/)?)?([\w./-]+\.(?:db|sqlite)3?)$/

/** Tells whether the code configures an ORM or a query builder with one of these dialects. */
export const namesDialect = (code: ProgramCode, ...dialects: readonly string[]): boolean =>
  stringsAmong(code.valuesNamed(/^(?:client|dialect|type)$/)).some(name => dialects.includes(name))

const namesSqlite = (code: ProgramCode): boolean =>
  namesDialect(code, 'sqlite', 'sqlite3', 'better-sqlite3') || code.strings.some(text => text.startsWith('sqlite:'))

const uses = (service: FoundService, files: readonly string[], client: RegExp): boolean =>
  [...files.flatMap(file => service.sources.importsOf(file)), ...loadedDrivers(service, files)].some(name =>
    client.test(name),
  )

export const usesPostgres = (service: FoundService, files: readonly string[]): boolean =>
  uses(service, files, POSTGRES) ||
  (declaredPackages(service).some(name => POSTGRES.test(name)) &&
    namesDialect(codeOf(service, files), 'pg', 'postgres', 'postgresql'))

/** A service with PostgreSQL must import SQLite directly to count, since knex and ORMs often use SQLite for tests. */
export const usesSqlite = (service: FoundService): boolean =>
  usesPostgres(service, service.files)
    ? service.files.some(file => service.sources.importsOf(file).some(name => SQLITE.test(name)))
    : uses(service, service.files, SQLITE) || namesSqlite(codeOf(service))

/** Returns the database file, relative to the project or absolute, or undefined if the source does not show it. */
export function sqliteFileOf(service: FoundService, variables: Variables): string | undefined {
  const { words, expressions } = codeOf(service)
  // Parts of concatenations are skipped: the end of `${folder}/app.db` is not a whole path.
  const strings = stringsAmong(expressions.filter(({ parent }) => !isOperation(parent, '+')))
  const given = variables.names.filter(name => words.includes(name)).map(name => variables.values(name)[0]!.value)
  const [name] = [...given, ...strings].flatMap(text => SQLITE_FILE.exec(text)?.[1] ?? [])
  return name === undefined || name.startsWith('/') ? name : posix.join(service.folder, name)
}

/**
 * Returns the PostgreSQL extensions that the service's code creates. It also reads files that are not imported, because
 * migrations and entities are loaded by glob patterns.
 */
export function extensionsOf(service: FoundService): readonly string[] {
  const near = service.sources.project.files.filter(
    file => isBelow(service.home, file) && SOURCE.test(file) && !TESTS.test(file),
  )
  const code = codeOf(service, [...new Set([...service.files, ...near])])
  const firstArguments = (...names: readonly string[]) =>
    stringsAmong(code.callsOf(...names).map(({ items }) => items[0]))
  const named = [
    ...code.strings.flatMap(extensionsIn),
    // TypeORM creates the extensions that its column types need.
    ...[
      ...firstArguments('Column', 'PrimaryColumn'),
      ...stringsAmong(code.valuesNamed(/^(?:type|uuidExtension)$/)),
    ].filter(type => ['citext', 'hstore', 'ltree', 'cube', 'pgcrypto'].includes(type)),
    ...(firstArguments('Generated', 'PrimaryGeneratedColumn').includes('uuid') ? ['uuid-ossp'] : []),
  ]
  return EXTENSIONS.filter(name => named.includes(name))
}
