/** Implements the methods that the producer, the consumer and the admin client of the add-ons have in common. */
import { call, type Work } from '../machine/threads.ts'
import type { Connection, Outcome } from './connection.ts'
import {
  check,
  checkCallback,
  ERR,
  errorOf,
  integerOr,
  isObject,
  type KafkaError,
  takeError,
  textOf,
  withoutFlags,
} from './errors.ts'
import type { Callback } from './events.ts'
import { readMetadata } from './messages.ts'
import { type Partition, positionsOf, resultsOf, withList } from './partitions.ts'
import type { CFunction } from '../module/functions.ts'

const METADATA_TIMEOUT_MS = 30_000
const GLOBAL_CALLBACKS = ['rebalance_cb', 'offset_commit_cb', 'oauthbearer_token_refresh_cb']

/** Names the connection of a client. A symbol cannot collide with a name that the client's JavaScript uses. */
export const CONNECTION = Symbol('connection')

export class Client {
  readonly [CONNECTION]: Connection

  constructor(connection: Connection) {
    this[CONNECTION] = connection
  }

  configureCallbacks(adds: unknown, groups: unknown): boolean {
    check(typeof adds === 'boolean' && isObject(groups), 'Need to specify a callbacks object')
    const { events, library } = this[CONNECTION]
    for (const group of ['global', 'topic', 'event']) {
      for (const [name, callback] of Object.entries(groups[group] ?? {})) {
        if (typeof callback !== 'function') continue
        const isKnown = group === 'event' || GLOBAL_CALLBACKS.includes(name)
        check(isKnown || !library.isConfluent, 'Invalid callback type')
        if (isKnown) events.configure(name, callback as Callback, adds)
      }
    }
    return true
  }

  name(): string {
    const { isConnected, events } = this[CONNECTION]
    return isConnected ? events.name : ''
  }

  getMetadata(options: unknown, done: unknown): null {
    checkCallback(done, 'Second parameter must be a callback')
    const connection = this[CONNECTION]
    const { rd, memory, threads } = connection.library
    const { topic, allTopics, timeout } = isObject(options) ? options : ({} as Record<string, unknown>)
    const name = textOf(topic)
    const timeoutMs = integerOr(timeout, METADATA_TIMEOUT_MS)
    function* fetch(handle: number): Work<Outcome> {
      const only = name === '' ? 0 : yield* call(rd.topic_new, handle, memory.string(name), 0)
      const code = yield* call(rd.metadata, handle, Number(allTopics !== false), only, threads.scratch, timeoutMs)
      const outcome = connection.outcome(code, () => readMetadata(connection.library, memory.int(threads.scratch)))
      if (code === 0) rd.metadata_destroy(memory.int(threads.scratch))
      if (only !== 0) yield* call(rd.topic_destroy, only)
      return outcome
    }
    return connection.onPool(done, connection.locked(fetch))
  }

  clusterId(timeoutMs: unknown, done: unknown): null {
    check(typeof timeoutMs === 'number', '1st parameter must be a number of milliseconds')
    checkCallback(done, '2nd parameter must be a callback')
    const connection = this[CONNECTION]
    const { library } = connection
    const fetch = function* (handle: number): Work<Outcome> {
      const at = yield* call(library.rd.clusterid, handle, timeoutMs)
      const id = library.memory.text(at)
      library.memory.free(at)
      return id === '' ? [errorOf(library, ERR.TIMED_OUT, 'Cluster id is not available')] : [null, id]
    }
    return connection.onPool(done, connection.locked(fetch))
  }

  queryWatermarkOffsets(topic: unknown, partition: unknown, timeoutMs: unknown, done: unknown): null {
    checkPartition(topic, partition)
    check(typeof timeoutMs === 'number', '3rd parameter must be a number of milliseconds')
    checkCallback(done, '4th parameter must be a callback')
    const connection = this[CONNECTION]
    const { rd, memory, threads } = connection.library
    const query = function* (handle: number): Work<Outcome> {
      const given = [memory.string(topic), partition as number, threads.scratch, threads.scratch + 8, timeoutMs]
      const code = yield* call(rd.query_watermark_offsets, handle, ...given)
      return connection.outcome(code, () => watermarksOf(connection))
    }
    return connection.onPool(done, connection.locked(query))
  }

