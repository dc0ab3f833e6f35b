/**
 * Lists the faults that a sweep injects systematically. Each fault selects the injection points (the instants before a
 * request or its response arrives) at which it can reveal something that it would not reveal elsewhere.
 *
 * A new fault needs its name and its entry here, its simulated form in experiment-faults.ts, and its procedure for real
 * processes in src/trial/process/experiments/fault-procedures.ts.
 */
import type { FaultFamily } from '../../nemesis/faults/define-fault.ts'
import { type InjectionPoint, inProgram } from '../../config/injection-point.ts'

/** A sweep that reaches its time limit still has a verdict if each of these faults has been injected. */
export const BASIC_FAULTS = ['kill', 'cut', 'pause', 'deploy', 'crash'] as const
/** A sweep cycles through the faults in this order. The names are stored in replay tokens and reports. */
export const EXPERIMENT_FAULTS = [...BASIC_FAULTS, 'refuse', 'delay', 'stall-replication', 'move-leader'] as const
/** The sweep has these only for the clients of a workload, and for a simulated service with a generator or an API. */
const CLIENT_FAULTS = ['isolate', 'skew-clock'] as const
export const SIMULATED_FAULTS = [...EXPERIMENT_FAULTS, ...CLIENT_FAULTS] as const
export type ExperimentFault = (typeof SIMULATED_FAULTS)[number]
export const isClientFault = (fault: ExperimentFault): boolean => CLIENT_FAULTS.some(one => one === fault)

/** The unambiguous name of the fault `crash`, which is also the name of a family. */
const BROKER_CRASH = 'broker-crash'
export type FaultName = Exclude<ExperimentFault, 'crash'> | typeof BROKER_CRASH
export const FAULT_NAMES = EXPERIMENT_FAULTS.map((fault): FaultName => (fault === 'crash' ? BROKER_CRASH : fault))
export const SIMULATED_FAULT_NAMES: readonly FaultName[] = [...FAULT_NAMES, ...CLIENT_FAULTS]
export const faultNamed = (name: FaultName | ExperimentFault): ExperimentFault =>
  name === BROKER_CRASH ? 'crash' : name

/** The clients of a workload get no signals, and no errors but those of the simulated cluster. */
export const WORKLOAD_FAULTS: readonly ExperimentFault[] = SIMULATED_FAULTS.filter(
  fault => fault !== 'deploy' && fault !== 'refuse',
)

type Points = readonly InjectionPoint[]

interface FaultEntry {
  /** What happens, for the legend of a report. */
  readonly meaning: string
  /** The fault hits the broker of the request, and not the process that has sent it. */
  readonly hitsBroker?: true
  /** Its experiments follow those of all other faults. */
  readonly runsLast?: true
  /** The family of simulated faults whose name in `--faults` also selects this fault. */
  readonly family?: FaultFamily
  /** The fault continues until the service gives up or a set time has passed. */
  readonly isLasting?: true
  /** The fault has a different effect before the first write of a database transaction than at its COMMIT. */
  readonly isForFirstWrite?: true
  /** Selects among the injection points in the processing of a record, and orders them. */
  ofRecord(points: Points): Points
  /** Chooses among the requests with which a process starts and joins its group. */
  ofStart?(point: InjectionPoint): boolean
}

const isBefore = ({ name }: InjectionPoint): boolean => name.startsWith('before')
const isAfter = (point: InjectionPoint): boolean => !isBefore(point)
const isProduce = ({ protocol, kind }: InjectionPoint): boolean => protocol === 'kafka' && kind === 'write'
const isAtBroker = (point: InjectionPoint): boolean => point.kind === 'commit' || isProduce(point)
/** Repeated requests have ` #` in their names. A lasting error that begins at the first also affects them. */
const isFirstOfItsKind = ({ name }: InjectionPoint): boolean => !name.includes(' #')
/** The code after a second call or statement may treat an error differently, and is not reached if the first fails. */
const hasOwnHandler = (point: InjectionPoint): boolean => isFirstOfItsKind(point) || point.kind !== 'commit'
const isAt = ({ name, program }: InjectionPoint, phase: string, apis: readonly string[]): boolean =>
  apis.some(api => name === inProgram(`${phase} ${api}`, program))

/** The point is at a write or a commit with which an operation of a client takes effect. */
const isClientEffect = (point: InjectionPoint): boolean =>
  point.ofClient !== undefined &&
  isFirstOfItsKind(point) &&
  point.inTransaction === undefined &&
  (point.kind === 'write' || point.kind === 'commit')

/** Only brokers and database servers are machines of the simulated network. */
export const canIsolate = ({ protocol }: InjectionPoint): boolean =>
  protocol !== 'sqlite' && protocol !== 'database' && protocol !== 'http'

/** Their responses tell a consumer where it begins to read. */
const POSITION_APIS = ['OffsetFetch', 'ListOffsets']
const ASSIGNMENT_APIS = ['SyncGroup', 'ConsumerGroupHeartbeat']
/** These requests change state on the broker, so losing the request differs from losing the response. */
const CHANGING_APIS = [...ASSIGNMENT_APIS, 'JoinGroup', 'InitProducerId', 'AddPartitionsToTxn', 'AddOffsetsToTxn']

