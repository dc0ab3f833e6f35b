/**
 * The rows of `trial guarantees`: each has a configuration, a claim about it, and the expected result. A row `holds`
 * (no violation may appear) or is `witnessed` (the anomaly must be found, and is shown with a token).
 */
import type { MetadataMode } from '../config/cluster.ts'
import type { DefectId } from '../config/defects.ts'
import type { KnownIssueId } from '../config/known-issues/known-issues.ts'
import type { FaultFamily } from '../nemesis/fault.ts'
import type { ProfileName, SmallPlan } from '../plan/generate-options.ts'

export interface GuaranteeRow {
  readonly id: string
  /** The configuration in few words, for the table. */
  readonly label: string
  readonly configuration: string
  readonly claim: string
  readonly profile: ProfileName
  /** Absent: KRaft. */
  readonly metadata?: MetadataMode
  /** Why this mode cannot have the configuration. The row then runs no trials. */
  readonly lacks?: string
  /** Absent: the general workload. */
  readonly workload?: string
  /** True: faults may take down more brokers than the configuration survives. */
  readonly beyondBudget: boolean
  /** Families of faults to draw from; absent: all. */
  readonly families?: readonly FaultFamily[]
  /** At least one of these anomalies must be found. Empty for a row that holds. */
  readonly witnesses: readonly string[]
  /** The witness must be attributed to this known issue. Absent: the configuration itself must allow it. */
  readonly knownIssue?: KnownIssueId
  /** The small plans in which the witness is searched for. Absent for a row that holds. */
  readonly search?: { readonly small: SmallPlan; readonly operations: number }
  /** What the table says of a row that holds. */
  readonly holds?: string
  /** Marks (counts of how often something rare was reached) that must not be 0; otherwise the row proves nothing. */
  readonly marks: readonly string[]
  /** The expected result, as the report words it. */
  readonly expected: string
  /**
   * True: only a lossy crash, which loses unsynced writes, may cause the anomaly. So the plan of the witness must
   * contain one. After the search for a witness the row runs more trials, whose faults take down no more brokers than
   * the configuration survives. These have no lossy crash, and must lose nothing.
   */
  readonly onlyByLossyCrash?: boolean
  /** For a row with slow trials: the number that suffices to say that it holds, instead of `LEAST_TRIALS`. */
  readonly leastTrials?: number
  /**
   * True: the checkers report the witness as a violation, because the workload needs more than this configuration
   * guarantees. The row expects this violation.
   */
  readonly mayBreak?: boolean
  /** For a row that holds: the same row with its mechanism switched off, and the anomalies that must then appear. */
  readonly without?: {
    readonly what: string
    readonly profile?: ProfileName
    readonly workload?: string
    readonly defects?: readonly DefectId[]
    readonly witnesses: readonly string[]
  }
}

/** Anomalies by which clients observe the loss of a committed record. */
const LOSS = ['lost-write', 'unseen', 'vanished-read', 'inconsistent-offsets']

