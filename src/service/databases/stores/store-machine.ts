/**
 * Represents a store (MongoDB, MySQL or Redis) as a process in the simulation, from its start until it crashes. It
 * accepts clients, hands their requests to the store's engine, delays the responses, and decides on injected errors.
 */
import type { Micros } from '../../../base/time.ts'
import { TrialError } from '../../../base/trial-error.ts'
import type { Env, Timer } from '../../../simulator/api/env.ts'
import type { DependencyOperation, StoreErrorName } from '../../../simulator/api/injected-errors.ts'
import { type Chunk, chunkFrame, type Connection } from '../../../simulator/api/network.ts'
import { positionInTrace, type RowWrites } from '../../hosting/row-writes.ts'
import { type StoreName, STORES } from '../../definition/stores.ts'
import { idsIn } from '../../side-effects.ts'
import { Framer, type SizeOf } from './framer.ts'
import { shortened } from '../../../base/text/shortened.ts'
import type { ServiceState } from '../../hosting/service-state.ts'
import type { Assumption } from '../../../../checkers/assumptions.ts'

/** What a database server tells of its work. */
export type StoreObservers = Pick<ServiceState, 'rowWrites' | 'dependencies' | 'traffic' | 'activity'>

/** The delay between running a request and sending its response, so that a fault can fall in between. */
const RESPOND_US = { least: 50, range: 500 }
const COMMIT_US = 20
/** A typical TCP keepalive time. It frees the locks of a client whose machine has lost power. */
const IDLE_US = 10_000_000
const MAX_SUBJECT = 400

/** What an engine does for one client. */
export interface StoreSession {
  /** Handles the next whole request. The buffer is a copy, and may be changed. */
  request(bytes: Buffer): void
  /** Either side has closed the connection. Not called when the store's process ends. */
  closed(): void
}

export interface MachineOptions {
  readonly store: StoreName
  readonly env: Env
  readonly runState: StoreObservers
  readonly isFirst: boolean
  /** The trial's value of the condition `jitter`. */
  readonly jitterMs?: number
  /** Runs code of the engine. An error in it ends the trial, and no more of it runs. */
  guarded(work: () => void): void
}

export class StoreMachine {
  /** Use this for clocks, random draws and events only. `timer` and `listen` of this class also catch engine errors. */
  readonly env: Env
  /** Whether this is the store's first start in the trial, as opposed to a restart. */
  readonly isFirst: boolean
  readonly options: MachineOptions
  private clients = 0
  private responses = 0

  constructor(options: MachineOptions) {
    this.options = options
    this.env = options.env
    this.isFirst = options.isFirst
  }

  /** `sizeOf` finds the end of each request. */
  listen(sizeOf: SizeOf, accept: (client: StoreClient) => StoreSession): void {
    this.env.network.listen(STORES[this.options.store].port, connection => {
      connection.keepAlive?.(IDLE_US)
      this.options.guarded(() => new StoreClient(this, ++this.clients, connection, sizeOf).open(accept))
    })
  }

  timer(delay: Micros, callback: () => void): Timer {
    return this.env.timer(delay, () => this.options.guarded(callback))
  }

  /**
   * Ends the trial without a verdict, because the service uses a feature that is not deterministic, such as `$sample`.
   * The service gets no error that it could swallow.
   */
  refuse(what: string, hint: string): never {
    const { title } = STORES[this.options.store]
    throw new TrialError('config', `a service uses ${what} of ${title}, which a trial cannot repeat`, hint)
  }

  /** Engines report their writes here, so that the order of updates can be checked. */
  /** Notes that the run relies on a guarantee which the real server may not give. */
  assume({ code, subject }: Assumption): void {
    this.options.runState.activity.assumed.set(code, subject)
  }

  get rowWrites(): RowWrites {
    return this.options.runState.rowWrites
  }

  drawResponseDelay(): Micros {
    const { env } = this
    return RESPOND_US.least + (env.draw('store-response', env.incarnation, ++this.responses) % RESPOND_US.range)
  }
}

/** One connection of a service. */
export class StoreClient {
  /** Connections are numbered from 1 after each start of the store. */
  readonly id: number
  readonly peer: string
  isClosed = false
  private readonly machine: StoreMachine
  private readonly connection: Connection
  private readonly framer: Framer
  private session: StoreSession | undefined = undefined
  private isHeld = false
  private isCommitting = false
  private hasLeft = false
  private losesResponse = false
  /** The time at which the latest response will be sent. */
  private due: Micros = 0

