/**
 * The connection to Redis or Valkey, and the optional packages that it needs. The credentials stay in this file: every
 * text that leaves it has passed `describe`.
 */
import { createRequire } from 'node:module'
import { join } from 'node:path'
import type * as BullMq from 'bullmq'
import type { Redis, RedisOptions } from 'ioredis'
import { PACKAGE } from '../../base/package-folder.ts'
import { TrialError } from '../../base/trial-error.ts'

const PACKAGES = { bullmq: 6, ioredis: 5 } as const
const INSTALL = 'run: npm install --save-dev bullmq@6 ioredis@6'
const URL_HINT = 'for example redis://host:6379/0 or rediss://user:password@host; percent-encode the password'
const CONNECT_TIMEOUT_MS = 20_000
/** A connection without a response for this long is replaced: its peer may have vanished without closing it. */
const SOCKET_TIMEOUT_MS = 60_000
const MAX_WARNINGS = 100

export interface RedisAddress {
  /** The URL without credentials. */
  readonly shown: string
  readonly options: RedisOptions
}

/** @throws TrialError('usage'), which does not repeat the URL */
export function parseRedisUrl(text: string, environment: NodeJS.ProcessEnv): RedisAddress {
  const invalid = new TrialError('usage', '--redis takes a URL that begins with redis:// or rediss://', URL_HINT)
  if (!URL.canParse(text)) throw invalid
  const url = new URL(text)
  const isPlain = /^(?:\/\d{0,4})?$/.test(url.pathname) && url.search === '' && url.hash === ''
  if (!['redis:', 'rediss:'].includes(url.protocol) || url.hostname === '' || !isPlain) throw invalid
  const credential = (part: string, variable: string): string => {
    try {
      return decodeURIComponent(part) || (environment[variable] ?? '')
    } catch {
      throw invalid
    }
  }
  const host = url.hostname.replace(/^\[|\]$/g, '')
  const isName = !/^[\d.]+$|:/.test(host)
  return {
    shown: `${url.protocol}//${url.host}${url.pathname}`,
    options: {
      host,
      port: Number(url.port || 6379),
      db: Number(url.pathname.slice(1)),
      username: credential(url.username, 'TRIAL_REDIS_USERNAME'),
      password: credential(url.password, 'TRIAL_REDIS_PASSWORD'),
      ...(url.protocol === 'rediss:' ? { tls: isName ? { servername: host } : {} } : {}),
    },
  }
}

/** Loads a package from beside Kafka Trial, or from the project. @throws TrialError('usage') */
function load<Package>(name: keyof typeof PACKAGES): Package {
  let other: string | undefined
  for (const folder of [PACKAGE, process.cwd()]) {
    const require = createRequire(join(folder, 'package.json'))
    let version: string
    try {
      version = (require(`${name}/package.json`) as { readonly version: string }).version
    } catch {
      continue
    }
    if (Number.parseInt(version) >= PACKAGES[name]) return require(name) as Package
    other = version
  }
  const needs = other === undefined ? 'the packages bullmq and ioredis' : `${name} ${PACKAGES[name]}, not ${other}`
  throw new TrialError('usage', `--redis needs ${needs}`, INSTALL)
}

/** Why a server cannot hold campaigns, by its response to INFO, which also works where CONFIG is disabled. */
export function serverProblem(info: string): { readonly problem: string; readonly hint: string } | undefined {
  const field = (name: string): string | undefined => new RegExp(`^${name}:(.*?)\\r?$`, 'm').exec(info)?.[1]
  const version = field('redis_version') ?? ''
  const policy = field('maxmemory_policy')
  const [major = 0, minor = 0] = version.split('.').map(Number)
  if (major < 6 || (major === 6 && minor < 2))
    return { problem: `has version ${version || 'unknown'}`, hint: 'use Redis 6.2 or newer, or Valkey' }
  if (field('cluster_enabled') === '1') return { problem: 'is part of a cluster', hint: 'use a single server' }
  if (policy === 'noeviction') return undefined
  return {
    problem:
      policy === undefined
        ? 'does not tell its eviction policy'
        : `has the eviction policy ${policy}, which would lose jobs or their locks`,
    hint: 'set maxmemory-policy to noeviction',
  }
}

export class RedisConnection {
  readonly bullmq: typeof BullMq
  readonly client: Redis
  readonly shown: string
  private readonly secrets: readonly string[]
  private readonly warn: (sentence: string) => void
  private readonly warnings = new Set<string>()
  private lastError: unknown

