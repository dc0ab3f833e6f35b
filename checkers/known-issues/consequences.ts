/** The anomalies that each known issue of Kafka can cause. It explains no other anomaly (known-issues.ts). */
import type { KnownIssueId } from '../../src/config/known-issues/known-issues.ts'

/**
 * Anomalies that can follow when a log with fewer committed records replaces another log. A `duplicate` follows only if
 * its copies lie in different logs, which known-issues.ts decides for each finding.
 */
const LOSS_OF_COMMITTED = [
  'leader-completeness',
  'candidate-completeness',
  'log-divergence',
  'lost-write',
  'unseen',
  'vanished-read',
  'forgotten-producer',
  'inconsistent-offsets',
  'offset-regression',
  'nonmonotonic-send',
  'int-nonmonotonic-send',
  'reorder',
  'nonmonotonic-poll',
  'int-nonmonotonic-poll',
  'poll-skip',
  'int-poll-skip',
  'missed-truncation',
  'lost-latest',
  'tombstone-missed',
  'torn-transaction',
  'wrong-total',
  'negative-balance',
  'missing-output',
  // A pipeline names its input by offset, and has then read two records at one offset.
  'duplicate-output',
  'wrong-record',
  'undelivered-record',
  'redelivered-record',
]

/** Anomalies that can follow when a replica serves an aborted transaction as committed, or never ends it. */
const LOSS_OF_ABORT = [
  'aborted-read',
  'G1a',
  'G1b',
  'torn-transaction',
  'vanished-read',
  'poll-skip',
  'int-poll-skip',
  'duplicate',
  'reorder',
  'lost-latest',
  'tombstone-missed',
  'wrong-compaction',
  'wrong-total',
  'negative-balance',
  'duplicate-output',
  'unexpected-output',
  'missing-output',
  'unseen',
  'hanging-transaction',
  'no-progress',
]

/** Anomalies of a partition in which the producer state of a replica does not follow from its log. */
export const WRONG_PRODUCER_STATE: ReadonlySet<string> = new Set(['producer-state-mismatch', 'forgotten-producer'])

/** Anomalies that can follow when a transaction coordinator does not know a transaction, or its outcome. */
const LOSS_OF_TRANSACTIONS = [
  'coordinator-state-mismatch',
  'two-outcomes',
  'undecided-marker',
  'unknown-transaction',
  'hanging-transaction',
  'torn-transaction',
  'aborted-read',
  'lost-write',
  'unseen',
  'vanished-read',
  'G1a',
  'G1b',
  'wrong-total',
  'negative-balance',
  'duplicate-output',
  'missing-output',
  'unexpected-output',
  'fenced-living-producer',
]

/** Anomalies that can follow when a group coordinator does not know the latest offsets and members of a group. */
const LOSS_OF_GROUPS = [
  'coordinator-state-mismatch',
  'nonlinearizable',
  'commit-regression',
  'vanished-offset',
  // The group counts its generations from an earlier one again, so two members own a partition in one generation.
  'double-ownership',
  // A pipeline continues at an older offset, or where auto.offset.reset says.
  'duplicate-output',
  'missing-output',
]

/**
 * Anomalies that can follow when a group coordinator loads a log that lacks the tombstones of a removed member. The
 * member returns with its old partitions, which other members own by now.
 */
export const RETURN_OF_MEMBERS: ReadonlySet<string> = new Set(['two-owners'])

/**
 * Anomalies that can follow when a transaction with offsets of a group gets the wrong outcome. The group then has an
 * offset that was aborted, or lacks an offset that was committed.
 */
export const WRONG_OUTCOME_OF_OFFSETS: ReadonlySet<string> = new Set(['nonlinearizable'])

/**
 * By internal topic: the anomalies that can follow, on any partition, when a coordinator loads a log that lacks
 * committed records (coordinator-logs.ts). A loss in another topic explains none of them in this way.
 */
