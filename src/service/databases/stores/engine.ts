/**
 * Defines the interfaces that the engine of a store (MongoDB, MySQL or Redis) implements. An engine puts a real server
 * behind a simulated machine, and virtual time is paused while that server works on a request. For replays to work,
 * every byte that a client gets must depend on the trial's plan alone.
 *
 * A new store also needs its facts in src/config/databases.ts, a line in store-engines.ts, its field in
 * src/service/definition/definition.ts and src/definition/service-schema.ts, and its query for checks in
 * finished-trial.ts and user-check.ts of workloads/user/scripts. For real processes, add it to usual-variables.ts,
 * secrets/logins.ts and network/detect-protocol.ts in src/service/hosting/process. In test/e2e/stores, add a correct
 * service and one with a mistake.
 */
import type { Millis } from '../../../base/time.ts'
import type { StoreDefinition } from '../../definition/definition.ts'
import type { SeedStep } from '../../definition/feeds/seeds.ts'
import type { SideEffect } from '../../side-effects.ts'
import type { FoundProgram, ServerProgram } from './find-program.ts'
import type { SizeOf } from './framer.ts'
import type { StoreMachine } from './store-machine.ts'

export interface StoreEngine<Definition extends StoreDefinition = StoreDefinition, Snapshot = unknown> {
  readonly program: ServerProgram
  /** Starts the server. Called once in a thread for each program, and again after the server has failed. */
  start(program: FoundProgram): StoreServer<Definition, Snapshot>
  /** Creates a decoder for one connection of a service, whose statements appear in reports and guide `trial init`. */
  follow(begin: BeginStatement): Transcript
}

/** One server serves all definitions of a thread, one trial after the other. */
export interface StoreServer<Definition extends StoreDefinition = StoreDefinition, Snapshot = unknown> {
  /**
   * Ends all sessions before a trial, and leaves only the data of the snapshot, if any. `startMs` is the time that
   * migrations and seeds see, by default the start of a simulated trial.
   */
  reset(definition: Definition, snapshot: Snapshot | undefined, startMs?: Millis): void
  /** Runs a migration that is text. @throws StatementRefused */
  execute(text: string): void
  /** Captures the data after the migrations. */
  snapshot(): Snapshot
  /** Inserts all rows or none. @throws StatementRefused */
  seed(steps: readonly SeedStep[]): void
  /** Called for each incarnation of the store's process. The sessions of the previous one must end, as in a crash. */
  serve(machine: StoreMachine): void
  /** Returns the committed side effects in a deterministic order, even while clients have open transactions. */
  effects(): readonly SideEffect[]
  /** Returns the rows for the state comparison. See `databaseRows`. */
  rows(): readonly SideEffect[]
  /** Returns the rows of the keys that `rows` leaves out. */
  unlistedRows?(): readonly SideEffect[]
  /** Skips about `count` values of each counter from which the store generates keys. */
  skipGeneratedKeys?(count: number): void
  /** Returns data that count as side effects only if the definition says so, for `trial init` to suggest. */
  otherData?(): readonly SideEffect[]
  /** Whether the store holds work on records that the services will do later, such as jobs of a queue. */
  hasUnfinishedWork?(): boolean
  /** Runs a query of the user's `check`, with the arguments of `trial.redis`, `trial.mongodb` or `trial.mysql`. */
  query(...args: readonly unknown[]): unknown
  /** Ends the server and removes its folder. */
  stop(): void
}

/** The server has refused a migration or a seed. */
export class StatementRefused extends Error {
  readonly step: SeedStep | undefined
  /** Whether the statement may succeed later, once the service has created its tables. */
  readonly mayPass: boolean

  constructor(message: string, step?: SeedStep, mayPass = false) {
    super(message)
    this.step = step
    this.mayPass = mayPass
  }
}

/** Decodes the traffic of one connection. `request` and `response` each get one whole message. */
export interface Transcript {
  readonly sizeOfRequest: SizeOf
  readonly sizeOfResponse: SizeOf
  request(bytes: Buffer): void
  response(bytes: Buffer): void
}

/**
 * Reports that the service sends a statement, given with its values, and returns the callback for its outcome. Leave
 * out handshakes, heartbeats and passwords. Stores without SQL pass `place`: the sink that is written, such as
 * `collection shop.orders`, or null for a read. `isClaim` says that the statement only takes a lock or marks a record
 * as seen. `session` is a negative id for a session whose transaction may span connections.
 */
export type BeginStatement = (
  text: string,
  place?: string | null,
  isClaim?: boolean,
  session?: number,
) => (outcome: Outcome) => void

export interface Outcome {
  /** The result as reports show it: `INSERT 0 1`, `OK`, or the first rows. */
  readonly result: string
  /** How many rows the statement has returned or changed. */
  readonly rows: number
  readonly error?: { readonly code: string; readonly message: string } | undefined
  /** Whether a write has changed nothing. Only stores without SQL set this. */
  readonly isUnchanged?: boolean
  /** A transaction is still open. The statement that commits it has a result that begins with `COMMIT`. */
  readonly isOpen?: boolean
}
