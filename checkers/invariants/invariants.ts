/**
 * All white-box monitors behind one observer. Each observation first updates the shared state of the cluster, then
 * every monitor checks it. For the most frequent observations, appends and moves of the high watermark, the amortised
 * cost hardly depends on the length of the logs.
 */
import { belongsTo, type InModes } from '../../src/config/metadata-modes.ts'
import type { Wiretap } from '../../src/simulator/api/exchange.ts'
import type { Observation, ObservationKind, Observer } from '../../src/simulator/api/observation.ts'
import { CLIENT_RULES, ClientRules } from '../clients/client-rules.ts'
import type { CheckResult, Finding } from '../contract.ts'
import { ClusterShadow } from './cluster-shadow.ts'
import { CandidateCompleteness, LeaderCompleteness } from './completeness.ts'
import type { InvariantMonitor, MonitorContext } from './invariant-monitor.ts'
import { LeaderTransitions } from './leader-transitions.ts'
import { QuorumSuperset, TwoLeadersOneEpoch } from './leadership.ts'
import { Compaction } from './compaction.ts'
import { Convergence, differences } from './convergence.ts'
import { EpochRegression } from './epoch-regression.ts'
import { Fencing } from './fencing.ts'
import { CoordinatorStateMonitor, SingleOwner } from './groups.ts'
import { HighWatermarkRegression } from './high-watermark-regression.ts'
import { LogDivergence } from './log-divergence.ts'
import { LogStart } from './log-start.ts'
import { MetadataRegression } from './metadata-regression.ts'
import { MetadataSnapshots, VoterChangesMonitor } from './metadata-snapshots.ts'
import { ProducerStateMonitor } from './producer-state.ts'
import { Refusals } from './refusals.ts'
import { RULE_BOOKS } from './rules/rule-books.ts'
import { RuleMonitor } from './rules/rule-monitor.ts'
import { Watch, WireWatch } from './rules/watch.ts'
import { SingleHolder } from './share-records.ts'
import { TimeIndexMonitor } from './time-index.ts'
import { TransactionAgreement } from './transaction-agreement.ts'
import { ControlPlaneMonitor, disagreements } from './zookeeper/control-plane.ts'
import { EnsembleAgreement } from './zookeeper/ensemble-agreement.ts'
import { PartitionStates } from './zookeeper/partition-states.ts'

interface MonitorKind extends InModes {
  readonly name: string
  readonly describes: string
  readonly create: (context: MonitorContext, cluster: ClusterShadow) => InvariantMonitor
}

const STATE_MONITORS: readonly MonitorKind[] = [
  {
    name: 'log-divergence',
    describes: 'replicas agree on all committed records, and on each batch with the same offset and leader epoch',
    create: (context, cluster) => new LogDivergence(context, cluster),
  },
  {
    name: 'leader-completeness',
    describes: 'a new leader has all committed records',
    create: (context, cluster) => new LeaderCompleteness(context, cluster),
  },
  {
    name: 'candidate-completeness',
    describes: 'every unfenced member of the ISR and ELR has all committed records',
    create: (context, cluster) => new CandidateCompleteness(context, cluster),
  },
  {
    name: 'quorum-superset',
    describes: 'a leader commits only with an ISR that contains every replica that the controller could elect',
    create: (context, cluster) => new QuorumSuperset(context, cluster),
  },
  {
    name: 'two-leaders-one-epoch',
    describes:
      'each epoch has one leader, for partitions, the metadata quorum, the ZooKeeper ensemble and its controller',
    create: (context, cluster) => new TwoLeadersOneEpoch(context, cluster),
  },
  {
    name: 'reigns',
    describes: 'a broker becomes leader once in each epoch, and stops writing when it learns of a newer leader',
    create: (context, cluster) => new LeaderTransitions(context, cluster),
  },
  {
    name: 'fencing',
    describes:
      'only active brokers are elected or join an ISR, and a broker is unfenced only after it has applied its ' +
      'registration',
    create: (context, cluster) => new Fencing(context, cluster),
  },
  {
    name: 'metadata-regression',
    only: 'kraft',
    describes: 'committed metadata is never truncated or changed',
    create: (context, cluster) => new MetadataRegression(context, cluster),
  },
  {
    name: 'metadata-snapshots',
    only: 'kraft',
    describes: 'a metadata snapshot equals the committed state of the log before it',
    create: (context, cluster) => new MetadataSnapshots(context, cluster),
  },
  {
    name: 'voter-changes',
    only: 'kraft',
    describes: 'voters of the quorum change one at a time',
    create: (context, cluster) => new VoterChangesMonitor(context, cluster),
  },
  {
    name: 'epoch-regression',
    describes: 'epochs and votes never go back',
    create: (context, cluster) => new EpochRegression(context, cluster),
  },
  {
    name: 'hw-regression',
    describes: 'the high watermark of a leader only rises',
    create: (context, cluster) => new HighWatermarkRegression(context, cluster),
  },
  {
    name: 'log-start',
    describes: 'the log start only rises, and retention removes only expired segments',
    create: (context, cluster) => new LogStart(context, cluster),
  },
  {
    name: 'time-index',
    describes: 'a search by timestamp returns the first record with at least this timestamp',
    create: (context, cluster) => new TimeIndexMonitor(context, cluster),
  },
  {
    name: 'producer-state',
    describes: 'the producer state of a replica equals a replay of its log',
    create: (context, cluster) => new ProducerStateMonitor(context, cluster),
  },
  {
    name: 'transaction-agreement',
    describes: 'coordinators, open transactions and markers never contradict each other',
    create: (context, cluster) => new TransactionAgreement(context, cluster),
  },
  {
    name: 'compaction',
    describes: 'the log cleaner keeps every record that is still needed',
    create: (context, cluster) => new Compaction(context, cluster),
  },
  {
    name: 'coordinator-state',
    describes: 'every coordinator that replays the same log has the same state',
    create: (context, cluster) => new CoordinatorStateMonitor(context, cluster),
  },
  {
    name: 'single-owner',
    describes: 'a partition of a group belongs to one member at a time',
    create: (context, cluster) => new SingleOwner(context, cluster),
  },
  {
    name: 'single-holder',
    describes: 'one member at a time holds a record of a share group, and completed records are not delivered again',
    create: (context, cluster) => new SingleHolder(context, cluster),
  },
  {
    name: 'refusals',
    only: 'kraft',
    describes: 'servers refuse requests that are invalid, stale or misdirected',
    create: (context, cluster) => new Refusals(context, cluster),
  },
  {
    name: 'convergence',
    describes: 'after recovery, all in-sync replicas have the same log',
    create: (context, cluster) => new Convergence(context, cluster),
  },
  {
    name: 'ensemble-agreement',
    only: 'zookeeper',
    describes: 'ZooKeeper keeps every committed write, and servers with the same zxid have the same znodes',
    create: (context, cluster) => new EnsembleAgreement(context, cluster),
  },
  {
    name: 'partition-states',
    only: 'zookeeper',
    describes: 'only the latest controller writes to ZooKeeper, and brokers act only on states that it has held',
    create: (context, cluster) => new PartitionStates(context, cluster),
  },
  {
    name: 'control-plane',
    only: 'zookeeper',
    describes: 'after recovery, every broker is registered, and its roles and metadata cache agree with ZooKeeper',
    create: (context, cluster) => new ControlPlaneMonitor(context, cluster),
  },
]

