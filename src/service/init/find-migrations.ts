/** Finds what creates the tables of a service: the service itself, a command of its package, or files with SQL. */
import { posix } from 'node:path'
import { lineOf, type Place, type Project, projectBelow, readJson } from './project.ts'
import type { Sources } from './sources.ts'
import { startedFile, wordsOf } from './start-command.ts'
import { sourcePaths } from './typescript-project.ts'

export interface FoundCommand {
  /** A file of the project, or of a package. */
  readonly entry: string
  readonly isOfPackage: boolean
  readonly args: readonly string[]
  /** Files of the project that it loads, and that may read variables. */
  readonly files: readonly string[]
}

export interface FoundMigrations {
  /** Files or a folder with SQL. */
  readonly migrations: readonly string[]
  readonly command?: FoundCommand
  /** Where the service runs its migrations when it starts. */
  readonly atStart?: Place
  /** A folder whose migrations are programs, for which no command was found. */
  readonly programs?: string
}

const PROGRAM = /(?:^|\/)migrations?\/[^/]+\.[cm]?[jt]s$/
/** Drizzle, knex, TypeORM and Kysely. They note what they have run, so files that ran before would run twice. */
const AT_START = /\bmigrationsFolder\b|\.migrate\.latest\(|migrationsRun:\s*true|\.runMigrations\(|\.migrateToLatest\(/

/** @param files of the service @param folder of its package */
export function findMigrations(sources: Sources, files: readonly string[], folder: string): FoundMigrations {
  const { project } = sources
  const file = files.find(one => AT_START.test(project.text(one) ?? ''))
  if (file !== undefined) return { migrations: [], atStart: { file, line: lineOf(project.text(file)!, AT_START) } }
  const own = folder === '' ? project : projectBelow(project, folder)
  const near = sqlMigrations(own).map(path => posix.join(folder, path))
  const program = own.files.find(one => PROGRAM.test(one))
  const command = program !== undefined || near.length === 0 ? commandOf(sources, own, folder) : undefined
  if (command !== undefined) return { migrations: [], command }
  const migrations = near.length > 0 ? near : sqlMigrations(project)
  return migrations.length > 0 || program === undefined
    ? { migrations }
    : { migrations, programs: posix.join(folder, posix.dirname(program)) }
}

/** The commands of tools, and their files. */
const TOOLS: readonly (readonly [RegExp, string])[] = [
  [/(?:^|\/)knex(?:\/bin\/cli\.js)?$/, 'knex/bin/cli.js'],
  [/(?:^|\/)typeorm(?:-ts-node-\w+|\/cli(?:\.js)?)?$/, 'typeorm/cli.js'],
  [/(?:^|\/)sequelize(?:-cli)?$/, 'sequelize-cli/lib/sequelize'],
  [/(?:^|\/)node-pg-migrate$/, 'node-pg-migrate/bin/node-pg-migrate.js'],
]
const OTHER_SCRIPTS = /undo|down|revert|rollback|make|create|new|generate|status|show|list|reset|test/
/** What those tools load without being told. */
const SETTINGS = /^(?:knexfile\.[cm]?[jt]s|config\/(?:config|database)\.c?js)$/

function commandOf(sources: Sources, own: Project, folder: string): FoundCommand | undefined {
  const scripts = (readJson(own, 'package.json')?.['scripts'] ?? {}) as Readonly<Record<string, string>>
  const lines = Object.entries(scripts)
    .filter(([name]) => /migrat/.test(name) && !OTHER_SCRIPTS.test(name))
    // `npm run typeorm -- migration:run`
    .map(([, line]) =>
      line.replace(/\b(?:npm run|yarn|pnpm) ([\w:-]+)(?: --(?= ))?/g, (all, name: string) => scripts[name] ?? all),
    )
  if (own.files.some(file => file.startsWith('knexfile.'))) lines.push('knex migrate:latest')
  const fileAt = (path: string): string | undefined =>
    [...sourcePaths(own, posix.normalize(path)), path].flatMap(one => sources.fileAt(posix.join(folder, one)) ?? [])[0]
  for (const line of lines.flatMap(one => one.split(/&&|;/).reverse())) {
    const words = wordsOf(line)
    const tool = TOOLS.find(([name]) => words.some(word => name.test(word)))
    if (tool !== undefined) {
      const args = words.slice(words.findIndex(word => tool[0].test(word)) + 1)
      // Its manual leaves the direction to the caller: `npm run migrate up`.
      if (tool[1].startsWith('node-pg-migrate') && !args.includes('up')) args.unshift('up')
      const named = [...args.filter(arg => arg.includes('.')), ...own.files.filter(file => SETTINGS.test(file))]
      // Without a command, it is the script that others call with one.
      if (args.some(arg => /migrat|^up$/.test(arg)))
        return { entry: tool[1], isOfPackage: true, args, files: named.flatMap(path => fileAt(path) ?? []) }
    }
    const started = tool === undefined ? startedFile(line) : undefined
    const entry = started && fileAt(started.path)
    if (entry !== undefined) return { entry, isOfPackage: false, args: started!.args, files: [entry] }
  }
  return undefined
}

/** Undoes a migration, or fills tables for tests. */
const OTHER = /(?:^|[._-])(?:undo|rollback|revert)\.sql$|(?:^|\/)(?:down|undo|drop|seeds?|tests?|fixtures?)\//i
/** The harness leaves out these by itself. */
const DOWN = /(?:^|[._-])down\.sql$/i

function sqlMigrations(project: Project): readonly string[] {
  const sql = project.files.filter(file => file.endsWith('.sql') && !DOWN.test(file))
  const folders = new Map<string, string[]>()
  for (const file of sql.filter(one => !OTHER.test(one))) {
    // `prisma/migrations/20260101_first/migration.sql`: one folder for each step.
    const folder = /^(.*)\/[^/]+\/migration\.sql$/.exec(file)?.[1] ?? posix.dirname(file)
    folders.set(folder, [...(folders.get(folder) ?? []), file])
  }
  const [folder, files] = [...folders].sort(([a], [b]) => rank(a) - rank(b))[0] ?? []
  if (folder === undefined || files === undefined) return []
  // The whole folder, if no other file with SQL is in it: later ones count by themselves.
  const isWhole = sql.every(file => !file.startsWith(`${folder}/`) || files.includes(file))
  return folder !== '.' && isWhole ? [folder] : files
}

const rank = (folder: string): number => {
  const order = [/migrat/i, /drizzle/i, /initdb|init/i, /schema|database|^db|\/db/i, /sql/i]
  const found = order.findIndex(pattern => pattern.test(folder))
  return found === -1 ? order.length : found
}
