/**
 * Connects a service's setup commands, which are real processes, to a database in a small simulation, and records their
 * requests. Virtual time advances with the requests and not with the real clock, so replaying the recording gives every
 * worker thread the same database content.
 */
import { databaseFailure } from '../../base/database-failure.ts'
import type { Micros, Millis } from '../../base/time.ts'
import { TrialError } from '../../base/trial-error.ts'
import type { Env } from '../../simulator/api/env.ts'
import { type Chunk, chunkFrame, type Connection } from '../../simulator/api/network.ts'
import type { Simulation } from '../../simulator/kernel/simulation.ts'
import { isStoreName, STORES } from '../definition/stores.ts'
import { POSTGRES } from '../hosting/routes.ts'
import { type MigratedStore, smallSimulation } from './migration-program.ts'

/** A command opens or closes a connection, or sends data, which are stored in base64. */
export type SetupInput =
  | { readonly kind: 'open' | 'close'; readonly id: number }
  | { readonly kind: 'data'; readonly id: number; readonly bytes: string }

export type TimedInput = SetupInput & { readonly at: Micros }

/** The real socket of a setup command. */
export interface SetupClient {
  write(bytes: Uint8Array): void
  end(): void
}

const CLIENT = 'setup'
/** Virtual time advances in steps of this size, which is enough for any request that does not wait. */
const STEP_US = 2_000

export class SetupSession {
  readonly inputs: TimedInput[] = []
  private readonly store: MigratedStore
  private readonly simulation: Simulation
  private readonly connections = new Map<number, Connection>()
  /** The connections whose latest request has no response yet. */
  private readonly waiting = new Set<number>()
  private env!: Env
  private responses = 0

  /** Repeats what another session has recorded. */
  static apply(store: MigratedStore, nowMs: Millis, inputs: readonly TimedInput[]): void {
    const session = new SetupSession(store, nowMs)
    for (const input of inputs) {
      session.simulation.run(input.at)
      session.enter(input)
    }
  }

  constructor(store: MigratedStore, nowMs: Millis) {
    this.store = store
    this.simulation = smallSimulation(nowMs)
    this.simulation.addMachine(store.host).start(store.serve)
    this.simulation.addMachine(CLIENT).start(env => void (this.env = env))
    this.advance()
  }

  /** Records and applies an input. For `open`, `client` receives the responses of the new connection. */
  enter(input: SetupInput, client?: SetupClient): void {
    const { id } = input
    this.inputs.push({ ...input, at: this.simulation.now })
    if (input.kind === 'data') {
      this.waiting.add(id)
      this.connections.get(id)?.send(chunkFrame(Buffer.from(input.bytes, 'base64')))
    } else if (input.kind === 'open') this.open(id, client)
    else this.close(id)
    this.advance()
  }

  /**
   * Lets time pass for a request that sleeps or waits for a lock. `isIdle` says that the commands have long been
   * silent.
   */
  tick(isIdle: boolean): void {
    const mayWait = this.waiting.size > 0 || isIdle || this.store.isReal === true
    if (this.connections.size > 0 && mayWait) this.advance()
  }

  private open(id: number, client: SetupClient | undefined): void {
    const { host } = this.store
    const connection = this.env.network.connect(host, isStoreName(host) ? STORES[host].port : POSTGRES.port)
    this.connections.set(id, connection)
    connection.onClose = () => client?.end()
    connection.onFrame = ({ body }) => {
      const { bytes } = body as Chunk
      this.responses++
      this.waiting.delete(id)
      if (bytes.length === 0) client?.end()
      else client?.write(bytes)
    }
  }

  private close(id: number): void {
    this.connections.get(id)?.close()
    this.connections.delete(id)
    this.waiting.delete(id)
  }

  private advance(): void {
    const { simulation, store } = this
    for (let before = -1; before !== this.responses;) {
      before = this.responses
      simulation.run(simulation.now + STEP_US)
    }
    const failure = store.failure?.() ?? simulation.crashes[0]?.error
    if (failure !== undefined) throw failure instanceof TrialError ? failure : databaseFailure(failure)
  }
}
