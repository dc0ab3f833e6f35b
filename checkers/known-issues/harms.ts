/** Kinds of harm that several known issues do, each with the anomalies that can follow from it. */
import {
  type Dependence,
  onDamage,
  onLostRecords,
  onOpenTransaction,
  onOwnResponse,
  onReplicaState,
  onTransaction,
} from './dependence.ts'

export interface Harm {
  readonly anomalies: readonly string[]
  /** The ids of the rules that it can break (checkers/invariants/rules). Unrelated rules share an anomaly. */
  readonly rules: readonly string[]
  /** Whether the run shows this harm, and a finding of one of these anomalies depends on it. */
  readonly depends: Dependence
}

export function harm(depends: Dependence, anomalies: readonly string[], rules: readonly string[] = []): Harm {
  return { anomalies, rules, depends }
}

/** Anomalies that can follow when a leader does not recognise a repeated or late batch. */
export const LOSS_OF_IDEMPOTENCE = ['duplicate', 'reorder', 'nonmonotonic-send', 'int-nonmonotonic-send']

/**
 * Anomalies that can follow when a log with fewer committed records replaces another log. A `duplicate` follows only if
 * its copies lie in different logs, which known-issues.ts decides for each finding.
 */
export const LOSS_OF_COMMITTED = [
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
  // A register whose commands are the records of the log lacks a write.
  'nonlinearizable',
  'missing-output',
  // A pipeline names its input by offset, and has then read two records at one offset.
  'duplicate-output',
  'wrong-record',
  'undelivered-record',
  'redelivered-record',
]

/** Anomalies that can follow when a replica serves an aborted transaction as committed. */
export const LOSS_OF_ABORT = [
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
]

/** Anomalies that can follow when a replica serves a committed transaction as aborted. */
export const LOSS_OF_COMMIT = [
  'poll-skip',
  'int-poll-skip',
  'lost-write',
  'unseen',
  'vanished-read',
  'torn-transaction',
  'wrong-total',
  'negative-balance',
  'missing-output',
]

/** Anomalies that can follow when a replica never ends a transaction. */
export const STUCK_READERS = ['unseen', 'hanging-transaction', 'no-progress']

/** Anomalies of a partition in which the producer state of a replica does not follow from its log. */
export const WRONG_PRODUCER_STATE = [harm(onReplicaState, ['producer-state-mismatch', 'forgotten-producer'])]

/** Anomalies that can follow when a partition gets the wrong marker for a transaction. */
export const WRONG_OUTCOME = [
  'undecided-marker',
  'hanging-transaction',
  'torn-transaction',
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
]

/** What can follow when a leader confirms a marker that it has lost. The next marker ends that transaction too. */
export const LOSS_OF_MARKER = [
  harm(onOwnResponse, [], ['stores-decisions']),
  harm(onTransaction, [...WRONG_OUTCOME, 'aborted-read']),
  harm(onOpenTransaction, ['no-progress']),
]

/** Anomalies that can follow when a transaction coordinator does not know a transaction, or its outcome. */
export const LOSS_OF_TRANSACTIONS = ['two-outcomes', ...WRONG_OUTCOME, 'unknown-transaction', 'aborted-read']

/** Anomalies that can follow when a group coordinator does not know the latest offsets and members of a group. */
const LOSS_OF_GROUPS = [
  'coordinator-state-mismatch',
  'nonlinearizable',
  'commit-regression',
  'vanished-offset',
  // The group counts its generations from an earlier one again, so two members own a partition in one generation.
  'double-ownership',
  // The group knows a static member by an earlier id.
  'fenced-living-member',
  // A pipeline continues at an older offset, or where auto.offset.reset says.
  'duplicate-output',
  'missing-output',
]

/**
 * Anomalies that can follow when a group coordinator loads a log that lacks the tombstones of a removed member. The
 * member returns with its old partitions, which other members own by now.
 */
export const RETURN_OF_MEMBERS = [harm(onDamage, ['two-owners'])]

/**
 * Anomalies that can follow when a transaction with offsets of a group gets the wrong outcome. The group then has an
 * offset that was aborted, or lacks an offset that was committed.
 */
export const WRONG_OUTCOME_OF_OFFSETS = [harm(onTransaction, ['nonlinearizable'])]

/**
 * By internal topic: the anomalies that can follow, on any partition, when a coordinator loads a log that lacks
 * committed records (record-losses.ts). A loss in another topic explains none of them in this way.
 */
export const LOSS_OF_COORDINATOR_STATE: ReadonlyMap<string, readonly string[]> = new Map([
  // No coordinator ends a forgotten transaction, so consumers with read_committed never get past it.
  [
    '__transaction_state',
    ['no-progress', 'coordinator-state-mismatch', 'fenced-living-producer', ...LOSS_OF_TRANSACTIONS],
  ],
  ['__consumer_offsets', LOSS_OF_GROUPS],
  [
    '__share_group_state',
    ['coordinator-state-mismatch', 'redelivered-record', 'decided-record-acquired', 'undelivered-record'],
  ],
])

/** Anomalies that can follow when a late control request deletes a replica in use, or creates a deleted one again. */
export const RETURN_OF_REPLICAS = [
  harm(onReplicaState, ['reign-restarted', 'epoch-regression']),
  harm(onLostRecords, LOSS_OF_COMMITTED),
]

/** Anomalies that can follow when znodes step back: epochs are used twice, and removed members return to an ISR. */
export const LOSS_OF_ZNODES = [
  harm(onDamage, [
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
  ]),
  harm(onLostRecords, LOSS_OF_COMMITTED),
]

/** Anomalies that can follow when a leader never learns the state that ZooKeeper holds for its partition. */
export const STUCK_LEADER = ['no-progress', 'leader-out-of-step']