  /** @throws TrialError('usage') if the server cannot be reached, or is not fit for campaigns */
  static async open(address: RedisAddress, warn: (sentence: string) => void): Promise<RedisConnection> {
    const redis = new RedisConnection(address, warn)
    try {
      await redis.connect()
      return redis
    } catch (error) {
      redis.close()
      throw error
    }
  }

  private constructor({ shown, options }: RedisAddress, warn: (sentence: string) => void) {
    this.bullmq = load('bullmq')
    this.shown = shown
    this.warn = warn
    this.secrets = options.password ? [options.password, encodeURIComponent(options.password)] : []
    this.client = new (load<{ readonly Redis: new (options: RedisOptions) => Redis }>('ioredis').Redis)({
      ...options,
      protocol: 2,
      lazyConnect: true,
      connectTimeout: CONNECT_TIMEOUT_MS,
      socketTimeout: SOCKET_TIMEOUT_MS,
      // Commands wait until the server is back.
      maxRetriesPerRequest: null,
      retryStrategy: attempts => Math.min(200 * attempts, 2_000),
      // After a failover the name leads to the new primary.
      reconnectOnError: ({ message }) => (message.includes('READONLY') ? 2 : false),
    })
    // The queues of each campaign listen, too.
    this.client.setMaxListeners(0)
    this.client.on('error', error => (this.lastError = error))
  }

  get isConnected(): boolean {
    return this.client.status === 'ready'
  }

  private async connect(): Promise<void> {
    let info: string
    try {
      await this.client.connect()
      // The client only emits the error about a database that does not exist, and goes on with database 0.
      if (this.lastError !== undefined) throw this.lastError
      info = await this.client.info()
    } catch (error) {
      const reason = this.describe(this.lastError ?? error)
      throw new TrialError('usage', `cannot use Redis at ${this.shown}: ${reason}`, hintFor(reason))
    }
    const unfit = serverProblem(info)
    if (unfit !== undefined) throw new TrialError('usage', `Redis at ${this.shown} ${unfit.problem}`, unfit.hint)
    let isLost = false
    this.client.on('reconnecting', () => {
      if (!isLost) this.warn(`the connection to Redis at ${this.shown} is lost; trying again until it is back`)
      isLost = true
    })
    this.client.on('ready', () => {
      isLost = false
      this.warn(`Redis at ${this.shown} is back`)
    })
  }

  /** The message of an error without the password, which a server repeats when it does not know a command. */
  describe(error: unknown): string {
    const { message, code } = (error ?? {}) as { readonly message?: string; readonly code?: string }
    const text = (message || code || String(error)).replace(/, with args beginning with.*/s, '')
    return this.secrets.reduce((rest, secret) => rest.replaceAll(secret, '***'), text)
  }

  /** Prints each error of the server once, such as a full memory. The caller tries again. */
  readonly report = (error: unknown): void => {
    // Lost connections have their own warning, and a lost lock only makes a job run again.
    const { name } = error as Error
    if (!['ReplyError', 'TypeError', 'RangeError', 'SyntaxError'].includes(name)) return
    const sentence = `a command to Redis at ${this.shown} has failed: ${this.describe(error).replace(/ script:.*/s, '')}`
    if (this.warnings.has(sentence) || this.warnings.size >= MAX_WARNINGS) return
    this.warnings.add(sentence)
    this.warn(sentence)
  }

  /** Waits for `work`, but not for a server that is down. @returns false if it has failed or is not done */
  async within(ms: number, work: Promise<unknown>): Promise<boolean> {
    let timer: NodeJS.Timeout | undefined
    const late = new Promise<boolean>(resolve => (timer = setTimeout(resolve, ms, false)))
    const done = work.then(
      () => true,
      (error: unknown) => (this.report(error), false),
    )
    return Promise.race([done, late]).finally(() => clearTimeout(timer))
  }

  close(): void {
    this.client.disconnect()
  }
}

function hintFor(reason: string): string {
  if (/NOAUTH|WRONGPASS|NOPERM/.test(reason))
    return 'give the credentials in the URL, or in TRIAL_REDIS_USERNAME and TRIAL_REDIS_PASSWORD'
  if (/certificate/i.test(reason)) return 'give the file with the certificate of its authority in NODE_EXTRA_CA_CERTS'
  return 'check that it runs, its port and database, and whether it needs TLS (rediss://)'
}
