/** The options of plan generation. Together with the seed, they determine a plan. */
import { TrialError } from '../base/trial-error.ts'
import type { MetadataMode } from '../config/cluster.ts'
import type { Conditions } from '../config/conditions.ts'
import type { DefectId } from '../catalogue/defects.ts'
import type { KnownIssueId } from '../catalogue/known-issues/known-issues.ts'
import type { PinnedClientConfig } from '../config/workload.ts'
import { CLUSTER_FAMILIES, FAULT_FAMILIES, type FaultFamily } from '../nemesis/fault.ts'
import { type Experiment, experimentText } from './sweep/experiment.ts'
import { type ExperimentFault, isClientFault, WORKLOAD_FAULTS } from './sweep/fault-catalogue.ts'
import { type HasKind, hasOperations, hasUserCode, isService } from '../config/workload-kind.ts'

/** How many faults a plan has. */
export const FAULT_RATES = ['low', 'normal', 'high'] as const
export type FaultRate = (typeof FAULT_RATES)[number]

/** The settings that a profile fixes. All other settings are random. */
export interface PinnedConfig extends PinnedClientConfig {
  readonly minInsyncReplicas?: number
  readonly replicationFactor?: number
  readonly uncleanLeaderElection?: boolean
  /** The fault families. By default, the user's choice applies. */
  readonly families?: readonly FaultFamily[]
  readonly machineCrashes?: boolean
  /** If true, the wall clocks of one to four machines are off by minutes. */
  readonly clockSkewMinutes?: boolean
  readonly transactionVersion?: 1 | 2
}

/** Named configurations. Each row of `trial guarantees` generates its plans with one of them. */
export const PROFILES = {
  any: {},
  'acks-0': { acks: 0, idempotence: false },
  'acks-1': { acks: 1, idempotence: false, uncleanLeaderElection: false, replicationFactor: 3 },
  'acks-all-min-1': { acks: -1, minInsyncReplicas: 1, replicationFactor: 3, uncleanLeaderElection: false },
  'acks-all-min-2': {
    acks: -1,
    minInsyncReplicas: 2,
    replicationFactor: 3,
    uncleanLeaderElection: false,
    idempotence: true,
  },
  unclean: { acks: -1, minInsyncReplicas: 2, replicationFactor: 3, uncleanLeaderElection: true },
  'retries-one-in-flight': {
    acks: -1,
    idempotence: false,
    retries: true,
    maxInFlight: 1,
    replicationFactor: 3,
    minInsyncReplicas: 2,
    uncleanLeaderElection: false,
  },
  'retries-pipelined': {
    acks: -1,
    idempotence: false,
    retries: true,
    maxInFlight: 5,
    replicationFactor: 3,
    minInsyncReplicas: 2,
    uncleanLeaderElection: false,
  },
  idempotent: {
    acks: -1,
    idempotence: true,
    maxInFlight: 5,
    replicationFactor: 3,
    minInsyncReplicas: 2,
    uncleanLeaderElection: false,
  },
  'follower-reads': {
    acks: -1,
    followerReads: true,
    replicationFactor: 3,
    minInsyncReplicas: 2,
    uncleanLeaderElection: false,
  },
  'clock-skew': {
    acks: -1,
    idempotence: true,
    replicationFactor: 3,
    minInsyncReplicas: 2,
    uncleanLeaderElection: false,
    clockSkewMinutes: true,
  },
  safe: { acks: -1, idempotence: true, minInsyncReplicas: 2, replicationFactor: 3, uncleanLeaderElection: false },
  'transactions-tv1': {
    acks: -1,
    idempotence: true,
    minInsyncReplicas: 2,
    replicationFactor: 3,
    uncleanLeaderElection: false,
    transactionVersion: 1,
  },
  'transactions-tv2': {
    acks: -1,
    idempotence: true,
    minInsyncReplicas: 2,
    replicationFactor: 3,
    uncleanLeaderElection: false,
    transactionVersion: 2,
  },
  'no-group-metadata': {
    acks: -1,
    idempotence: true,
    minInsyncReplicas: 2,
    replicationFactor: 3,
    uncleanLeaderElection: false,
    withoutGroupMetadata: true,
  },
  'read-uncommitted': {
    acks: -1,
    idempotence: true,
    minInsyncReplicas: 2,
    replicationFactor: 3,
    uncleanLeaderElection: false,
    uncommittedReader: true,
  },
} as const satisfies Record<string, PinnedConfig>
export type ProfileName = keyof typeof PROFILES
export const PROFILE_NAMES = Object.keys(PROFILES) as readonly ProfileName[]
/** The values of `--configuration`. `required` is the profile `any` with the option `givesRequired`. */
export const CONFIGURATIONS: readonly (ProfileName | 'required')[] = [...PROFILE_NAMES, 'required']

/** The names of the fixed fault sequences in small-plans.ts. */
export type SmallPlan =
  | 'no-faults'
  | 'isolated-leader'
  | 'lost-response'
  | 'lone-leader-loses-power'
  | 'last-replica-loses-power'
  | 'stale-replica-survives'
  | 'two-leaders-crash'
  | 'lagging-replica-is-elected'
  | 'member-dies-in-work'
  | 'member-dies-after-work'
  | 'member-stalls-in-work'
  | 'worker-dies-with-leases'
  | 'client-is-cut-off'
  | 'leader-clock-days-ahead'

