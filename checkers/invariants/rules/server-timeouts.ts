/**
 * For each duration in the settings of a server, the rule which checks that it ends what it guards, or the reason why
 * there is none. The table is complete by its type, so a new setting needs an entry. Rules do not run in ZooKeeper
 * mode.
 */
import type { ServerConfig } from '../../../src/config/cluster.ts'
import type { ShareSettings } from '../../../src/config/share.ts'

type Duration = Extract<keyof ServerConfig | keyof ShareSettings, `${string}Ms`>
type Check = { readonly rule: string } | { readonly reason: string }

const ONLY_DELAYS = {
  reason: 'It delays a step and guards nothing. If the step never comes, the trial makes no progress.',
}
const ONLY_BOUNDS = { reason: 'It bounds a setting of clients, and starts no timer.' }
const FREES_SPACE = { reason: 'It frees space or shortens a recovery. No guarantee that trials check says by when.' }
const ABANDONS_REQUEST = {
  reason: 'Rules do not see a sender abandon a request. If it never does, a half-open connection stops its progress.',
}
const FOR_SERVICES = { reason: 'Only trials of services set it, and rules do not run there.' }
const FLUSHES = {
  reason: 'Rules do not see flushes, and the guarantees that trials check rest on replication instead.',
}

export const SERVER_TIMEOUTS: Readonly<Record<Duration, Check>> = {
  quorumElectionTimeoutMs: { rule: 'election-timeout' },
  quorumFetchTimeoutMs: { rule: 'quorum-leader' },
  brokerSessionTimeoutMs: { rule: 'broker-session' },
  replicaLagTimeMaxMs: { rule: 'drops-lagging-follower' },
  replicaHighWatermarkCheckpointIntervalMs: { rule: 'watermark-checkpoint' },
  logRetentionCheckIntervalMs: { rule: 'applies-retention' },
  logCleanerBackoffMs: { rule: 'cleans-logs' },
  offsetCommitTimeoutMs: { rule: 'responds-in-time' },
  shareCoordinatorWriteTimeoutMs: { rule: 'responds-in-time' },
  groupConsumerSessionTimeoutMs: { rule: 'member-session' },
  groupShareSessionTimeoutMs: { rule: 'member-session' },
  transactionAbortTimedOutTransactionCleanupIntervalMs: { rule: 'transaction-timeout' },
  groupShareRecordLockDurationMs: { rule: 'holds-record-lock' },
  brokerHeartbeatIntervalMs: { rule: 'calm' },
  quorumFetchMaxWaitMs: { rule: 'calm' },

  quorumRequestTimeoutMs: ABANDONS_REQUEST,
  replicaSocketTimeoutMs: ABANDONS_REQUEST,
  socketConnectionSetupTimeoutMs: ABANDONS_REQUEST,
  initialBrokerRegistrationTimeoutMs: { reason: 'The faults of generated plans end before it expires.' },
  logDirFailureTimeoutMs: { reason: 'It runs during a disk fault, which may hold up any thread for any time.' },
  leaderImbalanceCheckIntervalMs: { reason: 'Any replica in the ISR may lead, so being late breaks no guarantee.' },
  metadataMaxIdleIntervalMs: { reason: 'It only adds empty records, and no guarantee depends on them.' },
  quorumElectionBackoffMaxMs: ONLY_DELAYS,
  quorumRetryBackoffMs: ONLY_DELAYS,
  replicaFetchWaitMaxMs: ONLY_DELAYS,
  replicaFetchBackoffMs: ONLY_DELAYS,
  uncleanLeaderElectionIntervalMs: ONLY_DELAYS,
  logRecoveryMs: ONLY_DELAYS,
  groupInitialRebalanceDelayMs: ONLY_DELAYS,
  groupConsumerHeartbeatIntervalMs: ONLY_DELAYS,
  groupConsumerAssignmentIntervalMs: ONLY_DELAYS,
  groupShareHeartbeatIntervalMs: ONLY_DELAYS,
  coordinatorLoadMs: ONLY_DELAYS,
  groupMinSessionTimeoutMs: ONLY_BOUNDS,
  groupMaxSessionTimeoutMs: ONLY_BOUNDS,
  transactionMaxTimeoutMs: ONLY_BOUNDS,
  metadataLogMaxSnapshotIntervalMs: FREES_SPACE,
  metadataLogSegmentMs: FREES_SPACE,
  metadataMaxRetentionMs: FREES_SPACE,
  metadataLogCleanIntervalMs: FREES_SPACE,
  minIncrementalFetchSessionEvictionMs: FREES_SPACE,
  logRollMs: FREES_SPACE,
  logRetentionMs: FREES_SPACE,
  logFlushOffsetCheckpointIntervalMs: FREES_SPACE,
  logFlushStartOffsetCheckpointIntervalMs: FREES_SPACE,
  logSegmentDeleteDelayMs: FREES_SPACE,
  producerIdExpirationMs: FREES_SPACE,
  producerIdExpirationCheckIntervalMs: FREES_SPACE,
  logCleanerDeleteRetentionMs: FREES_SPACE,
  logCleanerMinCompactionLagMs: FREES_SPACE,
  logCleanerMaxCompactionLagMs: FREES_SPACE,
  logCleanerReadMs: FREES_SPACE,
  offsetsRetentionMs: FREES_SPACE,
  offsetsRetentionCheckIntervalMs: FREES_SPACE,
  transactionalIdExpirationMs: FREES_SPACE,
  transactionRemoveExpiredTransactionCleanupIntervalMs: FREES_SPACE,
  logFlushIntervalMs: FLUSHES,
  logFlushSchedulerIntervalMs: FLUSHES,
  connectionsMaxIdleMs: FOR_SERVICES,
  consumerFetchMaxWaitMs: FOR_SERVICES,
}
