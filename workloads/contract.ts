/**
 * The contract of workloads: a generator (topics, clients and their operations, drawn by fast-check), a client script
 * that runs on every client machine, a final drain that reads all records back, the checkers that check the history,
 * and the anomalies that the workload allows beyond those allowed by the configuration.
 */
import type { UpdatesCandidate } from '../src/config/variants.ts'
import type { Arbitrary } from 'fast-check'
import type { CheckContext, CheckResult, Finding } from '../checkers/contract.ts'
import type { GuaranteeId } from '../checkers/guarantees.ts'
import type { Subjects } from '../checkers/known-issues/subjects.ts'
import type { Future, Task } from '../src/base/task.ts'
import type { Micros } from '../src/base/time.ts'
import type { MetadataMode } from '../src/config/cluster.ts'
import type { ConditionName, Conditions, ServiceFacts } from '../src/config/conditions.ts'
import type { InModes } from '../src/config/metadata-modes.ts'
import type {
  InputMove,
  ClientSpec,
  PlanOperation,
  TopicSpec,
  WorkloadDraft,
  WorkloadShape,
} from '../src/config/workload.ts'
import type { GivenSettings } from '../src/config/given-settings.ts'
import type { Switches } from '../src/config/switches.ts'
import type { Env } from '../src/simulator/api/env.ts'
import type { History, Json, Operation } from '../src/history/operation.ts'
import type { WorkloadDefinition } from './user/define-workload.ts'
import type { GeneratedOperations } from './user/remote.ts'
import type { Outside, ReadonlyOutside } from './outside.ts'
import type { SurveyedPoints } from '../src/config/injection-point.ts'
import type { WorkloadInput } from '../src/config/input.ts'
import type { ServerConfig } from '../src/config/cluster.ts'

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

/** What the plan and the backend have decided before a run starts. What the run collects is in `outside`. */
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
export interface ClientContext {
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
  /** Only for workloads with `isAsync`. */
  readonly edge: Edge
  /** Only for workloads with `isAsync`: the current ends of all logs. */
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
  readonly outside: Outside
}

