/**
 * Declares what the run of a service keeps while it lasts: its databases and the observers of its processes. Only the
 * code that hosts a service uses it. record-service.ts makes the record from it.
 */
import type { RealPostgres, Recorder } from '../databases/postgres/real/real-postgres.ts'
import type { ClientContext } from '../../../workloads/contract.ts'
import type { ServiceSettings } from '../references/service-settings.ts'
import type { FinalState, RealTimeEnd, ServiceRecord, StepInterval, StepOutcome } from '../record/service-record.ts'
import type { ServiceReferences } from '../verdict/service-references.ts'
import { UserState } from '../../../workloads/user/user-state.ts'
import type { TrialFeeds } from '../definition/feeds/trial-feeds.ts'
import { LoadBalancer } from './requests/load-balancer.ts'
import type { SentRequest } from '../../../workloads/user/scripts/sent-request.ts'
import { CallerMemory } from './workload/api-callers.ts'
import { ServiceActivity } from './service-activity.ts'
import type { ServiceTraffic } from './traffic/service-traffic.ts'
import { RunCoverage } from './coverage/run-coverage.ts'
import type { InputRecords } from './injection/input-records.ts'
import { RunIds } from './secrets/run-ids.ts'
import type { RunCredentials } from './secrets/run-credentials.ts'
import type { PostgresContent } from '../databases/postgres/content.ts'
import type { PostgresSeeds } from '../databases/postgres-seeds.ts'
import { SqliteDatabases } from '../databases/sqlite-databases.ts'
import type { StoreTrial } from '../databases/store-host.ts'
import { Dependencies } from './dependencies/dependencies.ts'
import type { ServiceCall } from '../../../workloads/user/scripts/service-calls.ts'
import type { NoteCall } from './workload/follow-calls.ts'
import { DelayedCalls } from './dependencies/delayed-calls.ts'
import { SlowCalls } from './workload/added-latency.ts'
import { ObtainedCredentials } from './dependencies/obtained-credentials.ts'
import { OperationLog } from './operation-log.ts'
import { ServiceFiles } from './service-files.ts'
import { RowWrites } from './row-writes.ts'
import type { SideEffect } from '../side-effects.ts'
import { ExperimentState } from './workload/experiment-state.ts'
import type { ResolvedService } from '../definition/resolved-service.ts'
import type { Env } from '../../simulator/api/env.ts'
import type { CommandProcess } from './process/command-runtime.ts'
import type { IdsOfProcesses } from '../../backend/served/early-timeouts.ts'
import type { RealHalf } from './process/events.ts'
import type { RowHistory } from './row-history.ts'

export type HostContext = ClientContext<ServiceState>

export interface ServiceTypes {
  readonly settings: ServiceSettings
  readonly state: ServiceState
  readonly record: ServiceRecord
  readonly references: ServiceReferences
}

export class ServiceState extends UserState<ServiceSettings> {
  // The input.
  /** Set before the first client of a trial runs. */
  feeds: TrialFeeds | undefined
  /** The ids of the broken records. They need no side effect. */
  brokenIds: ReadonlySet<number> = new Set()
  fillingPhase: 'filling' | 'filled' | undefined
  recoveryPhase: 'sending' | 'sent' | undefined
  readonly stepIntervals: StepInterval[] = []
  readonly loadBalancer = new LoadBalancer()
  /** The requests and their second attempts, by the id of their connection. */
  readonly sentRequests = new Map<number, SentRequest>()
  readonly repeatedRequests = new Map<number, SentRequest>()
  /** How the requests of entities have ended, including those for which no instance listened. */
  readonly stepOutcomes: StepOutcome[] = []
  readonly apiCallers = new CallerMemory()
  /** The operations whose `request` function has skipped a call of the plan. */
  readonly skippedCalls = new Set<string>()

  // The processes.
  readonly activity = new ServiceActivity()
  /** Undefined until a service has started. */
  traffic: ServiceTraffic | undefined
  readonly coverage = this.given.coverage ?? new RunCoverage(false)
  inputRecords: InputRecords | undefined
  credentials: RunCredentials | undefined
  readonly runIds = new RunIds()
  /** The machine of the main program, which is the first to start, if the run has a probe. */
  probed: { readonly node: string; isDone: boolean } | undefined

  // The databases.
  /** `query` and `tables` show what is committed. */
  postgresDatabase: PostgresContent | undefined
  postgresSeeds: PostgresSeeds | undefined
  readonly sqliteDatabases = new SqliteDatabases()
  /** The other database servers that have started, by their hosts. */
  readonly stores = new Map<string, StoreTrial>()

  // The calls to hosts.
  readonly dependencies = new Dependencies()
  readonly serviceCalls: ServiceCall[] = []
  /** For each host, the function that records the calls of its latest process. */
  readonly callRecorders = new Map<string, NoteCall>()
  /** The sink of each `GET` that has gone to an outside host since the first input, unless `sinks` lists it. */
  readonly unlistedReads: string[] = []
  readonly delayedCalls = new DelayedCalls()
  readonly slowCalls = new SlowCalls()
  readonly obtainedCredentials = new ObtainedCredentials()

  // The writes.
  readonly operationLog = new OperationLog()
  readonly files = new ServiceFiles()
  readonly rowWrites = new RowWrites()
  /** The sink of each kind of write, by the name of the injection point before it. That of an HTTP call has its host. */
  readonly sentWrites = new Map<string, string>()
  /** Each database, topic reader and HTTP stub adds its part by the end of the final read. */
  sideEffects: SideEffect[] = []
  rowHistory: RowHistory | undefined
  /** The drain reads it, because later runs reset the databases. */
  finalState: FinalState = { state: [], undeclared: [] }

  // Only for real processes.
  readonly experiments = new ExperimentState()
  /** The definition, completed with the topics that the service has read in this run. */
  learnedDefinition: ResolvedService | undefined
  /** The latest process of each host, and its side in the runtime. */
  readonly processes = new Map<string, Env>()
  readonly commandProcesses = new Map<string, CommandProcess>()
  readonly clientIds: IdsOfProcesses = new Map()
  /** These two are not set in a replay. */
  startReal: ((env: Env) => RealHalf) | undefined
  postgresRecorder: Recorder | undefined
  realPostgres: RealPostgres | undefined
  /** The calls come from a stored recording, so that their originals are not in memory. */
  hasStoredCalls = false
  realTimeEnd: RealTimeEnd | undefined
}
