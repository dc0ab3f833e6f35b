/**
 * Works out, for `trial init`, which database each program of a system uses, which programs share a database, and what
 * creates the tables of each database.
 */
import { posix } from 'node:path'
import { isSqlFile } from '../../base/files/file-names.ts'
import { DATABASE_NAMES, DATABASES } from '../../config/databases.ts'
import type { Database } from '../command/setting-values.ts'
import { type Property, resolved } from '../command/settings.ts'
import type { Surroundings } from '../command/surroundings.ts'
import { NO_TABLE_SOURCES, type TableSource, tableSourcesOf } from '../command/table-sources.ts'
import { isBelow } from '../project/project.ts'
import { Variables } from '../project/variables.ts'
import { addressIn } from './addresses.ts'
import { type Container, containerAt } from './containers.ts'
import type { Member } from './members.ts'
import { type Reference, serverOf } from './program-variables.ts'

export interface UsedDatabase {
  readonly store: Exclude<Database, 'redis'>
  /** This string is equal for all programs that share the database. */
  readonly identity: string
  /** The name of the database in production, or an empty string if it is not known. */
  readonly name: string
  /** The init scripts of the server's container, if they run in this database. */
  readonly ownScripts: readonly string[]
  /** The init scripts of the server's container, if they run in another database. They may create this one. */
  readonly serverScripts: readonly string[]
  readonly tables: TableSource | undefined
  /** Returns the less likely sources of the tables. */
  otherTables(): readonly TableSource[]
}

/** The official images run the scripts in this folder at their first start, in their `firstDatabase`. */
const SCRIPTS = '/docker-entrypoint-initdb.d'
const STORES = DATABASE_NAMES.filter(name => name !== 'redis')

export interface DatabaseEvidence {
  readonly member: Member
  readonly surroundings: Pick<Surroundings, 'properties'>
  readonly references: readonly Reference[]
  readonly databases: readonly Database[]
  /** The program's variables, with placeholders such as `{postgres.database}`. */
  readonly env: Readonly<Record<string, string>>
}

/** @returns undefined for a program that has no database, or only Redis */
export function usedDatabase(
  evidence: DatabaseEvidence,
  members: readonly Member[],
  containers: readonly Container[],
): UsedDatabase | undefined {
  const { member, surroundings, references, databases, env } = evidence
  const { found, container } = member
  const store = STORES.find(one => databases.includes(one))
  if (store === undefined) return undefined
  const reference = references.find(one => serverOf(one) === store)
  const url = reference?.value ?? urlInFiles(member, surroundings.properties, store)
  const address = url === undefined ? undefined : addressIn(url)
  const target = reference?.target ?? (url === undefined ? undefined : containerAt('', url, containers))
  const variable = Object.keys(env).find(name => env[name] === `{${store}.database}`) ?? ''
  const first = target?.values.get(DATABASES[store].firstDatabase ?? '')
  const name = address?.path || container?.values.get(variable) || first || ''
  const server = target?.name ?? (address && `${address.host}:${address.port}`)
  const scripts = target === undefined ? [] : scriptsOf(target, member)
  const isFirst = name === (first ?? 'postgres') || name === ''
  // SQL files are not this program's migrations if they are in another program's folder, or if a container runs them.
  const mounted = containers.flatMap(one => scriptsOf(one, member))
  const isUsable = (file: string): boolean =>
    !mounted.some(script => isBelow(file, script)) &&
    (isBelow(found.folder, file) || (scripts.length === 0 && !members.some(one => isBelow(one.found.folder, file))))
  const takesQuoted = scripts.length === 0 || found.folder === ''
  const { first: tables, others: otherTables } =
    store !== 'postgres' && store !== 'mysql'
      ? NO_TABLE_SOURCES
      : tableSourcesOf(
          found,
          surroundings.properties,
          store,
          ({ migrations }) => migrations.every(isUsable),
          takesQuoted,
        )
  return {
    store,
    identity: `${store} ${server === undefined ? found.folder : `${server}/${name}`}`,
    name,
    ownScripts: isFirst ? scripts : [],
    serverScripts: isFirst ? [] : scripts,
    tables,
    otherTables,
  }
}

/** Finds the database URL in the program's settings and `.env` files, for when no container variable has it. */
function urlInFiles({ found }: Member, properties: readonly Property[], store: string): string | undefined {
  const variables = new Variables(found.project, found.folder)
  const own = variables.names.flatMap(name => variables.values(name)).filter(({ file }) => isBelow(found.folder, file))
  const values = [...properties.map(({ value }) => resolved(value, properties)), ...own.map(({ value }) => value)]
  return values.find(value => addressIn(value)?.scheme?.startsWith(store))
}

/** Returns a container's SQL init scripts in the order in which the image runs them. Shell scripts are left out. */
function scriptsOf({ mounts }: Container, { found: { project } }: Member): readonly string[] {
  const files = mounts.flatMap(({ source, target }) => {
    if (source === undefined || !isBelow(SCRIPTS, target)) return []
    const path = posix.join(source, '.')
    const own = project.files.filter(file => file === path || posix.dirname(file) === path)
    return own.map(file => ({ file, inContainer: target + file.slice(path.length) }))
  })
  return files
    .filter(({ inContainer }) => isSqlFile(inContainer))
    .sort((a, b) => Number(a.inContainer > b.inContainer) - Number(a.inContainer < b.inContainer))
    .map(({ file }) => file)
}
