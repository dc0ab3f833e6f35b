/**
 * The members of each kind of workload. `Workload` is their union, and src/config/workload-kind.ts tells them apart.
 * A function that works for some kinds only takes their type.
 */
import type { Arbitrary } from 'fast-check'
import type { CheckResult, Finding } from '../checkers/contract.ts'
import type { GuaranteeId } from '../checkers/guarantees.ts'
import type { Subjects } from '../checkers/known-issues/subjects.ts'
import type { Task } from '../src/base/task.ts'
import type { ServerConfig } from '../src/config/cluster.ts'
import type { ServiceFacts } from '../src/config/conditions.ts'
import type { GivenSettings } from '../src/config/given-settings.ts'
import type { SurveyedPoints } from '../src/config/injection-point.ts'
import type { WorkloadInput } from '../src/config/input.ts'
import type { InModes } from '../src/config/metadata-modes.ts'
import type { Switches } from '../src/config/switches.ts'
import type { UpdatesCandidate } from '../src/config/variants.ts'
import type { PlanOperation, TopicSpec, WorkloadDraft, WorkloadShape } from '../src/config/workload.ts'
import type { History } from '../src/history/operation.ts'
import type {
  ClientContext,
  ControlRuns,
  DrainContext,
  DrainResult,
  EndOfClient,
  ExpiryContext,
  RecordedEvents,
  RunTypes,
  StateCheck,
  UserCode,
  Workload,
} from './contract.ts'
import type { WorkloadDefinition } from './user/define-workload.ts'
import type { GeneratedOperations } from './user/remote.ts'
import { hasUserCode, isService } from '../src/config/workload-kind.ts'
import type { RunState } from './run-state.ts'
import type { BuiltInState } from './built-in-state.ts'
import type { RunRecord } from './run-record.ts'
import type { UserCheckResult } from './user/scripts/user-check.ts'
import type { UserRecord } from './user/user-record.ts'
import type { ExpectedFailure } from '../src/config/expected-failure.ts'

interface CommonMembers<State extends RunState> {
  readonly name: string
  readonly describes: string
  draw(shape: WorkloadShape): Arbitrary<WorkloadDraft>
  client(context: ClientContext<State>): Task<void>
  drain(context: DrainContext<State>): Task<DrainResult>
  /** Names of the checkers that check the history. */
  readonly checkers: readonly string[]
}

export interface BuiltInWorkload extends CommonMembers<BuiltInState>, InModes {
  readonly kind: 'built-in'
  /** What it checks, in a few words for the summary of a campaign. */
  readonly property?: string
  /** Guarantees of the cluster that findings need: without them only findings of `kafka-log` count as failures. */
  readonly requires?: readonly GuaranteeId[]
  /** For the checker `bank`: the opening total. A shrunk plan may have no read before its first transfer. */
  readonly total?: number
  /** The partitions and groups behind a finding about the workload's data, where the finding does not name them. */
  subjectsOf?(finding: Finding, topics: readonly TopicSpec[]): Subjects
}

/** The workload has a verdict of its own, beside the checkers of the cluster. */
interface OwnVerdict<T extends RunTypes> extends CommonMembers<T['state']> {
  /** The state with which each run begins. */
  createState(given: T['settings']): T['state']
  /** Adds what the run has collected to the part of the record that all runs have. */
  record(ended: RunRecord, runState: T['state']): T['record']
  /**
   * The verdict. It reads only its arguments and the definition, and changes nothing.
   * @param references the result of `compare` or `storedReferences`. It is empty if a script needed no comparison.
   */
  check(trial: T['record'], references: T['references']): CheckResult
}

/** What `defineWorkload` and `defineService` both give. */
interface UserMembers<T extends RunTypes> extends OwnVerdict<T> {
  /** Settings of the definition, which every plan keeps. */
  readonly given: GivenSettings
  readonly input: WorkloadInput
  readonly userCode: UserCode
  /** Anomalies that are no failures of this workload, whatever the configuration guarantees. */
  readonly allowed: readonly string[]
  readonly expectedFailures: readonly ExpectedFailure[]
  /** Runs the user's check on a drained trial, before any control run resets a database. */
  runUserCheck(trial: T['record'], runState: T['state'], testsCheck?: boolean): Promise<UserCheckResult>
}

