/**
 * Kafka's client of ZooKeeper (kafka.zookeeper.ZooKeeperClient, KafkaZkClient#retryRequestsUntilConnected): pipelines
 * requests, repeats them after a lost connection, hands watches to handlers, and opens a new session after an expiry.
 */
import { Fifo } from '../../../base/fifo.ts'
import { all, Future, Lock, Signal, type Task } from '../../../base/task.ts'
import type { Millis } from '../../../base/time.ts'
import type { ZooKeeperSettings } from '../../../config/zookeeper.ts'
import type { Env } from '../../../simulator/api/env.ts'
import type { Code, Read, Request, Response, Session, SessionOptions, WatchEvent } from '../ensemble/session.ts'

/** KeeperException. SESSIONEXPIRED also stands for ZooKeeperClientExpiredException. */
export class KeeperError extends Error {
  readonly code: Code
  readonly path: string

  constructor(code: Code, path = '') {
    super(`KeeperErrorCode = ${code}${path === '' ? '' : ` for ${path}`}`)
    this.code = code
    this.path = path
  }
}

export interface ZkResponse extends Response {
  /** The request was sent more than once, so a refusal may be caused by its own first attempt. Kafka does not know. */
  readonly wasRepeated?: true
}

/** Returns a successful response. @throws KeeperError for any other */
export function orThrow(response: ZkResponse, path: string): ZkResponse {
  if (response.code !== 'OK') throw new KeeperError(response.code, path)
  return response
}

/** For work whose failure Kafka only logs. */
export function* ignoringKeeperErrors(task: Task<unknown>): Task<void> {
  try {
    yield* task
  } catch (error) {
    if (!(error instanceof KeeperError)) throw error
  }
}

/** Handlers of watches run on the session's event thread and must not wait. */
export type ZNodeChangeHandler = (type: Exclude<WatchEvent['type'], 'children-changed'>) => void

/** The hooks run one after another on the thread that replaces an expired session. */
export interface StateChangeHandler {
  beforeInitializingSession?(): Task<void> | void
  afterInitializingSession?(): Task<void> | void
}

export type OpenSession = (env: Env, options: SessionOptions) => Session

interface Queued {
  readonly request: Request
  readonly response: Future<Response>
  readonly cause: number
}

export class ZooKeeperClient {
  readonly env: Env
  readonly settings: ZooKeeperSettings
  private readonly open: () => Session
  private session: Session
  private isClosed = false
  private freeSlots: number
  private readonly queued = new Fifo<Queued>()
  private readonly stateChanged = new Signal()
  private readonly reinitializing = new Lock()
  private readonly changeHandlers = new Map<string, ZNodeChangeHandler>()
  private readonly childHandlers = new Map<string, () => void>()
  private readonly stateHandlers = new Map<string, StateChangeHandler>()

  /** Begins to connect to one of `servers`. */
  constructor(env: Env, servers: readonly string[], settings: ZooKeeperSettings, openSession: OpenSession) {
    this.env = env
    this.settings = settings
    this.freeSlots = settings.maxInFlightRequests
    this.open = () =>
      openSession(env, {
        servers,
        sessionTimeoutMs: settings.sessionTimeoutMs,
        maxReconnectDelayMs: settings.maxReconnectDelayMs,
        onState: state => {
          this.stateChanged.notifyAll()
          if (state === 'expired')
            env.spawn(
              'zk-client-reinit',
              this.reinitializing.holding(() => this.reinitialize()),
            )
        },
        onWatch: ({ type, path }) => {
          if (type === 'children-changed') this.childHandlers.get(path)?.()
          else this.changeHandlers.get(path)?.(type)
        },
      })
    this.session = this.open()
  }

  get sessionId(): number {
    return this.session.id
  }

  /** As `requests`, for one. */
  *request(request: Request): Task<ZkResponse> {
    const response = yield* this.submit(request).wait()
    return response.code === 'CONNECTIONLOSS' ? (yield* this.repeatLost([request], [response]))[0]! : response
  }

  /**
   * Returns the responses in the order of the requests, none of them CONNECTIONLOSS.
   * @throws KeeperError SESSIONEXPIRED if the session ends while a repeat waits for a connection
   */
  *requests(requests: readonly Request[]): Task<ZkResponse[]> {
    const responses = yield* all(requests.map(request => this.submit(request)))
    return responses.some(isLost) ? yield* this.repeatLost(requests, responses) : responses
  }