export const MONITORS: readonly Omit<MonitorKind, 'create'>[] = [...STATE_MONITORS, ...RULE_BOOKS, CLIENT_RULES]

export class Invariants implements Observer {
  readonly cluster: ClusterShadow
  readonly wiretap: Wiretap | undefined
  readonly clientRules: ClientRules | undefined
  private readonly watch: WireWatch | undefined
  /** The monitors that get observations. Those of rules get what they have asked the watch for. */
  private readonly ofState: readonly InvariantMonitor[]
  private readonly byKind = new Map<ObservationKind, readonly InvariantMonitor[]>()
  private readonly monitors: readonly InvariantMonitor[]
  private readonly isSelected: (monitor: { readonly name: string }) => boolean

  /** `names`: the monitors that check; all by default. `hasGuides`: the other monitors run as well, see `guides`. */
  constructor(context: MonitorContext, names?: readonly string[], hasGuides = false) {
    this.cluster = new ClusterShadow(context.servers)
    this.isSelected = ({ name }) => names === undefined || names.includes(name)
    const { cluster } = this
    const runs = (kind: Omit<MonitorKind, 'create'>): boolean =>
      belongsTo(kind, cluster.mode) && (hasGuides || this.isSelected(kind))
    this.ofState = STATE_MONITORS.filter(runs).map(({ create }) => create(context, cluster))
    // Rules are no guides: most name a wrong step, and no state that a follow-up could expose.
    const books = RULE_BOOKS.filter(book => runs(book) && this.isSelected(book))
    const watch = books.length === 0 ? undefined : context.setting && new Watch(context.setting, cluster)
    const ofRules = watch === undefined ? [] : books.map(book => new RuleMonitor(book, context, watch))
    this.monitors = [...this.ofState, ...ofRules]
    const clients = this.isSelected(CLIENT_RULES) ? context.clients : undefined
    this.wiretap = this.watch = watch ?? (clients && new WireWatch(context.setting?.stray))
    this.clientRules = clients && new ClientRules(this.watch!, clients, context.guarantees)
  }

  /** `request-sent` is half of all observations, and changes no state of any server. */
  wants(kind: ObservationKind): boolean {
    return kind !== 'request-sent'
  }

  observe(event: Observation, node: string, incarnation: number, time: number): void {
    this.cluster.observe(event, node, time)
    const { kind } = event
    let monitors = this.byKind.get(kind)
    if (monitors === undefined)
      this.byKind.set(kind, (monitors = this.ofState.filter(({ kinds }) => kinds?.includes(kind) ?? true)))
    for (const monitor of monitors) monitor.observe(event, node, incarnation, time)
    this.watch?.observe(event, node, time)
  }

  /**
   * True if all in-sync replicas agree by now, and in ZooKeeper mode all brokers with ZooKeeper. Does not depend on the
   * selected monitors, because a trial waits for agreement and must last equally long with any selection.
   */
  inSyncReplicasAgree(isUp: (host: string) => boolean): boolean {
    if (this.cluster.mode === 'zookeeper' && disagreements(this.cluster).next().done !== true) return false
    return differences(this.cluster, isUp).next().done === true
  }

  /** Call when the trial has settled: all faults have healed, the ISRs are full, all records were read. */
  checkSettled(isUp: (host: string) => boolean, time: number): void {
    this.cluster.settle(time)
    for (const monitor of this.monitors) monitor.checkSettled(isUp, time)
    this.watch?.settle(time)
  }

  results(): CheckResult[] {
    return [
      ...this.monitors.filter(this.isSelected).map(monitor => monitor.result()),
      ...(this.clientRules?.results() ?? []),
    ]
  }

  /** Findings of the monitors that run without checking. */
  guides(): Finding[] {
    return this.monitors.flatMap(monitor => (this.isSelected(monitor) ? [] : monitor.finish()))
  }
}
