/** The faults of a sweep, each with the injection points at which it can show something that no other point would. */
import type { FaultFamily } from '../../nemesis/faults/define-fault.ts'
import { type InjectionPoint, inProgram } from '../../config/injection-point.ts'

/** The faults of the releases. A sweep that its time limit ends has a verdict once each of them was injected. */
export const BASIC_FAULTS = ['kill', 'cut', 'pause', 'deploy', 'crash'] as const
/** In the order in which they take turns. Tokens and reporters hold these names. */
export const EXPERIMENT_FAULTS = [...BASIC_FAULTS, 'refuse', 'delay', 'stall-replication', 'move-leader'] as const
export type ExperimentFault = (typeof EXPERIMENT_FAULTS)[number]

/** The unambiguous name of the fault `crash`, which is also the name of a family. */
const BROKER_CRASH = 'broker-crash'
export type FaultName = Exclude<ExperimentFault, 'crash'> | typeof BROKER_CRASH
export const FAULT_NAMES = EXPERIMENT_FAULTS.map((fault): FaultName => (fault === 'crash' ? BROKER_CRASH : fault))
export const faultNamed = (name: FaultName | ExperimentFault): ExperimentFault =>
  name === BROKER_CRASH ? 'crash' : name

/** The clients of a workload get no signals, and no errors but those of the simulated cluster. */
export const WORKLOAD_FAULTS: readonly ExperimentFault[] = EXPERIMENT_FAULTS.filter(
  fault => fault !== 'deploy' && fault !== 'refuse',
)

type Points = readonly InjectionPoint[]

interface FaultEntry {
  /** The family of simulated faults whose name in `--faults` also selects this fault. */
  readonly family?: FaultFamily
  /** It goes on until the service gives up, or a stated time has passed. */
  readonly isLasting?: true
  /** Before the first write of a database transaction, it shows something that it does not show at the COMMIT. */
  readonly isForFirstWrite?: true
  /** Chooses among the points of a record, in the order of their experiments. */
  ofRecord(points: Points): Points
  /** Chooses among the requests with which a process starts and joins its group. */
  ofStart?(point: InjectionPoint): boolean
}

const isBefore = ({ name }: InjectionPoint): boolean => name.startsWith('before')
const isAfter = (point: InjectionPoint): boolean => !isBefore(point)
const isProduce = ({ protocol, kind }: InjectionPoint): boolean => protocol === 'kafka' && kind === 'write'
const isAtBroker = (point: InjectionPoint): boolean => point.kind === 'commit' || isProduce(point)
/** An error that lasts also hits the second request of the same kind. */
const isFirstOfItsKind = ({ name }: InjectionPoint): boolean => !name.includes(' #')
/** The code after a second call or statement may treat an error differently, and is not reached if the first fails. */
const hasOwnHandler = (point: InjectionPoint): boolean => isFirstOfItsKind(point) || point.kind !== 'commit'
const isAt = ({ name, program }: InjectionPoint, phase: string, apis: readonly string[]): boolean =>
  apis.some(api => name === inProgram(`${phase} ${api}`, program))

/** Their responses tell a consumer where it begins to read. */
const POSITION_APIS = ['OffsetFetch', 'ListOffsets']
const ASSIGNMENT_APIS = ['SyncGroup', 'ConsumerGroupHeartbeat']
/** A broker keeps something of these, so a lost request and a lost response differ. */
const CHANGING_APIS = [...ASSIGNMENT_APIS, 'JoinGroup', 'InitProducerId', 'AddPartitionsToTxn', 'AddOffsetsToTxn']

/**
 * A process that stops after a response has done as much as one that stops before its next request, so it is only
 * stopped there. A lost response is another matter, so connections are cut on both sides of a request.
 */
export const FAULT_CATALOGUE: Readonly<Record<ExperimentFault, FaultEntry>> = {
  // From the last request backwards, where one half of the work is done and the other is not.
  kill: { ofRecord: all => all.filter((one, at) => isBefore(one) || at === 0).reverse() },
  cut: {
    family: 'network',
    ofRecord: all => all.filter(({ protocol }) => protocol !== 'sqlite' && protocol !== 'database'),
    ofStart: point => isAfter(point) || isAt(point, 'before', CHANGING_APIS),
  },
  // After its fetch, a paused instance has records that it will work on although another instance has taken over.
  // Before its first write it holds no lock that would keep the other instance waiting.
  pause: { isForFirstWrite: true, ofRecord: all => all.filter(one => isBefore(one) || one.kind === 'fetch') },
  deploy: { family: 'deploy', ofRecord: all => all.filter(one => isBefore(one) && one.kind !== 'commit') },
  crash: {
    family: 'crash',
    // Acknowledged writes come first, while each broker still leads its own partitions.
    ofRecord: all => [
      ...all.filter(one => isAfter(one) && isProduce(one)),
      ...all.filter(one => isAfter(one) && one.kind === 'commit'),
      ...all.filter(one => isBefore(one) && isProduce(one)),
    ],
  },
  refuse: {
    family: 'dependency',
    isLasting: true,
    // That write often claims the record, and a service may take any error there for a duplicate.
    isForFirstWrite: true,
    // A producer with acks=0 gets no response, and so no error. A program fails by the faults at its own points.
    ofRecord: all =>
      all.filter(one => isBefore(one) && hasOwnHandler(one) && one.acks !== 0 && !isEndTxn(one) && !one.isInternal),
    ofStart: point => isAt(point, 'before', ['FindCoordinator']),
  },
  delay: {
    family: 'network',
    isLasting: true,
    // A late response of a database is a slow statement, and a pause shows what that does.
    ofRecord: all => [
      // The instance lags behind the log, and still answers reads.
      ...all.filter(one => one.buildsView),
      ...all.filter(one => isAfter(one) && isFirstOfItsKind(one) && (one.protocol === 'http' || isAtBroker(one))),
    ],
    ofStart: point => isAt(point, 'after', [...ASSIGNMENT_APIS, 'OffsetFetch']),
  },
  'stall-replication': {
    family: 'partition',
    isLasting: true,
    ofRecord: all => all.filter(one => isBefore(one) && isFirstOfItsKind(one) && one.acks === -1),
  },
  'move-leader': {
    family: 'config',
    ofRecord: all => all.filter(one => one.kind === 'fetch' || (isBefore(one) && isAtBroker(one))),
    ofStart: point => isAt(point, 'before', POSITION_APIS),
  },
}

/** In `--faults` of a simulated service, the released name `crash` also selects kills and pauses. */
export const simulatedFamilyOf = (fault: ExperimentFault): FaultFamily => FAULT_CATALOGUE[fault].family ?? 'crash'

/** No error is injected into it. A leader move makes its coordinator refuse it. */
const isEndTxn = ({ name }: InjectionPoint): boolean => name.startsWith('before EndTxn')
