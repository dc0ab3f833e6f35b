/**
 * What the protocol of one store implements. Its real server runs in lockstep: virtual time stands still while it works
 * on a request. Each byte that a client gets must depend on the plan only.
 */
import type { Millis } from '../../../base/time.ts'
import type { StoreDefinition } from '../../definition/definition.ts'
import type { SeedStep } from '../../feeds/seeds.ts'
import type { Trace } from '../../traces.ts'
import type { FoundProgram, ServerProgram } from './find-program.ts'
import type { SizeOf } from './framer.ts'
import type { StoreMachine } from './store-machine.ts'

export interface StoreEngine<Definition extends StoreDefinition = StoreDefinition, Snapshot = unknown> {
  readonly program: ServerProgram
  /** Starts the server. Called once in a thread for each program, and again after the server has failed. */
  start(program: FoundProgram): StoreServer<Definition, Snapshot>
  /** Reads one connection as the service sees it, for stories and `trial init`. */
  follow(begin: BeginStatement): Transcript
}

/** One server serves all definitions of a thread, one trial after the other. */
export interface StoreServer<Definition extends StoreDefinition = StoreDefinition, Snapshot = unknown> {
  /**
   * Ends all sessions, and leaves only the data of the snapshot; undefined: none. Called before each trial.
   * @param startMs the time that migrations and seeds see; by default the start of a simulated trial
   */
  reset(definition: Definition, snapshot: Snapshot | undefined, startMs?: Millis): void
  /** Runs a migration that is text. @throws StatementRefused */
  execute(text: string): void
  /** What the migrations have left. */
  snapshot(): Snapshot
  /** Inserts all rows or none. @throws StatementRefused */
  seed(steps: readonly SeedStep[]): void
  /** Called for each incarnation of the store's process. The sessions of the previous one must end, as in a crash. */
  serve(machine: StoreMachine): void
  /** What is committed, in an order that repeats. It may be called while clients have open transactions. */
  effects(): readonly Trace[]
  /** As `databaseRows` describes them. */
  rows(): readonly Trace[]
  /** The sinks of the data that `rows` leaves out. */
  undeclaredKeys?(): readonly string[]
  /** Skips about `count` values of each counter from which the store generates keys. */
  skipGeneratedKeys?(count: number): void
  /** For `trial init`: data that are side effects only if the definition says so. */
  otherData?(): readonly Trace[]
  /** The store holds work on records that the services will do later, such as jobs of a queue. */
  hasUnfinishedWork?(): boolean
  /** For `check`: gets the arguments of `trial.redis`, `trial.mongodb` or `trial.mysql`. */
  query(...args: readonly unknown[]): unknown
  /** Ends the server and removes its folder. */
  stop(): void
}

/** The server has refused a migration or a seed. */
export class StatementRefused extends Error {
  readonly step: SeedStep | undefined
  /** It may pass later, when the service has created its tables. */
  readonly mayPass: boolean

  constructor(message: string, step?: SeedStep, mayPass = false) {
    super(message)
    this.step = step
    this.mayPass = mayPass
  }
}

/** Gets whole messages. */
export interface Transcript {
  readonly sizeOfRequest: SizeOf
  readonly sizeOfResponse: SizeOf
  request(bytes: Buffer): void
  response(bytes: Buffer): void
}

/**
 * The service sends a statement, given with its values. Leave out handshakes, heartbeats and passwords.
 * @param place only if it is no SQL: what it writes, such as `collection shop.orders`; null: it writes nothing
 * @param isClaim it takes a lock or marks a record as seen, which is no result
 * @param session a negative number for it, if a transaction may use several connections
 */
export type BeginStatement = (
  text: string,
  place?: string | null,
  isClaim?: boolean,
  session?: number,
) => (outcome: Outcome) => void

export interface Outcome {
  /** For stories: `INSERT 0 1`, `OK`, or the first rows. */
  readonly result: string
  /** How many rows it has returned or changed. */
  readonly rows: number
  readonly error?: { readonly code: string; readonly message: string } | undefined
  /** Only if it is no SQL: the write has changed nothing. */
  readonly isUnchanged?: boolean
  /** A transaction is still open. The statement that commits it has a result that begins with `COMMIT`. */
  readonly isOpen?: boolean
}
