/**
 * The contract of workloads: a generator (topics, clients and their operations, drawn by fast-check), a client script
 * that runs on every client machine, a final drain that reads all records back, the checkers that check the history,
 * and the anomalies that the workload allows beyond those allowed by the configuration.
 */
import type { CheckResult } from '../checkers/contract.ts'
import type { Future, Task } from '../src/base/task.ts'
import type { Micros } from '../src/base/time.ts'
import type { MetadataMode } from '../src/config/cluster.ts'
import type { ConditionName, Conditions } from '../src/config/conditions.ts'
import type { InputMove, ClientSpec, PlanOperation, TopicSpec } from '../src/config/workload.ts'
import type { Env } from '../src/simulator/api/env.ts'
import type { History, Json } from '../src/history/operation.ts'
import type { BuiltInWorkload, LibraryWorkload, UserWorkload } from './kinds.ts'
import type { RunSettings, RunState } from './run-state.ts'
import type { ReferenceResults, RunRecord } from './run-record.ts'

/**
 * An invoked operation without a completion yet, as `context.record` returns it. Complete it exactly once. If its
 * process ends first, its outcome is unknown.
 */
export interface OpenOperation {
  /** The operation took effect. `value` is its result; a write repeats its argument. */
  ok(value: Json): void
  /** The operation certainly had no effect. */
  fail(error: string): void
  /** The outcome is unknown, as after a timeout: the operation may take effect at any later time, or never. */
  info(error: string): void
}

/**
 * Records the operations of this client. Each open operation occupies one logical process. `extra`: further fields of
 * the operation in the history.
 */
export interface ClientRecorder {
  invoke(f: string, value: Json, extra?: { readonly [key: string]: Json }): OpenOperation & { readonly index?: number }
}

/** Connects `async` code with the simulation; see `src/simulator/kernel/async-edge.ts`. */
export interface Edge {
  toPromise<T>(future: Future<T>, env: Env): Promise<T>
  wrap<T>(code: () => Promise<T>): Future<T>
  /**
   * Adds a script that may read files. Virtual time must be paused while it does. `isIdle` returns true while this is
   * possible: the script is unfinished, but waits for nothing in the simulation, that is, for no promise of this edge.
   */
  watch(isIdle: () => boolean): void
  /**
   * Users' code has run outside of `wrap`, for example in a callback of a socket, and may have left promise jobs.
   * `drained` is called when they have run.
   */
  touched(drained?: () => void): void
  /**
   * Virtual time is paused until Node has finished this work, whose result must not depend on time or randomness. The
   * results come in the order of the calls.
   */
  hold<T>(work: Promise<T>): Promise<T>
}

/** End offset of a partition at its leader, read from the simulation without a request. */
export interface LogEnd {
  readonly topic: string
  readonly topicId: string
  readonly partition: number
  readonly offset: number
}

/** What the processes of a user's service know of deploys. */
export interface Orchestrator {
  /** Machines whose process has got SIGTERM, or whose successor is about to start. */
  readonly inDeploy: readonly string[]
  /** False for these, and for spare machines: a load balancer sends them nothing. */
  isServing(host: string): boolean
  isSpare(host: string): boolean
  /** Until the running process of this machine ends, a deploy calls `terminate` to send it SIGTERM. */
  onTerminate(host: string, terminate: () => void): void
  /** Sends SIGTERM to all instances of these programs. They stay down until the result is called. */
  stopPrograms(names: readonly string[]): () => void
}

/** What the plan and the backend have decided before a run starts. What the run collects is in its `RunState`. */
export interface PlanFacts {
  /** The conditions of the plan. Control runs have only those that they keep from the trial. */
  readonly conditions: Conditions
  /** A condition asks for input in transactions, and the cluster supports them. */
  readonly usesTransactions?: boolean
  /** The injection points for which the faults wait. Absent: the run need not look for any points. */
  readonly awaitedPoints?: readonly string[] | undefined
  /** No second run can repeat this one. What a workload would learn from a longer one, it must wait for now. */
  readonly isOnlyRun?: boolean
  /** The workload is a service with an `entry`. Real processes run in real time, and a recording must repeat them. */
  readonly isSimulatedService?: boolean
  /** This field and the following are those of the plan. */
  readonly refusesOldCredentials?: true | undefined
  readonly longestPauseMs?: number | undefined
}

/** Input of a client script, which runs as a process on its own machine. */
export interface ClientContext<State extends RunState = RunState> {
  readonly env: Env
  readonly spec: ClientSpec
  /** The client's operations, by time. */
  readonly operations: readonly PlanOperation[]
  /** The operations of all clients. */
  readonly allOperations: readonly PlanOperation[]
  /** Absent: KRaft. */
  readonly metadata?: MetadataMode | undefined
  readonly topics: readonly TopicSpec[]
  /** The replication factors that the brokers and faults of the plan permit for a new topic. */
  replicaRange?(): { readonly least: number; readonly most: number }
  /** Topics that the plan deletes and creates again: the history names them with their topic id. */
  readonly recreated: ReadonlySet<string>
  readonly recorder: ClientRecorder
  /** Completes when the fault phase is over and all faults are healed: stop, flush, finish. */
  readonly stop: Future<void>
  /** Only for `async` clients. */
  readonly edge: Edge
  /** Only for `async` clients: the current ends of all logs. */
  logEnds(): Iterable<LogEnd>
  /** Time that the clients have to finish after `stop`. */
  readonly settleUs: Micros
  /** True while the client process of that host runs and has operations left. */
  isBusy(host: string): boolean
  readonly orchestrator: Orchestrator
  /** Runs a script on a new machine, which the plan does not have and no fault hits. */
  addClient?(host: string, script: (env: Env, recorder: ClientRecorder) => Task<void>): void
  /** Only beside real processes: waits until it is known whether the send with this id is wanted. */
  isAsked?(id: number): Task<boolean>
  readonly facts: PlanFacts
  readonly runState: State
}

