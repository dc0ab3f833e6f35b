/** The evidence of the anomalies that monitors find inside the cluster and its clients. */
import type { Json } from '../../src/history/operation.ts'
import type { RULE_ANOMALIES } from '../catalogue/rules.ts'

type Numbers<Field extends string> = Record<Field, number>
type Brokers = readonly number[]
/** Describes the record that was committed at an offset, and the record that a replica has there. */
type OtherRecord = { offset: number; committed: string; found: string | null }
type Retention = Numbers<'wallClock' | 'retentionMs' | 'retentionBytes' | 'highWatermark'>
type RemovedSegment = Numbers<'baseOffset' | 'nextOffset' | 'largestTimestamp' | 'sizeInBytes'> & { reason: string }
type Cleaning = Numbers<'from' | 'to' | 'highWatermark' | 'lastStableOffset' | 'wallClock' | 'deleteRetentionMs'>

type ReplicationEvidence = {
  'log-divergence': (OtherRecord & { highWatermark: number }) | { offset: number; epoch: number; nodes: string[] }
  'leader-completeness': OtherRecord & Numbers<'leaderEpoch' | 'logEndOffset'>
  'candidate-completeness': OtherRecord & { set: string; isr: Brokers; elr: Brokers; logEndOffset: number }
  'quorum-superset': { leaderEpoch: number; maximalIsr: Brokers; controllerIsr: Brokers; highWatermark: number }
  'two-leaders-one-epoch': { epoch: number; nodes: string[] }
  'reign-restarted': { leaderEpoch: number; starts: number[] }
  'deposed-leader-writes': Numbers<'leaderEpoch' | 'successor' | 'successorEpoch' | 'appliedOffset' | 'metadataOffset'>
  'inactive-broker-chosen': Numbers<'broker' | 'leader' | 'leaderEpoch'> & { isr: Brokers; isrBefore: Brokers }
  'unfenced-too-early': Numbers<'brokerId' | 'brokerEpoch' | 'appliedOffset'>
  'metadata-regression': OtherRecord | { offsets: number[]; epoch: number }
  'epoch-regression': { epoch: number; votes: number[] } | { what: string; from: number; to: number }
  'hw-regression': { offsets: number[]; leaderEpoch: number }
  'log-start-regression': { offsets: number[] }
  'metadata-snapshot-mismatch': Numbers<'endOffset' | 'epoch'> &
    (Numbers<'committed'> | Numbers<'crc' | 'replayed'> | Numbers<'crc' | 'other'>)
  'two-voter-changes': Numbers<'offset' | 'epoch' | 'previousOffset' | 'highWatermark'> &
    Record<'voters' | 'previous', readonly string[]>
  'premature-removal': Numbers<'logStart' | 'snapshotEnd'> | (RemovedSegment & Retention)
  'wrong-offset-for-timestamp': Numbers<'timestamp' | 'offset' | 'found' | 'logStartOffset' | 'fetchable'>
  'bad-request-accepted': { api: string; flaw: string }
  'producer-state-mismatch': {
    producerId: number
    remembered: Json
    log: Json
    fromSnapshot: boolean
    offsets: number[]
  }
  'wrong-compaction': Cleaning & { offset: number; record: Json }
  'no-convergence': { offset: number; leader: string; follower: string }
}

type Transaction = Numbers<'producerId' | 'producerEpoch'> & { offsets: number[]; coordinator: string | null }
type Acquired = Numbers<'partition' | 'offset' | 'leaderEpoch'> & { groupId: string; topic: string; memberId: string }
type Owners = { groupId: string; partition: string; members: string[]; protocol: string }

type CoordinatorEvidence = {
  'unknown-transaction': Transaction & { guarded: boolean }
  'undecided-marker': Transaction & { commit: boolean }
  'two-outcomes': Numbers<'producerId' | 'producerEpoch'> & { partitions: string[] }
  'hanging-transaction': Transaction | { transactionalId: string; producerId: number; partitions: string[] }
  'coordinator-state-mismatch': Numbers<'offset' | 'coordinatorEpoch'> &
    ({ topic: string; partition: number; digest: number; other: number } | { transactionalId: string; known: number })
  /** `lostAt`: the coordinator has loaded both owners, and its replicas have differed since a loss at this time. */
  'two-owners': Owners & Numbers<'epoch' | 'coordinatorEpoch'> & Partial<Numbers<'lostAt'>>
  'two-holders': Acquired & { holder: string }
  'decided-record-acquired': Acquired
}

type ZooKeeperEvidence = {
  'lost-znode-write': { znode: string; zxids: string[] }
  'divergent-znodes': { znode: string; zxid: string; nodes?: string[]; path?: string; expected?: Json; found?: Json }
  'unfenced-write': Numbers<'writtenInEpoch' | 'controllerEpoch'>
  'empty-isr': { isrBefore: Brokers; leaderEpoch: number }
  'dead-broker-kept': Numbers<'broker' | 'leader' | 'controllerEpoch'> & { isr: Brokers; liveBrokers: Brokers }
  'unwritten-state': { leaderEpoch: number; committed: string | null }
  'stale-control-request': { api: string; brokerEpoch: number }
  'outdated-update-metadata': Numbers<'leaderEpoch' | 'ownEpoch'>
  'unregistered-broker': { znode: string }
  'no-controller': { znode: string; controllerEpoch: number }
  'leaderless-partition': { leader: number | null; isr: Brokers | null }
  'leader-out-of-step': Numbers<'leaderEpoch' | 'partitionEpoch'> & { isr: Brokers; own: Json }
  'stale-metadata-cache': Numbers<'leader' | 'leaderEpoch'> & { cached: Json }
  'stray-replica': { replicas: Brokers }
}

export type RuleAnomaly = (typeof RULE_ANOMALIES)[number]['id']

/** Without the host and the time of the event, which `InvariantMonitor` adds. A rule may add fields of its own. */
export type ViolationEvidence = ReplicationEvidence &
  CoordinatorEvidence &
  ZooKeeperEvidence &
  Record<RuleAnomaly, { rule: string }> &
  Record<'broker-assertion' | 'client-error', { stack: Json; place?: string }> &
  Record<
    'position-goes-back' | 'position-skips' | 'sequence-reused' | 'offsets-from-non-owner',
    { software: string; offsets?: readonly number[] }
  >

export type MonitorEvidence = { [A in keyof ViolationEvidence]: ViolationEvidence[A] & { node: string; time: number } }

/** What has not recovered after the faults: a partition, a client, or the final read. */
export type Unrecovered =
  | { leader?: string; isr: readonly string[]; replicas: readonly string[] }
  | { client: string }
  | { drained: false; unread: string[] }

export type LivenessEvidence =
  | (Unrecovered & Numbers<'healedAt' | 'endedAt' | 'boundUs'>)
  | { refused: string; healedAt: number; endedAt: number }
  | { topics: string[]; waitedUs: number }
  // A client of a generator that has not recovered. `error` is null if its call never returned.
  | { client: string; f: string | null; error: string | null; healthyUs: number }
  // A client library that stalls: its last delivery, or null if there was none.
  | { node: string; lastOffset: number }
  | null
