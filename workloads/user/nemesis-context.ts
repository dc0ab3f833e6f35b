/** What the `nemesis` of a user's workload can do. src/trial/users/user-nemesis.ts runs that function. */
import type { UserOperation as Operation } from './scripts/user-history.ts'

/**
 * What a fault hits: the name of a client, of a reference producer (`feeder-1`) or of a server (`broker-1`), or a role.
 * A role stands for the host that has it at the time of the call. Three roles are texts: `'active-controller'`, and
 * `'any-broker'` and `'any-client'`, which choose at random. `partition` is 0 by default.
 */
export type FaultTarget =
  | string
  | { readonly leaderOf: string; readonly partition?: number }
  | { readonly coordinatorOfGroup: string }
  | { readonly coordinatorOfTransaction: string }

/** The result of asking the nemesis for a fault. */
export interface NemesisFault {
  /** Why the fault was not injected, such as `beyond the survivability budget`. Undefined: it was injected. */
  readonly skipped: string | undefined
  /** The names of the clients and servers that it has hit. */
  readonly targets: readonly string[]
  /** Ends the fault, and restarts a process that it has stopped. Does nothing if it was skipped or has ended. */
  heal(): void
}

/** An operation of the history, with the name of the client that has recorded it. */
export type ClientOperation = Operation & { readonly client: string }

/** The argument of a workload's `nemesis`. Each fault begins at once, and lasts until it is healed. */
export interface NemesisContext {
  /** The names in `clients` of the definition. */
  readonly clients: readonly string[]
  /** `broker-1`, `broker-2`, and so on. Their number differs between trials. */
  readonly brokers: readonly string[]
  /** What your clients have done so far, including the operations of `context.record`. */
  readonly history: readonly ClientOperation[]
  /** True when the planned time for faults is over, and the function has asked for a fault. A loop should end then. */
  readonly isStopping: boolean
  /** Waits for virtual milliseconds, at least one. */
  sleep(ms: number): Promise<void>
  /** A number from 0 to below 1, which is the same in each replay. */
  random(): number
  /** Cuts the targets off from all other clients and servers, or only from those in `from`. */
  partition(
    targets: FaultTarget | readonly FaultTarget[],
    options?: { readonly from?: FaultTarget | readonly FaultTarget[] },
  ): NemesisFault
  /** Kills a process. With `powerFailure` its machine also loses the writes that it has not synced. */
  crash(target: FaultTarget, options?: { readonly powerFailure?: boolean }): NemesisFault
  /** Stops a server by a controlled shutdown. */
  shutDown(target: FaultTarget): NemesisFault
  /** Freezes a process, as a long garbage collection does. */
  pause(target: FaultTarget): NemesisFault
  /** Moves a wall clock forward, or back if `ms` is negative. Timers are not affected. */
  skewClock(target: FaultTarget, ms: number): NemesisFault
  /** Delays all messages to and from the target by `ms`. */
  slow(target: FaultTarget, ms: number): NemesisFault
  /** Resets all connections of the target. There is nothing to heal. */
  resetConnections(target: FaultTarget): NemesisFault
  /** Heals all faults that this function has injected so far. */
  healAll(): void
}
