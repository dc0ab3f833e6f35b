/**
 * Lists the ways in which the SQL database of a real process may get its tables: SQL files, a migration tool, or the
 * service itself. `trial init` tries them in turn, the most likely first.
 */
import { posix } from 'node:path'
import { migratesAtStart, quotedTables, sqlFolders } from '../project/find-migrations.ts'
import { propertyAt, resolved } from '../../formats/placeholders.ts'
import { definedNamesIn } from '../parsers/sql.ts'
import { isBelow } from '../project/project.ts'
import { filesIn, type FoundCommand, wayFrom } from './found-command.ts'
import type { Property } from './settings.ts'

export interface TableSource {
  /** Tells the user where the tables come from. */
  readonly from: string
  readonly migrations: readonly string[]
  readonly env?: Readonly<Record<string, string>>
  /** The command of a migration tool. */
  readonly setup?: readonly string[]
}

/** The ways in which a service may get its tables, the most likely first. */
export interface TableSources {
  readonly first: TableSource | undefined
  /** Returns the less likely sources. It is a function because finding them reads the whole repository. */
  others(): readonly TableSource[]
}

export const NO_TABLE_SOURCES: TableSources = { first: undefined, others: () => [] }

const OWN: TableSource = { from: 'the service itself', migrations: [] }

/** @param takesQuoted whether SQL that is embedded in other programs and in documents counts as a source */
export function tableSourcesOf(
  found: FoundCommand,
  properties: readonly Property[],
  database: string,
  isUsable: (source: TableSource) => boolean,
  takesQuoted = true,
): TableSources {
  const { project, folder, files, manifest, name } = found
  const isOfSpring = /spring-boot|springframework/.test(manifest)
  // Spring's own migrations are switched off, because two instances would run them concurrently and at each restart.
  const ofSpring = { ...(/flyway/.test(manifest) && { SPRING_FLYWAY_ENABLED: 'false' }), SPRING_SQL_INIT_MODE: 'never' }
  const mode = resolved(propertyAt(properties, 'spring.jpa.hibernate.ddl-auto')?.value ?? '', properties)
  // `create` would drop the tables at each restart, which nobody does in production.
  const hibernate = /data-jpa/.test(manifest) ? { SPRING_JPA_HIBERNATE_DDL_AUTO: 'update' } : undefined
  const other = database === 'postgres' ? /mysql|mariadb|h2|sqlite|oracle/i : /postgres|h2|sqlite|oracle/i
  const distance = (own: readonly string[]): number =>
    [
      own.some(file => isBelow(folder, file)),
      own.some(file => file.includes(name.replace(/-service$/, ''))),
      true,
    ].indexOf(true)
  const ofFiles = sqlFolders(project)
    .filter(one => !one.files.every(file => other.test(file)))
    .sort((a, b) => distance(a.files) - distance(b.files))
    .map(({ migrations, files: own }) => ({
      isNear: distance(own) < 2,
      from: migrations.join(', '),
      migrations: migrations as readonly string[],
      ...(isOfSpring && { env: { ...ofSpring, ...(/create|update/.test(mode) && hibernate) } }),
    }))
  const tools = migrationToolsOf(found)
  const own = { ...OWN, ...(hibernate && !/liquibase|flyway/.test(manifest) && { env: hibernate }) }
  const isOwn =
    migratesAtStart(project, files) ||
    /liquibase/.test(manifest) ||
    (/create|update/.test(mode) && !/flyway/.test(manifest))
  const quoted = () =>
    quotedTables(project, files, /\.(?:md|sh|py|go|java|kt)$/).map(({ migrations }) => ({
      from: 'SQL in other files',
      migrations: migrations as readonly string[],
    }))
  const near = ofFiles.filter(one => one.isNear)
  const far = ofFiles.filter(one => !one.isNear)
  const likely = [...(isOwn ? [own] : []), ...tools, ...near, ...(hibernate ? [own] : []), ...far]
  let known: readonly TableSource[] | undefined
  const all = () => (known ??= [...new Set([...likely, ...(takesQuoted ? quoted() : []), own])].filter(isUsable))
  return { first: likely.find(isUsable) ?? all()[0], others: () => all().slice(1) }
}

/** Finds Alembic and Django migrations. They run with the program's interpreter, in its working directory. */
export function migrationToolsOf(found: FoundCommand): readonly TableSource[] {
  const { project, folder, command, language, main, typedIn = folder } = found
  if (language !== 'python') return []
  const isPython = posix.basename(command[0]!).startsWith('python')
  const python = isPython ? command[0]! : (found.interpreter ?? 'python3')
  const [alembic] = filesIn(project, folder, /(?:^|\/)alembic\.ini$/)
  const [manage] = main.includes('management/commands/') ? filesIn(project, folder, /(?:^|\/)manage\.py$/) : []
  // The words before `manage.py`, such as `uv run python`, choose the environment and are kept.
  const typed = command.slice(0, command.findIndex(word => posix.basename(word) === 'manage.py') + 1)
  const django = typed.length > 0 ? typed : manage && [python, wayFrom(typedIn, manage)]
  const tool = (from: string, ...setup: readonly string[]): TableSource => ({ from, migrations: [], setup })
  return [
    ...(alembic ? [tool('alembic', python, '-m', 'alembic', '-c', wayFrom(typedIn, alembic), 'upgrade', 'head')] : []),
    ...(django ? [tool("Django's migrations", ...django, 'migrate', '--run-syncdb')] : []),
  ]
}

/** Returns the names that a source's SQL defines, in lower case. A migration is a file, a folder or SQL text. */
export const sqlWordsOf = ({ migrations }: TableSource, { project }: FoundCommand): readonly string[] =>
  migrations.flatMap(one => {
    const texts = project.files.flatMap(file => (isBelow(one, file) ? (project.text(file) ?? '') : []))
    return (texts.length > 0 ? texts : [one]).flatMap(definedNamesIn)
  })
