/**
 * Known issues of Kafka that break a guarantee, each with a switch (`--fix`) that corrects it. A finding
 * counts as `known` only if it depends on a harm that the issue did in the run, and a replay with the fix removes it.
 * `npm run docs` writes docs/kafka/known-issues.md from this list. Its order decides ties between suspects.
 */
import type { MetadataMode } from '../../config/cluster.ts'
import { belongsTo } from '../../config/metadata-modes.ts'
import type { KnownIssue } from './known-issue.ts'
import { ZOOKEEPER_ISSUES } from './zookeeper-issues.ts'

export type { KnownIssue } from './known-issue.ts'

const CLIENTS_OF_4_3 = 'It lies in the Java client, and both modes use the client of 4.3.1.'
const NOT_TRACED = 'Trials can show it, since both modes run this code. Whether Kafka 3.9.1 has it is not established.'

const issues = [
  {
    id: 'KAFKA-14359',
    area: 'producers',
    symptom: "An idempotent producer's records are reordered or written twice.",
    mechanism:
      'A leader without state for a producer id accepts any first sequence number. If a later batch overtakes an ' +
      'earlier one, the earlier batch is then rejected for ever.',
    link: 'https://issues.apache.org/jira/browse/KAFKA-14359',
    plans: ['known-first-sequence'],
    upstream: {
      status: 'partly-fixed',
      name: 'KAFKA-15591',
      link: 'https://github.com/apache/kafka/pull/23234',
      note: 'Merged for 4.5. It covers only partitions that have never had a record.',
    },
  },
  {
    id: 'KAFKA-5494-snapshot',
    area: 'producers',
    symptom: "A retry after a broker's restart is written twice, despite idempotence.",
    mechanism:
      'Producer snapshots contain only the last batch of each producer. After a restart, a broker therefore detects ' +
      'duplicates of one batch instead of five.',
    link: 'https://issues.apache.org/jira/browse/KAFKA-5494',
    plans: ['known-producer-snapshot-with-defaults', 'known-producer-snapshot'],
    upstream: {
      status: 'not-found',
      searched: 'producer snapshot, last batch, duplicate after restart',
      note:
        'KAFKA-5494 introduced the five batches; it is no report of this. KAFKA-18905 and KAFKA-9199 may be ' +
        'related, and were not read.',
    },
  },
  {
    id: 'KAFKA-14034',
    area: 'producers',
    symptom: 'An idempotent producer writes a record twice.',
    mechanism:
      'After an OUT_OF_ORDER_SEQUENCE_NUMBER, or an error that it does not retry, the Java client raises its epoch ' +
      'and renumbers its batches, although one of them may already be in the log. The broker then cannot detect ' +
      'the duplicate.',
    inZooKeeperMode: CLIENTS_OF_4_3,
    link: 'https://issues.apache.org/jira/browse/KAFKA-14034',
    notes: 'A batch that is split for a retry, because `max.message.bytes` was lowered, gets that error too.',
    plans: ['known-renumbered-after-fencing'],
    upstream: {
      status: 'reported',
      name: 'KAFKA-14034',
      link: 'https://github.com/apache/kafka/pull/13796',
      note: 'Its pull request was closed without a merge.',
    },
  },
  {
    id: 'producer-state-behind-log-start',
    area: 'producers',
    symptom: 'A retried batch is written twice after retention has removed its first copy.',
    mechanism:
      'Brokers keep the state of producers whose batches are below the log start only in memory. A restart or ' +
      'truncation loses it, and a new replica or a copy in another log directory never gets it. If such a replica ' +
      'becomes leader, it appends a repeated batch that retention has already removed.',
    notes:
      'A follower whose log start reaches its log end before its first snapshot writes none, not even in a clean ' +
      'shutdown. Only with remote storage does a new replica get a snapshot (KIP-405).',
    link: 'https://github.com/apache/kafka/blob/4.3.1/storage/src/main/java/org/apache/kafka/storage/internals/log/ProducerStateManager.java',
    methods: [
      'ProducerStateManager#truncateAndReload',
      'ProducerStateManager#onLogStartOffsetIncremented',
      'ProducerStateManager#truncateFullyAndStartAt',
    ],
    plans: ['known-producer-state-behind-log-start'],
    upstream: {
      status: 'documented',
      name: 'producer.id.expiration.ms',
      link: 'https://github.com/apache/kafka/blob/4.3.1/transaction-coordinator/src/main/java/org/apache/kafka/coordinator/transaction/TransactionLogConfig.java',
      note: 'Its description says that a producer id may expire sooner when retention deletes its last write.',
    },
  },
  {
    id: 'validation-ignores-epoch',
    area: 'logs',
    symptom: 'A consumer misses a truncation after an unclean election, and skips records.',
    mechanism:
      'After a leader change, a consumer asks the new leader where its last leader epoch ends. It checks only the ' +
      'offset in the response, not the epoch. If an unclean election has restored an older but longer log, the ' +
      'consumer continues in the middle of records that it has never read.',
    notes:
      'The validation is that of KIP-320. A second cause, which was not reproduced on real brokers: a consumer that ' +
      'knows the new leader still returns records that it has fetched from the old one, and does not validate the ' +
      'position after them.',
    inZooKeeperMode: CLIENTS_OF_4_3,
    link: 'https://github.com/apache/kafka/blob/4.3.1/clients/src/main/java/org/apache/kafka/clients/consumer/internals/SubscriptionState.java',
    methods: ['SubscriptionState#maybeCompleteValidation', 'FetchCollector#fetchRecords'],
    plans: ['known-validation-ignores-epoch', 'known-validation-skips-buffered-records'],
    upstream: {
      status: 'not-found',
      searched: 'maybeCompleteValidation, truncation not detected, smaller epoch with larger end offset',
    },
  },
  {
    id: 'timestamp-below-log-start',
    area: 'logs',
    symptom: '`offsetsForTimes` returns nothing, although there are matching records.',
    mechanism:
      'A search for an offset by timestamp stops at the first segment that has a matching record. If that record is ' +
      'below the log start, the broker returns no offset, although later segments have matching records.',
    notes:
      'The search also stops at a segment that the cleaner has emptied, which counts with the time of its last write, ' +
      'and at a segment whose only match is a batch without records. A later cleaning may end this.',
    link: 'https://github.com/apache/kafka/blob/4.3.1/storage/src/main/java/org/apache/kafka/storage/internals/log/UnifiedLog.java',
    methods: ['UnifiedLog#searchOffsetInLocalLog', 'LogSegment#largestTimestamp'],
    test: 'test/kafka/storage/time-index.test.ts',
    upstream: {
      status: 'described',
      name: 'franz-go',
      link: 'https://github.com/twmb/franz-go/pull/1432',
      note: 'Its fake broker copies this behavior.',
    },
  },
  {
    id: 'pending-isr-overwritten',
    only: 'kraft',
    area: 'logs',
    symptom: 'A replica that may be elected lacks committed records.',
    mechanism:
      'A leader drops its pending ISR change when it applies metadata with a partition epoch that it already knows, ' +
      'but the controller may still accept the change. Until the new metadata arrives, the leader computes the high ' +
      'watermark without a replica that the controller may elect.',
    notes:
      'The leader still waits for the proposed follower as long as that counts as caught up. Proposing it again does ' +
      'not help: until the dropped change has its response, the leader rejects its own next change.',
    link: 'https://github.com/apache/kafka/blob/4.3.1/core/src/main/scala/kafka/cluster/Partition.scala',
    methods: ['Partition#makeLeader', 'Partition#maybeIncrementLeaderHW'],
    plans: ['known-pending-isr', 'known-pending-isr-proposed-again'],
    upstream: {
      status: 'not-found',
      searched: 'makeLeader, pending ISR expansion, same partition epoch',
      note: 'KAFKA-12686 fixed another race of makeLeader with a pending change.',
    },
  },
  {
    id: 'follower-offsets-outlive-epoch',
    area: 'logs',
    symptom: 'Acknowledged records are lost after three quick changes of leader.',
    mechanism:
      'A leader that is replaced and elected again, and reads both changes at once, keeps the end offsets of its ' +
      'followers. A follower may have truncated its log for the leader in between. It then counts for records that ' +
      'it lacks, and may be elected after they were committed.',
    notes: 'The follower must be elected before its next fetch.',
    link: 'https://github.com/apache/kafka/blob/4.3.1/server/src/main/java/org/apache/kafka/server/replica/Replica.java',
    methods: ['MetadataLoader#handleCommit', 'Partition#makeLeader', 'Replica#resetReplicaState'],
    plans: ['known-follower-offsets-outlive-epoch'],
    upstream: {
      status: 'not-found',
      searched: 're-elected leader, stale follower log end offset, resetReplicaState',
      note: 'KAFKA-7164 fixed the counterpart on followers.',
    },
  },
  {
    id: 'fetch-without-broker-epoch',
    only: 'kraft',
    area: 'logs',
    symptom: 'A broker with an empty disk joins the ISR, and acknowledged records are lost.',
    mechanism:
      'A broker that starts may fetch before it knows its broker epoch. Neither leader nor controller checks which ' +
      'incarnation sent such a fetch. If the broker restarts without its records before the controller gets the ISR ' +
      'change, it joins the ISR nevertheless, and may be elected. The change must arrive before the new disk is ' +
      'assigned, which raises the partition epoch. With the fix, such a fetch does not count.',
    notes:
      'The broker epoch -1 skips the checks of KIP-903. The window is short: the disk is assigned about 100 ms after ' +
      'the first metadata.',
    link: 'https://github.com/apache/kafka/blob/4.3.1/core/src/main/scala/kafka/cluster/Partition.scala',
    methods: [
      'BrokerServer#startup',
      'RemoteLeaderEndPoint#buildFetch',
      'Partition#isBrokerEpochIsrEligible',
      'ReplicationControlManager#ineligibleReplicasForIsr',
      'AssignmentsManager',
    ],
    plans: ['known-fetch-without-broker-epoch', 'known-coordinator-forgets-transaction'],
    upstream: {
      status: 'not-found',
      searched: 'fetch with broker epoch -1, ISR eligibility, KIP-903',
      note: 'KAFKA-14617 exempts -1 on purpose, and the fix of KAFKA-15221 does so, too.',
    },
  },
  {
    id: 'min-isr-applied-late',
    only: 'kraft',
    area: 'logs',
    symptom: 'Acknowledged records are lost after `min.insync.replicas` was changed.',
    mechanism:
      'If min.insync.replicas is changed at run time, a leader applies it later than a new role from the same ' +
      "metadata, and learns a new ISR from the controller's response before it reads either. Until then, it commits " +
      'with an ISR that is too small for the new value. The controller already uses the new value and considers ' +
      'replicas eligible that lack these records.',
    link: 'https://github.com/apache/kafka/blob/4.3.1/core/src/main/scala/kafka/server/metadata/BrokerMetadataPublisher.scala',
    methods: ['BrokerMetadataPublisher#onMetadataUpdate', 'Partition#submitAlterPartition'],
    plans: ['known-min-isr-applied-late'],
    upstream: {
      status: 'not-found',
      searched: 'min.insync.replicas changed, ELR, race with the broker applying it',
      note: 'KAFKA-16540 states the invariant that this breaks.',
    },
  },
  {
    id: 'truncated-append-acknowledged',
    area: 'logs',
    symptom: 'A record is acknowledged with `acks=all` at an offset that holds another record.',
    mechanism:
      'A request handler appends a record and is held up before its request waits in the purgatory. Meanwhile the ' +
      'broker becomes a follower, truncates the record, and becomes leader again. The request then checks only that ' +
      'the broker leads and that the high watermark has passed the offset, and succeeds.',
    notes:
      'One thread must be paused during two changes of the leader, while the others go on. A transaction marker can ' +
      'be lost in the same way.',
    link: 'https://github.com/apache/kafka/blob/4.3.1/core/src/main/scala/kafka/cluster/Partition.scala',
    methods: ['ReplicaManager#appendRecords', 'Partition#checkEnoughReplicasReachOffset'],
    plans: ['known-truncated-append-acknowledged', 'known-truncated-marker-acknowledged'],
    upstream: {
      status: 'not-found',
      searched: 'DelayedProduce, leader epoch not checked, truncation, re-elected leader',
      note: 'Pull request 633 for KAFKA-1148 proposed to check the leader epoch there, and was closed.',
    },
  },
  {
    id: 'elr-outlives-replica',
    only: 'kraft',
    area: 'controller',
    symptom: 'After a reassignment an empty replica is elected, or none can be.',
    mechanism:
      'The ELR keeps replicas that a reassignment has removed. If such a replica is added again while the ISR is ' +
      'below min.insync.replicas, it counts as eligible although its log is empty.',
    notes: 'If the removed replica stays away, no other replica can be elected.',
    link: 'https://github.com/apache/kafka/blob/4.3.1/metadata/src/main/java/org/apache/kafka/controller/PartitionChangeBuilder.java',
    methods: ['PartitionChangeBuilder#maybePopulateTargetElr', 'PartitionChangeBuilder#canElectLastKnownLeader'],
    test: 'test/kafka/controller/partition-change-builder.test.ts',
    upstream: {
      status: 'not-found',
      searched: 'ELR contains a replica removed by a reassignment',
    },
  },
  {
    id: 'elr-cleared-without-leader',
    only: 'kraft',
    area: 'controller',
    symptom: 'A partition stays offline or loses records after `min.insync.replicas` was changed.',
    mechanism:
      'A change of min.insync.replicas clears the ELR, even if the ISR is so small that every committed record is ' +
      'also on the ELR members. Without a leader, no replica can then be elected. If the last in-sync replica loses ' +
      'its disk, it is elected although an eligible replica had all records.',
    link: 'https://github.com/apache/kafka/blob/4.3.1/metadata/src/main/java/org/apache/kafka/controller/ReplicationControlManager.java',
    methods: ['ReplicationControlManager#removeTopicElrs'],
    plans: ['known-elr-cleared-without-leader', 'known-elr-cleared-below-min-isr'],
    upstream: {
      status: 'documented',
      name: 'Eligible Leader Replicas',
      link: 'https://github.com/apache/kafka/blob/4.3.1/docs/operations/eligible-leader-replicas.md',
      note: 'The manual says that the ELR is cleared, but not what may follow.',
    },
  },
  {
    id: 'metadata-log-start-forgotten',
    only: 'kraft',
    area: 'controller',
    symptom: 'A controller stops after a truncation of its metadata log.',
    mechanism:
      'After a restart, the metadata log starts at its first segment again, but the leader epochs below the previous ' +
      'log start remain deleted. A truncation to that offset leaves records without an epoch, and the server stops ' +
      'at its next fetch.',
    notes: 'It stops once: the next start reads the epochs from the records again.',
    link: 'https://github.com/apache/kafka/blob/4.3.1/raft/src/main/java/org/apache/kafka/raft/internals/KafkaRaftLog.java',
    methods: ['KafkaRaftLog#lastFetchedEpoch'],
    plans: ['known-metadata-log-start-forgotten'],
    upstream: {
      status: 'not-found',
      searched: 'KRaft, lastFetchedEpoch after truncation and restart',
    },
  },
  {
    id: 'observer-ahead-of-leader',
    only: 'kraft',
    area: 'controller',
    symptom: 'A healthy broker gets no metadata, even after a restart, and may be fenced.',
    mechanism:
      'A broker learns a new epoch from a candidate that cannot reach the other voters. The leader of the older ' +
      'epoch rejects its fetches but stays leader, so the broker gets no metadata and finds no controller until the ' +
      'next election, which comes when the candidate reaches a voter again. The candidate must be cut off between ' +
      'its pre-vote and its vote. With the fix, such a fetch makes the leader join the new epoch.',
    link: 'https://github.com/apache/kafka/blob/4.3.1/raft/src/main/java/org/apache/kafka/raft/KafkaRaftClient.java',
    methods: [
      'KafkaRaftClient#maybeHandleCommonResponse',
      'KafkaRaftClient#validateLeaderOnlyRequest',
      'RaftControllerNodeProvider#get',
      'KafkaRaftClient#handleVoteRequest',
    ],
    plans: ['known-observer-ahead-of-leader'],
    upstream: {
      status: 'not-found',
      searched: 'KRaft observer with a higher epoch than the leader',
      note: 'KAFKA-19354 and KAFKA-20514 are about observers that are stuck for other reasons.',
    },
  },
  {
    id: 'coordinator-reads-stale-watermark',
    area: 'groups',
    symptom: "A committed offset seems older or missing after a coordinator's failover.",
    mechanism:
      'A new coordinator responds with the state below its high watermark. This lags behind what the previous ' +
      'coordinator acknowledged until the followers have fetched, so a committed offset may seem older or missing.',
    notes: 'This affects `OffsetFetch` without `requireStable`. KIP-207 protects only `ListOffsets`.',
    inZooKeeperMode:
      'Kafka 3.9.1 does not have it: its coordinator loads up to the log end (`GroupMetadataManager`). The simulated ' +
      'cluster runs the coordinator of 4.3.1 in both modes, so trials can show it.',
    link: 'https://github.com/apache/kafka/blob/4.3.1/coordinator-common/src/main/java/org/apache/kafka/coordinator/common/runtime/CoordinatorLoaderImpl.java',
    methods: ['CoordinatorLoaderImpl'],
    plans: ['known-coordinator-reads-stale-watermark'],
    upstream: {
      status: 'not-found',
      searched: 'group coordinator loading, high watermark, stale OffsetFetch after failover',
    },
  },
  {
    id: 'deposed-coordinator-answers',
    area: 'groups',
    symptom: '`OffsetFetch` returns an outdated offset, or a healthy producer is rejected.',
    mechanism:
      'A group coordinator responds to OffsetFetch from memory, without checking that it still leads its partition. ' +
      'If it does not know its successor yet, the response lacks commits that the successor has acknowledged. A ' +
      'transaction coordinator rejects producers in the same way.',
    notes:
      '`requireStable` does not help if nothing is pending. A second cause needs transaction version 2, but no ' +
      'successor: a coordinator whose log directory has failed cannot write the completion of a transaction, and ' +
      'rejects the next EndTxn with PRODUCER_FENCED. This cause was not reproduced on real brokers.',
    link: 'https://github.com/apache/kafka/blob/4.3.1/group-coordinator/src/main/java/org/apache/kafka/coordinator/group/GroupCoordinatorService.java',
    methods: ['GroupCoordinatorService#fetchOffsets', 'TransactionCoordinator'],
    plans: [
      'known-deposed-coordinator-answers',
      'known-deposed-coordinator-refuses',
      'known-offline-coordinator-refuses',
    ],
    upstream: {
      status: 'not-found',
      searched: 'zombie group coordinator, network partition, OffsetFetch',
    },
  },
  {
    id: 'deposed-coordinator-keeps-members',
    area: 'groups',
    symptom: 'Two members of a group own one partition.',
    mechanism:
      'A group coordinator responds to heartbeats from memory, without checking that it still leads its partition. ' +
      'If it does not know its successor yet, its members go on while the successor lets their sessions end and ' +
      'gives their partitions to other members.',
    link: 'https://github.com/apache/kafka/blob/4.3.1/group-coordinator/src/main/java/org/apache/kafka/coordinator/group/GroupCoordinatorService.java',
    methods: ['CoordinatorRuntime'],
    plans: ['known-deposed-coordinator-keeps-members'],
    upstream: {
      status: 'not-found',
      searched: 'zombie group coordinator, network partition, heartbeats, two owners',
    },
  },
  {
    id: 'unrecorded-join',
    area: 'groups',
    symptom: "A static member is fenced after a coordinator's failover.",
    mechanism:
      'A group coordinator lets members join before it has written a record about them. If it fails before it writes ' +
      'the assignment, the next coordinator does not know the new member id of a static member and fences the ' +
      'member, as if it were an old instance. An old coordinator that does not know its successor does the same to a ' +
      'member that has joined there. With the fix, the member gets UNKNOWN_MEMBER_ID and joins again.',
    inZooKeeperMode: NOT_TRACED,
    link: 'https://github.com/apache/kafka/blob/4.3.1/group-coordinator/src/main/java/org/apache/kafka/coordinator/group/GroupMetadataManager.java',
    methods: ['GroupMetadataManager#completeClassicGroupJoin'],
    plans: ['known-unrecorded-join-of-a-deposed-coordinator'],
    upstream: {
      status: 'not-found',
      searched: 'static member fenced after coordinator failover, member id not persisted',
      note: 'KAFKA-10284 fixed this for a member that rejoins without a rebalance.',
    },
  },
  {
    id: 'static-member-reverted',
    area: 'groups',
    symptom: 'A static member is fenced while it rejoins.',
    mechanism:
      'A static member that rejoins gets a new member id. If the coordinator cannot write the new id in time, it ' +
      'restores the old one. If the member has joined a rebalance with the new id in the meantime, it is fenced.',
    link: 'https://github.com/apache/kafka/blob/4.3.1/group-coordinator/src/main/java/org/apache/kafka/coordinator/group/GroupMetadataManager.java',
    methods: ['GroupMetadataManager#updateStaticMemberThenRebalanceOrCompleteJoin'],
    plans: ['known-static-member-reverted'],
    upstream: {
      status: 'not-found',
      searched: 'static member rejoin, failed to persist, revert old member id',
    },
  },
  {
    id: 'KAFKA-20434',
    only: 'kraft',
    area: 'groups',
    symptom: 'A change of `group.remote.assignor` has no effect.',
    mechanism:
      'Static members of a KIP-848 group restart with another group.remote.assignor. The coordinator computes no new ' +
      'assignment, so that of the old assignor stays until members, subscriptions or topics change.',
    notes: 'No checker reports this.',
    link: 'https://issues.apache.org/jira/browse/KAFKA-20434',
    methods: ['GroupMetadataManager#consumerGroupHeartbeat'],
    test: 'test/kafka/coordinator/group/consumer-changes.test.ts',
    upstream: {
      status: 'fixed',
      name: 'KAFKA-20434',
      link: 'https://github.com/apache/kafka/commit/0d9fe518b6',
      note: 'The fix is on the branch of 4.4.',
    },
  },
  {
    id: 'KAFKA-20601',
    only: 'kraft',
    area: 'groups',
    symptom: 'A static member of a full KIP-848 group cannot restart.',
    mechanism:
      'A KIP-848 group that has reached group.consumer.max.size refuses a static member that restarts, although the ' +
      'member would only replace its former self. Its partitions have no reader until the old session expires.',
    notes: 'No checker reports this.',
    link: 'https://issues.apache.org/jira/browse/KAFKA-20601',
    methods: ['GroupMetadataManager#throwIfConsumerGroupIsFull'],
    test: 'test/kafka/coordinator/group/consumer-changes.test.ts',
    upstream: {
      status: 'fixed',
      name: 'KAFKA-20601',
      link: 'https://github.com/apache/kafka/pull/22356',
      note: 'The fix is on the branches of 4.3, after 4.3.1, and of 4.4.',
    },
  },
  {
    id: 'late-join-fences',
    area: 'groups',
    symptom: 'A static member is fenced although no other instance runs.',
    mechanism:
      'A static member that joins without a member id replaces the current member with the same group.instance.id. A ' +
      'delayed copy of such a request, from a closed connection or an earlier instance, therefore fences the running ' +
      'member. The replacement is by design.',
    link: 'https://github.com/apache/kafka/blob/4.3.1/group-coordinator/src/main/java/org/apache/kafka/coordinator/group/GroupMetadataManager.java',
    methods: ['GroupMetadataManager#classicGroupJoinNewStaticMember'],
    plans: ['known-late-join-fences'],
    upstream: {
      status: 'reported',
      name: 'KAFKA-20985',
      link: 'https://github.com/apache/kafka/pull/23265',
      note: 'There the delayed request follows an unsubscribe. A pull request for that was closed without a merge.',
    },
  },
  {
    id: 'late-commit-wins',
    area: 'groups',
    symptom: 'A committed offset goes back, and records are processed again.',
    mechanism:
      'A group coordinator accepts all commits of a member in the current generation in the order of arrival. A ' +
      'delayed copy of a commit, from a connection that the consumer has closed, overwrites later commits with an ' +
      'older offset, and the next owner of the partition starts there.',
    notes:
      'Member and generation outlive a change of the coordinator. With `transaction.version=1`, a copy of ' +
      '`TxnOffsetCommit` does the same to the next transaction of its producer, and an input gets two committed ' +
      'outputs.',
    link: 'https://github.com/apache/kafka/blob/4.3.1/group-coordinator/src/main/java/org/apache/kafka/coordinator/group/OffsetMetadataManager.java',
    methods: ['OffsetMetadataManager#commitOffset', 'ClassicGroup#validateOffsetCommit'],
    plans: [
      'known-late-commit-wins',
      'known-late-commit-after-coordinator-returned',
      'known-late-commit-in-transaction',
    ],
    upstream: {
      status: 'described',
      name: 'franz-go',
      link: 'https://github.com/twmb/franz-go/issues/689',
    },
  },
  {
    id: 'former-member-commits',
    only: 'kraft',
    area: 'groups',
    symptom: "A consumer that has left its KIP-848 group sets the group's offsets back.",
    mechanism:
      'A KIP-848 consumer that was fenced or has left its group commits without a member epoch, and a group without ' +
      'members accepts this. The commit overwrites the offsets of members that owned the partitions meanwhile. Only ' +
      'a consumer with a rebalance listener or explicit offsets has anything to commit by then.',
    notes:
      'A group that was deleted is created again as a simple group, so it seems to have had a member while its ' +
      'offsets expired.',
    link: 'https://github.com/apache/kafka/blob/4.3.1/group-coordinator/src/main/java/org/apache/kafka/coordinator/group/modern/consumer/ConsumerGroup.java',
    methods: [
      'CommitRequestManager',
      'AbstractMembershipManager#transitionToStale',
      'AbstractMembershipManager#transitionToFenced',
      'ConsumerGroup#validateOffsetCommit',
      'OffsetMetadataManager#validateOffsetCommit',
    ],
    plans: ['known-former-member-commits', 'known-former-member-commits-to-deleted-group'],
    upstream: {
      status: 'not-found',
      searched: 'fenced or left member commits without member epoch, empty group',
    },
  },
  {
    id: 'withdrawn-partitions-taken',
    only: 'kraft',
    area: 'groups',
    symptom: '`onPartitionsAssigned` runs in two members for one partition.',
    mechanism:
      'A KIP-848 consumer finishes a reconciliation even if its new partitions were withdrawn meanwhile. If a ' +
      'heartbeat has told the coordinator that it does not own them, another member has them by then.',
    notes: 'The late member then revokes the partitions again.',
    link: 'https://github.com/apache/kafka/blob/4.3.1/clients/src/main/java/org/apache/kafka/clients/consumer/internals/AbstractMembershipManager.java',
    methods: ['AbstractMembershipManager#maybeAbortReconciliation'],
    plans: ['known-withdrawn-partitions-taken'],
    upstream: {
      status: 'not-found',
      searched: 'KIP-848 reconciliation completes a stale assignment, two members',
    },
  },
  {
    id: 'heartbeat-omits-partitions',
    only: 'kraft',
    area: 'groups',
    symptom: 'A member gets a partition while `onPartitionsAssigned` still runs for it in another member.',
    mechanism:
      'After a failed heartbeat, a KIP-848 consumer lists its partitions again. The list lacks those for which ' +
      '`onPartitionsAssigned` is running. If the coordinator wants them back, it takes the list for their revocation.',
    notes: 'The first member calls `onPartitionsRevoked` only when the second may have read from the partition.',
    link: 'https://github.com/apache/kafka/blob/4.3.1/clients/src/main/java/org/apache/kafka/clients/consumer/internals/AbstractMembershipManager.java',
    methods: ['AbstractMembershipManager#revokeAndAssign'],
    plans: ['known-heartbeat-omits-partitions'],
    upstream: {
      status: 'not-found',
      searched: 'KIP-848 heartbeat after an error, owned partitions during onPartitionsAssigned, two members',
    },
  },
  {
    id: 'abort-index-hides-next',
    area: 'transactions',
    symptom: 'Consumers with `read_committed` get aborted records from a new leader.',
    mechanism:
      'When a follower appends the abort marker of a transaction together with later batches, the last stable offset ' +
      'in its abort index can skip the next transaction of the same producer. If that transaction is aborted, too, a ' +
      'search of the index may stop before it, and consumers with read_committed get its records.',
    notes:
      'This needs a fetch whose search ends early: at the next entry of the offset index after the fetched bytes, or ' +
      'with their segment. The plan therefore has `index.interval.bytes=0`.',
    link: 'https://github.com/apache/kafka/blob/4.3.1/storage/src/main/java/org/apache/kafka/storage/internals/log/ProducerStateManager.java',
    methods: [
      'UnifiedLog#append',
      'ProducerStateManager#findNextIncompleteTxn',
      'TransactionIndex#collectAbortedTxns',
      'LocalLog#addAbortedTransactions',
    ],
    plans: ['known-abort-index-hides-next'],
    upstream: {
      status: 'not-found',
      searched: 'transaction index, lastStableOffset on a follower, collectAbortedTxns, aborted records',
    },
  },
  {
    id: 'deposed-leader-resets-readers',
    area: 'logs',
    symptom: 'A consumer starts again at `auto.offset.reset`, although its position is valid.',
    mechanism:
      'An old leader that does not know the new leader yet returns OFFSET_OUT_OF_RANGE for a position beyond its log ' +
      'end. A consumer with equally old metadata that has reached this position by a seek accepts the error and ' +
      'resets its position (auto.offset.reset).',
    notes:
      'Committed offsets contain a leader epoch and wait for newer metadata; a plain `seek` does not. This affects ' +
      'applications that store their own positions, or seek back after an abort.',
    inZooKeeperMode: CLIENTS_OF_4_3,
    link: 'https://github.com/apache/kafka/blob/4.3.1/clients/src/main/java/org/apache/kafka/clients/consumer/internals/FetchCollector.java',
    methods: ['FetchCollector#handleInitializeErrors'],
    plans: ['known-deposed-leader-resets-readers'],
    upstream: {
      status: 'not-found',
      searched: 'OFFSET_OUT_OF_RANGE from a stale leader after seek',
      note: 'KAFKA-20507 documents that seek clears the leader epoch of a position.',
    },
  },
  {
    id: 'empty-marker-forgets-epoch',
    area: 'transactions',
    symptom: 'A broker accepts writes of a fenced producer to a compacted topic.',
    mechanism:
      'The cleaner keeps the last marker of a producer as an empty batch, to preserve the producer epoch. A broker ' +
      'that reads the log again (after a restart, as a new replica, or in another log directory) ignores the epoch ' +
      'of an empty batch, and so does not fence older epochs.',
    link: 'https://github.com/apache/kafka/blob/4.3.1/storage/src/main/java/org/apache/kafka/storage/internals/log/ProducerAppendInfo.java',
    methods: ['Cleaner#cleanInto', 'ProducerAppendInfo#append'],
    plans: ['known-empty-marker-forgets-epoch'],
    upstream: {
      status: 'not-found',
      searched: 'empty control batch, producer epoch not restored, ProducerAppendInfo',
    },
  },
  {
    id: 'cleaner-trusts-crc',
    area: 'logs',
    symptom: 'Damaged records of a compacted topic pass the CRC check.',
    mechanism:
      'The log cleaner copies records into new batches with new CRCs, without checking the CRC of the old batch. ' +
      'Damage on one disk then looks like valid data.',
    link: 'https://github.com/apache/kafka/blob/4.3.1/storage/src/main/java/org/apache/kafka/storage/internals/log/Cleaner.java',
    methods: ['Cleaner#cleanInto', 'MemoryRecords#filterTo'],
    test: 'test/kafka/storage/cleaner/log-cleaner.test.ts',
    upstream: {
      status: 'not-found',
      searched: 'log cleaner does not validate CRC, corrupt record with new checksum',
    },
  },
  {
    id: 'served-beyond-crc',
    area: 'logs',
    symptom: 'Consumers and followers get damaged batches.',
    mechanism:
      'The CRC of a batch does not cover its offset, its length, its leader epoch or its place in the file. If these ' +
      'are damaged on disk, the broker serves the batch as it is. With the fix, the file system has its own ' +
      'checksums, like ZFS and Btrfs, and a damaged file cannot be read.',
    notes:
      'Occurs only with `--beyond-budget`. Likewise, the checksum in the log of a ZooKeeper server covers neither ' +
      'the length nor the place of a write, so a server may start without writes that it has acknowledged.',
    link: 'https://kafka.apache.org/documentation/#recordbatch',
    methods: ['DefaultRecordBatch'],
    plans: ['corruption-outside-crc', 'corruption-misdirected-write'],
    upstream: {
      status: 'documented',
      name: 'Message Format',
      link: 'https://github.com/apache/kafka/blob/4.3.1/docs/implementation/message-format.md',
      note: 'The manual says which bytes the CRC covers.',
    },
  },
  {
    id: 'KAFKA-17754',
    area: 'transactions',
    symptom: 'A transaction is torn or gets the wrong outcome, with `transaction.version=1`.',
    mechanism:
      'With transaction.version 1, all transactions of a producer have the same epoch. A delayed copy of an EndTxn ' +
      'request or of a marker can therefore end a later transaction, and a delayed record of an earlier transaction ' +
      'can become part of a later one. If a broker rejects a send after the call of commit, the producer keeps its ' +
      'epoch and gives the next record the same sequence number. With the fix, the cluster uses transaction.version 2.',
    notes:
      'In the middle of a run the fix drops the delayed requests instead, because clients learn of another version ' +
      'only when they connect. If a broker then rejects a send during a commit, the producer asks for a new epoch.',
    inZooKeeperMode: 'Kafka 3.9 has only transaction.version 1, so no setting avoids it there.',
    link: 'https://issues.apache.org/jira/browse/KAFKA-17754',
    methods: ['TransactionManager#maybeTransitionToErrorState'],
    plans: ['known-late-end-commits-offset', 'known-late-marker-decides-next'],
    upstream: {
      status: 'reported',
      name: 'KIP-890',
      link: 'https://cwiki.apache.org/confluence/display/KAFKA/KIP-890%3A+Transactions+Server-Side+Defense',
      note: 'Its remedy is transaction.version 2.',
    },
  },
  {
    id: 'late-init-fences',
    area: 'transactions',
    symptom: 'A producer is fenced although no other instance runs.',
    mechanism:
      'An InitProducerId request fences the current producer with the same transactional id. A delayed copy of such ' +
      'a request, from a connection that the producer has closed, therefore fences the producer itself or its ' +
      'successor. With transaction.version 2, the commit of its open transaction fails with INVALID_TXN_STATE.',
    link: 'https://github.com/apache/kafka/blob/4.3.1/core/src/main/scala/kafka/coordinator/transaction/TransactionCoordinator.scala',
    methods: ['TransactionCoordinator#handleInitProducerId'],
    plans: ['known-late-init-fences'],
    upstream: {
      status: 'not-found',
      searched: 'delayed InitProducerId retry fences its own producer',
    },
  },
  {
    id: 'stale-epoch-fences',
    area: 'transactions',
    symptom: 'An old producer instance fences its successor.',
    mechanism:
      'A fenced producer that does not know this yet may request a new epoch, as with transaction.version 1 after ' +
      'some errors (KIP-360). The coordinator checks the epoch in the request only if no transaction is open. ' +
      'Otherwise it aborts the transaction of the newer producer and fences that producer. With transaction.version ' +
      '2, the commit of that transaction fails with INVALID_TXN_STATE.',
    link: 'https://github.com/apache/kafka/blob/4.3.1/core/src/main/scala/kafka/coordinator/transaction/TransactionCoordinator.scala',
    methods: ['TransactionCoordinator#prepareInitProducerIdTransit'],
    plans: ['known-stale-epoch-fences'],
    upstream: {
      status: 'not-found',
      searched: 'InitProducerId with a stale epoch aborts the ongoing transaction',
    },
  },
  {
    id: 'transaction-timeout-by-wall-clock',
    area: 'transactions',
    symptom: 'With a wrong clock, transactions time out too late or at once.',
    mechanism:
      'A transaction times out by the wall clock, counted from the start time that its first coordinator recorded. ' +
      'If that clock was ahead or steps back, the transaction is aborted too late, and consumers with ' +
      'read_committed wait. If a clock steps forward, new transactions time out at once and their producers are ' +
      'fenced.',
    link: 'https://github.com/apache/kafka/blob/4.3.1/core/src/main/scala/kafka/coordinator/transaction/TransactionStateManager.scala',
    methods: ['TransactionStateManager#timedOutTransactions'],
    plans: ['known-clock-step-fences'],
    upstream: {
      status: 'not-found',
      searched: 'transaction timeout, clock skew, timedOutTransactions',
      note: 'KAFKA-5415 and KAFKA-8803 removed an assertion that failed when a clock went back.',
    },
  },
  {
    id: 'late-add-opens-transaction',
    area: 'transactions',
    symptom: 'An idle producer is fenced for a transaction that it never began.',
    mechanism:
      'With transaction.version 1, a delayed copy of an AddPartitionsToTxn or AddOffsetsToTxn request may arrive ' +
      'after its transaction has ended. It opens a transaction that the producer does not know. When that ' +
      'transaction times out, the coordinator fences the producer.',
    notes: 'It is not fenced if it ends its next transaction within `transaction.timeout.ms` of that moment.',
    inZooKeeperMode: NOT_TRACED,
    link: 'https://github.com/apache/kafka/blob/4.3.1/core/src/main/scala/kafka/coordinator/transaction/TransactionCoordinator.scala',
    methods: ['TransactionCoordinator#handleAddPartitionsToTransaction'],
    plans: ['known-late-add-opens-transaction'],
    upstream: {
      status: 'not-found',
      searched: 'delayed AddPartitionsToTxn, KIP-890',
      note: 'With transaction.version 2 (KIP-890), clients send no such requests.',
    },
  },
  {
    id: 'epoch-start-behind-gap',
    area: 'logs',
    symptom: 'Replicas of a compacted topic differ, and one serves records that were never committed.',
    mechanism:
      'A replica that copies a compacted log records the first remaining batch of an epoch as the start of the ' +
      'epoch. If it becomes leader, it does not make another replica truncate different records in the gap before ' +
      'that batch.',
    link: 'https://github.com/apache/kafka/blob/4.3.1/storage/src/main/java/org/apache/kafka/storage/internals/log/UnifiedLog.java',
    methods: ['UnifiedLog#assignEpochStartOffset'],
    plans: ['known-epoch-start-behind-gap'],
    upstream: {
      status: 'not-found',
      searched: 'leader epoch start offset, compacted log with a gap, replicas diverge',
    },
  },
  {
    id: 'deposed-leader-delivers',
    only: 'kraft',
    area: 'groups',
    symptom: 'A share group gets records again that it has acknowledged.',
    mechanism:
      'The leader of a share-partition delivers records without checking that it still leads. If it does not know ' +
      'the new leader yet, it delivers records that were already acknowledged there. Acknowledgements of these ' +
      'deliveries are rejected.',
    link: 'https://github.com/apache/kafka/blob/4.3.1/core/src/main/java/kafka/server/share/SharePartition.java',
    methods: ['SharePartition#acquire'],
    plans: ['known-deposed-leader-delivers'],
    upstream: {
      status: 'not-found',
      searched: 'share partition, stale leader acquires records, acknowledged records redelivered',
    },
  },
  {
    id: 'lost-deliveries-count',
    only: 'kraft',
    area: 'groups',
    symptom: 'A share group never gets a record.',
    mechanism:
      'A delivery of a share group counts when the leader sends the records, even if the response is lost. After as ' +
      'many lost responses as the delivery limit allows, the record is archived, although no consumer has received ' +
      'it.',
    notes:
      'Responses left empty by a quota count, too. A client that acknowledges such a record gets an error, even if ' +
      'the archiving is lost with the leader and the record is delivered again.',
    link: 'https://cwiki.apache.org/confluence/display/KAFKA/KIP-932%3A+Queues+for+Kafka',
    methods: ['SharePartition#acknowledge', 'KafkaApis#processShareFetchResponse'],
    plans: ['known-given-up-yet-accepted'],
    upstream: {
      status: 'not-found',
      searched: 'delivery count, ShareFetch response lost or throttled',
      note: 'The manual says that attempts to deliver are counted.',
    },
  },
  {
    id: 'verified-before-replication',
    area: 'transactions',
    symptom: 'A transaction hangs, and blocks consumers with `read_committed`.',
    mechanism:
      'A new transaction coordinator reads its log to the end, beyond the high watermark, and confirms partitions ' +
      'that were added to a transaction there. If these records are lost with this coordinator, or the previous ' +
      'one writes a state without them after a timeout, the next one does not know the transaction. Records written ' +
      'in the meantime then belong to a transaction that never ends, or that ends with the next one of the producer.',
    link: 'https://github.com/apache/kafka/blob/4.3.1/core/src/main/scala/kafka/coordinator/transaction/TransactionStateManager.scala',
    methods: ['TransactionStateManager#loadTransactionMetadata'],
    plans: ['known-verified-before-replication'],
    upstream: {
      status: 'not-found',
      searched: 'hanging transaction despite verification, unreplicated AddPartitionsToTxn',
    },
  },
  {
    id: 'shorter-copy-replaces-log',
    only: 'kraft',
    area: 'controller',
    symptom: 'A replica loses records when its broker stops during a move between log directories.',
    mechanism:
      'A broker moves a log to another directory, and stops after the controller has agreed but before the copy ' +
      'replaces the log. At the next start, the copy replaces the log even if it is shorter, and this replica loses ' +
      'the missing records.',
    link: 'https://github.com/apache/kafka/blob/4.3.1/core/src/main/scala/kafka/log/LogManager.scala',
    methods: ['LogManager#recoverAbandonedFutureLogs'],
    test: 'test/kafka/scenarios/alter-log-dirs.test.ts',
    upstream: {
      status: 'not-found',
      searched: 'recoverAbandonedFutureLogs, future log behind the current log',
    },
  },
  {
    id: 'markers-before-replication',
    area: 'transactions',
    symptom: 'Consumers with `read_committed` see half of a transaction.',
    mechanism:
      'A new transaction coordinator reads its log to the end, beyond the high watermark, and sends markers for the ' +
      'decisions there at once. If it fails before these decisions are replicated, the next coordinator does not ' +
      'know them and may end the transaction with the opposite outcome.',
    link: 'https://github.com/apache/kafka/blob/4.3.1/core/src/main/scala/kafka/coordinator/transaction/TransactionStateManager.scala',
    methods: ['TransactionStateManager#loadTransactionsForTxnTopicPartition'],
    plans: ['known-markers-before-replication'],
    upstream: {
      status: 'not-found',
      searched: 'transaction coordinator loads beyond the high watermark, markers for an unreplicated PrepareCommit',
      note: 'Reading to the log end was chosen in the review of KAFKA-5059, so that no committed record is missed.',
    },
  },
  {
    id: 'expired-producer-repeats',
    area: 'producers',
    symptom: 'A long-delayed batch is written twice, even with an older producer epoch.',
    mechanism:
      'A broker forgets a producer id that has not written for producer.id.expiration.ms. If a delayed copy of one ' +
      'of its batches arrives later, the broker appends the batch again.',
    notes:
      'Kafka recommends an expiration of at least `delivery.timeout.ms`, which limits how long a client retries, not ' +
      'how long the network delays a message.',
    link: 'https://github.com/apache/kafka/blob/4.3.1/storage/src/main/java/org/apache/kafka/storage/internals/log/ProducerStateManager.java',
    methods: ['ProducerStateManager#removeExpiredProducers', 'ProducerAppendInfo#checkSequence'],
    plans: ['known-expired-producer-repeats'],
    upstream: {
      status: 'documented',
      name: 'producer.id.expiration.ms',
      link: 'https://github.com/apache/kafka/blob/4.3.1/transaction-coordinator/src/main/java/org/apache/kafka/coordinator/transaction/TransactionLogConfig.java',
      note: 'Its description names duplicates as the risk of an expiration.',
    },
  },
  {
    id: 'KAFKA-15608',
    area: 'logs',
    symptom: "A follower stays out of the ISR after its leader's log has moved.",
    mechanism:
      'When a log moves to another log directory, the copy has only the leader epochs of the remaining records. A ' +
      'follower with a different last epoch gets OFFSET_OUT_OF_RANGE again and again, and stays out of the ISR until ' +
      'a new record is written.',
    notes: 'That write may be impossible without the follower.',
    inZooKeeperMode: NOT_TRACED,
    link: 'https://issues.apache.org/jira/browse/KAFKA-15608',
    methods: [
      'LogManager#replaceCurrentWithFutureLog',
      'Partition#readRecords',
      'AbstractFetcherThread#fetchOffsetAndTruncate',
    ],
    plans: ['known-moved-log-forgets-epochs'],
    upstream: {
      status: 'reported',
      name: 'KAFKA-15608',
      link: 'https://github.com/apache/kafka/pull/14553',
      note: 'That pull request was closed without a merge. Another, for KAFKA-20961, is open.',
    },
  },
  {
    id: 'last-leader-outlives-replica',
    only: 'kraft',
    area: 'controller',
    symptom: 'Controllers resign one after another, and brokers cannot register.',
    mechanism:
      'The last known leader of a partition stays recorded after a reassignment, or its cancellation, has removed ' +
      'that replica. An election that uses it fails because the replica has no log directory. The controller then ' +
      'resigns, the next controller fails in the same way, and brokers cannot register meanwhile.',
    notes:
      "The removed replica's broker must be running. After an unclean election during a reassignment that is then " +
      'cancelled, the remaining replica cannot register after a crash.',
    link: 'https://github.com/apache/kafka/blob/4.3.1/metadata/src/main/java/org/apache/kafka/controller/PartitionChangeBuilder.java',
    methods: [
      'PartitionChangeBuilder#maybeUpdateLastKnownLeader',
      'PartitionRegistration#directory',
      'QuorumController#handleEventException',
    ],
    plans: ['known-last-leader-outlives-replica'],
    upstream: {
      status: 'not-found',
      searched: 'last known leader removed by a reassignment, PartitionRegistration.directory, controller renounces',
      note: 'KAFKA-19522 fixed the election of a last known leader that is fenced.',
    },
  },
  {
    id: 'cleaned-before-copied',
    area: 'logs',
    symptom: 'Deleted values, aborted records or removed group members come back.',
    mechanism:
      'Each broker removes tombstones and transaction markers by itself once delete.retention.ms has passed, even if ' +
      'some replicas lack them. A replica that was away for longer never gets the deletion or the abort, and applies ' +
      'the next marker of the producer to the old transaction. With the fix, brokers keep tombstones and markers for ' +
      'ever.',
    notes:
      'One crash or one pause is enough. In `__consumer_offsets`, a removed KIP-848 member returns with its old ' +
      'epoch and partitions, which then have two owners. In a variant, a replica copies the tombstone late, with ' +
      "its leader's delete horizon, and becomes coordinator. If its cleaner removes the tombstone after the load " +
      'has read the value, the member returns too. When a returned static member expires, its successor gets ' +
      "UNKNOWN_MEMBER_ID. This variant was not run on real brokers: it follows from Kafka's source, and KAFKA-19862 " +
      "shows that compaction overlaps with loads. If the coordinator's own cleaner has set the horizon, the trial " +
      'fails.',
    link: 'https://www.redpanda.com/blog/kafka-log-compaction-bug-fix-streaming',
    methods: [
      'Cleaner#cleanInto',
      'ProducerAppendInfo#appendEndTxnMarker',
      'ConsumerGroup#addPartitionEpochs',
      'CoordinatorLoaderImpl#doLoad',
      'ConsumerGroup#removeStaticMember',
    ],
    plans: [
      'known-deleted-value-lives-on',
      'known-aborted-record-comes-back',
      'known-tombstone-missed-in-empty-batch',
      'known-removed-member-returns',
      'known-tombstone-missed-while-loading',
    ],
    upstream: {
      status: 'described',
      name: 'Redpanda',
      link: 'https://www.redpanda.com/blog/kafka-log-compaction-bug-fix-streaming',
    },
  },
  {
    id: 'diverged-below-log-start',
    area: 'logs',
    symptom: 'A record is acknowledged that no log contains.',
    mechanism:
      'A leader forgets where leader epochs started below its log start. A replica with different records there ' +
      'truncates its log only to that log start. The records below are soon deleted, but the replica keeps their ' +
      'producer state. If it becomes leader, it treats a repeated batch that was never committed as a duplicate and ' +
      'acknowledges it, although no log contains the batch. If it crashes before it has deleted these records or ' +
      'checkpointed its log start, consumers can also read them in place of the committed ones.',
    link: 'https://github.com/apache/kafka/blob/4.3.1/storage/src/main/java/org/apache/kafka/storage/internals/epoch/LeaderEpochFileCache.java',
    methods: ['LeaderEpochFileCache#endOffsetFor'],
    plans: ['known-diverged-below-log-start', 'known-diverged-records-return'],
    upstream: {
      status: 'not-found',
      searched: 'divergence below the log start offset',
    },
  },
  {
    id: 'deleted-records-return',
    area: 'logs',
    symptom: 'Records return after `DeleteRecords` was acknowledged.',
    mechanism:
      'A follower counts as in sync when it reaches the high watermark, even if it does not know yet that the leader ' +
      'has deleted records. If it becomes leader, the deleted records return. They may even differ from the ' +
      'committed records, because a leader cannot detect a divergence below its own log start.',
    link: 'https://github.com/apache/kafka/blob/4.3.1/core/src/main/scala/kafka/cluster/Partition.scala',
    methods: ['Partition#isFollowerInSync', 'LeaderEpochFileCache#endOffsetFor'],
    plans: ['known-deleted-records-return'],
    upstream: {
      status: 'not-found',
      searched: 'DeleteRecords, follower joins the ISR with an older log start offset',
    },
  },
  {
    id: 'watermark-waits-for-write',
    area: 'logs',
    symptom: 'The last records stay unreadable, for example after `min.insync.replicas` was lowered.',
    mechanism:
      'If the ISR is below min.insync.replicas, the leader cannot advance its high watermark. After ' +
      'min.insync.replicas is lowered, the leader checks again only at the next write or ISR change. Until then, ' +
      'consumers cannot read the last records. ListOffsets returns the old high watermark, or OFFSET_NOT_AVAILABLE ' +
      'if the leader was elected after these records were written. The leader also waits for a follower outside the ' +
      'ISR that has recently caught up, and does not check again when that follower stops counting. This second ' +
      'cause needs no change of a setting, and has been seen only in the simulated cluster.',
    link: 'https://github.com/apache/kafka/blob/4.3.1/core/src/main/scala/kafka/cluster/Partition.scala',
    methods: ['Partition#updateFollowerFetchState'],
    plans: ['known-watermark-waits-for-write'],
    upstream: {
      status: 'not-found',
      searched: 'high watermark does not advance after lowering min.insync.replicas',
    },
  },
  {
    id: 'late-heartbeat-unfences',
    only: 'kraft',
    area: 'controller',
    symptom: 'A broker that has shut down is elected as leader.',
    mechanism:
      'A broker sends a heartbeat and shuts down. If the heartbeat arrives after that and before the broker ' +
      'registers again, the controller unfences the broker and elects it as leader, although it is not running. This ' +
      'lasts until the session times out.',
    link: 'https://github.com/apache/kafka/blob/4.3.1/metadata/src/main/java/org/apache/kafka/controller/BrokerHeartbeatManager.java',
    methods: ['BrokerHeartbeatManager#calculateNextBrokerState', 'ReplicationControlManager#handleBrokerUnfenced'],
    plans: ['known-late-heartbeat-unfences'],
    upstream: {
      status: 'not-found',
      searched: 'delayed broker heartbeat unfences after controlled shutdown',
    },
  },
  {
    id: 'half-loaded-coordinator',
    area: 'transactions',
    symptom: 'A healthy producer is rejected as unknown, or markers of old decisions are sent again.',
    mechanism:
      'A broker may lose a partition of the transaction log while it loads the partition, or cannot read it because ' +
      'the log directory is offline. It then uses the incomplete state until it learns that it is no longer the ' +
      'coordinator: it rejects producers as unknown, and decides transactions again that ended long ago.',
    link: 'https://github.com/apache/kafka/blob/4.3.1/core/src/main/scala/kafka/coordinator/transaction/TransactionStateManager.scala',
    methods: [
      'TransactionStateManager#loadTransactionMetadata',
      'TransactionStateManager#loadTransactionsForTxnTopicPartition',
    ],
    plans: ['known-coordinator-without-a-log'],
    upstream: {
      status: 'not-found',
      searched: 'loadTransactionMetadata, partition offline during load, partial state',
      note: 'KAFKA-16030 fixed this in the group coordinator.',
    },
  },
  {
    id: 'late-initialization-resets',
    only: 'kraft',
    area: 'groups',
    symptom: 'A share group gets acknowledged records again, or skips records.',
    mechanism:
      'A share coordinator accepts InitializeShareGroupState again with the same state epoch, and writes an empty ' +
      'state. After a late copy of this request, the next leader delivers records again that were acknowledged.',
    notes: 'It skips them under `share.auto.offset.reset=latest`.',
    link: 'https://github.com/apache/kafka/blob/4.3.1/share-coordinator/src/main/java/org/apache/kafka/coordinator/share/ShareCoordinatorShard.java',
    methods: ['ShareCoordinatorShard#initializeState'],
    plans: ['known-late-initialization-resets'],
    upstream: {
      status: 'partly-fixed',
      name: 'pull request 23190',
      link: 'https://github.com/apache/kafka/pull/23190',
      note:
        'Merged after 4.4 was branched. It ignores a repeated request only while the stored start offset equals ' +
        'that of the request.',
    },
  },
  {
    id: 'KAFKA-20742',
    only: 'kraft',
    area: 'groups',
    symptom: 'A share group skips the first records of an added partition.',
    mechanism:
      'A partition that is added to a topic which a share group reads already begins by share.auto.offset.reset. ' +
      'With the default, latest, the group skips the records that were written before its first fetch there.',
    link: 'https://issues.apache.org/jira/browse/KAFKA-20742',
    methods: ['GroupMetadataManager#buildInitializeShareGroupStateRequest'],
    plans: ['known-added-partition-skips'],
    upstream: {
      status: 'fixed',
      name: 'KAFKA-20742',
      link: 'https://github.com/apache/kafka/pull/22714',
      note: 'The fix is on the branch of 4.4.',
    },
  },
  {
    id: 'static-member-locked-out',
    only: 'kraft',
    area: 'groups',
    symptom: 'A static KIP-848 consumer stops with `UNRELEASED_INSTANCE_ID`.',
    mechanism:
      'A static KIP-848 member joins again under its member id, such as after a lost response. The coordinator ' +
      'returns UNRELEASED_INSTANCE_ID, although the member itself has the instance id, and the consumer stops.',
    notes:
      'It also rejoins after a lost heartbeat that leaves, or `FENCED_MEMBER_EPOCH`. A new consumer can join when ' +
      'the session has expired. The trace shows this, but no checker reports it.',
    link: 'https://github.com/apache/kafka/blob/4.3.1/group-coordinator/src/main/java/org/apache/kafka/coordinator/group/GroupMetadataManager.java',
    methods: [
      'GroupMetadataManager#throwIfInstanceIdIsUnreleased',
      'ConsumerHeartbeatRequestManager#handleSpecificExceptionInResponse',
    ],
    test: 'test/workloads/user/static-member-locked-out.test.ts',
    upstream: {
      status: 'reported',
      name: 'pull request 23542',
      link: 'https://github.com/apache/kafka/pull/23542',
      note: 'It proposes a fix, and is open.',
    },
  },
  {
    id: 'offsets-by-name',
    area: 'groups',
    symptom: 'A group skips the first records of a topic that was created again.',
    mechanism:
      'The classic consumer commits and fetches offsets by the name of their topic. If the topic is deleted and ' +
      'created again before a commit arrives, the offset counts for the new topic, whose first records are skipped.',
    notes: 'The same happens if the topic is created again between fetching the offset and the first records.',
    inZooKeeperMode:
      `${CLIENTS_OF_4_3} Requests of 3.9 have no topic ids, so with the fix the consumer keeps the id in the ` +
      'metadata of its offset.',
    link: 'https://github.com/apache/kafka/blob/4.3.1/clients/src/main/java/org/apache/kafka/clients/consumer/internals/ConsumerCoordinator.java',
    methods: [
      'ConsumerCoordinator#sendOffsetCommitRequest',
      'ConsumerCoordinator#sendOffsetFetchRequest',
      'KafkaApis#handleOffsetCommitRequest',
    ],
    plans: ['known-offsets-by-name'],
    upstream: {
      status: 'described',
      name: 'franz-go',
      link: 'https://github.com/twmb/franz-go/pull/1426',
      note: 'KAFKA-15283 added topic ids only to the requests of the KIP-848 consumer.',
    },
  },
  {
    id: 'failed-index-repeats-offsets',
    area: 'logs',
    symptom: 'Two batches have the same offsets: readers get either, and replicas differ.',
    mechanism:
      'A broker writes a batch to its log, then to the offset and time indexes, and then advances its log end. If an ' +
      'index write fails without an IOException, the batch stays in the log, and the next batch gets the same ' +
      'offsets. In Kafka this needs a follower whose index fills up in the middle of a fetched append, so a ' +
      'segment.index.bytes far below the default. With the fix, a full index gets no further entries, and the fault ' +
      'index-write-error takes the log directory offline.',
    needs: { kind: 'setting', text: 'needs a segment.index.bytes far below the default' },
    notes:
      'A segment checks for room once for each append, but since KAFKA-806 each fetched batch may get an entry. ' +
      'Recovery keeps both batches or empties the segment. No generated plan has so small an index.',
    link: 'https://github.com/apache/kafka/blob/4.3.1/storage/src/main/java/org/apache/kafka/storage/internals/log/LogSegment.java',
    methods: [
      'LogSegment#append',
      'LocalLog#append',
      'LocalLog#maybeHandleIOException',
      'LogLoader#recoverLog',
      'LogSegment#shouldRoll',
    ],
    plans: ['known-failed-index-repeats-offsets'],
    upstream: {
      status: 'not-found',
      searched: 'append to a full index, follower, index entry per batch, duplicate offsets',
      note: 'KAFKA-7866 fixed the same for the transaction index.',
    },
  },
  {
    id: 'failed-index-loses-abort',
    area: 'logs',
    symptom: 'Consumers with `read_committed` get aborted records, or a replica forgets its producers.',
    mechanism:
      'If the write of an abort to the transaction index fails without an IOException, the last stable offset stays ' +
      'where it is, but the next producer snapshot has the transaction as ended. After a restart without recovery of ' +
      'that segment, consumers with read_committed get its records. Kafka shows no cause for such a failure but lack ' +
      'of memory or an index that is already out of order, so no generated plan has it. With the fix, the log ' +
      'directory goes offline.',
    needs: {
      kind: 'defaults',
      text: 'needs transactions and a failed write to the transaction index, but no changed setting',
    },
    notes:
      'If the end offset of the producer state is still 0, a clean shutdown writes no snapshot, and the next start ' +
      'takes an empty one. A coordinator that gets the error sends no further markers of that request until it loads ' +
      'again.',
    link: 'https://github.com/apache/kafka/blob/4.3.1/storage/src/main/java/org/apache/kafka/storage/internals/log/UnifiedLog.java',
    methods: [
      'UnifiedLog#append',
      'ProducerStateManager#takeSnapshot',
      'UnifiedLog#rebuildProducerState',
      'TransactionMarkerRequestCompletionHandler#onComplete',
      'TransactionIndex#append',
    ],
    plans: ['known-failed-index-loses-abort', 'known-failed-index-forgets-producers'],
    upstream: {
      status: 'not-found',
      searched: 'failed append to the transaction index, producer snapshot, restart',
      note: 'KAFKA-7866 designed this path, and relies on a recovery of the log.',
    },
  },
  {
    id: 'empty-state-skips-replay',
    area: 'producers',
    symptom: 'Consumers with `read_committed` get aborted records.',
    mechanism:
      'A replica whose producers have all expired does not read its log again after a truncation, unless it still ' +
      'remembers a transaction with an unreplicated marker. So this also takes a restart, or a truncation below the ' +
      'high watermark. If the truncation removes a marker, the replica does not know that the transaction is open ' +
      'again, and its abort index later lacks it. Consumers with read_committed then get the aborted records.',
    notes:
      'The replica may also miss a commit after its last snapshot. The next abort of that producer then hides the ' +
      'committed records. Producers expire after a day by default; the plans set about half a second.',
    link: 'https://github.com/apache/kafka/blob/4.3.1/storage/src/main/java/org/apache/kafka/storage/internals/log/UnifiedLog.java',
    methods: ['UnifiedLog#rebuildProducerState', 'ProducerStateManager#isEmpty'],
    plans: ['known-empty-state-skips-replay', 'known-empty-state-skips-commit'],
    upstream: {
      status: 'not-found',
      searched: 'rebuildProducerState skips the log when the state is empty, truncated marker',
    },
  },
  ...ZOOKEEPER_ISSUES,
  {
    id: 'last-epoch-not-stored',
    area: 'transactions',
    symptom: "A producer is fenced after a coordinator's failover, although no other instance runs.",
    mechanism:
      'With transaction.version 1, a producer requests its next epoch after some errors (KIP-360). The coordinator ' +
      'recognises a retry of that request by the previous epoch, which it keeps only in memory. If the new epoch is ' +
      'written and the coordinator changes before the producer has the response, the retry gets PRODUCER_FENCED.',
    link: 'https://github.com/apache/kafka/blob/3.9.1/core/src/main/scala/kafka/coordinator/transaction/TransactionLog.scala',
    methods: ['TransactionLog#readTxnRecordValue', 'TransactionMetadata#prepareIncrementProducerEpoch'],
    test: 'test/kafka/coordinator/transaction/transaction-coordinator.test.ts',
    upstream: {
      status: 'fixed',
      name: 'KAFKA-20357',
      link: 'https://github.com/apache/kafka/pull/22096',
      note:
        'The change stores the previous epoch in the transaction log. It is not known which release first has it, ' +
        'and the reproducer still shows the issue on 4.4.0.',
    },
  },
  {
    id: 'late-registration-replaces',
    only: 'kraft',
    area: 'controller',
    symptom: 'A restarted broker stays fenced until it is restarted again.',
    mechanism:
      'A broker sends its registration and ends, and its next process registers. A registration starts no session. ' +
      "If the old request arrives before the new process's first heartbeat, it therefore replaces the new " +
      'registration. The broker then gets STALE_BROKER_EPOCH for every heartbeat, and never registers again.',
    link: 'https://github.com/apache/kafka/blob/4.3.1/metadata/src/main/java/org/apache/kafka/controller/ClusterControlManager.java',
    methods: ['ClusterControlManager#registerBroker', 'BrokerLifecycleManager#sendBrokerHeartbeat'],
    plans: ['known-late-registration-replaces'],
    upstream: {
      status: 'not-found',
      searched: 'delayed BrokerRegistration of a previous incarnation, STALE_BROKER_EPOCH',
    },
  },
] as const satisfies readonly KnownIssue[]