type RunsOf<T extends RunTypes> = ControlRuns<T['record'], T['settings']>

/** What needs control runs, and so a user's code that runs in the simulation. */
interface Repeatable<T extends RunTypes> {
  /** Asks for the reference runs that `check` needs. It is called if the trial has faults or tests a service. */
  compare(trial: T['record'], runs: RunsOf<T>, stateCheck?: StateCheck): Promise<T['references']>
  /** They depend on the workload alone. */
  injectionPoints(runs: RunsOf<T>): Promise<SurveyedPoints>
}

/** The user's clients add operations of their own to the history. */
interface RecordsOperations {
  /** The part of the history that `kafka-log` checks. */
  kafkaHistory(run: Pick<UserRecord, 'history' | 'recordedInvocations'>): History
  /** A model needs the ends of processes and the hosts of faults. Other histories lack them, to keep their digests. */
  readonly recordsClientEnds: boolean
}

export interface ScriptWorkload<T extends RunTypes = RunTypes>
  extends UserMembers<T>, Repeatable<T>, Pick<RecordsOperations, 'recordsClientEnds'> {
  readonly kind: 'script'
  /** What the user gave to `defineWorkload`. */
  readonly definition: WorkloadDefinition
  /** An unclean leader election could break a guarantee that the definition requires. */
  readonly needsCleanElections: boolean
  /** Absent if no checker reads the clients' own operations: `kafka-log` then checks the whole history. */
  readonly kafkaHistory?: RecordsOperations['kafkaHistory']
}

interface Supervised<State extends RunState> {
  /** Called when a client has ended by itself. Returns whether its supervisor starts it again. */
  restartsAfter(end: EndOfClient<State>): boolean
}

interface RealProcesses<State extends RunState> {
  /** Takes what came from outside for this machine, live and in a replay. */
  receive(host: string, event: unknown, runState: State): void
}

/** What a service has in both runtimes. */
export interface ServiceMembers<T extends RunTypes = RunTypes> extends UserMembers<T>, Supervised<T['state']> {
  /** What the user gave to `defineService`, with its defaults. */
  readonly serviceDefinition: object
  readonly facts: ServiceFacts
  /** The input variant of this workload's plans. Absent: the input as the definition gives it. */
  readonly variant?: string
  /** The value of `TZ` for the functions of its definition. */
  readonly timeZone: string
  /** As in the definition. */
  readonly outageMs: number | undefined
  /** The host of its PostgreSQL. Like `stores`, it is never busy, and starts again whenever it has ended by itself. */
  readonly database?: string
  /** The hosts of its other database servers. */
  readonly stores: readonly string[]
  /** Runs while all instances are down, and deletes the input that expires meanwhile. */
  expireInput(context: ExpiryContext<T['state']>, downMs: number, server: ServerConfig): Task<void>
  /**
   * Called before each trial; loads once what all trials of this process need, such as a database.
   * @param migratedAtMs the time that its migrations see, if the trial has real processes
   * @param recorded if it is their replay
   */
  prepare(migratedAtMs?: number, recorded?: RecordedEvents): Promise<void>
  /** Present if `prepare` runs a user's commands. Where they cannot be isolated, they must be allowed first. */
  readonly setup?: { readonly output: readonly string[]; allow(switches: Switches): void }
  /** Sentences on what has changed outside the user's code since the plan with these operations was made. */
  differences(operations: readonly PlanOperation[]): readonly string[]
  /** The error of one of its `stores`, such as a refused statement. The store responds no more, so the run must end. */
  storeFailure(): Error | undefined
  /** Called after each trial, also after one that has thrown an error. */
  ended(): void
}

/** Other inputs for a service, derived from its samples and seeds. Each has a workload with its own baseline. */
export interface InputVariants<Varied> {
  /** Always the same object for a name. Undefined: the definition has no such variant. */
  workload(name: string | undefined): Varied | undefined
}

