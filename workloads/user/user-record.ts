/** Declares what the record of a run holds for any code of a user: for scripts, suites and services. */
import type { ClientProgress, OperationProgress } from './operations/progress.ts'
import type { FinishedTrial } from './scripts/finished-trial.ts'
import type { Micros } from '../../src/base/time.ts'
import type { Note } from '../../checkers/contract.ts'
import type { RunRecord } from '../run-record.ts'
import type { UserCode } from '../contract.ts'

export interface UserRecord extends RunRecord {
  readonly hosts: UserCode['hosts']
  /** The names of the topics that existed at the end. */
  readonly topics: readonly string[]
  /** For each `topic-partition` the records that the drain has read, by offset. */
  readonly log: FinishedTrial['log']
  /** The indices of the invocations that `context.record` added. The history does not mark them, to keep its digest. */
  readonly recordedInvocations: ReadonlySet<number>
  /** One of those operations has completed with `ok`. */
  readonly hasSucceeded: boolean
  readonly progress: ProgressRecord
  /** How the processes of a suite have ended by themselves. */
  readonly crashes: readonly ClientCrash[]
  /** An operation has ended with an error other than `OperationFailed`, at any time. */
  readonly hasErrors: boolean
  /** The errors with which operations have ended before the first fault, by function and source location. */
  readonly errorsWithoutFaults: ReadonlyMap<string, Note>
  /** How much longer than usual the settings of the clients let them retry. */
  readonly extraRetryUs: Micros
}

/** The record of a `defineWorkload`. */
export interface ScriptRecord extends UserRecord {
  readonly writtenTopics: ReadonlySet<string>
  /** The scripts that never returned. True: the script was waiting for something outside the simulation. */
  readonly endless: ReadonlyMap<string, boolean>
  /** Why the scripts have read nothing, if they were meant to. */
  readonly whyNothingRead: string | undefined
  /** Some script has created a client, begun a database transaction or recorded an operation. */
  readonly hasActed: boolean
  readonly unusedFactor: Note | undefined
}

/** How far a client of a generator has come. operations/progress.ts explains the fields. */
export type ClientRecord = Readonly<
  Pick<
    ClientProgress,
    'name' | 'host' | 'phase' | 'indefinite' | 'failing' | 'pending' | 'finalAttempt' | 'failedFinal' | 'isUnrecovered'
  >
>

export interface ProgressRecord extends Readonly<
  Pick<
    OperationProgress,
    | 'finalFunctions'
    | 'unanswered'
    | 'hasFurtherRounds'
    | 'recoveryUs'
    | 'healthyUs'
    | 'allowedUs'
    | 'hadHealthyCluster'
    | 'isRecoveryRequired'
    | 'obstacle'
  >
> {
  readonly clients: readonly ClientRecord[]
}

export interface ClientCrash {
  readonly host: string
  readonly time: Micros
  /** Such as `process.exit(1)` or `an uncaught Error: closed`. */
  readonly text: string
  /** The text without the message of an error, which often contains ids. */
  readonly kind: string
  readonly stack: string
  readonly isUncaught: boolean
  readonly isWithoutFaults: boolean
}