export const LOSS_OF_COORDINATOR_STATE: ReadonlyMap<string, ReadonlySet<string>> = new Map([
  // No coordinator ends a forgotten transaction, so consumers with read_committed never get past it.
  ['__transaction_state', new Set(['no-progress', ...LOSS_OF_TRANSACTIONS])],
  ['__consumer_offsets', new Set(LOSS_OF_GROUPS)],
  [
    '__share_group_state',
    new Set(['coordinator-state-mismatch', 'redelivered-record', 'decided-record-acquired', 'undelivered-record']),
  ],
])

/** Anomalies that can follow when a late control request deletes a replica in use, or creates a deleted one again. */
export const RETURN_OF_REPLICAS: ReadonlySet<string> = new Set([
  'reign-restarted',
  'epoch-regression',
  ...LOSS_OF_COMMITTED,
])

/** Anomalies that can follow when znodes step back: epochs are used twice, and removed members return to an ISR. */
export const LOSS_OF_ZNODES = [
  'lost-znode-write',
  'lost-metadata',
  'epoch-regression',
  'two-leaders-one-epoch',
  'quorum-superset',
  'unregistered-broker',
  'no-controller',
  'leaderless-partition',
  'leader-out-of-step',
  'stale-metadata-cache',
  'outdated-update-metadata',
  'no-convergence',
  'no-progress',
  ...LOSS_OF_COMMITTED,
]

/** Anomalies that can follow when a leader never learns the state that ZooKeeper holds for its partition. */
const STUCK_LEADER = ['no-progress', 'leader-out-of-step']

