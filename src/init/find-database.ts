/** Finds hints that a service uses PostgreSQL or SQLite. */
import { posix } from 'node:path'
import { extensionsIn } from '../service/databases/migrations.ts'
import { EXTENSIONS } from '../service/definition/definition.ts'
import { TESTS } from './find-programs.ts'
import { isBelow } from './project.ts'
import { SOURCE } from './sources.ts'
import { dependenciesOf, type FoundService, textOf } from './survey.ts'
import type { Variables } from './variables.ts'

/** Packages that speak PostgreSQL's protocol over a socket of Node, or that load one that does. */
const POSTGRES =
  /^(?:pg|postgres|pg-promise|slonik|@databases\/pg|postgres-pool|pg-pool|@prisma\/adapter-pg|@mikro-orm\/postgresql|drizzle-orm\/(?:node-postgres|postgres-js))$/
const SQLITE = /^(?:better-sqlite3|sqlite3|node:sqlite|drizzle-orm\/(?:better-sqlite3|node-sqlite))$/
const LAYERS =
  /^(?:knex|kysely|typeorm|sequelize(?:-typescript)?|@nestjs\/(?:typeorm|sequelize)|@mikro-orm\/\w+|objection)(?:\/|$)/
/** How these layers are told which database they have. */
const SQLITE_DIALECT = /\b(?:client|dialect|type)\s*:\s*['"](?:better-)?sqlite3?['"]|['"]sqlite:/

function uses(service: FoundService, files: readonly string[], client: RegExp, isDialect = false): boolean {
  const { sources, folder } = service
  const isThere =
    isDialect || [folder, ''].some(one => dependenciesOf(sources.project, one).some(name => client.test(name)))
  return files.some(file => sources.importsOf(file).some(name => client.test(name) || (isThere && LAYERS.test(name))))
}

export const usesPostgres = (service: FoundService, files: readonly string[]): boolean => uses(service, files, POSTGRES)

/** Beside PostgreSQL, a layer such as knex has SQLite for its tests. */
export const usesSqlite = (service: FoundService): boolean =>
  usesPostgres(service, service.files)
    ? service.files.some(file => service.sources.importsOf(file).some(name => SQLITE.test(name)))
    : uses(service, service.files, SQLITE, SQLITE_DIALECT.test(textOf(service, service.files)))

/** Below the project, or a whole path. Undefined: it is only known when the program runs. */
export function sqliteFileOf(service: FoundService, variables: Variables): string | undefined {
  const source = textOf(service, service.files)
  const given = variables.names
    .filter(name => source.includes(name))
    .map(name => `'${variables.values(name)[0]!.value}'`)
  const name = /['"`](?:(?:file|sqlite):(?:\/\/)?)?([\w./-]+\.(?:db|sqlite)3?)['"`]/.exec(given.join() + source)?.[1]
  return name === undefined || name.startsWith('/') ? name : posix.join(service.folder, name)
}

/** Those that programs create. Migrations and entities are loaded by patterns, so no import leads to them. */
export function extensionsOf(service: FoundService): readonly string[] {
  const near = service.sources.project.files.filter(
    file => isBelow(service.home, file) && SOURCE.test(file) && !TESTS.test(file),
  )
  const text = textOf(service, [...new Set([...service.files, ...near])])
  // TypeORM creates those that its columns need.
  const types = [...text.matchAll(/(?:Column\(|type:|uuidExtension:)\s*['"](citext|hstore|ltree|cube|pgcrypto)['"]/g)]
  const named = [
    ...extensionsIn(text),
    ...types.map(([, name]) => name!),
    ...(/Generated(?:Column)?\(\s*['"]uuid['"]/.test(text) ? ['uuid-ossp'] : []),
  ]
  return EXTENSIONS.filter(name => named.includes(name))
}