/** The baselines of a simulated service tell which variants are worth trials. */
export interface SimulatedVariants<T extends RunTypes = RunTypes> extends InputVariants<SimulatedService> {
  /** Without the ones that the definition switches off. @param survey of the input as the definition gives it */
  names(survey: SurveyedPoints): readonly string[]
  /** The updates that the baseline suggests, which must have run. They are not among `names`. */
  updates(): readonly UpdatesCandidate[]
  /** The variants with pairs of records for one row that the baseline suggests. They are not among `names` either. */
  collisions(): readonly string[]
  /**
   * How the service rejects this input without faults, if it does.
   * @param isBrief decide from a few steps, without the baseline that trials with this input need
   */
  whyDropped(
    name: string,
    runsOf: (workload: SimulatedService) => RunsOf<T>,
    isBrief: boolean,
  ): Promise<string | undefined>
  /**
   * Tells whether a later record of this input can hide the loss of an earlier one. Both baselines must have run.
   * @param single an input in which no two records share an entity
   */
  hidesLosses(name: string | undefined, single: string | undefined): boolean
}

interface SimulatedMembers<T extends RunTypes> extends ServiceMembers<T>, Repeatable<T> {
  /** Absent if the definition has no input variants. */
  readonly variants?: SimulatedVariants
  /** Makes the control runs that decide how each trial begins. It is called before `prepare`. */
  beforeTrial(runs: RunsOf<T>): Promise<void>
  /** Makes two reference runs for the report of a trial, which differ in all that may. */
  repeatSerially(trial: T['record'], runs: RunsOf<T>): Promise<void>
  /** After the baseline: the records of each entity whose steps overwrite each other. */
  overwritingSteps(operations: readonly PlanOperation[]): readonly (readonly PlanOperation[])[]
}

export interface EntryWorkload<T extends RunTypes = RunTypes> extends SimulatedMembers<T> {
  readonly kind: 'service'
}

export interface ModuleWorkload<T extends RunTypes = RunTypes> extends SimulatedMembers<T>, RecordsOperations {
  readonly kind: 'module'
  /** What worker threads may ask of its generator. */
  readonly generated: GeneratedOperations
}

/** Its instances are real processes, so it runs experiments instead of plans. */
export interface CommandWorkload<T extends RunTypes = RunTypes> extends ServiceMembers<T>, RealProcesses<T['state']> {
  readonly kind: 'command'
  /**
   * What its reference runs have shown. The runner compares their records with that of the trial, and appends the result
   * to the recording, because a replay starts no process.
   */
  storedReferences(runState: T['state']): T['references']
  /** Read it with `commandOf`, because its type belongs to a higher layer. */
  readonly command: object
  /** Absent if the definition has no input variants, or no default check. */
  readonly variants?: InputVariants<CommandWorkload>
}

/** Its real clients never seek, so a broken rule for clients is a failure. */
export interface LibraryWorkload<T extends RunTypes = RunTypes>
  extends OwnVerdict<T>, Supervised<T['state']>, RealProcesses<T['state']> {
  readonly kind: 'library'
}

export type SimulatedService<T extends RunTypes = RunTypes> = EntryWorkload<T> | ModuleWorkload<T>
export type ServiceWorkload<T extends RunTypes = RunTypes> = SimulatedService<T> | CommandWorkload<T>
export type UserWorkload = ScriptWorkload | ServiceWorkload

/** For the stages that every trial has, where only a service adds something. */
export const asService = (workload: Workload): ServiceWorkload | undefined =>
  isService(workload) ? workload : undefined

export const asUserWorkload = (workload: Workload): UserWorkload | undefined =>
  hasUserCode(workload) ? workload : undefined

/** The hosts of the database servers, with PostgreSQL first. */
export const databaseHosts = (workload: Workload): readonly string[] =>
  isService(workload) ? [workload.database ?? [], workload.stores].flat() : []

/** A user's workload states its own `requires` to its own check. */
export const requiredGuarantees = (workload: Workload): readonly GuaranteeId[] =>
  (workload.kind === 'built-in' && workload.requires) || []

export const recordsClientEnds = (workload: Workload): boolean =>
  (workload.kind === 'script' || workload.kind === 'module') && workload.recordsClientEnds

/** A trial passes each kind the state that belongs to it, and need not know its type. */
export const withAnyState = (workload: Workload): CommonMembers<RunState> => workload
