/**
 * The guarantees that Kafka owes under a configuration and the faults of a trial. Every verdict lists those that it
 * enforced.
 *
 * The budget of lossy crashes: a committed record is on at least min(min.insync.replicas, replication factor) replicas,
 * because the leader does not advance its high watermark with fewer in-sync replicas (KIP-966, "strict min ISR"). So
 * one replica fewer than this minimum may lose unsynced data at a time. Without eligible leader replicas the last ISR
 * member can still be elected after an unclean restart, and the budget is 0. ZooKeeper mode never had them, yet
 * Kafka 3.9 makes the same promise: there the budget stays, and a loss must be attributed to a known issue.
 */
import type { MetadataMode } from '../src/config/cluster.ts'

export interface GuaranteeConfig {
  readonly acks: 0 | 1 | -1
  readonly replicationFactor: number
  /** The smallest value in force during the trial. */
  readonly minInsyncReplicas: number
  readonly uncleanLeaderElection: boolean
  readonly idempotence: boolean
  readonly retries: boolean
  readonly maxInFlight: number
  readonly isolation: 'read_uncommitted' | 'read_committed'
  readonly followerReads: boolean
  /**
   * The largest number of brokers that, at the same time, have lost unsynced data (machine crash) or everything (empty
   * disk) and have not yet rejoined every ISR. 0: none.
   */
  readonly lossyCrashes: number
  readonly cleanup: 'delete' | 'compact'
  /** Wall clocks are stepped or strobed, so a broker cannot rely on timestamps that it wrote earlier. */
  readonly clocksDisagree?: boolean
  /** Absent: `kraft`. */
  readonly metadata?: MetadataMode
  /** KIP-966 part 1 (`eligible.leader.replicas.version`); on by default. */
  readonly eligibleLeaderReplicas?: boolean
  /**
   * Voters of the metadata quorum (default 3), and how many of them lost unsynced data at the same time at most
   * (default 0).
   */
  readonly voters?: number
  readonly lossyVoterCrashes?: number
  /**
   * False when some faults never heal and the remaining servers may not suffice; then no progress is owed. Default
   * true.
   */
  readonly heals?: boolean
}

export interface GuaranteeSet {
  readonly config: GuaranteeConfig
  /** Ids of the guarantees that hold for this configuration and fault budget. */
  readonly owed: ReadonlySet<GuaranteeId>
  /** Anomalies that Kafka rules out, but a fix of a known issue in this run does not. */
  readonly allowedByFixes?: readonly string[]
}

export interface Guarantee {
  readonly id: string
  readonly promise: string
  readonly link: string
}

const list = [
  {
    id: 'integrity',
    promise: 'No record is invented or corrupted; one offset of a partition holds one value.',
    link: 'https://kafka.apache.org/documentation/#semantics',
  },
  {
    id: 'no-loss',
    promise:
      'A record acknowledged with acks=all is not lost while the faults stay within the budget of min.insync.replicas.',
    link: 'https://cwiki.apache.org/confluence/display/KAFKA/KIP-966%3A+Eligible+Leader+Replicas',
  },
  {
    id: 'read-stays',
    promise: 'What a consumer has read below the high watermark stays readable and does not change.',
    link: 'https://cwiki.apache.org/confluence/display/KAFKA/KIP-101+-+Alter+Replication+Protocol+to+use+Leader+Epoch+rather+than+High+Watermark+for+Truncation',
  },
  {
    id: 'no-duplicate',
    promise: 'A producer that is idempotent, or that never retries, writes each record at most once.',
    link: 'https://cwiki.apache.org/confluence/display/KAFKA/KIP-98+-+Exactly+Once+Delivery+and+Transactional+Messaging',
  },
  {
    id: 'send-order',
    promise: 'Records of one producer appear in a partition in the order in which they were sent.',
    link: 'https://cwiki.apache.org/confluence/display/KAFKA/KIP-98+-+Exactly+Once+Delivery+and+Transactional+Messaging',
  },
  {
    id: 'monotonic-poll',
    promise: 'A consumer without seek or reassignment never goes backwards and skips no record that it could read.',
    link: 'https://kafka.apache.org/documentation/#semantics',
  },
  {
    id: 'monotonic-end',
    promise: 'The end offset that one client sees never goes back.',
    link: 'https://cwiki.apache.org/confluence/display/KAFKA/KIP-207%3A+Offsets+returned+by+ListOffsetsResponse+should+be+monotonically+increasing+even+during+a+partition+leader+change',
  },
  {
    id: 'metadata-durable',
    promise: 'An acknowledged topic or configuration change is not lost.',
    link: 'https://cwiki.apache.org/confluence/display/KAFKA/KIP-595%3A+A+Raft+Protocol+for+the+Metadata+Quorum',
  },
  {
    id: 'liveness',
    promise:
      'After the faults stop, leaders, ISR and consumers recover within a bound derived from the configured timeouts.',
    link: 'https://cwiki.apache.org/confluence/display/KAFKA/KIP-966%3A+Eligible+Leader+Replicas',
  },
] as const satisfies readonly Guarantee[]