  constructor(machine: StoreMachine, id: number, connection: Connection, sizeOf: SizeOf) {
    this.machine = machine
    this.id = id
    this.peer = connection.peer
    this.connection = connection
    this.framer = new Framer(sizeOf)
  }

  open(accept: (client: StoreClient) => StoreSession): void {
    const { guarded } = this.machine.options
    this.connection.onClose = () => guarded(() => this.leave())
    this.connection.onFrame = ({ body }) =>
      guarded(() => {
        const { bytes } = body as Chunk
        if (bytes.length === 0) return this.leave()
        this.framer.push(bytes)
        this.work()
      })
    this.session = accept(this)
    if (this.isClosed) this.session.closed()
  }

  /** Says where the trace shows the statement that runs now. */
  position(): ReturnType<typeof positionInTrace> {
    return positionInTrace(this.machine.env, this.connection.id)
  }

  /** Responses leave a little later, and in order. */
  send(bytes: Uint8Array): void {
    if (this.losesResponse) this.close()
    if (!this.isClosed) this.afterResponses(() => this.connection.send(chunkFrame(bytes)))
  }

  /** Closes the connection after the pending responses have been sent. */
  close(): void {
    if (this.isClosed) return
    this.isClosed = true
    this.afterResponses(() => this.connection.close())
    this.session?.closed()
  }

  /** Holds back further requests until `release`, because the current request waits. */
  hold(): void {
    this.isHeld = true
  }

  release(): void {
    this.isHeld = false
    this.machine.timer(0, () => this.work())
  }

  /**
   * Decides whether a fault hits a statement that is about to run, or with `store-connect` a new session. `operations`
   * lists all that apply: a write outside a transaction is a statement, a write and a commit. `impossible` excludes an
   * error that the real server never returns here. @returns the error with which the engine must respond, or `closed`
   * if the connection is gone. If the fault loses the response, the result is undefined, and the next `send` closes the
   * connection.
   */
  injected(
    operations: readonly DependencyOperation[],
    text: string,
    ids: Iterable<number> = idsIn(text),
    impossible?: StoreErrorName,
  ): Exclude<StoreErrorName, 'response-lost'> | undefined {
    const { env, runState } = this.machine.options
    const use = { client: this.peer, operations, subject: shortened(text, MAX_SUBJECT), ids, impossible }
    const error = runState.dependencies.use(env, use)?.error as StoreErrorName | undefined
    if (error === 'closed') this.close()
    if (error !== 'response-lost') return error
    this.losesResponse = true
    return undefined
  }

  /** Runs a commit, or a write outside a transaction, a moment later: a crash in between undoes it. */
  beginCommit(run: () => void, duration: Micros = COMMIT_US): void {
    this.machine.env.observe({ kind: 'database-commit', phase: 'begun', client: this.peer })
    this.isCommitting = true
    this.machine.timer(duration, () => {
      this.isCommitting = false
      if (!this.isClosed) run()
      this.work()
    })
  }

  /** A change has become durable, and its response is not sent yet. Faults aim at this moment. */
  committed(): void {
    this.machine.env.observe({ kind: 'database-commit', phase: 'durable', client: this.peer })
  }

  /** Reports that data have changed, so the services are not idle. `results` has the record ids in the change. */
  changed(results: Iterable<number>): void {
    const { traffic } = this.machine.options.runState
    traffic?.works()
    traffic?.lateWork?.left('database', results)
  }

  /** Adds a statement to the trace. `describe` is called only if the run is traced. */
  ran(describe: () => { readonly sql: string; readonly result: string }): void {
    const { env } = this.machine
    if (env.isTraced) env.observe({ kind: 'database-statement', client: this.peer, ...describe() })
  }

  /** A server reads its socket in order, so it runs what the client has sent before, up to a request that waits. */
  private leave(): void {
    this.hasLeft = true
    this.work()
  }

  private work(): void {
    while (!this.isHeld && !this.isCommitting && !this.isClosed) {
      const request = this.framer.next()
      if (request === undefined) break
      this.session!.request(request)
    }
    if (this.hasLeft && !this.isCommitting) this.close()
  }

  private afterResponses(send: () => void): void {
    const { machine } = this
    const now = machine.env.now()
    this.due = Math.max(this.due + 1, now + machine.drawResponseDelay())
    machine.timer(this.due - now, send)
  }
}
