/**
 * Describes the database servers that a trial can run, each on a machine with its name. Whatever finds, names or
 * configures a database reads this table.
 */

interface DatabaseFacts {
  readonly title: string
  /** Only a server of tables or documents has migrations, and a database for each program. */
  readonly holds: 'tables' | 'documents' | 'keys'
  readonly port: number
  /** Matches the ports at which developers usually run it. */
  readonly usualPorts: RegExp
  /** The login that a service is given, and its database. The server also accepts any other login. */
  readonly user: string
  readonly password: string
  readonly database: string
  /** What a real process needs in its connection URL. */
  readonly urlOptions?: string
  /** The environment variable that gets the URL by default. */
  readonly variable: string
  /** The compatible products, as URL schemes and the names of sockets begin. */
  readonly products: readonly string[]
  /** The folders below /var/run in which its system packages keep nothing but sockets and process ids. */
  readonly socketFolders: readonly string[]
  /** Matches the names of the variables that configure it, in upper case. */
  readonly inVariables: RegExp
  /** Words in the names of its container images. */
  readonly images: readonly string[]
  /** The variable of its official image that names the database in which the first scripts run. */
  readonly firstDatabase?: string
  /** Matches its drivers among the imports and dependencies of a program in any language. */
  readonly drivers: RegExp
  /** Matches its clients for Node.js, and the packages that load one. Absent: `trial init` has other rules for it. */
  readonly nodePackages?: RegExp
  /** Its names in the options of TypeORM, Sequelize and knex. */
  readonly dialects?: readonly string[]
}

/** The first match counts. A seed that names no database goes to the first of these that the service has. */
const FACTS = {
  postgres: {
    title: 'PostgreSQL',
    holds: 'tables',
    port: 5432,
    // Also those of a second server on one machine, of PgBouncer and of Supabase.
    usualPorts: /^(?:[12]?543[2-9]|5432\d|6432|6543)$/,
    user: 'postgres',
    password: 'postgres',
    database: 'postgres',
    // A trial has no TLS.
    urlOptions: 'sslmode=disable',
    variable: 'DATABASE_URL',
    products: ['postgres'],
    socketFolders: ['postgresql'],
    inVariables: /POSTGRES|(?:^|_)PG/,
    images: ['postgres', 'postgis', 'timescale', 'pgvector', 'pgbouncer'],
    firstDatabase: 'POSTGRES_DB',
    drivers:
      /psycopg|asyncpg|pg8000|postgresql|\/pgx|lib\/pq|driver\/postgres|pgdriver|go-pg\/|^(?:pg|postgres|pg-promise)$/,
  },
  mysql: {
    title: 'MySQL',
    holds: 'tables',
    port: 3306,
    usualPorts: /^(?:[1-3]?330[6-9]|3306[1-9])$/,
    user: 'root',
    password: 'root',
    database: 'app',
    variable: 'MYSQL_URL',
    products: ['mysql', 'mariadb'],
    socketFolders: ['mysqld', 'mariadb'],
    inVariables: /MYSQL|MARIA/,
    images: ['mysql', 'mariadb'],
    firstDatabase: 'MYSQL_DATABASE',
    drivers: /mysql|mariadb/i,
    nodePackages:
      /^(?:mysql2?|mariadb|promise-mysql|@mikro-orm\/(?:mysql|mariadb)|@prisma\/adapter-mariadb|@fastify\/mysql|drizzle-orm\/mysql2)(?:\/promise(?:\.js)?)?$/,
    dialects: ['mysql', 'mysql2', 'mariadb'],
  },
  mongodb: {
    title: 'MongoDB',
    holds: 'documents',
    port: 27017,
    usualPorts: /^[23]701[7-9]$/,
    user: '',
    password: '',
    database: 'app',
    // The server advertises a simulated host as its primary.
    urlOptions: 'directConnection=true',
    variable: 'MONGODB_URI',
    products: ['mongodb'],
    socketFolders: ['mongodb'],
    inVariables: /MONGO/,
    images: ['mongo'],
    firstDatabase: 'MONGO_INITDB_DATABASE',
    drivers: /pymongo|\bmotor\b|beanie|mongoengine|mongodb|mongo-driver|mongoose/,
    nodePackages:
      /^(?:mongodb|mongoose|monk|@nestjs\/mongoose|@typegoose\/typegoose|@mikro-orm\/mongodb|@fastify\/mongodb)$/,
    dialects: ['mongodb'],
  },
  redis: {
    title: 'Redis',
    holds: 'keys',
    port: 6379,
    usualPorts: /^(?:[13]?6379|638\d|6378|6379\d)$/,
    user: '',
    password: '',
    database: '0',
    variable: 'REDIS_URL',
    products: ['redis', 'valkey'],
    socketFolders: ['redis', 'valkey'],
    inVariables: /REDIS(?!COVER|TRIB)|VALKEY/,
    images: ['redis', 'valkey'],
    drivers: /^(?:aio|io)?redis(?:$|\.)|go-redis|redigo|data-redis|jedis|lettuce|redisson/,
    nodePackages:
      /^(?:ioredis|iovalkey|redis|@redis\/client|bull|bullmq|bee-queue|redlock|@keyv\/(?:redis|valkey)|@nestjs\/bull(?:mq)?|(?:@[\w-]+\/)?(?:nestjs-|cache-manager-)?(?:io)?redis(?:-store|-yet)?|@[\w-]+\/nestjs-(?:io)?redis)$/,
  },
} satisfies Readonly<Record<string, DatabaseFacts>>

export type DatabaseName = keyof typeof FACTS
export const DATABASES: Readonly<Record<DatabaseName, DatabaseFacts>> = FACTS
export const DATABASE_NAMES = Object.keys(FACTS) as readonly DatabaseName[]

export const isDatabaseName = (name: string): name is DatabaseName => Object.hasOwn(FACTS, name)

/** The title of the database that runs on this host of a trial. */
export const databaseOn = (host: string): string | undefined => (isDatabaseName(host) ? FACTS[host].title : undefined)

/** Pairs each database with a pattern that is made from its facts. */
export const databasePatterns = (patternOf: (facts: DatabaseFacts) => RegExp) =>
  DATABASE_NAMES.map(name => [patternOf(DATABASES[name]), name] as const)

/** For a pattern that matches any of the names. */
export const ANY_DATABASE = DATABASE_NAMES.join('|')
