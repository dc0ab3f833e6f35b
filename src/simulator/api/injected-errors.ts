/**
 * Errors that faults make the dependencies of a service return: its database, other hosts, and brokers. The code that
 * is about to do an operation observes `dependency-used`, at which a fault may fire, and then asks its machine for an
 * error. Plans hold these names.
 */
import type { Future } from '../../base/task.ts'
import type { Micros } from '../../base/time.ts'
import { type InjectedResponse, responseText } from '../../base/failure-response.ts'

/** What a service does for a record. One statement or request may be several of these. */
export const OPERATIONS = {
  connect: 'connection to PostgreSQL',
  statement: 'SQL statement',
  write: 'SQL write',
  'isolated-write': 'SQL write at REPEATABLE READ or SERIALIZABLE',
  commit: 'SQL commit',
  'sqlite-lock': 'SQLite statement that takes the write lock',
  'sqlite-write': 'SQLite write',
  call: 'HTTP call',
  produce: 'Produce request',
  'produce-all': 'Produce request with acks=all',
  'offset-commit': 'offset commit',
  'find-coordinator': 'FindCoordinator request',
  'store-connect': 'connection',
  'store-statement': 'statement',
  'store-write': 'write',
  'store-commit': 'commit',
  message: 'message to or from a broker or database',
} as const
export type DependencyOperation = keyof typeof OPERATIONS

interface ErrorKind {
  /** For which a real server returns it. */
  readonly operations: readonly DependencyOperation[]
  /** Follows `gets`. */
  readonly text: string
}

const kind = (text: string, ...operations: DependencyOperation[]): ErrorKind => ({ text, operations })

export const SQL_ERRORS = {
  deadlock: kind('40P01 (deadlock detected)', 'write'),
  'statement-timeout': kind('57014 (statement timeout)', 'statement', 'write'),
  'lock-timeout': kind('55P03 (lock timeout)', 'statement', 'write'),
  'serialization-failure': kind('40001 (serialization failure)', 'isolated-write'),
  'disk-full': kind('53100 (no space left on device)', 'write'),
  'too-many-connections': kind('53300 (too many connections)', 'connect'),
  terminated: kind('57P01 (connection terminated)', 'statement', 'write', 'commit'),
  'connection-lost': kind('a closed connection after the effect', 'write', 'commit'),
  SQLITE_BUSY: kind('SQLITE_BUSY', 'sqlite-lock'),
  SQLITE_FULL: kind('SQLITE_FULL', 'sqlite-write'),
  SQLITE_IOERR: kind('SQLITE_IOERR', 'sqlite-write'),
} as const

export const HTTP_ERRORS = {
  '503': kind('503 Service Unavailable', 'call'),
  '429': kind('429 Too Many Requests', 'call'),
  'reset-before': kind('a connection reset before the effect', 'call'),
  'reset-after': kind('a connection reset after the effect', 'call'),
  late: kind('a late response', 'call'),
  'no-response': kind('no response', 'call'),
  response: kind('a failure response', 'call'),
} as const

export const BROKER_ERRORS = {
  MESSAGE_TOO_LARGE: kind('MESSAGE_TOO_LARGE', 'produce'),
  TOPIC_AUTHORIZATION_FAILED: kind('TOPIC_AUTHORIZATION_FAILED', 'produce', 'offset-commit'),
  GROUP_AUTHORIZATION_FAILED: kind('GROUP_AUTHORIZATION_FAILED', 'offset-commit'),
  UNKNOWN_SERVER_ERROR: kind('UNKNOWN_SERVER_ERROR', 'produce', 'offset-commit'),
  NOT_ENOUGH_REPLICAS: kind('NOT_ENOUGH_REPLICAS', 'produce-all'),
  COORDINATOR_NOT_AVAILABLE: kind('COORDINATOR_NOT_AVAILABLE', 'offset-commit', 'find-coordinator'),
} as const

/** Of Redis, MongoDB and MySQL. Each store responds with its own code for the condition. */
export const STORE_ERRORS = {
  /** BUSY; WriteConflict; a deadlock. */
  conflict: kind('an error for a conflict with another client', 'store-write'),
  /** LOADING; ExceededTimeLimit; a lock wait timeout. */
  unavailable: kind('an error of a server that is not ready', 'store-statement', 'store-write'),
  /** OOM; OutOfDiskSpace; a full table. */
  full: kind('an error for lack of space', 'store-write'),
  /** As after a failover. READONLY; NotWritablePrimary; `--read-only`. */
  'read-only': kind('an error of a read-only server', 'store-write'),
  'too-many-clients': kind('an error for too many clients', 'store-connect'),
  closed: kind('a closed connection before the effect', 'store-statement', 'store-write', 'store-commit'),
  'response-lost': kind('a closed connection after the effect', 'store-write', 'store-commit'),
} as const
export type StoreErrorName = keyof typeof STORE_ERRORS

const MESSAGE_ERRORS = { delayed: kind('a delay', 'message'), dropped: kind('a connection reset', 'message') } as const

export const INJECTED_ERRORS = { ...SQL_ERRORS, ...STORE_ERRORS, ...HTTP_ERRORS, ...BROKER_ERRORS, ...MESSAGE_ERRORS }
export type InjectedErrorName = keyof typeof INJECTED_ERRORS

export interface InjectedError {
  readonly operation: DependencyOperation
  readonly error: InjectedErrorName
  /** False: each such operation fails until the fault ends. */
  readonly once: boolean
  /** Only for `response`. */
  readonly response?: InjectedResponse
  /** Only for `late` and `delayed`. */
  readonly delayUs?: Micros
  /** Only for `delayed`: the message goes on when this completes, and not after `delayUs`. */
  readonly healed?: Future<void>
  /** The only topic or host that it hits. Absent: the first that is used. */
  readonly scope?: string
}

export const injectedErrorText = ({ error, response }: Pick<InjectedError, 'error' | 'response'>): string =>
  response === undefined ? INJECTED_ERRORS[error].text : `the failure response ${responseText(response)}`

/** The errors that are injected on one machine. */
export class InjectedErrors {
  /** With the scope of the first operation that each has hit. */
  private readonly active = new Map<InjectedError, string | undefined>()

  /** @returns how to end it */
  inject(error: InjectedError): () => void {
    const own = { ...error }
    this.active.set(own, error.scope)
    return () => void this.active.delete(own)
  }

  /**
   * @param scope a host or a topic: an error that lasts stays with the first, so a dead-letter topic works
   * @param impossible the real server never returns it for this statement, so it waits for another
   */
  take(
    operations: readonly DependencyOperation[],
    scope: string,
    impossible?: InjectedErrorName,
  ): InjectedError | undefined {
    for (const [error, first = scope] of this.active) {
      if (first !== scope || !operations.includes(error.operation) || error.error === impossible) continue
      if (error.once) this.active.delete(error)
      else this.active.set(error, scope)
      return error
    }
    return undefined
  }
}