/**
 * Stopping a process after a response is equivalent to stopping it before its next request, so only the latter is
 * tested. A lost response differs from a lost request, so connections are cut both before and after a request.
 */
export const FAULT_CATALOGUE: Readonly<Record<ExperimentFault, FaultEntry>> = {
  // Kills start at the last request and go backwards, since partly completed work is most likely there.
  kill: {
    meaning: 'your process gets SIGKILL, and restarts',
    ofRecord: all => all.filter((one, at) => isBefore(one) || at === 0).reverse(),
  },
  cut: {
    meaning: 'the connection is reset',
    family: 'network',
    ofRecord: all => all.filter(({ protocol }) => protocol !== 'sqlite' && protocol !== 'database'),
    ofStart: point => isAfter(point) || isAt(point, 'before', CHANGING_APIS),
  },
  // An instance that is paused after a fetch later processes records that another instance has taken over. If it is
  // paused before its first write, it holds no lock that would block the other instance.
  pause: {
    meaning: 'your process is paused until another has taken over',
    isForFirstWrite: true,
    ofRecord: all => all.filter(one => isBefore(one) || one.kind === 'fetch'),
  },
  deploy: {
    meaning: 'your process gets SIGTERM, and a successor starts',
    family: 'deploy',
    ofRecord: all => all.filter(one => isBefore(one) && one.kind !== 'commit'),
  },
  crash: {
    meaning: 'the broker crashes',
    hitsBroker: true,
    family: 'crash',
    // Acknowledged writes come first, while each broker still leads its own partitions.
    ofRecord: all => [
      ...all.filter(one => isAfter(one) && isProduce(one)),
      ...all.filter(one => isAfter(one) && one.kind === 'commit'),
      ...all.filter(one => isBefore(one) && isProduce(one)),
    ],
  },
  refuse: {
    meaning: 'the server keeps responding with an error',
    family: 'dependency',
    isLasting: true,
    // The first write often marks the record as seen, and a service may mistake any error there for a duplicate.
    isForFirstWrite: true,
    // A producer with acks=0 gets no response, and so no error. Calls between the programs under test are skipped,
    // because the called program gets faults at its own injection points.
    ofRecord: all =>
      all.filter(one => isBefore(one) && hasOwnHandler(one) && one.acks !== 0 && !isEndTxn(one) && !one.isInternal),
    ofStart: point => isAt(point, 'before', ['FindCoordinator']),
  },
  delay: {
    meaning: 'the response is late',
    family: 'network',
    isLasting: true,
    // Database responses are not delayed, because a pause already shows the effect of a slow statement.
    ofRecord: all => [
      // A delayed fetch makes the instance's materialized view lag behind the log while it still serves reads.
      ...all.filter(one => one.buildsView),
      ...all.filter(one => isAfter(one) && isFirstOfItsKind(one) && (one.protocol === 'http' || isAtBroker(one))),
    ],
    ofStart: point => isAt(point, 'after', [...ASSIGNMENT_APIS, 'OffsetFetch']),
  },
  'stall-replication': {
    meaning: 'followers fetch nothing until a send has timed out',
    hitsBroker: true,
    family: 'partition',
    isLasting: true,
    ofRecord: all => all.filter(one => isBefore(one) && isFirstOfItsKind(one) && one.acks === -1),
  },
  'move-leader': {
    meaning: 'leaders and coordinators move',
    hitsBroker: true,
    runsLast: true,
    family: 'config',
    // A crash after a write with acks=1 may take the coordinator with it, so that the record comes again and hides the
    // loss. A move of that topic alone loses the write, and disturbs no consumer.
    ofRecord: all => [
      ...all.filter(one => isAfter(one) && one.acks === 1),
      ...all.filter(one => one.kind === 'fetch' || (isBefore(one) && isAtBroker(one))),
    ],
    ofStart: point => isAt(point, 'before', POSITION_APIS),
  },
  isolate: {
    meaning: 'your process is cut off from the servers',
    family: 'partition',
    isLasting: true,
    // Commits come first, because a write within a transaction is aborted when its client gives up.
    ofRecord: all =>
      all.filter(one => isClientEffect(one) && isAfter(one) && canIsolate(one) && one.acks !== 0).reverse(),
  },
  'skew-clock': {
    meaning: 'the clock of your process is wrong',
    family: 'clock',
    ofRecord: all => all.filter(one => isClientEffect(one) && one.ofClient!.readsClock),
  },
}

/** Returns the family that selects a fault in `--faults` of a simulated service. `crash` includes kill and pause. */
export const simulatedFamilyOf = (fault: ExperimentFault): FaultFamily => FAULT_CATALOGUE[fault].family ?? 'crash'

/** `refuse` skips EndTxn, because `move-leader` already makes the coordinator reject that request. */
const isEndTxn = ({ name }: InjectionPoint): boolean => name.startsWith('before EndTxn')
