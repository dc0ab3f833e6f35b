/**
 * The harms of each known issue of Kafka: the anomalies that it can cause, the rules that it can break, and how a run
 * shows that it did. It explains no other finding (known-issues.ts).
 */
import type { KnownIssueId } from '../../src/catalogue/known-issues/known-issues.ts'
import {
  onAbortedRecords,
  onBatchOutOfOrder,
  onBrokenSequence,
  onDamage,
  onDivergence,
  onEarlierRecord,
  onFencing,
  onForgottenBatch,
  onLastingState,
  onLossAfterCompaction,
  onLostRecords,
  onOpenTransaction,
  onRecords,
  onRenumberedBatch,
  onReplicaState,
  onSkippedCommit,
  onSkippedRecord,
  onTransaction,
  onUncheckedProducer,
  onUndoneCommit,
  onUnsafeCommit,
  onWrongResponse,
} from './dependence.ts'
import {
  type Harm,
  harm,
  LOSS_OF_ABORT,
  LOSS_OF_COMMIT,
  LOSS_OF_COMMITTED,
  LOSS_OF_COORDINATOR_STATE,
  LOSS_OF_IDEMPOTENCE,
  LOSS_OF_TRANSACTIONS,
  LOSS_OF_ZNODES,
  STUCK_LEADER,
  STUCK_READERS,
  WRONG_OUTCOME,
} from './harms.ts'
import type { Mechanism } from './mechanisms.ts'