export interface GenerateOptions {
  readonly workload: string
  /**
   * Settings that are fixed instead of random (`trial list configurations`).
   * @default 'any'
   */
  readonly profile: ProfileName
  /**
   * Requested number of operations; 0: the workload decides.
   * @default 0
   */
  readonly operations: number
  /**
   * Length of the fault phase; 0: random, 2.5 to 9 seconds.
   * @default 0
   */
  readonly chaosMs: number
  /**
   * Families of faults (`trial list faults`).
   * @default all
   */
  readonly families: readonly FaultFamily[]
  /**
   * `low`, `normal` or `high`.
   * @default 'normal'
   */
  readonly faultRate: FaultRate
  /**
   * Historical defects to bring back (`trial list defects`).
   * @default []
   */
  readonly defects: readonly DefectId[]
  /**
   * Known issues to fix (`trial list fixes`).
   * @default []
   */
  readonly fixes: readonly KnownIssueId[]
  /**
   * How connections carry messages: as objects, which is faster, or as bytes in Kafka's wire format.
   * @default 'objects'
   */
  readonly wire: 'objects' | 'bytes'
  /**
   * True: faults may take down more brokers than the configuration survives.
   * @default false
   */
  readonly beyondBudget: boolean
  /**
   * Number of brokers; 0: random.
   * @default 0
   */
  readonly brokers: number
  /** If set, a user's workload gets only random settings that give the guarantees in its `requires`. */
  readonly givesRequired?: boolean
  /** If set, only small plans with this fault sequence are generated. */
  readonly small?: SmallPlan
  /** If true, no timeout is scaled down from Kafka's default by a larger factor than the broker session timeout. */
  readonly inProportion?: boolean
  /**
   * True: services get the clusters, configurations and faults that test Kafka itself, instead of a typical cluster.
   * @default false
   */
  readonly exotic?: boolean
  /**
   * Where the cluster keeps its metadata: `kraft`, as Kafka 4.3 does, or `zookeeper`, as Kafka 3.9 can. A defect of
   * ZooKeeper mode implies that mode.
   * @default 'kraft'
   */
  readonly metadata?: MetadataMode
  /** Faults that the sweep of a user's code injects in addition to those of `families`. */
  readonly experiments?: readonly ExperimentFault[]
  /** The only faults of each trial of a user's workload or service. */
  readonly scenario?: Experiment
  /** If set, every trial of a service has exactly these conditions. Otherwise the campaign chooses them. */
  readonly conditions?: Conditions
  /** The input variant of each trial of a service. A violation under it is a failure. */
  readonly variant?: string
  /**
   * A scenario of a service gets the input and the cluster of this seed, which other trials share. The input is small,
   * unless `operations` gives its size.
   */
  readonly inputSeed?: string
}

/** What a campaign chooses for one trial of a service. */
export type TrialChoice = Partial<
  Pick<GenerateOptions, 'scenario' | 'conditions' | 'variant' | 'exotic' | 'inputSeed' | 'operations'>
>

export const ALL_FAMILIES = Object.keys(FAULT_FAMILIES) as readonly FaultFamily[]

/** Whether all cluster fault families are listed. Service families are ignored, because older lists lack them. */
export const hasClusterFamilies = (families: readonly FaultFamily[]): boolean =>
  CLUSTER_FAMILIES.every(family => families.includes(family))

/** @throws TrialError('config') if the workload could get none of the requested faults, because it is no service */
export function checkFamilies(
  { families, experiments = [], scenario }: Pick<GenerateOptions, 'families' | 'experiments' | 'scenario'>,
  workload: HasKind & { readonly name: string },
): void {
  const { name } = workload
  const onlyOfClients = families.length === 0 && experiments.length > 0 && experiments.every(isClientFault)
  if (isService(workload) && !hasOperations(workload) && onlyOfClients && scenario === undefined)
    throw new TrialError(
      'config',
      `the sweep of service '${name}' has no ${experiments.join(' or ')}, because it is no \`entry\` with an \`api\` or a \`generator\``,
      `name the request in a scenario, such as '${experiments[0]} after OffsetCommit'`,
    )
  if (isService(workload)) return
  if (scenario !== undefined) return checkWorkloadScenario(scenario, name, hasUserCode(workload))
  if (hasUserCode(workload) && experiments.some(fault => WORKLOAD_FAULTS.includes(fault))) return
  const named = [...families, ...experiments]
  if (named.length === 0 || CLUSTER_FAMILIES.some(family => families.includes(family))) return
  throw new TrialError(
    'config',
    `only services get faults of ${named.join(' and ')}, and '${name}' is no service`,
    `name a workload made with defineService, or choose among ${CLUSTER_FAMILIES.join(', ')}`,
  )
}

function checkWorkloadScenario(scenario: Experiment, name: string, isOwn: boolean): void {
  if (!isOwn)
    throw new TrialError(
      'config',
      `a scenario aims at the requests of your own code, and '${name}' is built in`,
      'name a workload made with defineService or defineWorkload',
    )
  const unfit = scenario.find(
    ({ fault, point }) => !WORKLOAD_FAULTS.includes(fault) || (fault === 'cut' && point.includes(' database ')),
  )
  if (unfit !== undefined)
    throw new TrialError(
      'config',
      `workload '${name}' cannot get '${experimentText([unfit])}'`,
      'only services get deploy and refuse, and lose their connection to a database; try kill, pause or delay',
    )
}

export const DEFAULT_GENERATE_OPTIONS: GenerateOptions = Object.freeze({
  workload: 'produce-consume',
  profile: 'any',
  operations: 0,
  chaosMs: 0,
  families: ALL_FAMILIES,
  faultRate: 'normal',
  defects: [],
  fixes: [],
  wire: 'objects',
  beyondBudget: false,
  brokers: 0,
})
