/** Known issues that only ZooKeeper mode has: those of Kafka 3.9.1 and of ZooKeeper 3.8.4, which it ships. */
import type { KnownIssue } from './known-issue.ts'

export const ZOOKEEPER_ISSUES = [
  {
    id: 'ZOOKEEPER-4785',
    only: 'zookeeper',
    area: 'zookeeper',
    symptom: 'Committed metadata is lost: a topic, an ISR or the controller epoch steps back.',
    mechanism:
      'A follower of ZooKeeper 3.8.4 stores the new epoch and acknowledges NEWLEADER before the writes of its DIFF ' +
      'are in its log. If it crashes just then, it can win the next election by its higher epoch and make the other ' +
      'servers truncate committed writes.',
    notes: 'Also ZOOKEEPER-4643 and ZOOKEEPER-4646. Fixed in ZooKeeper 3.8.5 and 3.9.2; Kafka 3.9.1 ships 3.8.4.',
    link: 'https://issues.apache.org/jira/browse/ZOOKEEPER-4785',
    methods: ['Learner#syncWithLeader'],
    test: 'test/kafka/zookeeper/ensemble/zab.test.ts',
    upstream: {
      status: 'fixed',
      name: 'ZOOKEEPER-4785',
      link: 'https://github.com/apache/zookeeper/pull/2111',
      note: 'Kafka 3.9.2 still ships ZooKeeper 3.8.4; its branch has had 3.8.6 since April 2026.',
    },
  },
  {
    id: 'isr-ignores-broker-epoch',
    only: 'zookeeper',
    area: 'zookeeper',
    symptom: 'A broker with an empty disk joins the ISR, and acknowledged records are lost.',
    mechanism:
      'A leader proposes a follower for the ISR, and the follower restarts without its records before the controller ' +
      'gets the request. The restart does not change the partition state, and the controller ignores the broker ' +
      'epochs of members, so the follower joins and may be elected. With the fix, the controller refuses a member ' +
      'whose broker epoch differs from that of its fetches.',
    link: 'https://github.com/apache/kafka/blob/3.9.1/core/src/main/scala/kafka/controller/KafkaController.scala',
    methods: ['KafkaController#tryProcessAlterPartition', 'Partition#isReplicaIsrEligible'],
    test: 'test/kafka/zookeeper/controller/kafka-controller.test.ts',
    upstream: {
      status: 'reported',
      name: 'KIP-903',
      link: 'https://cwiki.apache.org/confluence/display/KAFKA/KIP-903%3A+Replicas+with+stale+broker+epoch+should+not+be+allowed+to+join+the+ISR',
      note: 'It names both modes, and fixes only KRaft.',
    },
  },
  {
    id: 'last-replica-standing',
    only: 'zookeeper',
    area: 'zookeeper',
    symptom: 'Acknowledged records are lost by one power failure, despite `acks=all` and `min.insync.replicas=2`.',
    mechanism:
      'The last member of an ISR stays in it when its broker dies, and is elected when it returns, even if it has ' +
      'lost records that were not flushed, or its whole disk. Replicas that had left the ISR with all committed ' +
      'records then truncate them. Any member stays if it restarts while there is no controller. With the fix, a ' +
      'broker that did not shut down cleanly leaves the ISR, and replicas that left it below min.insync.replicas ' +
      'take the place of its last member.',
    notes: 'The fix is what KIP-966 gave KRaft: eligible leader replicas.',
    link: 'https://cwiki.apache.org/confluence/display/KAFKA/KIP-966%3A+Eligible+Leader+Replicas',
    methods: [
      'ZkReplicaStateMachine#doRemoveReplicasFromIsr',
      'PartitionLeaderElectionAlgorithms#offlinePartitionLeaderElection',
    ],
    plans: ['known-last-replica-standing'],
    upstream: {
      status: 'reported',
      name: 'KIP-966',
      link: 'https://cwiki.apache.org/confluence/display/KAFKA/KIP-966%3A+Eligible+Leader+Replicas',
      note: 'It fixes only KRaft.',
    },
  },
  {
    id: 'alter-partition-meets-own-write',
    only: 'zookeeper',
    area: 'zookeeper',
    symptom: 'An ISR no longer changes, and `acks=all` stalls if a member lags.',
    mechanism:
      'The controller loses its connection to ZooKeeper after an ISR change was written. The repeated write fails on ' +
      'the version that the first has raised, so the controller responds with INVALID_UPDATE_VERSION and keeps the ' +
      "old state in memory. The leader's change stays pending until the leader epoch rises. With the fix, the " +
      'controller reads the znode and takes equal content as success.',
    link: 'https://github.com/apache/kafka/blob/3.9.1/core/src/main/scala/kafka/controller/KafkaController.scala',
    methods: [
      'KafkaController#tryProcessAlterPartition',
      'KafkaZkClient#updateLeaderAndIsr',
      'KafkaZkClient#retryRequestsUntilConnected',
    ],
    plans: ['known-alter-partition-meets-own-write'],
    upstream: {
      status: 'not-found',
      searched: 'AlterPartition retry after connection loss, BadVersion, ISR stuck',
    },
  },
  {
    id: 'deposed-controller-refuses-isr',
    only: 'zookeeper',
    area: 'zookeeper',
    symptom: 'The ISR of a new partition no longer changes after a controller failover.',
    mechanism:
      'A leader sends AlterPartition to the same controller until it loses the connection or gets NOT_CONTROLLER. A ' +
      'deposed controller that has not yet resigned does not know the partitions that its successor has created, and ' +
      "responds with UNKNOWN_TOPIC_ID or UNKNOWN_TOPIC_OR_PARTITION. The leader's change stays pending until the " +
      'leader epoch rises. With the fix, the controller checks its epoch in ZooKeeper before such a response.',
    link: 'https://github.com/apache/kafka/blob/3.9.1/core/src/main/scala/kafka/controller/KafkaController.scala',
    methods: [
      'KafkaController#tryProcessAlterPartition',
      'NodeToControllerRequestThread#handleResponse',
      'Partition#handleAlterPartitionError',
    ],
    plans: ['known-deposed-controller-refuses-isr'],
    upstream: {
      status: 'not-found',
      searched: 'AlterPartition, stale controller, UNKNOWN_TOPIC_ID',
      note: 'KAFKA-14154 fixed this for partitions that the controller knows.',
    },
  },
  {
    id: 'new-partition-meets-own-write',
    only: 'zookeeper',
    area: 'zookeeper',
    symptom: 'A new partition gets no leader until the controller changes.',
    mechanism:
      'The controller loses its connection to ZooKeeper after the state of a new partition was created. The repeated ' +
      'write fails with NODEEXISTS, as does every later attempt, so the partition stays new and no broker is told to ' +
      'lead it. With the fix, the controller reads the znode and takes its own state as success.',
    link: 'https://github.com/apache/kafka/blob/3.9.1/core/src/main/scala/kafka/controller/PartitionStateMachine.scala',
    methods: ['ZkPartitionStateMachine#initializeLeaderAndIsrForPartitions'],
    plans: ['known-new-partition-meets-own-write'],
    upstream: {
      status: 'described',
      name: 'ksqlDB',
      link: 'https://github.com/confluentinc/ksql/issues/9643',
      note: 'A user posted a log with this NodeExistsException.',
    },
  },
  {
    id: 'deletion-stays-ineligible',
    only: 'zookeeper',
    area: 'zookeeper',
    symptom: 'A topic that was created again cannot be deleted: `DeleteTopics` times out, although all brokers run.',
    mechanism:
      'A broker fails after it has deleted its replica of a topic, and the controller marks the topic as ineligible ' +
      'for deletion. The other replicas complete the deletion, but the mark stays. The deletion of the next topic ' +
      'of that name does not begin until the controller changes or a broker with one of its replicas registers. ' +
      'With the fix, a topic does not inherit the mark.',
    link: 'https://github.com/apache/kafka/blob/3.9.1/core/src/main/scala/kafka/controller/ControllerContext.scala',
    methods: [
      'ControllerContext#removeTopic',
      'TopicDeletionManager#failReplicaDeletion',
      'TopicDeletionManager#resumeDeletions',
    ],
    plans: ['known-deletion-stays-ineligible'],
    upstream: {
      status: 'not-found',
      searched: 'topicsIneligibleForDeletion not cleared, deletion of a recreated topic stuck',
    },
  },
  {
    id: 'KAFKA-14845',
    only: 'zookeeper',
    area: 'zookeeper',
    symptom: 'A broker runs without being registered until it is restarted.',
    mechanism:
      "The response to a broker's registration is lost, and that session expires too. If its znode is still there " +
      'when the next session registers, the broker does not recognize the owner as its own, gets NODEEXISTS and does ' +
      'not try again. With the fix, it tries until the znode is gone.',
    link: 'https://issues.apache.org/jira/browse/KAFKA-14845',
    methods: ['KafkaZkClient#registerBroker', 'KafkaController#processRegisterBrokerAndReelect'],
    test: 'test/kafka/zookeeper/metadata/zk-metadata.test.ts',
    upstream: {
      status: 'reported',
      name: 'KAFKA-14845',
      link: 'https://github.com/apache/kafka/pull/13558',
      note: 'Its pull request was closed without a merge.',
    },
  },
  {
    id: 'unconditional-znode-write',
    only: 'zookeeper',
    area: 'zookeeper',
    symptom: 'An acknowledged change of a configuration, of the partition count or of an assignment is lost.',
    mechanism:
      'Brokers change the configuration of an entity, and the assignment of a topic, by reading the whole znode and ' +
      'writing it back at any version. Of two changes that overlap, both are acknowledged and one is lost: ' +
      'IncrementalAlterConfigs through two brokers, or CreatePartitions and a reassignment. With the fix, the write ' +
      'names the version that was read.',
    link: 'https://github.com/apache/kafka/blob/3.9.1/core/src/main/scala/kafka/server/ZkAdminManager.scala',
    methods: [
      'ZkAdminManager#incrementalAlterConfigs',
      'KafkaZkClient#setOrCreateEntityConfigs',
      'AdminZkClient#createPartitionsWithAssignment',
    ],
    test: 'test/kafka/zookeeper/metadata/admin-trials.test.ts',
    upstream: {
      status: 'not-found',
      searched: 'concurrent incrementalAlterConfigs, lost update, createPartitions and reassignment',
      note: 'The check that KAFKA-9038 kept against the race with a reassignment sees only one that has begun.',
    },
  },
  {
    id: 'late-control-request',
    only: 'zookeeper',
    area: 'zookeeper',
    symptom: 'A broker names old leaders, or deletes the log of a topic that was created again.',
    mechanism:
      'After a timeout the controller sends a request again on a new connection, and the first copy may be handled ' +
      'after later requests. A late UpdateMetadata puts old leaders into the metadata cache until the next change. A ' +
      'late StopReplica for a deleted topic deletes the log of a new topic with that name. With the fix, the broker ' +
      'drops such a copy.',
    link: 'https://github.com/apache/kafka/blob/3.9.1/core/src/main/scala/kafka/server/metadata/ZkMetadataCache.scala',
    methods: ['RequestSendThread#doWork', 'ZkMetadataCache#updateMetadata', 'ReplicaManager#stopReplicas'],
    test: 'test/kafka/broker/control-plane/zookeeper.test.ts',
    upstream: {
      status: 'not-found',
      searched: 'controller resends UpdateMetadata or StopReplica, out of order, recreated topic',
      note: 'KIP-570 fences a late StopReplica by its leader epoch.',
    },
  },
  {
    id: 'stale-topic-config',
    only: 'zookeeper',
    area: 'zookeeper',
    symptom: 'A broker ignores the configs of a new topic: retention deletes the state of a coordinator.',
    mechanism:
      'A broker reads the configs of a new log from its own ZooKeeper server, without a sync. If that server lags ' +
      "behind the controller's, the znode is missing and the log gets the defaults, such as cleanup.policy=delete. " +
      'No notification follows a creation, so they stay until a restart or a change of the configs. With the fix, a ' +
      'broker that finds no znode lets its server catch up and reads again.',
    notes: 'In KRaft a topic and its configs are in one batch of records.',
    link: 'https://github.com/apache/kafka/blob/3.9.1/core/src/main/scala/kafka/zk/KafkaZkClient.scala',
    methods: ['LogManager#fetchLogConfig', 'KafkaZkClient#getEntityConfigs', 'AdminZkClient#createTopicWithAssignment'],
    plans: ['known-stale-topic-config'],
    upstream: {
      status: 'not-found',
      searched: 'stale topic config from a lagging ZooKeeper server when creating a log',
    },
  },
  {
    id: 'create-topic-meets-own-write',
    only: 'zookeeper',
    area: 'zookeeper',
    symptom: '`CreateTopics` fails with `TOPIC_ALREADY_EXISTS` for the topic that it has just created.',
    mechanism:
      'A broker loses its connection to ZooKeeper after the znode of a topic was created. The repeated write fails ' +
      'with NODEEXISTS, and the first attempt of the client gets TOPIC_ALREADY_EXISTS although it created the topic. ' +
      'With the fix, the broker takes a znode with its own topic id as success.',
    link: 'https://github.com/apache/kafka/blob/3.9.1/core/src/main/scala/kafka/zk/AdminZkClient.scala',
    methods: ['AdminZkClient#writeTopicPartitionAssignment', 'KafkaZkClient#createTopicAssignment'],
    test: 'test/kafka/zookeeper/metadata/zk-metadata.test.ts',
    upstream: {
      status: 'not-found',
      searched: 'connection loss, retry, NodeExists, TopicExistsException',
    },
  },
  {
    id: 'removed-replica-stays-in-isr',
    only: 'zookeeper',
    area: 'zookeeper',
    symptom: 'A replica that a reassignment removes is elected without acknowledged records.',
    mechanism:
      'To end a reassignment, the controller first sends the leader the target replicas with the old ISR, and only ' +
      'then takes the removed replicas out of the ISR and the assignment. The leader waits only for replicas, so it ' +
      'commits records that a member of its ISR lacks. If the controller fails between these steps and the target ' +
      'replicas are down, the next one elects that member. With the fix, a leader commits nothing while its ISR has ' +
      'a member that is no replica.',
    notes: 'KRaft changes replicas and ISR in one record.',
    link: 'https://github.com/apache/kafka/blob/3.9.1/core/src/main/scala/kafka/controller/KafkaController.scala',
    methods: [
      'KafkaController#onPartitionReassignment',
      'Partition#updateAssignmentAndIsr',
      'Partition#maybeIncrementLeaderHW',
    ],
    plans: ['known-removed-replica-stays-in-isr'],
    upstream: {
      status: 'not-found',
      searched: 'replica removed by a reassignment is elected',
      note: 'KAFKA-6638 and KAFKA-9672 describe an ISR with a member that is no replica, but no loss.',
    },
  },
] as const satisfies readonly KnownIssue[]