export type KnownIssueId = (typeof issues)[number]['id']
export const KNOWN_ISSUES: readonly KnownIssue[] = issues
/** What simulated code asks for: a fix, or the part of one that can begin in the middle of a run. */
export type FixSwitch = KnownIssueId | 'drop-late-transaction-requests'
export interface Fixes {
  has(name: FixSwitch): boolean
}

/** A fix for the other metadata mode has no effect: it may rely on what only that mode does. */
export function fixesIn(mode: MetadataMode | undefined, ids: readonly KnownIssueId[]): Fixes {
  const foreign = KNOWN_ISSUES.filter(issue => !belongsTo(issue, mode))
  return new Set(ids.filter(id => !foreign.some(issue => issue.id === id)))
}

/**
 * The switch that fixes an issue from the middle of a run on. The fix of KAFKA-17754 is another transaction.version,
 * which clients learn only when they connect; in a running cluster brokers drop the delayed requests instead, and a
 * producer asks for a new epoch after a send was rejected during its commit.
 */
export function switchWhileRunning(id: KnownIssueId): FixSwitch {
  return id === 'KAFKA-17754' ? 'drop-late-transaction-requests' : id
}

export function isKnownIssueId(text: string): text is KnownIssueId {
  return issues.some(issue => issue.id === text)
}
