/**
 * Known issues of Kafka 4.3.1 that break a guarantee, each with a switch (`--fix`) that corrects it. A finding
 * counts as `known` only if the trace shows the mechanism, and a replay with the fix removes the anomaly.
 */
import { GROUP_ISSUES } from './groups.ts'
import { LOG_ISSUES } from './logs.ts'
import { TRANSACTION_ISSUES } from './transactions.ts'

export interface KnownIssue {
  readonly id: string
  readonly mechanism: string
  readonly link: string
}

const issues = [
  {
    id: 'KAFKA-14359',
    mechanism:
      'A leader without state for a producer id accepts any first sequence number. If a later batch overtakes an ' +
      'earlier one, the earlier batch is then rejected for ever.',
    link: 'https://issues.apache.org/jira/browse/KAFKA-14359',
  },
  {
    id: 'KAFKA-5494-snapshot',
    mechanism:
      'Producer snapshots contain only the last batch of each producer. After a restart, a broker therefore detects ' +
      'duplicates of one batch instead of five.',
    link: 'https://issues.apache.org/jira/browse/KAFKA-5494',
  },
  {
    id: 'KAFKA-14034',
    mechanism:
      'After an OUT_OF_ORDER_SEQUENCE_NUMBER, the Java client raises its epoch and renumbers its batches, although ' +
      'an older batch may already be in the log. The broker then cannot detect the duplicate.',
    link: 'https://issues.apache.org/jira/browse/KAFKA-14034',
  },
  {
    id: 'producer-state-behind-log-start',
    mechanism:
      'Brokers keep the state of producers whose batches are below the log start only in memory. A restart or ' +
      'truncation loses it, and a new replica or a copy in another log directory never gets it. If such a replica ' +
      'becomes leader, it appends a repeated batch that retention has already removed.',
    link: 'https://github.com/apache/kafka/blob/4.3.1/storage/src/main/java/org/apache/kafka/storage/internals/log/ProducerStateManager.java',
  },
  {
    id: 'validation-ignores-epoch',
    mechanism:
      'After a leader change, a consumer asks the new leader where its last leader epoch ends. It checks only the ' +
      'offset in the response, not the epoch. If an unclean election has restored an older but longer log, the ' +
      'consumer continues in the middle of records that it has never read.',
    link: 'https://github.com/apache/kafka/blob/4.3.1/clients/src/main/java/org/apache/kafka/clients/consumer/internals/SubscriptionState.java',
  },
  {
    id: 'timestamp-below-log-start',
    mechanism:
      'A search for an offset by timestamp stops at the first segment that has a matching record. If that record is ' +
      'below the log start, the broker returns no offset, although later segments have matching records.',
    link: 'https://github.com/apache/kafka/blob/4.3.1/storage/src/main/java/org/apache/kafka/storage/internals/log/UnifiedLog.java',
  },
  {
    id: 'pending-isr-overwritten',
    mechanism:
      'A leader drops its pending ISR change when it applies metadata with a partition epoch that it already knows, ' +
      'but the controller may still accept the change. Until the new metadata arrives, the leader computes the high ' +
      'watermark without a replica that the controller may elect.',
    link: 'https://github.com/apache/kafka/blob/4.3.1/core/src/main/scala/kafka/cluster/Partition.scala',
  },
  {
    id: 'follower-offsets-outlive-epoch',
    mechanism:
      'A leader that is replaced and elected again, and reads both changes at once, keeps the end offsets of its ' +
      'followers. A follower may have truncated its log for the leader in between. It then counts for records that ' +
      'it lacks, and may be elected after they were committed.',
    link: 'https://github.com/apache/kafka/blob/4.3.1/server/src/main/java/org/apache/kafka/server/replica/Replica.java',
  },
  {
    id: 'fetch-without-broker-epoch',
    mechanism:
      'A broker that starts may fetch before it knows its broker epoch. Neither leader nor controller checks which ' +
      'incarnation sent such a fetch. If the broker restarts without its records before the controller gets the ' +
      'ISR change, it joins the ISR nevertheless, and may be elected. The change must arrive before the new disk is ' +
      'assigned, which raises the partition epoch. With the fix, such a fetch does not count.',
    link: 'https://github.com/apache/kafka/blob/4.3.1/core/src/main/scala/kafka/cluster/Partition.scala',
  },
  {
    id: 'min-isr-applied-late',
    mechanism:
      'If min.insync.replicas is changed at run time, a leader applies it later than a new role from the same ' +
      "metadata, and learns a new ISR from the controller's response before it reads either. Until then, it commits " +
      'with an ISR that is too small for the new value. The controller already uses the new value and considers ' +
      'replicas eligible that lack these records.',
    link: 'https://github.com/apache/kafka/blob/4.3.1/core/src/main/scala/kafka/server/metadata/BrokerMetadataPublisher.scala',
  },
  {
    id: 'elr-outlives-replica',
    mechanism:
      'The ELR keeps replicas that a reassignment has removed. If such a replica is added again while the ISR is ' +
      'below min.insync.replicas, it counts as eligible although its log is empty.',
    link: 'https://github.com/apache/kafka/blob/4.3.1/metadata/src/main/java/org/apache/kafka/controller/PartitionChangeBuilder.java',
  },
  {
    id: 'elr-cleared-without-leader',
    mechanism:
      'A change of min.insync.replicas clears the ELR, even if the ISR is so small that every committed record is ' +
      'also on the ELR members. Without a leader, no replica can then be elected. If the last in-sync replica loses ' +
      'its disk, it is elected although an eligible replica had all records.',
    link: 'https://github.com/apache/kafka/blob/4.3.1/metadata/src/main/java/org/apache/kafka/controller/ReplicationControlManager.java',
  },
  {
    id: 'metadata-log-start-forgotten',
    mechanism:
      'After a restart, the metadata log starts at its first segment again, but the leader epochs below the ' +
      'previous log start remain deleted. A truncation to that offset leaves records without an epoch, and the ' +
      'server stops at its next fetch.',
    link: 'https://github.com/apache/kafka/blob/4.3.1/raft/src/main/java/org/apache/kafka/raft/internals/KafkaRaftLog.java',
  },
  {
    id: 'observer-ahead-of-leader',
    mechanism:
      'A broker learns a new epoch from a candidate that cannot reach the other voters. The leader of the older ' +
      'epoch rejects its fetches but stays leader, so the broker gets no metadata and finds no controller until the ' +
      'next election, which comes when the candidate reaches a voter again. The candidate must be cut off between ' +
      'its pre-vote and its vote. With the fix, such a fetch makes the leader join the new epoch.',
    link: 'https://github.com/apache/kafka/blob/4.3.1/raft/src/main/java/org/apache/kafka/raft/KafkaRaftClient.java',
  },
  {
    id: 'coordinator-reads-stale-watermark',
    mechanism:
      'A new coordinator responds with the state below its high watermark. This lags behind what the previous ' +
      'coordinator acknowledged until the followers have fetched, so a committed offset may seem older or missing.',
    link: 'https://github.com/apache/kafka/blob/4.3.1/coordinator-common/src/main/java/org/apache/kafka/coordinator/common/runtime/CoordinatorLoaderImpl.java',
  },
  {
    id: 'deposed-coordinator-answers',
    mechanism:
      'A group coordinator responds to OffsetFetch from memory, without checking that it still leads its partition. ' +
      'If it does not know its successor yet, the response lacks commits that the successor has acknowledged. A ' +
      'transaction coordinator rejects producers in the same way.',
    link: 'https://github.com/apache/kafka/blob/4.3.1/group-coordinator/src/main/java/org/apache/kafka/coordinator/group/GroupCoordinatorService.java',
  },
  {
    id: 'deposed-coordinator-keeps-members',
    mechanism:
      'A group coordinator responds to heartbeats from memory, without checking that it still leads its partition. ' +
      'If it does not know its successor yet, its members go on while the successor lets their sessions end and ' +
      'gives their partitions to other members.',
    link: 'https://github.com/apache/kafka/blob/4.3.1/group-coordinator/src/main/java/org/apache/kafka/coordinator/group/GroupCoordinatorService.java',
  },
  {
    id: 'unrecorded-join',
    mechanism:
      'A group coordinator lets members join before it has written a record about them. If it fails before it ' +
      'writes the assignment, the next coordinator does not know the new member id of a static member and fences ' +
      'the member, as if it were an old instance. An old coordinator that does not know its successor does the same ' +
      'to a member that has joined there. With the fix, the member gets UNKNOWN_MEMBER_ID and joins again.',
    link: 'https://github.com/apache/kafka/blob/4.3.1/group-coordinator/src/main/java/org/apache/kafka/coordinator/group/GroupMetadataManager.java',
  },
  {
    id: 'static-member-reverted',
    mechanism:
      'A static member that rejoins gets a new member id. If the coordinator cannot write the new id in time, it ' +
      'restores the old one. If the member has joined a rebalance with the new id in the meantime, it is fenced.',
    link: 'https://github.com/apache/kafka/blob/4.3.1/group-coordinator/src/main/java/org/apache/kafka/coordinator/group/GroupMetadataManager.java',
  },
  {
    id: 'KAFKA-20434',
    mechanism:
      'Static members of a KIP-848 group restart with another group.remote.assignor. The coordinator computes no new ' +
      'assignment, so that of the old assignor stays until members, subscriptions or topics change. Fixed ' +
      'for 4.4.',
    link: 'https://issues.apache.org/jira/browse/KAFKA-20434',
  },
  {
    id: 'KAFKA-20601',
    mechanism:
      'A KIP-848 group that has reached group.consumer.max.size refuses a static member that restarts, although the ' +
      'member would only replace its former self. Its partitions have no reader until the old session expires. ' +
      'Fixed on the 4.3 branch after 4.3.1, and for 4.4.',
    link: 'https://issues.apache.org/jira/browse/KAFKA-20601',
  },
  {
    id: 'late-join-fences',
    mechanism:
      'A static member that joins without a member id replaces the current member with the same group.instance.id. ' +
      'A delayed copy of such a request, from a closed connection or an earlier instance, therefore fences the ' +
      'running member. The replacement is by design.',
    link: 'https://github.com/apache/kafka/blob/4.3.1/group-coordinator/src/main/java/org/apache/kafka/coordinator/group/GroupMetadataManager.java',
  },
  {
    id: 'late-commit-wins',
    mechanism:
      'A group coordinator accepts all commits of a member in the current generation in the order of arrival. A ' +
      'delayed copy of a commit, from a connection that the consumer has closed, overwrites later commits with an ' +
      'older offset, and the next owner of the partition starts there.',
    link: 'https://github.com/apache/kafka/blob/4.3.1/group-coordinator/src/main/java/org/apache/kafka/coordinator/group/OffsetMetadataManager.java',
  },
  {
    id: 'former-member-commits',
    mechanism:
      'A KIP-848 consumer that was fenced or has left its group commits without a member epoch, and a group without ' +
      'members accepts this. The commit overwrites the offsets of members that owned the partitions meanwhile. ' +
      'Only a consumer with a rebalance listener or explicit offsets has anything to commit by then.',
    link: 'https://github.com/apache/kafka/blob/4.3.1/group-coordinator/src/main/java/org/apache/kafka/coordinator/group/modern/consumer/ConsumerGroup.java',
  },
  {
    id: 'withdrawn-partitions-taken',
    mechanism:
      'A KIP-848 consumer finishes a reconciliation even if its new partitions were withdrawn meanwhile. If a ' +
      'heartbeat has told the coordinator that it does not own them, another member has them by then.',
    link: 'https://github.com/apache/kafka/blob/4.3.1/clients/src/main/java/org/apache/kafka/clients/consumer/internals/AbstractMembershipManager.java',
  },
  {
    id: 'abort-index-hides-next',
    mechanism:
      'When a follower appends the abort marker of a transaction together with later batches, the last ' +
      'stable offset in its abort index can skip the next transaction of the same producer. If that transaction is ' +
      'aborted, too, a search of the index may stop before it, and consumers with read_committed get its records.',
    link: 'https://github.com/apache/kafka/blob/4.3.1/storage/src/main/java/org/apache/kafka/storage/internals/log/ProducerStateManager.java',
  },
  {
    id: 'deposed-leader-resets-readers',
    mechanism:
      'An old leader that does not know the new leader yet returns OFFSET_OUT_OF_RANGE for a position beyond its ' +
      'log end. A consumer with equally old metadata that has reached this position by a seek accepts the error and ' +
      'resets its position (auto.offset.reset).',
    link: 'https://github.com/apache/kafka/blob/4.3.1/clients/src/main/java/org/apache/kafka/clients/consumer/internals/FetchCollector.java',
  },
  {
    id: 'empty-marker-forgets-epoch',
    mechanism:
      'The cleaner keeps the last marker of a producer as an empty batch, to preserve the producer epoch. A broker ' +
      'that reads the log again (after a restart, as a new replica, or in another log directory) ignores the epoch ' +
      'of an empty batch, and so does not fence older epochs.',
    link: 'https://github.com/apache/kafka/blob/4.3.1/storage/src/main/java/org/apache/kafka/storage/internals/log/ProducerAppendInfo.java',
  },
  {
    id: 'cleaner-trusts-crc',
    mechanism:
      'The log cleaner copies records into new batches with new CRCs, without checking the CRC of the old batch. ' +
      'Damage on one disk then looks like valid data.',
    link: 'https://github.com/apache/kafka/blob/4.3.1/storage/src/main/java/org/apache/kafka/storage/internals/log/Cleaner.java',
  },
  {
    id: 'served-beyond-crc',
    mechanism:
      'The CRC of a batch does not cover its offset, its length, its leader epoch or its place in the file. If ' +
      'these are damaged on disk, the broker serves the batch as it is. With the fix, the file system has its own ' +
      'checksums, like ZFS and Btrfs, and a damaged file cannot be read.',
    link: 'https://kafka.apache.org/documentation/#recordbatch',
  },
  ...TRANSACTION_ISSUES,
  {
    id: 'epoch-start-behind-gap',
    mechanism:
      'A replica that copies a compacted log records the first remaining batch of an epoch as the start of the ' +
      'epoch. If it becomes leader, it does not make another replica truncate different records in the gap before ' +
      'that batch.',
    link: 'https://github.com/apache/kafka/blob/4.3.1/storage/src/main/java/org/apache/kafka/storage/internals/log/UnifiedLog.java',
  },
  {
    id: 'deposed-leader-delivers',
    mechanism:
      'The leader of a share-partition delivers records without checking that it still leads. If it does not know ' +
      'the new leader yet, it delivers records that were already acknowledged there. Acknowledgements of these ' +
      'deliveries are rejected.',
    link: 'https://github.com/apache/kafka/blob/4.3.1/core/src/main/java/kafka/server/share/SharePartition.java',
  },
  {
    id: 'lost-deliveries-count',
    mechanism:
      'A delivery of a share group counts when the leader sends the records, even if the response is lost. After as ' +
      'many lost responses as the delivery limit allows, the record is archived, although no consumer has received ' +
      'it.',
    link: 'https://cwiki.apache.org/confluence/display/KAFKA/KIP-932%3A+Queues+for+Kafka',
  },
  {
    id: 'verified-before-replication',
    mechanism:
      'A new transaction coordinator reads its log to the end, beyond the high watermark, and confirms partitions ' +
      'that were added to a transaction there. If these records are lost with this coordinator, the next one does ' +
      'not know the transaction. Records written in the meantime then belong to a transaction that never ends, or ' +
      'that ends with the next transaction of the producer.',
    link: 'https://github.com/apache/kafka/blob/4.3.1/core/src/main/scala/kafka/coordinator/transaction/TransactionStateManager.scala',
  },
  {
    id: 'shorter-copy-replaces-log',
    mechanism:
      'A broker moves a log to another directory, and stops after the controller has agreed but before the copy ' +
      'replaces the log. At the next start, the copy replaces the log even if it is shorter, and this replica loses ' +
      'the missing records.',
    link: 'https://github.com/apache/kafka/blob/4.3.1/core/src/main/scala/kafka/log/LogManager.scala',
  },
  {
    id: 'markers-before-replication',
    mechanism:
      'A new transaction coordinator reads its log to the end, beyond the high watermark, and sends markers for the ' +
      'decisions there at once. If it fails before these decisions are replicated, the next coordinator does not ' +
      'know them and may end the transaction with the opposite outcome.',
    link: 'https://github.com/apache/kafka/blob/4.3.1/core/src/main/scala/kafka/coordinator/transaction/TransactionStateManager.scala',
  },
  {
    id: 'expired-producer-repeats',
    mechanism:
      'A broker forgets a producer id that has not written for producer.id.expiration.ms. If a delayed copy of one ' +
      'of its batches arrives later, the broker appends the batch again.',
    link: 'https://github.com/apache/kafka/blob/4.3.1/storage/src/main/java/org/apache/kafka/storage/internals/log/ProducerStateManager.java',
  },
  {
    id: 'KAFKA-15608',
    link: 'https://issues.apache.org/jira/browse/KAFKA-15608',
    mechanism:
      'When a log moves to another log directory, the copy has only the leader epochs of the remaining records. A ' +
      'follower with a different last epoch gets OFFSET_OUT_OF_RANGE again and again, and stays out of the ISR ' +
      'until a new record is written.',
  },
  {
    id: 'last-leader-outlives-replica',
    mechanism:
      'The last known leader of a partition stays recorded after a reassignment, or its cancellation, has removed ' +
      'that replica. An election that uses it fails because the replica has no log directory. The controller then ' +
      'resigns, the next controller fails in the same way, and brokers cannot register meanwhile.',
    link: 'https://github.com/apache/kafka/blob/4.3.1/metadata/src/main/java/org/apache/kafka/controller/PartitionChangeBuilder.java',
  },
  {
    id: 'cleaned-before-copied',
    mechanism:
      'Each broker removes tombstones and transaction markers by itself once delete.retention.ms has passed, even ' +
      'if some replicas lack them. A replica that was away for longer never gets the deletion or the abort, and ' +
      'applies the next marker of the producer to the old transaction. With the fix, brokers keep tombstones and ' +
      'markers for ever.',
    link: 'https://www.redpanda.com/blog/kafka-log-compaction-bug-fix-streaming',
  },
  {
    id: 'diverged-below-log-start',
    mechanism:
      'A leader forgets where leader epochs started below its log start. A replica with different records there ' +
      'truncates its log only to that log start. The records below are soon deleted, but the replica keeps their ' +
      'producer state. If it becomes leader, it treats a repeated batch that was never committed as a duplicate and ' +
      'acknowledges it, although no log contains the batch.',
    link: 'https://github.com/apache/kafka/blob/4.3.1/storage/src/main/java/org/apache/kafka/storage/internals/epoch/LeaderEpochFileCache.java',
  },
  {
    id: 'deleted-records-return',
    mechanism:
      'A follower counts as in sync when it reaches the high watermark, even if it does not know yet that the ' +
      'leader has deleted records. If it becomes leader, the deleted records return. They may even differ from the ' +
      'committed records, because a leader cannot detect a divergence below its own log start.',
    link: 'https://github.com/apache/kafka/blob/4.3.1/core/src/main/scala/kafka/cluster/Partition.scala',
  },
  {
    id: 'watermark-waits-for-write',
    mechanism:
      'If the ISR is below min.insync.replicas, the leader cannot advance its high watermark. After ' +
      'min.insync.replicas is lowered, the leader checks again only at the next write or ISR change. Until then, ' +
      'consumers cannot read the last records. ListOffsets returns the old high watermark, or OFFSET_NOT_AVAILABLE ' +
      'if the leader was elected after these records were written.',
    link: 'https://github.com/apache/kafka/blob/4.3.1/core/src/main/scala/kafka/cluster/Partition.scala',
  },
  {
    id: 'late-heartbeat-unfences',
    mechanism:
      'A broker sends a heartbeat and shuts down. If the heartbeat arrives after that and before the broker ' +
      'registers again, the controller unfences the broker and elects it as leader, although it is not running. ' +
      'This lasts until the session times out.',
    link: 'https://github.com/apache/kafka/blob/4.3.1/metadata/src/main/java/org/apache/kafka/controller/BrokerHeartbeatManager.java',
  },
  {
    id: 'half-loaded-coordinator',
    mechanism:
      'A broker may lose a partition of the transaction log while it loads the partition, or cannot read it because ' +
      'the log directory is offline. It then uses the incomplete state until it learns that it is no longer the ' +
      'coordinator: it rejects producers as unknown, and decides transactions again that ended long ago.',
    link: 'https://github.com/apache/kafka/blob/4.3.1/core/src/main/scala/kafka/coordinator/transaction/TransactionStateManager.scala',
  },
  ...GROUP_ISSUES,
  ...LOG_ISSUES,
] as const satisfies readonly KnownIssue[]

export type KnownIssueId = (typeof issues)[number]['id']
export const KNOWN_ISSUES: readonly KnownIssue[] = issues
/** What simulated code asks for: a fix, or the part of one that can begin in the middle of a run. */
export type FixSwitch = KnownIssueId | 'drop-late-transaction-requests'
export interface Fixes {
  has(name: FixSwitch): boolean
}

/**
 * The switch that fixes an issue from the middle of a run on. The fix of KAFKA-17754 is another transaction.version,
 * which clients learn only when they connect; in a running cluster brokers drop the delayed requests instead.
 */
export function switchWhileRunning(id: KnownIssueId): FixSwitch {
  return id === 'KAFKA-17754' ? 'drop-late-transaction-requests' : id
}

export function isKnownIssueId(text: string): text is KnownIssueId {
  return issues.some(issue => issue.id === text)
}