export type GuaranteeId = (typeof list)[number]['id']
export const GUARANTEES: readonly Guarantee[] = list

/** How many replicas may lose unsynced data at the same time without loss of a committed record. */
export function lossBudget(config: GuaranteeConfig): number {
  if (config.eligibleLeaderReplicas === false && config.metadata !== 'zookeeper') return 0
  return Math.min(config.minInsyncReplicas, config.replicationFactor) - 1
}

export function guaranteesFor(config: GuaranteeConfig): GuaranteeSet {
  const owed = new Set<GuaranteeId>(['integrity', 'monotonic-poll'])
  // A single voter commits before it has flushed (KafkaRaftClient#flushLeaderLog), so its machine crash may lose
  // metadata. Every server of ZooKeeper flushes first.
  const metadata = config.metadata === 'zookeeper' || (config.voters ?? 3) > 1 || (config.lossyVoterCrashes ?? 0) === 0
  const withinBudget = config.lossyCrashes <= lossBudget(config)
  if (metadata) owed.add('metadata-durable')
  if (metadata && withinBudget && !config.uncleanLeaderElection) {
    owed.add('read-stays')
    owed.add('monotonic-end')
    if (config.acks === -1) owed.add('no-loss')
  }
  if (config.idempotence || !config.retries) owed.add('no-duplicate')
  if (keepsOrder(config, owed)) owed.add('send-order')
  // Beyond the budget every replica that may become leader can have lost its data. Then only an unclean election gives
  // the partition a leader again.
  if ((config.heals ?? true) && metadata && (withinBudget || config.uncleanLeaderElection)) owed.add('liveness')
  return { config, owed }
}

/** The result follows `set`, because the guarantees of `trial serve` change during a run. */
export function withAllowedByFixes(set: GuaranteeSet, allowedByFixes: readonly string[]): GuaranteeSet {
  if (allowedByFixes.length === 0) return set
  return {
    allowedByFixes,
    get config() {
      return set.config
    },
    get owed() {
      return set.owed
    },
  }
}

/**
 * Without idempotence the order holds only with one batch in flight for each partition. Under acks=0 the producer does
 * not wait for the broker, so `maxInFlight` limits nothing, and a batch on a new connection may overtake an earlier
 * batch. With retries there is another condition: no acknowledged record may be lost. Otherwise the first copy could be
 * lost while a late second copy lands behind a later record.
 */
function keepsOrder(config: GuaranteeConfig, owed: ReadonlySet<GuaranteeId>): boolean {
  if (config.idempotence) return true
  if (config.maxInFlight !== 1 || config.acks === 0) return false
  return !config.retries || owed.has('no-loss')
}

/**
 * Why this configuration does not give a guarantee, as the end of a sentence: "acks=1 does not guarantee that a record
 * is kept". Undefined if it gives it, or if no setting alone is the reason.
 */
export function whyNotOwed(id: GuaranteeId, set: GuaranteeSet): string | undefined {
  const { config, owed } = set
  if (owed.has(id)) return undefined
  switch (id) {
    case 'no-loss':
      return config.acks === -1 ? whyNotDurable(config) : `acks=${config.acks} does not guarantee that a record is kept`
    case 'read-stays':
    case 'monotonic-end':
      return whyNotDurable(config)
    case 'no-duplicate':
      return 'a producer without idempotence may write a record again when it repeats a request'
    case 'send-order':
      return 'only an idempotent producer keeps the order when it repeats requests'
    default:
      return undefined
  }
}

function whyNotDurable(config: GuaranteeConfig): string | undefined {
  if (config.uncleanLeaderElection) return 'an unclean leader election may lose records'
  const { lossyCrashes, minInsyncReplicas, replicationFactor } = config
  if (lossyCrashes <= lossBudget(config)) return undefined
  const copies = Math.min(minInsyncReplicas, replicationFactor)
  const kept = copies === 1 ? 'one broker alone may have a record' : `only ${copies} brokers need to have a record`
  const setting =
    replicationFactor <= minInsyncReplicas
      ? `replication factor ${replicationFactor}`
      : `min.insync.replicas=${minInsyncReplicas}`
  return `with ${setting} ${kept}, and ${lossyCrashes} failed${lossyCrashes > 1 ? ' together' : ''}`
}
