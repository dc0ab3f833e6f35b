/** Finds hints that a service uses PostgreSQL or SQLite. */
import { posix } from 'node:path'
import { extensionsIn } from '../service/databases/migrations.ts'
import { EXTENSIONS } from '../service/definition/definition.ts'
import { TESTS } from './find-programs.ts'
import { declaredPackages, loadedDrivers } from './loaded-drivers.ts'
import type { ProgramCode } from './parsers/code/program-code.ts'
import { isOperation, stringsAmong } from './parsers/code/syntax.ts'
import { isBelow } from './project.ts'
import { SOURCE } from './sources.ts'
import { codeOf, type FoundService } from './survey.ts'
import type { Variables } from './variables.ts'

/** Packages that speak PostgreSQL's protocol over a socket of Node, or that load one that does. */
const POSTGRES =
  /^(?:pg|postgres|pg-promise|slonik|@databases\/pg|postgres-pool|pg-pool|@prisma\/adapter-pg|@mikro-orm\/postgresql|drizzle-orm\/(?:node-postgres|postgres-js))$/
const SQLITE = /^(?:better-sqlite3|sqlite3|node:sqlite|drizzle-orm\/(?:better-sqlite3|node-sqlite))$/
const SQLITE_FILE = /^(?:(?:file|sqlite):(?:\/\/)?)?([\w./-]+\.(?:db|sqlite)3?)$/

/** How ORMs and query builders are told which database they have. */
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

/** Beside PostgreSQL, a layer such as knex has SQLite for its tests. */
export const usesSqlite = (service: FoundService): boolean =>
  usesPostgres(service, service.files)
    ? service.files.some(file => service.sources.importsOf(file).some(name => SQLITE.test(name)))
    : uses(service, service.files, SQLITE) || namesSqlite(codeOf(service))

/** Below the project, or a whole path. Undefined: it is only known when the program runs. */
export function sqliteFileOf(service: FoundService, variables: Variables): string | undefined {
  const { words, expressions } = codeOf(service)
  // The end of `${folder}/app.db` is no path.
  const strings = stringsAmong(expressions.filter(({ parent }) => !isOperation(parent, '+')))
  const given = variables.names.filter(name => words.includes(name)).map(name => variables.values(name)[0]!.value)
  const [name] = [...given, ...strings].flatMap(text => SQLITE_FILE.exec(text)?.[1] ?? [])
  return name === undefined || name.startsWith('/') ? name : posix.join(service.folder, name)
}

/** Those that programs create. Migrations and entities are loaded by patterns, so no import leads to them. */
export function extensionsOf(service: FoundService): readonly string[] {
  const near = service.sources.project.files.filter(
    file => isBelow(service.home, file) && SOURCE.test(file) && !TESTS.test(file),
  )
  const code = codeOf(service, [...new Set([...service.files, ...near])])
  const firstArguments = (...names: readonly string[]) =>
    stringsAmong(code.callsOf(...names).map(({ items }) => items[0]))
  const named = [
    ...code.strings.flatMap(extensionsIn),
    // TypeORM creates those that its columns need.
    ...[
      ...firstArguments('Column', 'PrimaryColumn'),
      ...stringsAmong(code.valuesNamed(/^(?:type|uuidExtension)$/)),
    ].filter(type => ['citext', 'hstore', 'ltree', 'cube', 'pgcrypto'].includes(type)),
    ...(firstArguments('Generated', 'PrimaryGeneratedColumn').includes('uuid') ? ['uuid-ossp'] : []),
  ]
  return EXTENSIONS.filter(name => named.includes(name))
}
