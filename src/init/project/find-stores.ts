/**
 * Detects from the source code whether a Node.js service uses Redis, MongoDB or MySQL. It also chooses the values with
 * which `trial init` points the service's environment variables at the trial's servers.
 */
import { STORE_NAMES, type StoreName, STORES, storeUrl } from '../../service/definition/stores.ts'
import { namesDialect, usesPostgres } from './find-database.ts'
import { loadedDrivers } from './loaded-drivers.ts'
import { directivesAmong, directivesIn } from '../parsers/redis-settings.ts'
import { commandsRunBy } from '../parsers/shell.ts'
import { startLinesOf } from '../parsers/start-lines.ts'
import { codeOf, type FoundService, usesTransport } from './survey.ts'
import type { VariableUses } from './variable-uses.ts'

export function storesIn(service: FoundService, files: readonly string[]): readonly StoreName[] {
  const { sources } = service
  const imports = files.flatMap(file => sources.importsOf(file).filter(name => !sources.resolve(name, file)))
  const code = codeOf(service, files)
  // TypeORM, Sequelize, knex and NestJS name their store in an option.
  const isNamed = (store: StoreName): boolean =>
    usesTransport(code, store.toUpperCase()) || (STORES[store].dialects ?? []).some(name => namesDialect(code, name))
  // An ORM may take its dialect from a setting. Then the installed driver shows which database it uses.
  const drivers = usesPostgres(service, files) ? [] : loadedDrivers(service, files)
  return STORE_NAMES.filter(
    store =>
      [...imports, ...(store === 'mysql' ? drivers : [])].some(name => STORES[store].nodePackages?.test(name)) ||
      isNamed(store),
  )
}

const hasScheme = (text: string, store: StoreName): boolean =>
  new RegExp(`^(?:${STORES[store].products.join('|')})[\\w+]*://`).test(text)
const URL_NAME = /(?:URL|URI|DSN|CONN(?:ECTION)?(?:_?STR(?:ING)?)?)$/
/** Variables for Redis Sentinel or a cluster are left alone, because a trial has a single server. */
const MULTI_SERVER = /SENTINEL|CLUSTER/

export interface StoreSurrounding {
  readonly uses: VariableUses
  readonly stores: readonly StoreName[]
}

/**
 * Returns the value that points a variable at a store of the trial, or undefined if the variable is not for a store.
 * @param text the variable's value in the project's files, or empty
 * @param isOfDatabase true if the name, such as DB_HOST, refers to a main database that is not PostgreSQL
 */
export function storeValue(
  variable: string,
  text: string,
  { uses, stores }: StoreSurrounding,
  isOfDatabase: boolean,
): string | undefined {
  const name = variable.toUpperCase()
  const byScheme = stores.find(one => hasScheme(text, one))
  const store =
    byScheme ??
    (text.includes('://')
      ? undefined
      : stores.find(one => STORES[one].inVariables.test(name) || (isOfDatabase && STORES[one].holds !== 'keys')))
  if (store === undefined || MULTI_SERVER.test(name)) return undefined
  const { port, holds } = STORES[store]
  const isBare = /^[\w.-]+(?::\d+)?$/.test(text)
  if (byScheme !== undefined || (URL_NAME.test(name) && !isBare)) {
    // The program may append the name of its database.
    const end = /^[^/]+\/\/[^/?]+(\/?)$/.exec(text)?.[1] ?? (uses.isPrefix(variable) ? '' : undefined)
    return holds === 'keys' || end === undefined ? `{${store}}` : storeUrl(store).replace(/\/app$/, end)
  }
  if (/(?:HOST(?:NAME)?|SERVER|ADDR(?:ESS)?|ENDPOINT|URL|URI)$/.test(name))
    return /:\d+$/.test(text) ? `${store}:${port}` : store
  if (name.endsWith('PORT')) return String(port)
  if (store !== 'mysql') return undefined
  if (/(?:USER(?:_?NAME)?|PASS(?:WORD|WD)?|PWD)$/.test(name)) return 'root'
  if (/(?:TYPE|DIALECT)$/.test(name)) return /^(?:mysql2|mariadb)$/.test(text) ? text : 'mysql'
  return /(?:DATABASE|NAME|DB)$/.test(name) ? 'app' : undefined
}

/** Tells whether the project runs Redis with `appendfsync everysec`, where a power loss drops the last second. */
export function syncsEverySecond({ sources: { project } }: FoundService): boolean {
  const ofFiles = project.files
    .filter(file => /(?:redis|valkey)[\w.-]*\.conf$/.test(file))
    .map(file => directivesIn(project.text(file) ?? ''))
  const ofCommands = startLinesOf(project)
    .flatMap(({ command }) => commandsRunBy(command))
    .map(directivesAmong)
  return [...ofFiles, ...ofCommands].some(one => one.get('appendfsync')?.[0]?.toLowerCase() === 'everysec')
}
