/** Declares what a run with a user's code keeps while it lasts. record-user.ts makes the record from it. */
import type { ClientContext, UserCode } from '../contract.ts'
import { type RunSettings, RunState } from '../run-state.ts'
import { ClientSettings } from './scripts/client-settings.ts'
import { ScriptActivity } from './scripts/script-activity.ts'
import { ExternalDatabase } from '../clients/databases/external-database.ts'
import type { SqlDatabase } from '../clients/databases/sql-database.ts'
import type { Note } from '../../checkers/contract.ts'
import { OperationProgress } from './operations/progress.ts'
import type { ClientCrash } from './user-record.ts'
import type { ConsumerRecord } from '../../src/kafka/client/completed-fetch.ts'
import type { ExpiredSegment } from './expired-records.ts'
import { DrainedLog } from './scripts/finished-trial.ts'
import { type HasKind, isAsync } from '../../src/config/workload-kind.ts'

export type UserContext = ClientContext<UserState>

export class UserState<Settings extends RunSettings = RunSettings> extends RunState<Settings> {
  readonly hosts: UserCode['hosts']
  readonly clientSettings = new ClientSettings()
  readonly scriptActivity = new ScriptActivity()
  /** The databases of `context.transaction` and `context.sql`. */
  readonly database = new ExternalDatabase()
  sqlDatabase: SqlDatabase | undefined
  /** Set if a replication factor that a client gave could not be used. */
  unusedFactor: Note | undefined

  /** The indices of the invocations that `context.record` added. */
  readonly recordedInvocations = new Set<number>()
  /** For each function that `context.record` has invoked, whether one of its operations has completed with `ok`. */
  readonly recordedFunctions = new Map<string, boolean>()
  readonly progress = new OperationProgress()
  /** True in a trial that has had a fault, and in the run without faults with which it is compared. */
  testsRecovery: boolean
  /** Says whether the run has had neither a fault nor a condition so far. */
  isWithoutFaults = (): boolean => false
  hasErrors = false
  readonly errorsWithoutFaults = new Map<string, Note>()
  readonly clientCrashes: ClientCrash[] = []

  /** One warning for each source location at which a client uses something of Node that has no virtual replacement. */
  readonly realResources = new Map<string, Note>()
  /** The first real socket of a client. A library may open it from a callback, with no line of the user on the stack. */
  firstSocket: { readonly place: string | undefined } | undefined
  /** A client has started a real timer, socket, process or thread, which may resume it at any time. */
  canBeWoken = false

  /** By `topic-partition`, the input that expired during a downtime. The service had committed all of it. */
  readonly expiredInput = new Map<string, readonly ConsumerRecord[]>()
  /** The segments that brokers have removed for their age. */
  readonly expiredSegments: ExpiredSegment[] = []
  drainedLog = new DrainedLog([])

  constructor(given: Settings, hosts: UserCode['hosts']) {
    super(given)
    this.hosts = hosts
    this.testsRecovery = given.testsRecovery === true
  }
}

/** All workloads but the built-in ones have a `UserState`. */
export const hasUserState = <Trial extends { readonly workload: HasKind }>(
  trial: Trial,
): trial is Trial & { readonly runState: UserState } => isAsync(trial.workload)
