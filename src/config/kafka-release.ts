/**
 * Where the code that both metadata modes share must act as one release of Kafka or the other. Much of it is the old
 * group coordinator (kafka.coordinator.group), which 3.9 runs in ZooKeeper mode.
 */

export interface KafkaRelease {
  /** ListOffsets has one result for each entry of the request, not one for each partition. */
  readonly listsOffsetsByEntry: boolean
  /** OffsetFetch has one result for each partition, not one for each entry of the request. */
  readonly fetchesOffsetsByPartition: boolean
  /** OffsetFetch 1 has an error of the group in each partition. Otherwise it is lost, and no partition is returned. */
  readonly repeatsGroupErrorInPartitions: boolean
  /** A leader rejects a transactional batch of an outdated epoch before it asks the transaction coordinator. */
  readonly checksEpochBeforeVerification: boolean
  /** After InitProducerId, the coordinator still shows the start time of the last transaction. */
  readonly keepsTransactionStartTime: boolean
  readonly hasShareCoordinator: boolean
  /** Groups have configurations, and so the operations DescribeConfigs and AlterConfigs. */
  readonly hasGroupConfigs: boolean
  /** OffsetFetch with `requireStable` waits for commits under way. Otherwise it reports them as unstable. */
  readonly waitsForStableOffsets: boolean
  /**
   * A group exists in memory from the first request that names it, even a TxnOffsetCommit that fails, and reads show it
   * at once. Its first record is an assignment or an offset, so a failover before that loses it.
   */
  readonly createsGroupsInMemory: boolean
  /** A deletion of a topic, or of offsets, also removes empty groups that are then without offsets. */
  readonly removesGroupsWithOffsets: boolean
  /** OffsetCommit with a generation gets GROUP_ID_NOT_FOUND from version 9 on, and not ILLEGAL_GENERATION. */
  readonly reportsUnknownGroupOfCommit: boolean
  /** LeaveGroup goes on with the rebalance after each member, and starts none for a member that has only got its id. */
  readonly removesMembersOneByOne: boolean
  /** A JoinGroup that the coordinator cannot handle gets its own member id back. */
  readonly returnsMemberIdOfRefusedJoin: boolean
  /** A broker that is not the coordinator says so before it looks at the session timeout of a JoinGroup. */
  readonly checksCoordinatorBeforeTimeout: boolean
  /** DescribeGroups shows the former assignments while the group rebalances. */
  readonly showsAssignmentsInRebalance: boolean
}

export const KAFKA_4_3: KafkaRelease = {
  listsOffsetsByEntry: false,
  fetchesOffsetsByPartition: false,
  repeatsGroupErrorInPartitions: true,
  checksEpochBeforeVerification: true,
  keepsTransactionStartTime: false,
  hasShareCoordinator: true,
  hasGroupConfigs: true,
  waitsForStableOffsets: true,
  createsGroupsInMemory: false,
  removesGroupsWithOffsets: false,
  reportsUnknownGroupOfCommit: true,
  removesMembersOneByOne: false,
  returnsMemberIdOfRefusedJoin: false,
  checksCoordinatorBeforeTimeout: false,
  showsAssignmentsInRebalance: true,
}

export const KAFKA_3_9: KafkaRelease = {
  listsOffsetsByEntry: true,
  fetchesOffsetsByPartition: true,
  repeatsGroupErrorInPartitions: false,
  checksEpochBeforeVerification: false,
  keepsTransactionStartTime: true,
  hasShareCoordinator: false,
  hasGroupConfigs: false,
  waitsForStableOffsets: false,
  createsGroupsInMemory: true,
  removesGroupsWithOffsets: true,
  reportsUnknownGroupOfCommit: false,
  removesMembersOneByOne: true,
  returnsMemberIdOfRefusedJoin: true,
  checksCoordinatorBeforeTimeout: true,
  showsAssignmentsInRebalance: false,
}
