/**
 * Tracks how far the clients of a generator have come. This state outlives their processes, so that no operation is
 * invoked twice. After the faults, it also decides when the trial stops waiting for a client.
 */
import { Future } from '../../../src/base/task.ts'
import { type Micros, msToUs } from '../../../src/base/time.ts'
import type { History } from '../../../src/history/operation.ts'

/** Healing restarts a crashed process well within this time. */
const RESTART_US = msToUs(10_000)

export interface OperationAttempt {
  readonly f: string
  /** The index of its invocation in the history. */
  readonly index: number
  /** Absent while the operation runs, and if its process has died. */
  readonly error?: string
}

/** All times are values of `OperationProgress#healthyUs`. */
export class ClientProgress {
  readonly name: string
  readonly host: string
  /** The trial has given up on a client that is `stuck` in one call, or is `down` because its process keeps ending. */
  phase: 'generated' | 'final' | 'done' | 'stuck' | 'down' = 'generated'
  /** The operations since the last one with a definite outcome. */
  indefinite: OperationAttempt[] = []
  /** The functions whose last operation has had no definite outcome, each with its error. */
  readonly failing = new Map<string, string>()
  /** The call of the user's code that has not returned. It has no operation while the client is being opened. */
  pending: { readonly since: Micros; readonly operation?: OperationAttempt } | undefined = undefined
  /** When the client last completed an operation, or waited for other clients. */
  activeAt: Micros = 0
  /** When the current series of retries began. */
  retriesSince: Micros | undefined = undefined
  /** An operation that was invoked after the faults has had a definite outcome. */
  hasRecovered = false
  /** The latest attempt of a final operation, unless it has succeeded. */
  finalAttempt: OperationAttempt | undefined = undefined
  /** The last attempt of the first final operation that the client has given up. */
  failedFinal: OperationAttempt | undefined = undefined
  /** Set while the client has the operations of a further round before it: the pause that precedes them. */
  roundPauseUs: Micros | undefined = undefined

  constructor(name: string, host: string) {
    this.name = name
    this.host = host
  }

  get isWorking(): boolean {
    return this.phase === 'generated' || this.phase === 'final'
  }

  get isUnrecovered(): boolean {
    return this.phase === 'down' || (!this.hasRecovered && this.indefinite.length > 0)
  }
}

export class OperationProgress {
  readonly invoked = new Set<number>()
  clients: readonly ClientProgress[] = []
  /** The `f` of each final operation. */
  finalFunctions: readonly string[] = []
  /** Some operation has had a definite outcome. */
  hasOutcome = false
  /** The functions that no client has got a definite outcome from since one gave up retrying, each with its error. */
  readonly unanswered = new Map<string, string>()
  /** As `Plan.hasFurtherRounds`. */
  hasFurtherRounds = false
  /** Reads the history so far. It is set only while a further round may begin. */
  history: (() => History) | undefined = undefined
  /** The number of further rounds that have begun. */
  rounds = 0
  /** The `recoveryMs` of the definition. Undefined: the trial has no phase of recovery. */
  recoveryUs: Micros | undefined = undefined
  /** The time that is added to `recoveryUs` for long timeouts of the clients. */
  extraUs: Micros = 0
  /** How long the cluster has been healthy since the faults ended. Only this time counts against a client. */
  healthyUs: Micros = 0
  /** The number of operations that were generated for the phase of recovery. */
  addedOperations = 0
  /** Completes if the trial has given up on a client, and the others are done. */
  readonly abandoned = new Future<void>()
  /** With or without faults, nothing but their own code can have kept the clients from finishing. */
  hadHealthyCluster = false
  /** That is so, and the trial has had faults. */
  isRecoveryRequired = false
  /** Why recovery is not required in spite of faults. */
  obstacle: string | undefined = undefined

  get isDone(): boolean {
    return !this.clients.some(({ isWorking }) => isWorking)
  }

  get hasGeneratedLeft(): boolean {
    return this.clients.some(({ phase }) => phase === 'generated')
  }

  get allowedUs(): Micros {
    return (this.recoveryUs ?? 0) + this.extraUs
  }

  startRound(pauseUs: Micros): void {
    this.rounds++
    for (const client of this.clients) {
      client.phase = 'generated'
      client.roundPauseUs = pauseUs
      client.activeAt = this.healthyUs
    }
  }

  /** Gives up on the clients that have completed nothing for `limitUs`. */
  expire(limitUs: Micros, isRunning: (host: string) => boolean, willRun: (host: string) => boolean): void {
    const { healthyUs, hasGeneratedLeft } = this
    for (const client of this.clients.filter(({ isWorking }) => isWorking)) {
      if (client.phase === 'final' && hasGeneratedLeft) client.activeAt = healthyUs
      if (isRunning(client.host) && healthyUs - (client.pending?.since ?? Infinity) > limitUs) client.phase = 'stuck'
      // A call that began after a backoff or a restart must have had its whole time first.
      else if (healthyUs - client.activeAt > (willRun(client.host) ? 2 * limitUs : RESTART_US)) client.phase = 'down'
    }
  }
}