/** By the id of the switch (`--fix`) that corrects a known issue. */
const CONSEQUENCES: Readonly<Record<KnownIssueId, readonly Harm[]>> = {
  'KAFKA-14359': [harm(onBatchOutOfOrder, LOSS_OF_IDEMPOTENCE)],
  'KAFKA-5494-snapshot': [harm(onForgottenBatch, LOSS_OF_IDEMPOTENCE)],
  // A renumbered batch keeps its old timestamp, from which the expiry of its producer then counts.
  'KAFKA-14034': [harm(onBrokenSequence, LOSS_OF_IDEMPOTENCE), harm(onRenumberedBatch, ['forgotten-producer'])],
  'producer-state-behind-log-start': [
    harm(onForgottenBatch, LOSS_OF_IDEMPOTENCE),
    harm(onReplicaState, ['forgotten-producer']),
  ],
  'expired-producer-repeats': [harm(onForgottenBatch, LOSS_OF_IDEMPOTENCE)],
  'validation-ignores-epoch': [harm(onRecords, ['missed-truncation'])],
  'timestamp-below-log-start': [harm(onWrongResponse, ['wrong-offset-for-timestamp'])],
  'pending-isr-overwritten': [harm(onUnsafeCommit, ['quorum-superset', ...LOSS_OF_COMMITTED])],
  'follower-offsets-outlive-epoch': [harm(onUnsafeCommit, LOSS_OF_COMMITTED)],
  'fetch-without-broker-epoch': [harm(onLostRecords, LOSS_OF_COMMITTED)],
  'min-isr-applied-late': [harm(onUnsafeCommit, LOSS_OF_COMMITTED)],
  'truncated-append-acknowledged': [harm(onDivergence, LOSS_OF_COMMITTED)],
  'elr-outlives-replica': [
    harm(onLostRecords, ['no-progress', ...LOSS_OF_COMMITTED]),
    harm(onLastingState, ['no-progress']),
  ],
  'last-leader-outlives-replica': [harm(onLastingState, ['no-progress'])],
  'elr-cleared-without-leader': [
    harm(onLostRecords, ['no-progress', ...LOSS_OF_COMMITTED]),
    harm(onLastingState, ['no-progress']),
  ],
  'shorter-copy-replaces-log': [harm(onLostRecords, LOSS_OF_COMMITTED)],
  'deleted-records-return': [harm(onRecords, LOSS_OF_COMMITTED)],
  'diverged-below-log-start': [
    harm(onDivergence, [
      'inconsistent-offsets',
      'lost-write',
      'unseen',
      'reorder',
      'nonmonotonic-send',
      'int-nonmonotonic-send',
      'lost-latest',
      'producer-state-mismatch',
      // After a crash the log start can go back, so that the replica serves its own records below it again.
      'vanished-read',
      'duplicate',
    ]),
  ],
  'watermark-waits-for-write': [harm(onLastingState, ['no-progress'])],
  'late-heartbeat-unfences': [harm(onLastingState, ['inactive-broker-chosen'])],
  'late-registration-replaces': [harm(onLastingState, ['no-progress'])],
  'KAFKA-15608': [
    harm(onDivergence, [
      'no-convergence',
      'log-divergence',
      'leader-completeness',
      'candidate-completeness',
      'lost-write',
      'unseen',
      'inconsistent-offsets',
    ]),
    harm(onLastingState, ['no-progress']),
  ],
  'epoch-start-behind-gap': [
    harm(onDivergence, [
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
  ],
  'deposed-coordinator-answers': [
    harm(onWrongResponse, ['vanished-offset', 'nonlinearizable', 'commit-regression', 'duplicate-output']),
    harm(onFencing, ['fenced-living-producer']),
  ],
  'deposed-coordinator-keeps-members': [harm(onWrongResponse, ['overlapping-ownership', 'removed-healthy-member'])],
  'unrecorded-join': [harm(onWrongResponse, ['fenced-living-member'])],
  'static-member-reverted': [harm(onWrongResponse, ['fenced-living-member'])],
  // No checker checks which assignor a group uses, or which static members a group admits.
  'static-member-locked-out': [],
  'KAFKA-20434': [],
  'KAFKA-20601': [],
  'late-join-fences': [harm(onWrongResponse, ['fenced-living-member'])],
  'late-commit-wins': [
    harm(onWrongResponse, ['commit-regression', 'nonlinearizable', 'duplicate-output']),
    // A consumer that commits first may begin its work on a record after that commit has been undone.
    harm(onUndoneCommit, ['duplicate-output']),
    harm(onEarlierRecord, ['missing-output']),
  ],
  'former-member-commits': [harm(onWrongResponse, ['vanished-offset', 'fenced-commit', 'duplicate-output'])],
  'offsets-by-name': [harm(onRecords, ['missing-output'])],
  'heartbeat-omits-partitions': [harm(onWrongResponse, ['double-ownership', 'overlapping-ownership'])],
  'withdrawn-partitions-taken': [harm(onWrongResponse, ['double-ownership', 'overlapping-ownership', 'fenced-commit'])],
  'abort-index-hides-next': [
    harm(onAbortedRecords, [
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
  ],
  'deposed-leader-resets-readers': [harm(onWrongResponse, ['duplicate-output']), harm(onRecords, ['missing-output'])],
  'empty-marker-forgets-epoch': [
    harm(onUncheckedProducer, [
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
    harm(onReplicaState, ['producer-state-mismatch']),
  ],
  'deposed-leader-delivers': [harm(onRecords, ['redelivered-record'])],
  'lost-deliveries-count': [harm(onRecords, ['undelivered-record', 'redelivered-record'])],
  // With share.auto.offset.reset=latest, an emptied state skips records.
  'late-initialization-resets': [
    harm(onWrongResponse, ['redelivered-record', 'decided-record-acquired']),
    harm(onSkippedRecord, ['undelivered-record']),
  ],
  'KAFKA-20742': [harm(onSkippedRecord, ['undelivered-record'])],
  'cleaned-before-copied': [
    harm(onRecords, [
      'nonlinearizable',
      'coordinator-state-mismatch',
      'aborted-read',
      'G1a',
      'G1b',
      'torn-transaction',
      'vanished-read',
      'lost-write',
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
    harm(onDamage, ['unseen']),
  ],
  'cleaner-trusts-crc': [
    harm(onRecords, [
      'invented-value',
      'inconsistent-offsets',
      'lost-latest',
      'tombstone-missed',
      'wrong-compaction',
      'broker-assertion',
    ]),
  ],
  'failed-index-repeats-offsets': [
    harm(onRecords, [
      ...LOSS_OF_COMMITTED,
      ...LOSS_OF_ABORT,
      ...STUCK_READERS,
      'no-convergence',
      'producer-state-mismatch',
      'wrong-offset-for-timestamp',
      'forgotten-producer',
    ]),
    // A fetch ends at the position of an offset, and an earlier batch of the file may have a later offset.
    harm(onRecords, [], ['shows-committed']),
  ],
  // The log itself stays right: offsets that repeat after this failure are a defect (KAFKA-7866).
  'failed-index-loses-abort': [harm(onAbortedRecords, LOSS_OF_ABORT), harm(onRecords, STUCK_READERS)],
  'empty-state-skips-replay': [
    harm(onAbortedRecords, LOSS_OF_ABORT),
    harm(onSkippedCommit, LOSS_OF_COMMIT),
    harm(onReplicaState, ['producer-state-mismatch']),
    harm(onRecords, STUCK_READERS),
  ],
  'served-beyond-crc': [harm(onDamage, LOSS_OF_COMMITTED)],
  'observer-ahead-of-leader': [harm(onLastingState, ['no-progress'])],
  'metadata-log-start-forgotten': [harm(onLastingState, ['broker-assertion', 'no-progress'])],
  'coordinator-reads-stale-watermark': [
    harm(onWrongResponse, ['vanished-offset', 'nonlinearizable', 'commit-regression', 'duplicate-output']),
  ],
  'KAFKA-17754': [
    harm(onTransaction, [
      ...WRONG_OUTCOME,
      'unknown-transaction',
      'aborted-read',
      'precommitted-read',
      // The cleaner removes the last record of a key for a later one that was committed wrongly.
      'lost-latest',
    ]),
    harm(onOpenTransaction, ['no-progress']),
  ],
  'transaction-timeout-by-wall-clock': [
    harm(onFencing, ['fenced-living-producer']),
    harm(onLastingState, ['no-progress']),
  ],
  'late-init-fences': [harm(onFencing, ['fenced-living-producer'])],
  'late-add-opens-transaction': [harm(onFencing, ['fenced-living-producer'])],
  'last-epoch-not-stored': [harm(onFencing, ['fenced-living-producer'])],
  'stale-epoch-fences': [harm(onFencing, ['fenced-living-producer'])],
  'verified-before-replication': [
    harm(onTransaction, [
      'hanging-transaction',
      'unknown-transaction',
      'torn-transaction',
      'aborted-read',
      'G1a',
      'G1b',
      'wrong-total',
      'negative-balance',
      'duplicate-output',
      'unexpected-output',
    ]),
    harm(onOpenTransaction, ['no-progress']),
  ],
  'half-loaded-coordinator': [
    harm(onTransaction, LOSS_OF_TRANSACTIONS),
    harm(onWrongResponse, ['coordinator-state-mismatch']),
    harm(onFencing, ['fenced-living-producer']),
  ],
  'markers-before-replication': [
    harm(onTransaction, ['two-outcomes', ...WRONG_OUTCOME, 'precommitted-read']),
    harm(onOpenTransaction, ['no-progress']),
  ],
  'ZOOKEEPER-4785': LOSS_OF_ZNODES,
  // A leader that has rolled the change back after a refusal does not count the member of a late copy.
  'isr-ignores-broker-epoch': [harm(onLostRecords, ['quorum-superset', ...LOSS_OF_COMMITTED])],
  // If no controller saw it go, the broker leads again in its old epoch, and writes other batches at the same offsets.
  'last-replica-standing': [harm(onDivergence, ['no-convergence', ...LOSS_OF_COMMITTED])],
  'removed-replica-stays-in-isr': [harm(onUnsafeCommit, LOSS_OF_COMMITTED)],
  'alter-partition-meets-own-write': [harm(onLastingState, STUCK_LEADER)],
  'deposed-controller-refuses-isr': [harm(onLastingState, STUCK_LEADER)],
  'new-partition-meets-own-write': [
    harm(onLastingState, [...STUCK_LEADER, 'leaderless-partition', 'stale-metadata-cache']),
  ],
  'deletion-stays-ineligible': [harm(onLastingState, ['no-progress'])],
  'KAFKA-14845': [harm(onLastingState, ['no-progress', 'unregistered-broker'])],
  'unconditional-znode-write': [harm(onDamage, ['lost-metadata', 'no-progress'])],
  'late-control-request': [harm(onLastingState, ['no-progress', 'stale-metadata-cache', 'leader-out-of-step'])],
  // What a coordinator loses with its log is in `LOSS_OF_COORDINATOR_STATE`.
  'stale-topic-config': [],
  // No checker concludes from a failed creation that the topic does not exist.
  'create-topic-meets-own-write': [],
}

/** True if the known issue can make a log with fewer committed records replace another log. */
export function canLoseCommitted(issue: KnownIssueId): boolean {
  return CONSEQUENCES[issue].some(losesCommitted)
}

export function losesCommitted({ anomalies }: Harm): boolean {
  return anomalies.includes('leader-completeness')
}

/** The harms that this occurrence of a mechanism can do. */
export function harmsOf({ issue, coordinatorTopic, alsoCauses = [], onlyCauses }: Mechanism): readonly Harm[] {
  if (onlyCauses !== undefined) return onlyCauses
  if (coordinatorTopic === undefined) return [...CONSEQUENCES[issue], ...alsoCauses]
  return [
    harm(onDamage, LOSS_OF_COORDINATOR_STATE.get(coordinatorTopic) ?? []),
    harm(onLossAfterCompaction, ['two-owners']),
  ]
}