  /** A read that sets a watch if the path has a handler, as Kafka's reads do (ZooKeeperClient#shouldWatch). */
  read(op: Read['op'], path: string): Read {
    return { op, path, watch: (op === 'getChildren' ? this.childHandlers : this.changeHandlers).has(path) }
  }

  /**
   * @throws KeeperError SESSIONEXPIRED if the session has ended, CONNECTIONLOSS after `timeoutMs`
   * (ZooKeeperClientTimeoutException)
   */
  *waitUntilConnected(timeoutMs?: Millis): Task<void> {
    const { session } = this
    let hasTimedOut = false
    const giveUp = (): void => {
      hasTimedOut = true
      this.stateChanged.notifyAll()
    }
    const timer = timeoutMs === undefined ? undefined : this.env.timer(timeoutMs * 1_000, giveUp)
    while (session.state === 'connecting') {
      if (hasTimedOut) throw new KeeperError('CONNECTIONLOSS')
      yield* this.stateChanged.wait()
    }
    timer?.cancel()
    if (session.state !== 'connected') throw new KeeperError('SESSIONEXPIRED')
  }

  /** Sets no watch by itself: the next `read` of the path does. */
  registerZNodeChangeHandler(path: string, handler: ZNodeChangeHandler): void {
    this.changeHandlers.set(path, handler)
  }

  unregisterZNodeChangeHandler(path: string): void {
    this.changeHandlers.delete(path)
  }

  /** Sets no watch by itself: the next `read` of the path's children does. */
  registerZNodeChildChangeHandler(path: string, handler: () => void): void {
    this.childHandlers.set(path, handler)
  }

  unregisterZNodeChildChangeHandler(path: string): void {
    this.childHandlers.delete(path)
  }

  registerStateChangeHandler(name: string, handler: StateChangeHandler): void {
    this.stateHandlers.set(name, handler)
  }

  unregisterStateChangeHandler(name: string): void {
    this.stateHandlers.delete(name)
  }

  /** Ends the session, which deletes its ephemeral znodes. */
  *close(): Task<void> {
    this.isClosed = true
    this.changeHandlers.clear()
    this.childHandlers.clear()
    this.stateHandlers.clear()
    yield* this.session.close().wait()
    this.stateChanged.notifyAll()
  }

  private *repeatLost(requests: readonly Request[], responses: ZkResponse[]): Task<ZkResponse[]> {
    for (let lost = [...requests.keys()]; ;) {
      lost = lost.filter(index => isLost(responses[index]!))
      if (lost.length === 0) return responses
      yield* this.waitUntilConnected()
      // A session that is being closed is still connected, and refuses every request at once.
      if (this.isClosed) throw new KeeperError('SESSIONEXPIRED')
      for (const index of lost) {
        const path = writtenPath(requests[index]!)
        if (path !== undefined) this.env.observe({ kind: 'zk-write-repeated', path })
      }
      const again = yield* all(lost.map(index => this.submit(requests[index]!)))
      for (const [at, index] of lost.entries()) responses[index] = { ...again[at]!, wasRepeated: true }
    }
  }

  private submit(request: Request): Future<Response> {
    if (this.freeSlots > 0) {
      this.freeSlots--
      return this.send(request)
    }
    const response = new Future<Response>()
    this.queued.push({ request, response, cause: this.env.cause })
    return response
  }

  private send(request: Request): Future<Response> {
    const response = this.session.submit(request)
    response.onSettled(this.passSlotOn)
    return response
  }

  private readonly passSlotOn = (): void => {
    const next = this.queued.shift()
    if (next === undefined) {
      this.freeSlots++
      return
    }
    const { cause } = this.env
    this.env.cause = next.cause
    const response = this.send(next.request)
    this.env.cause = cause
    response.onSettled(() => next.response.complete(response.result()))
  };

  private *reinitialize(): Task<void> {
    yield* this.callHooks('beforeInitializingSession')
    if (this.isClosed) return
    this.session = this.open()
    yield* this.callHooks('afterInitializingSession')
  }

  private *callHooks(hook: keyof StateChangeHandler): Task<void> {
    for (const handler of this.stateHandlers.values()) {
      const task = handler[hook]?.()
      if (task !== undefined) yield* ignoringKeeperErrors(task)
    }
  }
}

function isLost(response: Response): boolean {
  return response.code === 'CONNECTIONLOSS'
}

/** Of a multi, the path of the first operation that is no check. */
function writtenPath(request: Request): string | undefined {
  if (request.op === 'multi') return request.operations.find(({ op }) => op !== 'check')?.path
  return 'watch' in request ? undefined : request.path
}