  offsetsForTimes(partitions: unknown, timeoutMs: unknown, done: Callback): null {
    const connection = this[CONNECTION]
    const { library } = connection
    const query = listQuery(connection, library.rd.offsets_for_times, positionsOf(library, partitions), timeoutMs)
    return connection.onPool(done, connection.locked(query))
  }

  setSaslCredentials(username: unknown, password: unknown): null {
    check(typeof username === 'string', '1st parameter must be a username string')
    check(typeof password === 'string', '2nd parameter must be a password string')
    const { library } = this[CONNECTION]
    const given = [username, password].map(text => library.memory.string(text))
    return orThrow(this[CONNECTION], 'setSaslCredentials', function* (handle) {
      return takeError(library, yield* call(library.rd.sasl_set_credentials, handle, ...given))
    })
  }

  setOAuthBearerToken(token: unknown, expiryMs: unknown, principal: unknown, extensions: unknown): null {
    check(typeof token === 'string', '1st parameter must be a token string')
    check(typeof expiryMs === 'number', '2nd parameter must be a lifetime_ms number')
    check(typeof principal === 'string', '3rd parameter must be a principal_name string')
    const list = extensions ?? []
    check(Array.isArray(list), '4th parameter must be an extensions array or null')
    const connection = this[CONNECTION]
    const work = connection.setToken(token, integerOr(expiryMs, 0), principal, list.map(String))
    return orThrow(connection, 'setOAuthBearerToken', () => work)
  }

  setOAuthBearerTokenFailure(reason: unknown): null {
    check(typeof reason === 'string', '1st parameter must be an error string')
    const { library } = this[CONNECTION]
    return orThrow(this[CONNECTION], 'setOAuthBearerTokenFailure', function* (handle) {
      const code = yield* call(library.rd.oauthbearer_set_token_failure, handle, library.memory.string(reason))
      return code === 0 ? undefined : errorOf(library, code)
    })
  }

  /** Only node-rdkafka calls this. */
  setToken(token: unknown): null {
    check(typeof token === 'string', 'Token argument must be a string')
    const connection = this[CONNECTION]
    if (connection.handle === 0) connection.firstToken = token
    const error = connection.handle === 0 ? undefined : connection.now('setToken', connection.setToken(token))
    if (error !== undefined) throw new Error(error.message)
    return null
  }
}

/** Connects a producer or a consumer. */
export function connect(connection: Connection, done: unknown, shown: (error: KafkaError) => unknown): null {
  checkCallback(done)
  const { events, library, id } = connection
  events.activate()
  library.pool.run(id, connection.open(), error => {
    if (error === undefined) return done(null, { name: events.name })
    events.deactivate()
    done(shown(error))
  })
  return null
}

/** Disconnects a producer or a consumer. `close` returns an error code. */
export function disconnect(connection: Connection, done: Callback, close: Work<number>): null {
  connection.library.pool.run(connection.id, close, code => {
    connection.events.deactivate()
    done(...connection.outcome(code, () => true))
  })
  return null
}

export function checkPartition(topic: unknown, partition: unknown): asserts topic is string {
  check(typeof topic === 'string', '1st parameter must be a topic string')
  check(typeof partition === 'number', '2nd parameter must be a partition number')
}

/** Reads the two offsets that a call has left in the scratch space. */
export const watermarksOf = ({ library: { memory, threads } }: Connection) => ({
  lowOffset: memory.long(threads.scratch),
  highOffset: memory.long(threads.scratch + 8),
})

/** Returns the work of a call that fills in a list of partitions. */
export function listQuery(
  connection: Connection,
  query: CFunction,
  partitions: readonly Partition[],
  timeout: unknown,
) {
  const timeoutMs = Number(timeout)
  return (handle: number): Work<Outcome> =>
    withList(connection.library, partitions, function* (list) {
      const code = yield* call(query, handle, list, timeoutMs)
      return connection.outcome(code, () => resultsOf(connection.library, list))
    })
}

/** The add-ons throw plain objects here, which their JavaScript turns into errors. */
export function orThrow(
  connection: Connection,
  method: string,
  work: (handle: number) => Work<KafkaError | undefined>,
  isAllowed = connection.isConnected,
): null {
  const error = isAllowed ? connection.now(method, work(connection.handle)) : errorOf(connection.library, ERR.STATE)
  if (error !== undefined) throw withoutFlags(error)
  return null
}
