/**
 * What the fix of each known issue gives up. A fix only has to prove the cause of an anomaly, so it may drop a
 * guarantee that Kafka gives. Attribution switches fixes on by itself, and must not report that as a new violation.
 */
import type { KnownIssueId } from './known-issues.ts'

interface FixCost {
  /** What Kafka provides and the fixed cluster does not. It continues the sentence "The fix gives up". */
  readonly givesUp?: string
  /**
   * The anomalies that are no violations in a run with the fix. Absent if no checker demands what it gives up. A fix
   * that gives up availability allows nothing, because the cluster must still recover after the faults.
   */
  readonly allows?: readonly string[]
}

const NOTHING: FixCost = {}
const FAILS_DIRECTORY: FixCost = { givesUp: 'the availability of a log directory after a failed write to an index' }
const WAITS_FOR_REPLICATION: FixCost = {
  givesUp: 'the availability of a new coordinator until its log is replicated',
}

const FIX_COSTS: Readonly<Record<KnownIssueId, FixCost>> = {
  'KAFKA-14359': { givesUp: 'writes of a forgotten producer, until it starts again at sequence 0' },
  'KAFKA-14034': { givesUp: 'the retry of a batch that may be in the log: its send fails with an unknown outcome' },
  'expired-producer-repeats': { givesUp: 'the expiry of producer ids' },
  'deposed-coordinator-answers': {
    givesUp: 'fetches of offsets while the partition of the coordinator cannot commit a write',
  },
  'deposed-coordinator-keeps-members': {
    givesUp: 'heartbeats while the partition of the coordinator cannot commit a write',
  },
  'former-member-commits': { givesUp: 'commits to an empty group by a consumer that still sends its old member id' },
  'deposed-leader-resets-readers': {
    givesUp: 'auto.offset.reset for a position after the end of the log: the consumer waits instead',
  },
  'deposed-leader-delivers': { givesUp: 'deliveries while the share coordinator cannot commit a write' },
  'lost-deliveries-count': {
    givesUp: 'the delivery limit, for records whose lock expires or whose member leaves',
    // A release at the limit is still final, so a delivery after it remains the violation `redelivered-record`.
    allows: ['too-many-deliveries'],
  },
  'KAFKA-20742': { givesUp: 'share.auto.offset.reset for added partitions, which are read from offset 0' },
  'cleaned-before-copied': { givesUp: 'the removal of tombstones and transaction markers after delete.retention.ms' },
  'cleaner-trusts-crc': { givesUp: 'the compaction of a log with a corrupted batch' },
  'failed-index-repeats-offsets': FAILS_DIRECTORY,
  'failed-index-loses-abort': FAILS_DIRECTORY,
  'served-beyond-crc': { givesUp: 'the availability of a log directory with a corrupted file' },
  'coordinator-reads-stale-watermark': WAITS_FOR_REPLICATION,
  'KAFKA-17754': { givesUp: 'the configured transaction.version, which becomes 2' },
  'transaction-timeout-by-wall-clock': {
    givesUp: 'the start time of a transaction: its timeout starts again with each coordinator',
  },
  'verified-before-replication': WAITS_FOR_REPLICATION,
  'half-loaded-coordinator': { givesUp: 'the availability of a coordinator that cannot read all of its log' },
  'markers-before-replication': WAITS_FOR_REPLICATION,
  'last-replica-standing': { givesUp: 'the ISR membership of a broker after an unclean restart' },
  'removed-replica-stays-in-isr': { givesUp: 'commits while the ISR contains a broker that is no longer a replica' },
  'KAFKA-5494-snapshot': NOTHING,
  'producer-state-behind-log-start': NOTHING,
  'validation-ignores-epoch': NOTHING,
  'timestamp-below-log-start': NOTHING,
  'pending-isr-overwritten': NOTHING,
  'follower-offsets-outlive-epoch': NOTHING,
  'fetch-without-broker-epoch': NOTHING,
  'min-isr-applied-late': NOTHING,
  'truncated-append-acknowledged': NOTHING,
  'elr-outlives-replica': NOTHING,
  'last-leader-outlives-replica': NOTHING,
  'elr-cleared-without-leader': NOTHING,
  'shorter-copy-replaces-log': NOTHING,
  'deleted-records-return': NOTHING,
  'diverged-below-log-start': NOTHING,
  'watermark-waits-for-write': NOTHING,
  'late-heartbeat-unfences': NOTHING,
  'late-registration-replaces': { givesUp: 'the exclusion of a running broker whose epoch the controller refuses' },
  'KAFKA-15608': NOTHING,
  'epoch-start-behind-gap': NOTHING,
  'unrecorded-join': NOTHING,
  'static-member-reverted': NOTHING,
  'static-member-locked-out': NOTHING,
  'KAFKA-20434': NOTHING,
  'KAFKA-20601': NOTHING,
  'late-join-fences': NOTHING,
  'late-commit-wins': NOTHING,
  'offsets-by-name': NOTHING,
  'withdrawn-partitions-taken': NOTHING,
  'heartbeat-omits-partitions': NOTHING,
  'abort-index-hides-next': NOTHING,
  'empty-marker-forgets-epoch': NOTHING,
  'late-initialization-resets': NOTHING,
  'empty-state-skips-replay': NOTHING,
  'observer-ahead-of-leader': NOTHING,
  'metadata-log-start-forgotten': NOTHING,
  'late-init-fences': NOTHING,
  'late-add-opens-transaction': NOTHING,
  'last-epoch-not-stored': NOTHING,
  'stale-epoch-fences': NOTHING,
  'ZOOKEEPER-4785': NOTHING,
  'isr-ignores-broker-epoch': NOTHING,
  'alter-partition-meets-own-write': NOTHING,
  'deposed-controller-refuses-isr': NOTHING,
  'new-partition-meets-own-write': NOTHING,
  'deletion-stays-ineligible': NOTHING,
  'KAFKA-14845': NOTHING,
  'unconditional-znode-write': NOTHING,
  'late-control-request': NOTHING,
  'stale-topic-config': NOTHING,
  'create-topic-meets-own-write': NOTHING,
}

export const anomaliesAllowedBy = (fixes: readonly KnownIssueId[]): string[] =>
  fixes.flatMap(id => FIX_COSTS[id].allows ?? [])

/** A sentence for the manual and `trial explain`, or none if the fix gives up nothing. */
export function describeFixCost(id: string): string[] {
  const { givesUp, allows } = FIX_COSTS[id as KnownIssueId]
  if (givesUp === undefined) return []
  return [`The fix gives up ${givesUp}.${allows === undefined ? '' : ` A run with it allows ${allows.join(', ')}.`}`]
}
