/**
 * Finds the ways in which a project may create the tables of a Node.js service: package scripts, SQL files, migration
 * programs and ORM models. `trial init` tries these candidates in order.
 */
import { posix } from 'node:path'
import { isSqlFile } from '../../base/files/file-names.ts'
import { SYNCHRONIZE } from '../../service/databases/migrations.ts'
import type { DraftMigration } from '../draft.ts'
import { isSourceFile, ProgramCode } from '../parsers/code/program-code.ts'
import { calleeOf, dottedName, type Expression } from '../parsers/code/syntax.ts'
import { inEmbeddedCode } from '../parsers/embedded-code.ts'
import { dataSourceOf } from '../parsers/prisma.ts'
import { createsTable, definitionsIn } from '../parsers/sql.ts'
import { isBelow, type Project, projectBelow, readJson } from './project.ts'
import { SOURCE } from './sources.ts'
import { expandedCommands, startedBy } from './start-command.ts'
import type { FoundService } from './survey.ts'
import { sourcePaths } from './typescript-project.ts'

export interface FoundMigrations {
  readonly migrations: readonly DraftMigration[]
  /** The project files that the migrations run or load. The list is empty for SQL that was extracted from a file. */
  readonly files: readonly string[]
}

const MIGRATION_PROGRAM = /(?:^|\/)migrations?\/(?!index\.)[^/]+(?<!\.d)\.[cm]?[jt]s$/
/** Matches the calls, in any language, that run migrations or create tables from models. */
const MIGRATING =
  /(?:^|\.)(?:migrate\.(?:latest|New\w*)|runMigrations|migrateToLatest|updateSchema|get[mM]igrator\.up|migrator\.up|create_all|AutoMigrate|generate_schemas|goose\.Up\w*|Schema\.Create|Flyway\.configure|command\.upgrade)$/

/**
 * Tells whether a program migrates its database when it starts. The config must then not run the same files first: the
 * tool would find no record of them, and would run them again.
 */
export function migratesAtStart(project: Project, files: readonly string[]): boolean {
  return new ProgramCode(project, files).expressions.some(one => {
    const { is, text, named, parent } = one
    if (is === 'object')
      return (
        named.has('migrationsFolder') || ['migrationsRun', 'synchronize'].some(key => named.get(key)?.text === 'true')
      )
    if (is === 'string') return createsTable(text) || (isSqlFile(text) && SOURCE.test(one.source.path))
    // Sequelize's `sync()` takes no path, unlike the `sync` functions of file libraries.
    if (text === 'sync')
      return (
        is === 'member' &&
        parent?.of === one &&
        parent.is === 'call' &&
        parent.items.every(item => item.is === 'object')
      )
    return (is === 'member' || is === 'name') && MIGRATING.test(dottedName(one))
  })
}

export const createsItsTables = ({ sources, files }: FoundService): boolean =>
  migratesAtStart(
    sources.project,
    files.filter(file => !MIGRATION_PROGRAM.test(file)),
  )

