/** Finds out whether a service uses PostgreSQL, and what the database must have for it. */
import { extensionsIn } from '../databases/migrations.ts'
import { findMigrations, type FoundMigrations } from './find-migrations.ts'
import { lineOf, type Place, type Project, readJson } from './project.ts'
import { SOURCE, type Sources } from './sources.ts'

export interface FoundDatabase extends FoundMigrations {
  /** The package that speaks to it. */
  readonly client: string
  readonly place: Place
  /** Those that programs create. */
  readonly extensions: readonly string[]
  /** Its settings have a part for development and none for production. */
  readonly isForDevelopment: boolean
  /** Variables for its URL that the settings of Sequelize name. */
  readonly urlVariables: readonly string[]
}

/** Packages that speak PostgreSQL's protocol over a socket of Node, or that load one that does. */
const CLIENTS = [
  'pg',
  'postgres',
  'pg-promise',
  'pg-native',
  'slonik',
  '@databases/pg',
  'postgres-pool',
  'pg-pool',
  '@prisma/adapter-pg',
  '@mikro-orm/postgresql',
]
const LAYERS =
  /^(?:knex|drizzle-orm|kysely|typeorm|sequelize|@nestjs\/(?:typeorm|sequelize)|@prisma\/client|objection)(?:\/|$)/

/** @param folder of the package of the service */
export function findDatabase(sources: Sources, files: readonly string[], folder: string): FoundDatabase | undefined {
  const { project } = sources
  const hasClient = project.files
    .filter(file => file.endsWith('package.json'))
    .flatMap(file => Object.keys((readJson(project, file)?.['dependencies'] ?? {}) as object))
    .some(name => CLIENTS.includes(name))
  // Migrations and entities are loaded by patterns, so no import leads to them.
  const near = project.files.filter(file => folder === '' || file.startsWith(`${folder}/`))
  for (const file of files) {
    const client = sources.importsOf(file).find(name => CLIENTS.includes(name) || (hasClient && LAYERS.test(name)))
    if (client === undefined) continue
    const line = lineOf(project.text(file) ?? '', new RegExp(`['"]${client}['"]`))
    const found = findMigrations(sources, files, folder)
    const run = near.filter(one => SOURCE.test(one) || (one.endsWith('.sql') && found.migrations.length === 0))
    const extensions = [...new Set([...files, ...run].flatMap(one => extensionsOf(project.text(one) ?? '')))]
    return { client, place: { file, line }, ...found, extensions, ...settingsIn(project, near) }
  }
  return undefined
}

/** TypeORM creates those that its columns need. */
function extensionsOf(text: string): readonly string[] {
  const types = [...text.matchAll(/(?:Column\(|type:|uuidExtension:)\s*['"](citext|hstore|ltree|cube|pgcrypto)['"]/g)]
  return [
    ...extensionsIn(text),
    ...types.map(([, name]) => name!),
    ...(/Generated(?:Column)?\(\s*['"]uuid['"]/.test(text) ? ['uuid-ossp'] : []),
  ]
}

/** knex and Sequelize choose their settings by NODE_ENV. */
function settingsIn(
  project: Project,
  files: readonly string[],
): Pick<FoundDatabase, 'isForDevelopment' | 'urlVariables'> {
  const text = files
    .filter(file => /(?:^|\/)(?:knexfile|config\/(?:config|database))\.\w+$/.test(file))
    .map(file => project.text(file))
    .join('\n')
  const named = [...text.matchAll(/use_env_variable["']?\s*:\s*["'](\w+)/g)].map(([, name]) => name!)
  return {
    isForDevelopment: /\bdevelopment["']?\s*:/.test(text) && !/\bproduction["']?\s*:/.test(text),
    urlVariables: [...new Set(named)],
  }
}