/** By the id of the switch (`--fix`) that corrects a known issue: the anomalies that the behaviour can cause. */
export const CONSEQUENCES: Readonly<Record<KnownIssueId, ReadonlySet<string>>> = {
  'KAFKA-14359': new Set(['reorder', 'nonmonotonic-send', 'int-nonmonotonic-send', 'duplicate']),
  'KAFKA-5494-snapshot': new Set(['duplicate', 'reorder', 'nonmonotonic-send', 'int-nonmonotonic-send']),
  // A renumbered batch keeps its old timestamp, from which the expiry of its producer then counts.
  'KAFKA-14034': new Set(['forgotten-producer', 'duplicate', 'reorder', 'nonmonotonic-send', 'int-nonmonotonic-send']),
  'producer-state-behind-log-start': new Set([
    'forgotten-producer',
    'duplicate',
    'reorder',
    'nonmonotonic-send',
    'int-nonmonotonic-send',
  ]),
  'expired-producer-repeats': new Set(['duplicate', 'reorder', 'nonmonotonic-send', 'int-nonmonotonic-send']),
  'validation-ignores-epoch': new Set(['missed-truncation']),
  'timestamp-below-log-start': new Set(['wrong-offset-for-timestamp']),
  'pending-isr-overwritten': new Set(['quorum-superset', ...LOSS_OF_COMMITTED]),
  'follower-offsets-outlive-epoch': new Set(LOSS_OF_COMMITTED),
  'fetch-without-broker-epoch': new Set(LOSS_OF_COMMITTED),
  'min-isr-applied-late': new Set(LOSS_OF_COMMITTED),
  'truncated-append-acknowledged': new Set(LOSS_OF_COMMITTED),
  'elr-outlives-replica': new Set(['no-progress', ...LOSS_OF_COMMITTED]),
  'last-leader-outlives-replica': new Set(['no-progress']),
  'elr-cleared-without-leader': new Set(['no-progress', ...LOSS_OF_COMMITTED]),
  'shorter-copy-replaces-log': new Set(LOSS_OF_COMMITTED),
  'deleted-records-return': new Set(LOSS_OF_COMMITTED),
  'diverged-below-log-start': new Set([
    'inconsistent-offsets',
    'lost-write',
    'unseen',
    'reorder',
    'nonmonotonic-send',
    'int-nonmonotonic-send',
    'lost-latest',
    'producer-state-mismatch',
  ]),
  'watermark-waits-for-write': new Set(['no-progress']),
  'late-heartbeat-unfences': new Set(['inactive-broker-chosen']),
  'KAFKA-15608': new Set([
    'no-progress',
    'no-convergence',
    'log-divergence',
    'leader-completeness',
    'candidate-completeness',
    'lost-write',
    'unseen',
    'inconsistent-offsets',
  ]),
  'epoch-start-behind-gap': new Set([
    'log-divergence',
    'no-convergence',
    'leader-completeness',
    'candidate-completeness',
    'producer-state-mismatch',
    'inconsistent-offsets',
    'lost-latest',
    'tombstone-missed',
    'vanished-read',
    'duplicate',
    'reorder',
    'nonmonotonic-send',
    'int-nonmonotonic-send',
    'aborted-read',
    'wrong-compaction',
  ]),
  'deposed-coordinator-answers': new Set([
    'vanished-offset',
    'nonlinearizable',
    'commit-regression',
    'duplicate-output',
    'fenced-living-producer',
  ]),
  'deposed-coordinator-keeps-members': new Set(['overlapping-ownership', 'removed-healthy-member']),
  'unrecorded-join': new Set(['fenced-living-member']),
  'static-member-reverted': new Set(['fenced-living-member']),
  // No checker judges which assignor a group uses, or which static members a group admits.
  'static-member-locked-out': new Set(),
  'KAFKA-20434': new Set(),
  'KAFKA-20601': new Set(),
  'late-join-fences': new Set(['fenced-living-member']),
  'late-commit-wins': new Set(['commit-regression', 'nonlinearizable', 'duplicate-output', 'missing-output']),
  'former-member-commits': new Set(['vanished-offset', 'fenced-commit', 'duplicate-output']),
  'offsets-by-name': new Set(['missing-output']),
  'withdrawn-partitions-taken': new Set(['double-ownership', 'overlapping-ownership', 'fenced-commit']),
  'abort-index-hides-next': new Set([
    'aborted-read',
    'vanished-read',
    'G1a',
    'G1b',
    'torn-transaction',
    'inconsistent-offsets',
    'duplicate-output',
    'unexpected-output',
    'wrong-total',
    'wrong-compaction',
    'lost-latest',
    'duplicate',
    'reorder',
  ]),
  'deposed-leader-resets-readers': new Set(['duplicate-output', 'missing-output']),
  'empty-marker-forgets-epoch': new Set([
    'producer-state-mismatch',
    'duplicate',
    'reorder',
    'nonmonotonic-send',
    'int-nonmonotonic-send',
    'hanging-transaction',
    'torn-transaction',
    'unknown-transaction',
    'aborted-read',
    'no-progress',
  ]),
  'deposed-leader-delivers': new Set(['redelivered-record']),
  'lost-deliveries-count': new Set(['undelivered-record', 'redelivered-record']),
  // With share.auto.offset.reset=latest, an emptied state skips records.
  'late-initialization-resets': new Set(['redelivered-record', 'decided-record-acquired', 'undelivered-record']),
  'KAFKA-20742': new Set(['undelivered-record']),
  'cleaned-before-copied': new Set([
    'nonlinearizable',
    'coordinator-state-mismatch',
    'aborted-read',
    'G1a',
    'G1b',
    'torn-transaction',
    'vanished-read',
    'lost-write',
    'unseen',
    'lost-latest',
    'tombstone-missed',
    'hanging-transaction',
    'no-progress',
    'wrong-total',
    'negative-balance',
    'duplicate-output',
    'unexpected-output',
    'missing-output',
  ]),
  'cleaner-trusts-crc': new Set([
    'invented-value',
    'inconsistent-offsets',
    'lost-latest',
    'tombstone-missed',
    'wrong-compaction',
    'broker-assertion',
  ]),
  'failed-index-repeats-offsets': new Set([
    ...LOSS_OF_COMMITTED,
    ...LOSS_OF_ABORT,
    'no-convergence',
    'producer-state-mismatch',
    'wrong-offset-for-timestamp',
    'forgotten-producer',
    // A fetch ends at the position of an offset, and an earlier batch of the file may have a later offset.
    'replica-breaks-rule',
  ]),
  // The log itself stays right: offsets that repeat after this failure are a defect (KAFKA-7866).
  'failed-index-loses-abort': new Set(LOSS_OF_ABORT),
  'empty-state-skips-replay': new Set(['producer-state-mismatch', ...LOSS_OF_ABORT]),
  'served-beyond-crc': new Set(LOSS_OF_COMMITTED),
  'observer-ahead-of-leader': new Set(['no-progress']),
  'metadata-log-start-forgotten': new Set(['broker-assertion', 'no-progress']),
  'coordinator-reads-stale-watermark': new Set([
    'vanished-offset',
    'nonlinearizable',
    'commit-regression',
    'duplicate-output',
  ]),
  'KAFKA-17754': new Set([
    'undecided-marker',
    'unknown-transaction',
    'hanging-transaction',
    'torn-transaction',
    'aborted-read',
    'lost-write',
    'unseen',
    'vanished-read',
    'G1a',
    'G1b',
    'precommitted-read',
    'no-progress',
    'wrong-total',
    'negative-balance',
    'duplicate-output',
    'missing-output',
    'unexpected-output',
  ]),
  'transaction-timeout-by-wall-clock': new Set(['no-progress', 'fenced-living-producer']),
  'late-init-fences': new Set(['fenced-living-producer']),
  'late-add-opens-transaction': new Set(['fenced-living-producer']),
  'last-epoch-not-stored': new Set(['fenced-living-producer']),
  'stale-epoch-fences': new Set(['fenced-living-producer']),
  'verified-before-replication': new Set([
    'hanging-transaction',
    'unknown-transaction',
    'no-progress',
    'torn-transaction',
    'aborted-read',
    'G1a',
    'G1b',
    'wrong-total',
    'negative-balance',
    'duplicate-output',
    'unexpected-output',
  ]),
  'half-loaded-coordinator': new Set(LOSS_OF_TRANSACTIONS),
  'markers-before-replication': new Set([
    'two-outcomes',
    'undecided-marker',
    'hanging-transaction',
    'torn-transaction',
    'lost-write',
    'unseen',
    'vanished-read',
    'G1a',
    'G1b',
    'precommitted-read',
    'no-progress',
    'wrong-total',
    'negative-balance',
    'duplicate-output',
    'missing-output',
    'unexpected-output',
  ]),
  'ZOOKEEPER-4785': new Set(LOSS_OF_ZNODES),
  // A leader that has rolled the change back after a refusal does not count the member of a late copy.
  'isr-ignores-broker-epoch': new Set(['quorum-superset', ...LOSS_OF_COMMITTED]),
  // If no controller saw it go, the broker leads again in its old epoch, and writes other batches at the same offsets.
  'last-replica-standing': new Set(['no-convergence', ...LOSS_OF_COMMITTED]),
  'removed-replica-stays-in-isr': new Set(LOSS_OF_COMMITTED),
  'alter-partition-meets-own-write': new Set(STUCK_LEADER),
  'deposed-controller-refuses-isr': new Set(STUCK_LEADER),
  'new-partition-meets-own-write': new Set([...STUCK_LEADER, 'leaderless-partition', 'stale-metadata-cache']),
  'deletion-stays-ineligible': new Set(['no-progress']),
  'KAFKA-14845': new Set(['no-progress', 'unregistered-broker']),
  'unconditional-znode-write': new Set(['lost-metadata', 'no-progress']),
  'late-control-request': new Set(['no-progress', 'stale-metadata-cache', 'leader-out-of-step']),
  // What a coordinator loses with its log is in `LOSS_OF_COORDINATOR_STATE`.
  'stale-topic-config': new Set(),
  // No checker concludes from a failed creation that the topic does not exist.
  'create-topic-meets-own-write': new Set(),
}

/** True if the known issue can make a log with fewer committed records replace another log. */
export function canLoseCommitted(issue: KnownIssueId): boolean {
  return CONSEQUENCES[issue].has('leader-completeness')
}