/** Input of the drain, which runs on a fresh client machine after everything has healed. */
export interface DrainContext {
  readonly env: Env
  readonly topics: readonly TopicSpec[]
  readonly recorder: ClientRecorder
  readonly bootstrapServers: readonly string[]
  /** Operations of the plan's clients. */
  readonly operations: readonly PlanOperation[]
  /** Host and configuration of the plan's clients, for timeouts. */
  readonly clients: readonly ClientSpec[]
  readonly outside: Outside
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
export interface EndOfClient {
  readonly host: string
  /** Such as `exit code 1`. */
  readonly reason: string
  readonly time: Micros
  /** `none`: no fault has been injected yet. */
  readonly faults: 'none' | 'active' | 'healed'
  readonly facts: PlanFacts
  readonly outside: Outside
}

/** What a check may read of a run. */
export interface RunToCheck {
  readonly history: History
  readonly facts: PlanFacts
  readonly outside: ReadonlyOutside
}

/** A run that has ended, and has no verdict yet. */
export interface FinishedRun extends RunToCheck {
  readonly outside: Outside
  /** True when the drain has read every partition to its end. */
  readonly isDrained: boolean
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

/** Further runs of a workload, which get no verdict and no trace. */
export interface ControlRuns {
  /** Equal for trials whose serial runs are equal. */
  inputKey(): string
  /** The ids of the operations in the order of the plan, if other trials may have the same input. */
  readonly plannedOrder?: readonly number[] | undefined
  /** The field `hasShortReferences` of the plan. */
  readonly hasShortReferences?: boolean | undefined
  /** A plan without faults that depends only on the workload and this number. */
  baseline(operations: number, given?: ReadonlyOutside): Promise<FinishedRun>
  serial(options: SerialRunOptions, given: ReadonlyOutside): Promise<FinishedRun>
  /** The plan of the trial without its faults, and without other conditions than those in `kept`. */
  withoutFaults(given?: ReadonlyOutside, kept?: readonly ConditionName[]): Promise<FinishedRun>
  /** The plan of the trial, with these entries in `outside` from the start. With `isOnlyRun`: the trial itself. */
  again(given: ReadonlyOutside): Promise<FinishedRun>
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

/**
 * Other inputs for a service, derived from its samples and seeds. Each has a workload with its own baseline. Only a
 * simulated service has the optional methods, since they need its baselines.
 */
export interface InputVariants {
  /** Without the ones that the definition switches off. @param survey of the input as the definition gives it */
  names?(survey: SurveyedPoints): readonly string[]
  /** The updates that the baseline suggests, which must have run. They are not among `names`. */
  updates?(): readonly UpdatesCandidate[]
  /** The variants with pairs of records for one row that the baseline suggests. They are not among `names` either. */
  collisions?(): readonly string[]
  /** Always the same object for a name. Undefined: the definition has no such variant. */
  workload(name: string | undefined): Workload | undefined
  /**
   * How the service rejects this input without faults, if it does.
   * @param isBrief decide from a few steps, without the baseline that trials with this input need
   */
  whyDropped?(name: string, runsOf: (workload: Workload) => ControlRuns, isBrief: boolean): Promise<string | undefined>
  /**
   * Tells whether a later record of this input can hide the loss of an earlier one. Both baselines must have run.
   * @param single an input in which no two records share an entity
   */
  hidesLosses?(name: string | undefined, single: string | undefined): boolean
}

export type ExpiryContext = Pick<DrainContext, 'env' | 'outside' | 'bootstrapServers' | 'topics'>

/** What runs in a trial, and how it is checked. Users make one with `defineService` or `defineWorkload`. */
export interface Workload extends InModes {
  readonly name: string
  readonly describes: string
  /** What a built-in workload checks, in a few words for the summary of a campaign. */
  readonly property?: string
  /** Settings of a user's definition, which every plan keeps. */
  readonly given?: GivenSettings
  draw(shape: WorkloadShape): Arbitrary<WorkloadDraft>
  /** Absent for workloads that ship with Kafka Trial. */
  readonly input?: WorkloadInput
  /** Only of a simulated service, after its baseline: the records of each entity whose steps overwrite each other. */
  overwritingSteps?(operations: readonly PlanOperation[]): readonly (readonly PlanOperation[])[]
  client(context: ClientContext): Task<void>
  drain(context: DrainContext): Task<DrainResult>
  /** Names of the checkers that check the history. */
  readonly checkers: readonly string[]
  /** The part of the history that `kafka-log` checks. Absent: all of it. */
  kafkaHistory?(history: Iterable<Operation>, outside: ReadonlyOutside): History
  /** A model needs the ends of processes and the hosts of faults. Other histories lack them, to keep their digests. */
  readonly recordsClientEnds?: boolean
  /** Anomalies that are no failures of this workload, whatever the configuration guarantees. */
  readonly allowed?: readonly string[]
  /** Guarantees of the cluster that findings need: without them only findings of `kafka-log` count as failures. */
  readonly requires?: readonly GuaranteeId[]
  /** Only of a user's workload: an unclean leader election could break a guarantee that its definition requires. */
  readonly needsCleanElections?: boolean
  /**
   * Only with `isAsync`. Runs the user's check on a drained trial, before any control run resets a database, and leaves
   * its outcome in `outside` for `check`.
   */
  runUserCheck?(history: History, outside: Outside): Promise<void>
  /** The workload's own check beside the checkers, run once after the trial. */
  check?(history: History, context: CheckContext & Pick<RunToCheck, 'facts'>, outside: ReadonlyOutside): CheckResult
  /** Only with `isAsync`. Makes the control runs that decide how each trial begins. It is called before `prepare`. */
  beforeTrial?(runs: ControlRuns): Promise<void>
  /**
   * Only with `isAsync`. Called before `check` if the trial has faults or tests a service; leaves what it finds in
   * `outside`. Control runs reset what trials share, such as a database, so `check` must not read that.
   */
  compare?(trial: FinishedRun, runs: ControlRuns, stateCheck?: StateCheck): Promise<void>
  /** Only of a simulated service. Makes two reference runs for the report of a trial, which differ in all that may. */
  repeatSerially?(trial: FinishedRun, runs: ControlRuns): Promise<void>
  /** Only of a user's workload or simulated service. They depend on the workload alone. */
  injectionPoints?(runs: ControlRuns): Promise<SurveyedPoints>
  /** Only of a service. */
  readonly facts?: ServiceFacts
  /** Only of a service. It runs while all instances are down, and deletes the input that expires meanwhile. */
  readonly expireInput?: (context: ExpiryContext, downMs: number, server: ServerConfig) => Task<void>
  /** Only of a simulated service. */
  readonly variants?: InputVariants
  /** The input variant of this workload's plans. Absent: the input as the definition gives it. */
  readonly variant?: string
  /** As in the definition of a service. */
  readonly outageMs?: number | undefined
  /** The partitions and groups behind a finding about the workload's data, where the finding does not name them. */
  subjectsOf?(finding: Finding, topics: readonly TopicSpec[]): Subjects
  /**
   * Called before each trial; loads once what all trials of this process need, such as a database.
   * @param migratedAtMs the time that its migrations see, if the trial has real processes
   * @param recorded if it is their replay
   */
  prepare?(migratedAtMs?: number, recorded?: RecordedEvents): Promise<void>
  /** Present if `prepare` runs a user's commands. Where they cannot be isolated, they must be allowed first. */
  readonly setup?: { readonly output: readonly string[]; allow(switches: Switches): void }
  /** Sentences on what has changed outside the user's code since the plan with these operations was made. */
  differences?(operations: readonly PlanOperation[]): readonly string[]
  /** Called after each trial, also after one that has thrown an error. */
  ended?(): void
  /**
   * Called when a client with `async` code has ended by itself. Returns whether its supervisor starts it again; absent:
   * it is started again a few times.
   */
  restartsAfter?(end: EndOfClient): boolean
  /** Host of a client that serves the others: it is never busy, and starts again whenever it has ended by itself. */
  readonly database?: string
  /** Further hosts like `database`. */
  readonly stores?: readonly string[]
  /** The clients run `async` code through the edge. */
  readonly isAsync?: boolean
  /** Made by `defineService`: its plans have a typical cluster, unless the options ask for more. */
  readonly isService?: boolean
  /** Only of a service: the value of `TZ` for the functions of its definition. */
  readonly timeZone?: string
  /** Only of a service: its entry performs generated operations. */
  readonly hasGenerator?: boolean
  /** With `hasGenerator`: what worker threads may ask of that generator. */
  readonly generated?: GeneratedOperations
  /** Only of `trial client`: its real clients never seek, so a broken rule for clients is a failure. */
  readonly testsLibrary?: boolean
  /** Absent for workloads that ship with Kafka Trial. */
  readonly userCode?: UserCode
  /** What the user gave to `defineWorkload`; absent for workloads that ship with Kafka Trial. */
  readonly definition?: WorkloadDefinition
  /** What the user gave to `defineService`. */
  readonly serviceDefinition?: object
  /** Only of a service with a `command`: its instances are real processes, and it runs in rounds instead of plans. */
  readonly command?: object
  /** Only with `command`: takes what came from outside for this machine, live and in a replay. */
  receive?(host: string, event: unknown, outside: Outside): void
}
