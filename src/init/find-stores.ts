/** Finds hints that a service uses Redis, MongoDB or MySQL, and the values of the variables that lead to them. */
import { STORE_NAMES, type StoreName, STORES } from '../service/definition/stores.ts'
import { namesDialect, usesPostgres } from './find-database.ts'
import { loadedDrivers } from './loaded-drivers.ts'
import { directivesAmong, directivesIn } from './parsers/redis-settings.ts'
import { commandsRunBy } from './parsers/shell.ts'
import { startLinesOf } from './parsers/start-lines.ts'
import { codeOf, type FoundService, usesTransport } from './survey.ts'
import type { VariableUses } from './variable-uses.ts'

/** Clients, and packages that load one. */
const STORE_PACKAGES: Readonly<Record<StoreName, RegExp>> = {
  redis:
    /^(?:ioredis|iovalkey|redis|@redis\/client|bull|bullmq|bee-queue|redlock|@keyv\/(?:redis|valkey)|@nestjs\/bull(?:mq)?|(?:@[\w-]+\/)?(?:nestjs-|cache-manager-)?(?:io)?redis(?:-store|-yet)?|@[\w-]+\/nestjs-(?:io)?redis)$/,
  mongodb: /^(?:mongodb|mongoose|monk|@nestjs\/mongoose|@typegoose\/typegoose|@mikro-orm\/mongodb|@fastify\/mongodb)$/,
  mysql:
    /^(?:mysql2?|mariadb|promise-mysql|@mikro-orm\/(?:mysql|mariadb)|@prisma\/adapter-mariadb|@fastify\/mysql|drizzle-orm\/mysql2)(?:\/promise(?:\.js)?)?$/,
}

export function storesIn(service: FoundService, files: readonly string[]): readonly StoreName[] {
  const { sources } = service
  const imports = files.flatMap(file => sources.importsOf(file).filter(name => !sources.resolve(name, file)))
  const code = codeOf(service, files)
  // How TypeORM, Sequelize, knex and NestJS are told which store they have.
  const isNamed = {
    redis: usesTransport(code, 'REDIS'),
    mongodb: namesDialect(code, 'mongodb'),
    mysql: namesDialect(code, 'mysql', 'mysql2', 'mariadb'),
  }
  // A layer whose dialect is a setting has the driver that is installed.
  const drivers = usesPostgres(service, files) ? [] : loadedDrivers(service, files)
  return STORE_NAMES.filter(
    store =>
      [...imports, ...(store === 'mysql' ? drivers : [])].some(name => STORE_PACKAGES[store].test(name)) ||
      isNamed[store],
  )
}

const SCHEMES: Readonly<Record<StoreName, RegExp>> = {
  redis: /^(?:redis|valkey)s?:\/\//,
  mongodb: /^mongodb(?:\+srv)?:\/\//,
  mysql: /^(?:mysql2?|mariadb):\/\//,
}
const NAMED: Readonly<Record<StoreName, RegExp>> = {
  redis: /REDIS(?![A-Z]*(?:COVER|TRIB))|VALKEY/,
  mongodb: /MONGO/,
  mysql: /MYSQL|MARIA/,
}
const URL_NAME = /(?:URL|URI|DSN|CONN(?:ECTION)?(?:_?STR(?:ING)?)?)$/
/** A trial has one server, which is neither of these. */
const OF_MANY = /SENTINEL|CLUSTER/

export interface StoreSurrounding {
  readonly uses: VariableUses
  readonly stores: readonly StoreName[]
}

/**
 * @param text its value in the project's files, or empty
 * @param isOfDatabase its name, such as DB_HOST, stands for the service's main database, and that is not PostgreSQL
 */
export function storeValue(
  variable: string,
  text: string,
  { uses, stores }: StoreSurrounding,
  isOfDatabase: boolean,
): string | undefined {
  const name = variable.toUpperCase()
  const byScheme = stores.find(one => SCHEMES[one].test(text))
  const store =
    byScheme ??
    (text.includes('://') ? undefined : stores.find(one => NAMED[one].test(name) || (isOfDatabase && one !== 'redis')))
  if (store === undefined || OF_MANY.test(name)) return undefined
  const { port, url } = STORES[store]
  const isBare = /^[\w.-]+(?::\d+)?$/.test(text)
  if (byScheme !== undefined || (URL_NAME.test(name) && !isBare)) {
    // The program may append the name of its database.
    const end = /^[^/]+\/\/[^/?]+(\/?)$/.exec(text)?.[1] ?? (uses.isPrefix(variable) ? '' : undefined)
    return store === 'redis' || end === undefined ? `{${store}}` : url.replace(/\/app$/, end)
  }
  if (/(?:HOST(?:NAME)?|SERVER|ADDR(?:ESS)?|ENDPOINT|URL|URI)$/.test(name))
    return /:\d+$/.test(text) ? `${store}:${port}` : store
  if (name.endsWith('PORT')) return String(port)
  if (store !== 'mysql') return undefined
  if (/(?:USER(?:_?NAME)?|PASS(?:WORD|WD)?|PWD)$/.test(name)) return 'root'
  if (/(?:TYPE|DIALECT)$/.test(name)) return /^(?:mysql2|mariadb)$/.test(text) ? text : 'mysql'
  return /(?:DATABASE|NAME|DB)$/.test(name) ? 'app' : undefined
}

/** The project runs its Redis so that a power loss takes the last second. */
export function syncsEverySecond({ sources: { project } }: FoundService): boolean {
  const ofFiles = project.files
    .filter(file => /(?:redis|valkey)[\w.-]*\.conf$/.test(file))
    .map(file => directivesIn(project.text(file) ?? ''))
  const ofCommands = startLinesOf(project)
    .flatMap(({ command }) => commandsRunBy(command))
    .map(directivesAmong)
  return [...ofFiles, ...ofCommands].some(one => one.get('appendfsync')?.[0]?.toLowerCase() === 'everysec')
}
