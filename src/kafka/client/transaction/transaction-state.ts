/**
 * State of a transactional producer (the states of TransactionManager).
 *
 *   state           | may be followed by
 *   ----------------|------------------------------------------
 *   uninitialized   | initializing
 *   initializing    | ready, abortable-error
 *   ready           | in-transaction
 *   in-transaction  | committing, aborting, abortable-error
 *   committing      | ready, initializing, abortable-error
 *   aborting        | ready, initializing
 *   abortable-error | aborting, abortable-error (a further error)
 *   any             | fatal-error
 *
 * A completed transaction leads to `initializing` instead of `ready` when the epoch must be bumped by InitProducerId
 * (under TV1 after an error, and when the producer changes from TV1 to TV2). An error that only fails the transaction
 * has no effect while the producer aborts it anyway.
 *
 * If a call of the application would cause a transition that is not in the table, the call throws a usage error and the
 * state stays. If a response, a timeout or a failed send would cause one, the producer fails permanently (fatal-error,
 * KAFKA-14831). Unlike in Kafka, a producer in fatal-error keeps its first fatal error in `lastError`.
 */
import { TrialError } from '../../../base/trial-error.ts'
import type { Env } from '../../../simulator/api/env.ts'
import { ErrorCode } from '../../protocol/errors.ts'

export type TransactionPhase =
  | 'uninitialized'
  | 'initializing'
  | 'ready'
  | 'in-transaction'
  | 'committing'
  | 'aborting'
  | 'abortable-error'
  | 'fatal-error'

/** The table above in the other direction: for each phase, the phases that it may follow. */
const SOURCES: Readonly<Record<TransactionPhase, readonly TransactionPhase[]>> = {
  uninitialized: [],
  initializing: ['uninitialized', 'committing', 'aborting'],
  ready: ['initializing', 'committing', 'aborting'],
  'in-transaction': ['ready'],
  committing: ['in-transaction'],
  aborting: ['in-transaction', 'abortable-error'],
  'abortable-error': ['in-transaction', 'committing', 'abortable-error', 'initializing'],
  'fatal-error': [
    'uninitialized',
    'initializing',
    'ready',
    'in-transaction',
    'committing',
    'aborting',
    'abortable-error',
    'fatal-error',
  ],
}

/** Errors of a send that make the producer unusable (TransactionManager#maybeTransitionToErrorState). */
const FATAL: ReadonlySet<number> = new Set([
  ErrorCode.CLUSTER_AUTHORIZATION_FAILED,
  ErrorCode.TRANSACTIONAL_ID_AUTHORIZATION_FAILED,
  ErrorCode.PRODUCER_FENCED,
  ErrorCode.UNSUPPORTED_VERSION,
  ErrorCode.INVALID_PRODUCER_ID_MAPPING,
])

export class ProducerTransactionState {
  readonly transactionalId: string
  phase: TransactionPhase = 'uninitialized'
  /** Kafka's name of the error that led to an error state. */
  lastError: string | undefined = undefined
  /** True if the transaction may have partitions or offsets at the coordinator, so that it must get an EndTxn. */
  started = false
  /** After this transaction InitProducerId bumps the epoch. */
  epochBumpRequired = false
  /** TV2 (KIP-890): leaders add partitions, EndTxn bumps the epoch. */
  isV2 = false
  /** Partitions of this transaction by name. */
  readonly added = new Set<string>()

  private readonly env: Env
  private readonly onFatal: (error: string) => void

  constructor(env: Env, transactionalId: string, onFatal: (error: string) => void) {
    this.env = env
    this.transactionalId = transactionalId
    this.onFatal = onFatal
  }

  get isCompleting(): boolean {
    return this.phase === 'committing' || this.phase === 'aborting'
  }

  get hasError(): boolean {
    return this.phase === 'abortable-error' || this.phase === 'fatal-error'
  }

  /**
   * True while a transaction is open, or must still be aborted. This includes an abortable error during the
   * initialization.
   */
  get isOngoing(): boolean {
    return this.phase === 'in-transaction' || this.phase === 'abortable-error' || this.isCompleting
  }

  /** A transition requested by the application. @throws TrialError when the current phase forbids it */
  enter(target: TransactionPhase, what: string): void {
    if (!SOURCES[target].includes(this.phase)) {
      throw new TrialError('usage', `${what} is not possible for ${this.transactionalId} while it is ${this.phase}.`)
    }
    this.move(target)
  }

  /** A transition caused by a response or a timeout. */
  advance(target: TransactionPhase): void {
    if (SOURCES[target].includes(this.phase)) this.move(target)
    else this.fail(`ILLEGAL_STATE (${this.phase} to ${target})`)
  }

  /**
   * From now on the transaction can only be aborted. No effect if the abort has begun already, or after a fatal error.
   */
  failTransaction(error: string): void {
    if (this.phase === 'aborting' || this.phase === 'fatal-error') return
    if (!SOURCES['abortable-error'].includes(this.phase))
      return this.fail(`ILLEGAL_STATE (${this.phase} to abortable-error)`)
    this.phase = 'abortable-error'
    this.lastError = error
    this.observe('abortable-error', error)
  }

  /** The producer can only be closed. */
  fail(error: string): void {
    if (this.phase === 'fatal-error') return
    this.phase = 'fatal-error'
    this.lastError = error
    this.observe(error === 'PRODUCER_FENCED' ? 'fenced' : 'fatal-error', error)
    this.onFatal(error)
  }

  /** A record could not be sent. As in Kafka, this requires no new epoch once a commit or abort has begun. */
  sendFailed(errorCode: number, error: string): void {
    if (FATAL.has(errorCode)) return this.fail(error)
    if (!this.isV2 && !this.isCompleting) this.epochBumpRequired = true
    this.failTransaction(error)
  }

  /**
   * Fails the transaction after an error that needs a new epoch: under TV2 EndTxn returns the epoch, under TV1
   * InitProducerId does. Unlike Kafka, a producer that is already aborting requests no new epoch: Kafka's producer then
   * waits forever for an id that it never requested.
   */
  failTransactionAndBump(error: string): void {
    if (!this.isV2 && this.phase !== 'aborting') this.epochBumpRequired = true
    this.failTransaction(error)
  }

  complete(): void {
    const bump = this.epochBumpRequired
    this.epochBumpRequired = false
    this.started = false
    this.added.clear()
    this.advance(bump ? 'initializing' : 'ready')
  }

  observe(
    phase: 'initialized' | 'takeover' | 'begin' | 'commit' | 'abort' | 'fenced' | 'abortable-error' | 'fatal-error',
    error?: string,
    producerId = -1,
    producerEpoch = -1,
  ): void {
    const { transactionalId } = this
    this.env.observe({
      kind: 'client-transaction',
      transactionalId,
      phase,
      producerId,
      producerEpoch,
      ...(error === undefined ? {} : { error }),
    })
  }

  private move(target: TransactionPhase): void {
    this.phase = target
    this.lastError = undefined
  }
}