export const GUARANTEE_ROWS: readonly GuaranteeRow[] = [
  {
    id: 'acks-0',
    label: 'acks=0',
    configuration: 'acks=0',
    profile: 'acks-0',
    beyondBudget: false,
    claim: 'With acks=0 the producer does not wait for an acknowledgement: records may be lost without notice.',
    witnesses: ['unconfirmed-loss'],
    search: { small: 'isolated-leader', operations: 3 },
    marks: [],
    expected: 'loss witnessed (sent without error, absent after drain)',
  },
  {
    id: 'acks-1',
    label: 'acks=1',
    configuration: 'acks=1',
    profile: 'acks-1',
    beyondBudget: false,
    claim:
      'With acks=1 the leader alone acknowledges: a record is lost when the leader fails before its followers ' +
      'copied it.',
    witnesses: ['lost-write', 'unseen'],
    search: { small: 'isolated-leader', operations: 3 },
    marks: [],
    expected: 'loss of acknowledged data witnessed',
  },
  {
    id: 'acks-all-min-1',
    label: 'acks=all, min.insync.replicas=1',
    configuration: 'acks=all, min.insync.replicas=1',
    profile: 'acks-all-min-1',
    beyondBudget: true,
    claim: 'With acks=all every in-sync replica acknowledges; with min.insync.replicas=1 that may be the leader alone.',
    witnesses: ['lost-write', 'unseen'],
    search: { small: 'lone-leader-loses-power', operations: 4 },
    marks: ['lossy-crash-bytes-dropped'],
    expected: 'loss only with a lossy crash of the last ISR member, witnessed',
    onlyByLossyCrash: true,
  },
  {
    id: 'acks-all-min-2',
    label: 'acks=all, min.insync.replicas=2',
    configuration: 'acks=all, min.insync.replicas=2, RF 3, unclean election off',
    profile: 'acks-all-min-2',
    beyondBudget: false,
    claim:
      'Replication with acks=all keeps every acknowledged record through the failure of a broker; a new leader ' +
      'comes from the ISR.',
    witnesses: [],
    holds: 'nothing lost or reordered',
    marks: ['isr-shrink', 'client-retry'],
    expected: 'no loss, no reorder, no offset reuse',
    without: {
      what: 'followers truncate to their own high watermark, not by leader epochs (KIP-101)',
      defects: ['KIP-101'],
      witnesses: LOSS,
    },
  },
  {
    id: 'unclean',
    label: 'acks=all, unclean leader election',
    configuration: 'the same, unclean election on',
    profile: 'unclean',
    beyondBudget: false,
    claim: 'Unclean leader election trades durability for availability.',
    witnesses: ['lost-write', 'unseen', 'vanished-read', 'inconsistent-offsets'],
    search: { small: 'stale-replica-survives', operations: 3 },
    marks: ['unclean-election'],
    expected: 'loss witnessed, replicas converge',
  },
  {
    id: 'retries-duplicates',
    label: 'retries without idempotence',
    configuration: 'retries without idempotence',
    profile: 'retries-one-in-flight',
    beyondBudget: false,
    claim: 'At-least-once: a retry after a lost acknowledgement writes the record twice.',
    witnesses: ['duplicate'],
    search: { small: 'lost-response', operations: 2 },
    marks: ['client-retry'],
    expected: 'duplicates witnessed',
  },
  {
    id: 'retries-reorder',
    label: 'retries without idempotence, 5 in flight',
    configuration: 'retries without idempotence, 5 in flight',
    profile: 'retries-pipelined',
    beyondBudget: false,
    claim: 'Order within a partition is kept only with one request in flight or with idempotence.',
    witnesses: ['reorder'],
    search: { small: 'isolated-leader', operations: 6 },
    marks: ['client-retry'],
    expected: 'reorder witnessed',
  },
  {
    id: 'idempotent',
    label: 'idempotent producer, 5 in flight',
    configuration: 'idempotence, acks=all, 5 in flight',
    profile: 'idempotent',
    beyondBudget: false,
    claim:
      'An idempotent producer (producer id and sequence numbers) writes each record once and in order, with up to 5 ' +
      'requests in flight.',
    witnesses: [],
    holds: 'nothing duplicated or reordered',
    marks: ['retry-after-append', 'client-retry'],
    expected: 'no duplicate, no reorder',
    without: {
      what: 'no producer id and sequence numbers',
      profile: 'retries-pipelined',
      witnesses: ['duplicate', 'reorder'],
    },
  },
  {
    id: 'follower-reads',
    label: 'consumers read from followers',
    configuration: 'follower reads (client.rack)',
    profile: 'follower-reads',
    beyondBudget: false,
    claim:
      "Consumers may read from a follower: what they see may be stale, but it is a prefix of the leader's log and " +
      'never goes backwards.',
    witnesses: [],
    holds: 'every read is a prefix of the log',
    marks: ['isr-shrink', 'consumer-sent-to-follower'],
    expected: 'stale but a monotone prefix',
    without: {
      what: 'replicas serve what is not committed yet',
      defects: ['reads-beyond-high-watermark'],
      witnesses: ['vanished-read', 'inconsistent-offsets', 'nonmonotonic-poll', 'poll-skip'],
    },
  },
  {
    id: 'clock-skew',
    label: 'acks=all, clocks off by minutes',
    configuration: 'clock skew of minutes, acks=all, min.insync.replicas=2',
    profile: 'clock-skew',
    beyondBudget: false,
    families: ['clock', 'crash', 'partition'],
    claim: 'None of the delivery guarantees depends on clocks: skew changes timestamps and retention only.',
    witnesses: [],
    holds: 'nothing lost or reordered',
    marks: ['client-retry', 'timestamp-minutes-off'],
    expected: 'still holds',
    without: {
      what: 'followers truncate to their own high watermark, not by leader epochs (KIP-101)',
      defects: ['KIP-101'],
      witnesses: LOSS,
    },
  },
  {
    id: 'at-least-once',
    label: 'consumer group, commit after processing',
    configuration: 'group, offsets committed after processing',
    workload: 'rebalance',
    profile: 'safe',
    beyondBudget: false,
    claim:
      'At least once: a consumer that commits after it has processed loses nothing; after a crash or rebalance ' +
      'records are processed again. Known exception: a topic that is deleted and created again.',
    witnesses: ['duplicate-output'],
    search: { small: 'member-dies-after-work', operations: 2 },
    marks: [],
    expected: 'records processed twice witnessed, none lost',
  },
  {
    id: 'share-group',
    label: 'share group (KIP-932)',
    configuration: 'a share group (KIP-932)',
    workload: 'share-queue',
    profile: 'safe',
    beyondBudget: false,
    claim:
      'At least once, without order: a record is leased to one member at a time, and to another when that one does ' +
      'not say in time what became of it.',
    witnesses: ['repeated-delivery'],
    search: { small: 'worker-dies-with-leases', operations: 2 },
    marks: [],
    expected: 'a record delivered twice witnessed, none lost',
  },
  {
    id: 'idempotence-alone',
    label: 'topic to topic, idempotence alone',
    configuration: 'consume, transform, produce with idempotence but without transactions',
    workload: 'copy-idempotent',
    profile: 'safe',
    beyondBudget: false,
    claim:
      'Idempotence holds within one producer session: it does not stop duplicates of an application that starts ' +
      "again, nor on the consumer's side.",
    witnesses: ['duplicate-output'],
    search: { small: 'member-dies-in-work', operations: 2 },
    marks: [],
    expected: 'an input with two outputs witnessed, none lost',
  },
  {
    id: 'exactly-once-tv1',
    label: 'topic to topic, transactions (TV1)',
    configuration: 'transactions (TV1), offsets in the transaction, read_committed',
    workload: 'copy-exactly-once',
    leastTrials: 12,
    profile: 'transactions-tv1',
    beyondBudget: false,
    claim: 'Exactly once from topic to topic: outputs and consumed offsets are committed in one transaction.',
    witnesses: [],
    holds: 'one output for every input',
    marks: ['transaction-commit'],
    expected: 'one committed output for every input',
    without: {
      what: 'outputs by an idempotent producer, offsets committed after them',
      workload: 'copy-idempotent',
      profile: 'safe',
      witnesses: ['duplicate-output'],
    },
  },
  {
    id: 'exactly-once-tv2',
    label: 'topic to topic, transactions (TV2)',
    configuration: 'the same with TV2 (KIP-890)',
    workload: 'copy-exactly-once',
    leastTrials: 12,
    profile: 'transactions-tv2',
    beyondBudget: false,
    claim: 'The same with the protocol of Kafka 4: every transaction has an epoch of its own.',
    witnesses: [],
    holds: 'one output for every input',
    marks: ['transaction-commit'],
    expected: 'one committed output for every input',
    without: {
      what: 'offsets are committed in the name of the group only (before KIP-447)',
      profile: 'no-group-metadata',
      witnesses: ['duplicate-output'],
    },
  },
  {
    id: 'zombie-without-group-metadata',
    label: 'transactions without group metadata',
    configuration: "transactions, offsets without the group's metadata",
    workload: 'copy-exactly-once',
    profile: 'no-group-metadata',
    beyondBudget: false,
    claim:
      "A transactional id fences only instances with the same id: without the group's metadata an instance that has " +
      'lost its partitions still commits (KIP-447).',
    witnesses: ['duplicate-output', 'fenced-commit'],
    search: { small: 'member-stalls-in-work', operations: 2 },
    marks: [],
    expected: 'a commit of such an instance, or an input with two committed outputs, witnessed',
    mayBreak: true,
  },
  {
    id: 'read-uncommitted',
    label: 'transactions, read_uncommitted',
    configuration: 'transactions, isolation.level=read_uncommitted',
    workload: 'transactions',
    profile: 'read-uncommitted',
    beyondBudget: false,
    claim: 'A consumer with read_uncommitted, the default, also gets the records of transactions that abort.',
    witnesses: ['aborted-read'],
    search: { small: 'no-faults', operations: 2 },
    marks: [],
    expected: 'aborted records read, and read_committed readers beside it get none',
  },
  {
    id: 'outbox',
    label: 'topic to SQL, offset in the SQL transaction',
    configuration: 'into an SQL database, the offset in the same database transaction',
    workload: 'outbox',
    leastTrials: 12,
    profile: 'safe',
    beyondBudget: false,
    families: ['crash', 'partition', 'network'],
    claim:
      'Exactly once into an external database: the offset is stored in the same database transaction as the result.',
    witnesses: [],
    holds: 'one row for every input',
    marks: [],
    expected: 'one row for every input',
    without: {
      what: 'the offset is committed to Kafka after the database',
      workload: 'outbox-commit-after',
      witnesses: ['duplicate-output'],
    },
  },
  {
    id: 'outbox-commit-after',
    label: 'topic to SQL, offset committed after',
    configuration: 'into an SQL database, the offset committed to Kafka after it',
    workload: 'outbox-commit-after',
    profile: 'safe',
    beyondBudget: false,
    claim: 'At least once into an external database.',
    witnesses: ['duplicate-output'],
    search: { small: 'member-dies-in-work', operations: 2 },
    marks: [],
    expected: 'duplicate rows witnessed, none missing',
  },
  {
    id: 'outbox-commit-before',
    label: 'topic to SQL, offset committed before',
    configuration: 'into an SQL database, the offset committed to Kafka before it',
    workload: 'outbox-commit-before',
    profile: 'safe',
    beyondBudget: false,
    claim:
      'At most once: a consumer that commits before it processes never processes twice, and loses what it had not ' +
      'processed when it died.',
    witnesses: ['missing-output'],
    search: { small: 'member-dies-in-work', operations: 2 },
    marks: [],
    expected: 'missing rows witnessed, none twice',
  },
]
