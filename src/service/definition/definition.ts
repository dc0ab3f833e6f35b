/**
 * The public types of the argument of `defineService`: how a user describes a service's programs, input, databases and
 * sinks. The doc comments of the fields are also the API reference of the manual.
 */
import type { ClusterDefinition } from '../../../workloads/user/given-cluster.ts'
import type { GuaranteeId } from '../../../checkers/guarantees.ts'
import type { UserCheck } from '../../../workloads/user/scripts/finished-trial.ts'
import type {
  FedTopicDefinition,
  RegistryDefinition,
  ResponseDefinition,
  Seed,
  WrittenTopicDefinition,
} from './feeds/definition.ts'
import type { RequestDefinition } from '../hosting/requests/definition.ts'
import type { FeedOptions } from './feeds/options.ts'
import type { EntityDefinition } from './input/definition.ts'
import type { SinkDefinition } from './sink-definition.ts'
import type { ApiDefinition } from '../hosting/api/definition.ts'
import type { FailureResponse } from '../../base/failure-response.ts'
import type { OperationOptions } from '../hosting/operations/definition.ts'

export type { FedTopicDefinition }

export type PortProtocol = 'kafka' | 'postgres' | 'redis' | 'mongodb' | 'mysql' | 'http'

/** A program, as a user would start it. It has either `entry` or `command`. */
export interface ProgramDefinition {
  /** The file that `node` starts, relative to the file of the definition: JavaScript or TypeScript. */
  readonly entry?: string
  /**
   * In place of `entry`: a program in any language, with its arguments. Each instance is then a real process, and
   * faults are aimed at the injection points of a record. Its words may have the placeholders of `env`.
   * @example ['java', '-jar', 'target/app.jar']
   */
  readonly command?: readonly string[]
  /**
   * The arguments of `entry`.
   * @default []
   */
  readonly args?: readonly string[]
  /**
   * Modules that run before the entry, as with `node --require` or `--import` in `cwd`: `dotenv/config`.
   * @default []
   */
  readonly preload?: readonly string[]
  /**
   * The default locale of `entry`, for `Intl`, `toLocaleString` and `localeCompare`. The machine's is never used.
   * @default 'en-US'
   */
  readonly locale?: string
  /**
   * The folder in which the process starts.
   * @default that of the file of the definition
   */
  readonly cwd?: string
  /**
   * Environment variables. `{kafka}` stands for the addresses of the brokers, `{postgres}`, `{redis}`, `{mongodb}` and
   * `{mysql}` for the URLs of the databases, and `{registry}` for that of the schema registry.
   * @default KAFKA_BROKERS, DATABASE_URL, REDIS_URL, MONGODB_URI, MYSQL_URL and SCHEMA_REGISTRY_URL with these
   */
  readonly env?: Readonly<Record<string, string>>
  /**
   * Files in the format of `.env`, relative to the file of the definition. Later files win, and `env` wins over them.
   * Their addresses lead to the trial, and their confidential values are masked.
   * @default []
   */
  readonly envFile?: string | readonly string[]
  /**
   * Commands that prepare the databases, after `migrations` and before `seed`: a line for `sh -c`, or a list of words.
   * They run once, as real processes in a network namespace, and each trial starts from their result.
   * @default []
   * @example ['alembic upgrade head', ['node', 'seed.js', '{postgres}']]
   */
  readonly setup?: string | readonly (string | readonly string[])[]
  /**
   * What the program finds at a port of any host, such as `{ 9097: 'kafka' }`: the brokers, a database, or a host
   * outside. The usual ports of Kafka and the databases need no entry, and `http` is only needed for `localhost`.
   * @default {}
   */
  readonly ports?: Readonly<Record<number, PortProtocol>>
  /**
   * Only with `command`: a database of its own in PostgreSQL, MySQL and MongoDB. Its placeholders and usual variables
   * then lead there. PostgreSQL needs a `server` for this.
   * @default all programs share one
   * @example { name: 'payments', migrations: './payments/schema.sql' }
   */
  readonly database?: string | OwnDatabase
  /**
   * How many processes run, each on a machine of its own.
   * @default 2
   */
  readonly instances?: number
  /**
   * When a process that has ended is started again.
   * @default 'always'
   */
  readonly restart?: 'always' | 'on-failure' | 'never'
  /**
   * How long a process may take to end after SIGTERM. Then it gets SIGKILL.
   * @default 30000
   */
  readonly gracePeriodMs?: number
  /**
   * Whether the number of instances may change: a successor starts on a new machine before its predecessor ends, or
   * one instance is added or removed. Otherwise a successor starts afterwards, on the same machine.
   * @default true, except with `instances: 1`, with `sqlite`, or with another `restart` than `always`
   */
  readonly scales?: boolean
  /**
   * Only with `command`: a text or pattern in the line that an instance writes when it is ready for experiments.
   * @default an instance is ready when it reads its topics
   * @example 'Started Application'
   */
  readonly ready?: string | RegExp
}