/** @returns the candidates from the application first, then from its package, then from the whole project */
export function findMigrations(service: FoundService): readonly FoundMigrations[] {
  const { sources, home, folder } = service
  const { project } = sources
  const programs = programFolders(project)
  const commands = commandsOf(
    service,
    programs.flatMap(({ files }) => files).filter(file => isBelow(folder, file)),
  )
  const name = posix.basename(home).replace(/[-_]?(?:service|svc|ms)$/, '')
  const distance = ({ files }: FoundMigrations): number =>
    [
      files.some(file => isBelow(home, file)),
      files.some(file => isBelow(folder, file) && !/(?:^|\/)apps\//.test(file.slice(folder.length))),
      name !== '' && files.some(file => file.includes(name)),
      true,
    ].indexOf(true)
  const hasPrograms = programs.some(({ files }) => isBelow(folder, files[0]!))
  // Files with SQL run faster than the command that would run them.
  const all = hasPrograms
    ? [...commands, ...programs, ...sqlFolders(project)]
    : [...sqlFolders(project), ...commands, ...programs]
  const found = [...all, ...prismaSchemas(project), ...fromEntities(service)]
  return found.sort((a, b) => distance(a) - distance(b))
}

/** Extracts the statements that create tables and types from a source file, a script or a Markdown file. */
export function definitionsOf(project: Project, file: string): readonly string[] {
  // Most files need not be parsed.
  if (!project.text(file)?.toLowerCase().includes('create')) return []
  if (!isSourceFile(file)) return inEmbeddedCode(project, file, definitionsIn)
  const code = new ProgramCode(project, [file])
  const isText = (one: Expression | undefined): boolean =>
    one?.is === 'string' || (one?.is === 'operation' && one.text === '+')
  return code.expressions.flatMap(one =>
    isText(one) && !isText(one.parent) ? definitionsIn(code.constantOf(one) ?? '') : [],
  )
}

/**
 * Finds the tables that another service creates in a shared database, or that the README tells its reader to create.
 * This function reads the whole repository, so call it only when tables are missing.
 */
export function quotedTables(
  project: Project,
  files: readonly string[],
  others = /\.(?:md|sh)$/,
): readonly FoundMigrations[] {
  return project.files
    .filter(file => (SOURCE.test(file) || others.test(file)) && !MIGRATION_PROGRAM.test(file) && !files.includes(file))
    .flatMap(file => {
      const migrations = definitionsOf(project, file)
      return migrations.length === 0 ? [] : { migrations, files: [] }
    })
}

/** Skips `generated` folders, because a generated Prisma client holds a copy of its schema. */
function prismaSchemas(project: Project): readonly FoundMigrations[] {
  const all = project.files.filter(file => file.endsWith('.prisma') && !/(?:^|\/)generated\//.test(file))
  return all
    .filter(file => dataSourceOf(project, file).provider.startsWith('postgres'))
    .map(main => {
      const files = all.filter(file => isBelow(posix.dirname(main), file))
      return { migrations: [files.length > 1 ? posix.dirname(main) : main], files: files.length > 1 ? files : [main] }
    })
}

/** Tells whether a file declares an entity of TypeORM, MikroORM or Sequelize. */
const declaresEntity = (project: Project, file: string): boolean =>
  new ProgramCode(project, [file]).expressions.some(one =>
    one.source.annotations.includes(one)
      ? ['Entity', 'Table'].includes(calleeOf(one) || one.text)
      : calleeOf(one) === 'EntitySchema' ||
        one.of?.text === 'DataTypes' ||
        (one.of?.text === 'Sequelize' && /^[A-Z]{4}/.test(one.text)),
  )

function fromEntities({ sources: { project }, entry, files, folder, home }: FoundService): readonly FoundMigrations[] {
  const near = project.files.filter(file => isBelow(home, file) && /entit|model/i.test(file))
  const entities = [...new Set([...files, ...near])].filter(file => declaresEntity(project, file))
  const args = [posix.relative(`/${folder}`, `/${entry.file}`), ...entry.args]
  return entities.length === 0
    ? []
    : [{ migrations: [{ entry: SYNCHRONIZE, isOfPackage: true, args }], files: entities }]
}

export const synchronizes = (migration: DraftMigration | undefined): boolean =>
  typeof migration === 'object' && migration.entry === SYNCHRONIZE

function programFolders(project: Project): readonly FoundMigrations[] {
  const files = project.files.filter(
    file => MIGRATION_PROGRAM.test(file) && new ProgramCode(project, [file]).mentions('up'),
  )
  return [...new Set(files.map(posix.dirname))].map(folder => ({
    migrations: [folder],
    files: files.filter(file => posix.dirname(file) === folder),
  }))
}

/** Pairs the command of each migration tool with the file of its package that the command runs. */
const TOOLS: readonly (readonly [RegExp, string])[] = [
  [/(?:^|\/)knex(?:\/bin\/cli\.js)?$/, 'knex/bin/cli.js'],
  [/(?:^|\/)typeorm(?:-ts-node-\w+|\/cli(?:\.js)?)?$/, 'typeorm/cli.js'],
  [/(?:^|\/)sequelize(?:-cli)?$/, 'sequelize-cli/lib/sequelize'],
  [/(?:^|\/)node-pg-migrate$/, 'node-pg-migrate/bin/node-pg-migrate.js'],
  [/(?:^|\/)db-migrate$/, 'db-migrate/bin/db-migrate'],
]
const SCRIPTS = /migrat|(?:db|database|schema)\W?(?:init|setup|sync|up\b)|(?:init|setup)\W?(?:db|database)/i
const OTHER_SCRIPTS = /undo|down|revert|rollback|make|create|new|generate|status|show|list|reset|test|start|drop/
/** Matches the settings files that the migration tools load by default. */
const SETTINGS =
  /^(?:knexfile\.[cm]?[jt]s|ormconfig\.\w+|database\.json|(?:.*\/)?config\/(?:config|database)\.(?:c?js|json))$/

function commandsOf({ sources, folder }: FoundService, programs: readonly string[]): readonly FoundMigrations[] {
  const own = projectBelow(sources.project, folder)
  const scripts = (readJson(own, 'package.json')?.['scripts'] ?? {}) as Readonly<Record<string, string>>
  const commands = Object.entries(scripts)
    .filter(([name]) => SCRIPTS.test(name) && !OTHER_SCRIPTS.test(name))
    .flatMap(([, line]) => expandedCommands(line, scripts).toReversed())
  if (own.files.some(file => file.startsWith('knexfile.'))) commands.push(['knex', 'migrate:latest'])
  for (const file of own.files) {
    if (/(?:^|\/)(?:migrate|(?:init|setup)[-_]?db|db[-_]?(?:init|setup))\.[cm]?[jt]s$/i.test(file))
      commands.push(['node', file])
    if (
      programs.length > 0 &&
      /data-?source|ormconfig|typeorm\.config/i.test(file) &&
      new ProgramCode(own, [file]).callsOf('DataSource').length > 0
    )
      commands.push(['typeorm', 'migration:run', '-d', file])
  }
  const fileAt = (path: string): string | undefined =>
    [...sourcePaths(own, posix.normalize(path)), path].flatMap(one => sources.fileAt(posix.join(folder, one)) ?? [])[0]
  const found = new Map<string, FoundMigrations>()
  const add = (command: DraftMigration, files: readonly string[]): void =>
    void found.set(JSON.stringify(command), {
      migrations: [command],
      files: [posix.join(folder, 'package.json'), ...files.flatMap(file => sources.reachable(file)), ...programs],
    })
  for (const words of commands) {
    const tool = TOOLS.find(([name]) => words.some(word => name.test(word)))
    const started = tool === undefined ? startedBy(words) : undefined
    const entry = started && fileAt(started.path)
    if (entry !== undefined) add({ entry, isOfPackage: false, args: started!.args }, [entry])
    if (tool === undefined) continue
    const args = words
      .slice(words.findIndex(word => tool[0].test(word)) + 1)
      .filter(word => word !== '--')
      // A compiled file is replaced by its source file.
      .map(word =>
        SOURCE.test(word) && fileAt(word) !== undefined ? posix.relative(`/${folder}`, `/${fileAt(word)}`) : word,
      )
    // Scripts for node-pg-migrate and db-migrate often leave the direction to the caller: `npm run migrate up`.
    if (tool[1].includes('-migrate/') && !args.includes('up')) args.unshift('up')
    const settings = own.files.filter(file => SETTINGS.test(file)).map(file => posix.join(folder, file))
    // A script without a subcommand is only a wrapper that other scripts call.
    if (args.some(arg => /migrat|^up$|sync$/.test(arg)))
      add({ entry: tool[1], isOfPackage: true, args }, [
        ...args.flatMap(arg => (arg.includes('.') ? (fileAt(arg) ?? []) : [])),
        ...settings,
      ])
  }
  return [...found.values()]
}

/** Matches SQL files that undo a migration, or that hold seeds, test data or queries. */
const NOT_MIGRATION =
  /(?:^|[._/-])(?:undo|rollback|revert|drop)\.sql$|(?:^|\/)(?:down|undo|drop|seeds?|tests?|fixtures?|queries)\//i
/** A trial skips down migrations anyway, so a folder may contain them. */
const DOWN = /(?:^|[._/-])down\.sql$/i

export function sqlFolders(project: Project): readonly FoundMigrations[] {
  const sql = project.files.filter(file => isSqlFile(file) && !DOWN.test(file))
  const folders = new Map<string, string[]>()
  for (const file of sql.filter(one => !NOT_MIGRATION.test(one))) {
    // Some tools have a subfolder for each migration, as in `prisma/migrations/20260101_first/migration.sql`.
    const folder = /^(.*)\/[^/]+\/(?:migration|up)\.sql$/i.exec(file)?.[1] ?? posix.dirname(file)
    folders.set(folder, [...(folders.get(folder) ?? []), file])
  }
  const creates = (file: string): boolean => createsTable(project.text(file) ?? '')
  return [...folders]
    .filter(([, files]) => files.some(creates))
    .sort(([a], [b]) => rank(a) - rank(b))
    .flatMap(([folder, files]) => {
      // The config names the folder if it has no other SQL files, so that future migrations are included too.
      const isWhole = folder !== '.' && sql.every(file => !isBelow(folder, file) || files.includes(file))
      // The files may be meant for different databases or dialects, so each file is also a candidate by itself.
      const single = files.length > 1 && rank(folder) > 1 ? files.filter(creates) : []
      return [
        { migrations: isWhole ? [folder] : files, files },
        ...single.map(file => ({ migrations: [file], files: [file] })),
      ]
    })
}

const rank = (folder: string): number => {
  const order = [/migrat/i, /drizzle/i, /initdb|init/i, /schema|database|^db|\/db/i, /sql/i]
  const found = order.findIndex(pattern => pattern.test(folder))
  return found === -1 ? order.length : found
}