/** Input of the drain, which runs on a fresh client machine after everything has healed. */
export interface DrainContext<State extends RunState = RunState> {
  readonly env: Env
  readonly topics: readonly TopicSpec[]
  readonly recorder: ClientRecorder
  readonly bootstrapServers: readonly string[]
  /** Operations of the plan's clients. */
  readonly operations: readonly PlanOperation[]
  /** Host and configuration of the plan's clients, for timeouts. */
  readonly clients: readonly ClientSpec[]
  readonly runState: State
  /** Called repeatedly with the partitions that are not read to their end yet. */
  awaits(partitions: readonly string[]): void
  /** Called when the drain cannot read before it knows the committed offsets of this group. */
  awaitsOffsets(group: string): void
}

export interface DrainResult {
  /** True when every partition was read to a stable end. */
  readonly complete: boolean
  /** A request that the cluster rejected although it had healed and nothing prevented success. */
  readonly refused?: string
  /** First offset still in the log, `topic-partition` -> offset. */
  readonly logStart: { readonly [key: string]: number }
  /** End offsets, `topic-partition` -> offset. */
  readonly end: { readonly [key: string]: number }
}

/** A client's process has ended by itself. */
export interface EndOfClient<State extends RunState = RunState> {
  readonly host: string
  /** Such as `exit code 1`. */
  readonly reason: string
  readonly time: Micros
  /** `none`: no fault has been injected yet. */
  readonly faults: 'none' | 'active' | 'healed'
  readonly facts: PlanFacts
  readonly runState: State
}

/** The types with which a kind of workload extends what all runs have. */
export interface RunTypes {
  readonly settings: RunSettings
  readonly state: RunState
  readonly record: RunRecord
  readonly references: ReferenceResults
}

/** A run without faults that has one instance of each program, and one machine that sends all the input. */
export interface SerialRunOptions {
  /** The size of the baseline, whose cluster the run has. */
  readonly operations: number
  /** Whose records and requests the plan has. */
  readonly input: 'baseline' | 'trial'
  readonly sender: string
  /** Another number chooses other instances, and other random numbers. */
  readonly variant: number
  /** How long the sender pauses in all. */
  readonly lastsUs: Micros
  readonly move?: InputMove | undefined
  /** The records and requests that were sent after those of the trial's plan. */
  readonly addedSteps?: readonly PlanOperation[]
}

/**
 * How far the state of a service is compared. Confirming a difference takes several runs, which the candidates of
 * shrinking can do without: `unconfirmed` reports each difference from the first reference run. `none` checks only
 * ids, and `unconfirmed-ids` also omits the runs that tell a loss from a filter or from late work.
 */
export type StateCheck = 'full' | 'unconfirmed' | 'none' | 'unconfirmed-ids'

/** Makes further runs of a workload, which get no verdict and no trace, and returns their records. */
export interface ControlRuns<Run extends RunRecord = RunRecord, Settings extends RunSettings = RunSettings> {
  /** Equal for trials whose serial runs are equal. */
  inputKey(): string
  /** The ids of the operations in the order of the plan, if other trials may have the same input. */
  readonly plannedOrder?: readonly number[] | undefined
  /** The field `hasShortReferences` of the plan. */
  readonly hasShortReferences?: boolean | undefined
  /** A plan without faults that depends only on the workload and this number. */
  baseline(operations: number, given?: Settings): Promise<Run>
  serial(options: SerialRunOptions, given: Settings): Promise<Run>
  /** The plan of the trial without its faults, and without other conditions than those in `kept`. */
  withoutFaults(given?: Settings, kept?: readonly ConditionName[]): Promise<Run>
  /** The plan of the trial, with these settings. With `isOnlyRun`: the trial itself. */
  again(given: Settings): Promise<Run>
}

/** What reports need to show a user's code in the user's terms. */
export interface UserCode {
  /** The lines in traces name files from here. */
  readonly folder: string
  /** By the id of a host: what people call it, and the program or script that it runs. */
  readonly hosts: { readonly [id: string]: { readonly label: string; readonly program?: string } }
  /** The user knows a record by this number plus the id of its send. */
  readonly firstId: number
  /** Runs the checker of operations with this name on another history. It returns undefined if it cannot decide. */
  readonly recheck?: (checker: string, history: History) => CheckResult['findings'] | undefined
}

/** What the real process behind a machine has done, as `receive` will get it. */
export type RecordedEvents = (host: string) => readonly unknown[]

export type ExpiryContext<State extends RunState = RunState> = Pick<
  DrainContext<State>,
  'env' | 'runState' | 'bootstrapServers' | 'topics'
>

/** What runs in a trial, and how it is checked. Users make one with `defineService` or `defineWorkload`. */
export type Workload = BuiltInWorkload | UserWorkload | LibraryWorkload