/** The database of one program. */
export interface OwnDatabase {
  readonly name: string
  /**
   * Like `postgres.migrations`, but run afterwards in this database. Programs get `env` and `cwd` of its owner. In a
   * definition without `postgres` they are SQL for MySQL.
   */
  readonly migrations?: PostgresDefinition['migrations']
}

/** A program with arguments that migrates the database, such as the command of knex. */
export interface MigrationCommand {
  /** A file relative to the file of the definition, or one of a package: `knex/bin/cli.js`. */
  readonly entry: string
  readonly args?: readonly string[]
}

/** The PostgreSQL extensions that PGlite offers in a trial. Each is also the name of its library. */
export const EXTENSIONS: readonly string[] = [
  'btree_gin',
  'btree_gist',
  'citext',
  'cube',
  'fuzzystrmatch',
  'hstore',
  'ltree',
  'pg_trgm',
  'pgcrypto',
  'tablefunc',
  'unaccent',
  'uuid-ossp',
]

/** The PostgreSQL of a service. */
export interface PostgresDefinition {
  /**
   * For a service with `command`: the program of a real server, as a name on the PATH or a path relative to the file of
   * the definition. `'postgres'` is also found where Debian, Red Hat and Homebrew install it. The trial starts its own
   * server in a temporary folder, with all installed extensions and logical replication.
   * @default PGlite, which needs no server
   */
  readonly server?: string
  /**
   * Creates the tables, once for all trials: SQL, or files with SQL or programs for Node, relative to the file of the
   * definition. A folder stands for its files, by name. Programs get `env`, `cwd` and `preload` of the service.
   */
  readonly migrations?: string | MigrationCommand | readonly (string | MigrationCommand)[]
  /** Extensions that programs create, such as `uuid-ossp`. Those in files with SQL need not be named. */
  readonly extensions?: readonly string[]
}

/** A database whose real server the trial starts for itself, in a temporary folder. */
export interface StoreDefinition {
  /**
   * The server's program: a name on the PATH, or a path relative to the file of the definition.
   * @default its usual names on the PATH
   */
  readonly server?: string
  /** As those of `postgres`. Text is in the language of the database. */
  readonly migrations?: PostgresDefinition['migrations']
}

/** The Redis or Valkey of a service. */
export interface RedisDefinition extends StoreDefinition {
  /**
   * Patterns, as for KEYS, of the keys that are results of the service. Other keys are only compared: a claim or a
   * lock must not hide that a record was lost.
   * @default []
   * @example ['invoice:*']
   */
  readonly results?: readonly string[]
  /**
   * As your server has it. With `everysec` a Redis whose machine crashes loses up to its last second.
   * @default 'always'
   */
  readonly appendfsync?: 'always' | 'everysec'
}

/** The SQLite database of a service. */
export interface SqliteDefinition {
  /** The database that the service opens, relative to the file of the definition. */
  readonly file: string
  /** As those of `postgres`. They begin with an empty file; every machine of every trial gets a copy of the result. */
  readonly migrations?: PostgresDefinition['migrations']
}

