/** Finds out whether a service uses SQLite, in which file, and what creates its tables. */
import { posix } from 'node:path'
import { findMigrations, type FoundMigrations } from './find-migrations.ts'
import { lineOf, type Place, readJson } from './project.ts'
import type { Sources } from './sources.ts'
import { calledName, isCall, nameOf, part, parts, type SyntaxNode } from './syntax.ts'
import type { Values } from './values.ts'

export interface FoundSqlite extends FoundMigrations {
  /** The module that opens it. */
  readonly client: string
  readonly place: Place
  /** Below the project, or a whole path. Undefined: it is only known when the program runs. */
  readonly file: string | undefined
}

const CLIENTS = /^(?:better-sqlite3|sqlite3|node:sqlite|drizzle-orm\/(?:better-sqlite3|node-sqlite))$/
const LAYERS = /^(?:knex|typeorm|sequelize|@nestjs\/(?:typeorm|sequelize)|objection)(?:\/|$)/
/** How these layers are told which database they have. */
const DIALECT = /\b(?:client|dialect|type)\s*:\s*['"](?:better-)?sqlite3?['"]|['"]sqlite:/
const OPENS = /^(?:Database|DatabaseSync|SQLite|Sqlite|BetterSqlite3|drizzle)$/
const SETTINGS = /^(?:filename|storage|database)$/
const CREATES_TABLES = /\bcreate\s+table\b|\.sql['"`]|\.migrate\(|\.sync\(\s*[){]|synchronize:\s*true/i

/** @param folder of the package of the service */
export function findSqlite(
  sources: Sources,
  values: Values,
  files: readonly string[],
  folder: string,
): FoundSqlite | undefined {
  const { project } = sources
  const textOf = (file: string): string => project.text(file) ?? ''
  const dependencies = readJson(project, posix.join(folder, 'package.json'))?.['dependencies'] ?? {}
  const hasDialect =
    Object.keys(dependencies).some(name => CLIENTS.test(name)) || files.some(file => DIALECT.test(textOf(file)))
  for (const file of files) {
    const client = sources.importsOf(file).find(name => CLIENTS.test(name) || (hasDialect && LAYERS.test(name)))
    if (client === undefined) continue
    const found = findMigrations(sources, files, folder)
    const creating = files.find(one => CREATES_TABLES.test(textOf(one)))
    const atStart = found.atStart ?? (creating && { file: creating, line: lineOf(textOf(creating), CREATES_TABLES) })
    return {
      client,
      place: { file, line: lineOf(textOf(file), new RegExp(`['"]${client}['"]`)) },
      file: fileOf(sources, values, files, folder),
      ...(atStart ? { migrations: [], atStart } : found),
    }
  }
  return undefined
}

function fileOf(sources: Sources, values: Values, files: readonly string[], folder: string): string | undefined {
  const name = files
    .flatMap(file => (sources.tree(file)?.nodes ?? []).flatMap(namesIn).flatMap(node => values.texts({ file, node })))
    .map(({ text }) => text.replace(/^(?:file|sqlite):(?:\/\/)?/, ''))
    .find(text => /\.(?:db|sqlite)3?$/.test(text))
  return name === undefined || name.startsWith('/') ? name : posix.join(folder, name)
}

/** `new Database('a.db')`, `{ filename: 'a.db' }` */
function namesIn(node: SyntaxNode): readonly SyntaxNode[] {
  if (isCall(node)) return OPENS.test(calledName(node) ?? '') ? parts(node, 'arguments').slice(0, 1) : []
  return node.type === 'ObjectProperty' && SETTINGS.test(nameOf(part(node, 'key')) ?? '') ? [part(node, 'value')!] : []
}