/** The exceptions to the isolation of real processes. */
export interface IsolationDefinition {
  /**
   * Real servers that the processes may connect to, as `HOST:PORT`. The trial neither checks nor undoes what they do
   * there.
   * @default []
   * @example ['localhost:5672']
   */
  readonly passThrough?: readonly string[]
  /**
   * Real files and folders that a `command` or `setup` may change. The trial neither compares nor resets them.
   * @default []
   * @example ['/mnt/scratch']
   */
  readonly writable?: readonly string[]
}

/** The argument of `defineService`: a service that takes requests needs no feeds. */
export type ServiceOptions = Omit<ServiceDefinition, 'feeds'> & Partial<Pick<ServiceDefinition, 'feeds'>>

/** The main program, and what surrounds it in a trial. */
export interface ServiceDefinition extends ProgramDefinition, FeedOptions, OperationOptions {
  /** The name for `trial run NAME`, in tokens and in reports. */
  readonly name: string
  /** One line for `trial list workloads`. */
  readonly describes?: string
  /**
   * The files of your own cluster: properties, compose files, Strimzi resources, or the output of
   * `kafka-topics --describe`. Every trial then has its servers, replication, elections and topics, and reference
   * producers have its `acks`. Timeouts stay shortened.
   * @default a generated cluster
   */
  readonly cluster?: readonly string[] | ClusterDefinition
  /**
   * Other programs that run beside it. The name of each is its host name.
   * @default {}
   */
  readonly services?: Readonly<Record<string, ProgramDefinition>>
  /**
   * Runs each instance of a `command` in a network namespace, where every address leads to the trial or is refused.
   * Where the system has none, no process starts without `--allow-unisolated`. What a `command` or `setup` writes to
   * files is thrown away or refused. With `false`, a `command` reaches any server, and both change files.
   * @default true
   */
  readonly isolate?: boolean | IsolationDefinition
  /**
   * For how long a database, host or broker keeps failing in the experiments `refuse`, `delay` and `isolate`.
   * @default 10000 for a `command`; in virtual time 15000 for `refuse`, 35000 for `delay`, and 60000 for `isolate`
   */
  readonly outageMs?: number
  /**
   * How long the service may go on refusing requests or operations, or making dead letters, after a fault. With
   * `command`, this also limits any other stall, but the trial waits at least for the next offset commit that the
   * baseline predicts. Input with `checked: false` and the `api` of a `command` are not tested. On real brokers, or if
   * a broker stays down, there is only a note. The trial is unknown if the new records get neither a result nor a dead
   * letter. Your `check` sees them only if nothing else would be checked.
   * @default 300000 in virtual time; 63000 for a `command`, whose other stalls then fail only with evidence
   */
  readonly recoveryMs?: number
  /** Topics that the services read, and that the trial fills. Optional beside `requests`, `api` or `generator`. */
  readonly feeds: readonly FedTopicDefinition[]
  /**
   * HTTP requests that the services take, and that the trial sends.
   * @default []
   * @example [{ path: '/orders', body: id => ({ orderId: id }) }]
   */
  readonly requests?: readonly RequestDefinition[]
  /** A model-based test of the service's HTTP API: concurrent callers, and the consistency that they may rely on. */
  readonly api?: ApiDefinition
  /**
   * Entities whose steps the trial sends in order, under one key. A feed without a `value` then gets only their steps.
   * @default []
   */
  readonly entities?: readonly EntityDefinition[]
  /**
   * Topics that the services write.
   * @default []
   */
  readonly writes?: readonly WrittenTopicDefinition[]
  /** Variables, settings and files whose values are no secrets, and so are not masked. */
  readonly harmless?: readonly string[]
  /** Every definition is strict, so `true` changes nothing, and `false` is refused. */
  readonly strict?: boolean
  /**
   * Settings for tables, collections, Redis keys, files, topics and HTTP endpoints. A sink that is not listed is a
   * result, but a key or file is then only compared, and a `GET` not checked.
   * @example { 'table outbox': { ignore: ['attempts'] }, 'topic orders-dlq': { role: 'dead-letter' } }
   */
  readonly sinks?: Readonly<Record<string, SinkDefinition>>
  /**
   * Smallest and largest number of records that the trial sends, and likewise of requests, steps and calls.
   * @default [20, 60], and [60, 120] for the calls of an `api`
   */
  readonly records?: readonly [number, number]
  /** A PostgreSQL database at host `postgres`; needs PGlite, or a `server`. */
  readonly postgres?: PostgresDefinition | true
  /** Redis at host `redis`; needs the program `redis-server` or `valkey-server`. */
  readonly redis?: RedisDefinition | true
  /** MongoDB at host `mongodb`; needs the program `mongod`. */
  readonly mongodb?: StoreDefinition | true
  /** MySQL at host `mysql`; needs the program `mariadbd` or `mysqld`. */
  readonly mysql?: StoreDefinition | true
  /** The service uses SQLite: faults also aim at its transactions. */
  readonly sqlite?: SqliteDefinition | true
  /**
   * Rows that every trial begins with, such as reference data and the parents of foreign keys.
   * @example { customers: { id: 1, name: 'Ada' } }
   */
  readonly seed?: Seed
  /**
   * Switches input variants off: all of them, or some by their name or kind. `'updates:FIELD': true` states that
   * production sends several records that update the row which this field selects. `'collisions:FIELD': true` states that
   * it sends the kinds of record for one such row in any order. Its key may have several fields, as in
   * `collisions:value.shop,value.sku`. A field gets no pairs without its `shared` or `updates`, and no inferred updates
   * without `shared`. A hang in a variant that is mixed into an experiment is always unknown.
   * @example { 'shared:value.sku': false, 'large-amounts': false }
   */
  readonly variants?: boolean | Readonly<Record<string, boolean>>
  /**
   * A schema registry with Confluent's REST API.
   * @default true if a topic has a schema for a registry, or `env` has `{registry}`
   */
  readonly registry?: RegistryDefinition | true
  /**
   * What hosts outside the trial respond, by `[METHOD] host[/path]`. A path also matches those below it, `*` stands for
   * any part of a name, and the first match counts.
   * @default status 200 and `{}`
   * @example { 'rates.example.com': { eur: 1.1 }, 'POST pay.example.com/charges': call => ({ id: call.json.orderId }) }
   */
  readonly responses?: Readonly<Record<string, ResponseDefinition>>
  /**
   * Further responses with which outside hosts can fail, by `host`, `host:port` or `*` for all. The sweep refuses each
   * call to the host with each of them, as with 503 and 429. Such a call has no effect, whatever the status is. A
   * `command` needs `*` for a host whose name is masked.
   * @default {}
   * @example { 'slack.com': [{ status: 401 }, { status: 200, body: { ok: false } }] }
   */
  readonly failureResponses?: Readonly<Record<string, readonly FailureResponse[]>>
  /**
   * The statuses with which the service refuses some requests on purpose, by route. Without faults, all others need a 2xx.
   * @default {}
   * @example { 'POST /orders': [409] }
   */
  readonly refusals?: Readonly<Record<string, readonly number[]>>
  /**
   * Stubs: modules that replace others, by the names under which the programs load them. Paths are relative to the file
   * of the definition.
   * @default {}
   */
  readonly standIns?: Readonly<Record<string, string>>
  /**
   * Checks the finished trial, like the `check` of `defineWorkload`. It runs beside the default check.
   */
  readonly check?: UserCheck
  /**
   * As for `defineWorkload`.
   * @default false
   */
  readonly narrowCheck?: boolean
  /**
   * False: your `check` replaces the default check, as input without ids needs.
   * @default true
   */
  readonly defaultCheck?: boolean
  /**
   * Guarantees of the cluster that `check` relies on, as for `defineWorkload`.
   * @default ['read-stays']
   */
  readonly requires?: readonly GuaranteeId[]
  /**
   * Anomalies that are no failure, such as `handled-twice`. A changed value needs `allowed` in its sink.
   * `never-handled` also accepts `skipped-by-new-group`.
   * @default []
   */
  readonly allowed?: readonly string[]
}
