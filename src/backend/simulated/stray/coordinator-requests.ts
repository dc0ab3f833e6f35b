/** Bad requests (bad-request.ts) about groups, transactions and share groups. */
import {
  AS_IT_IS,
  type BadRequests,
  copied,
  derived,
  FAR,
  type Known,
  made,
  NO_SUCH_ID,
  STRANGER,
} from './bad-request.ts'

const WRONG_GROUP = [{ groupId: '' }, { groupId: STRANGER }]
const WRONG_MEMBER = [...WRONG_GROUP, { memberId: STRANGER }, { groupInstanceId: STRANGER }, { generationId: FAR }]
const WRONG_PRODUCER = [{ transactionalId: '' }, { transactionalId: STRANGER }, { producerId: FAR }]
const PROTOCOLS = [{ name: STRANGER, metadata: new Uint8Array(0) }]
const JOIN = { sessionTimeoutMs: 1_000, memberId: STRANGER, protocolType: 'consumer', protocols: PROTOCOLS }

/** Builds an offset commit with a member epoch that no group reaches. */
const commit = ({ topic, topicId }: Known, { groupId }: { readonly groupId: string }) => ({
  groupId,
  generationIdOrMemberEpoch: FAR,
  memberId: STRANGER,
  topics: [{ name: topic, topicId, partitions: [{ partitionIndex: 0, committedOffset: 0, committedMetadata: '' }] }],
})

const GROUPS: readonly BadRequests[] = [
  made(
    'FindCoordinator',
    () => ({ keyType: 2, key: STRANGER, coordinatorKeys: [STRANGER] }),
    AS_IT_IS,
    { version: 5 },
    { keyType: 9 },
  ),
  copied(
    'JoinGroup',
    { groupId: '' },
    { sessionTimeoutMs: 0 },
    { memberId: STRANGER },
    { memberId: STRANGER, protocolType: STRANGER },
    { memberId: '', protocols: [] },
  ),
  copied('SyncGroup', ...WRONG_MEMBER, { protocolName: STRANGER }, { protocolType: null }),
  copied('Heartbeat', ...WRONG_MEMBER),
  derived(
    ['LeaveGroup', 'Heartbeat'],
    (_, { groupId }) => ({ groupId, members: [{ memberId: STRANGER, groupInstanceId: null }] }),
    AS_IT_IS,
    ...WRONG_GROUP,
    { members: [{ memberId: '', groupInstanceId: STRANGER }] },
  ),
  derived(
    ['ConsumerGroupHeartbeat', 'Heartbeat'],
    (_, { groupId }) => ({ groupId, memberId: STRANGER, memberEpoch: FAR }),
    AS_IT_IS,
  ),
  copied(
    'ConsumerGroupHeartbeat',
    { groupId: '' },
    { memberEpoch: FAR },
    { memberEpoch: FAR, groupId: STRANGER },
    { memberEpoch: FAR, memberId: STRANGER },
    { memberEpoch: FAR, instanceId: STRANGER },
    { memberEpoch: -1, groupId: STRANGER },
    { memberEpoch: -1, memberId: STRANGER },
    { memberEpoch: -3 },
    { serverAssignor: STRANGER },
    { subscribedTopicRegex: '(', memberEpoch: (epoch: number) => (epoch > 0 ? epoch : FAR) },
  ),
  derived(
    ['OffsetCommit', 'ConsumerGroupHeartbeat'],
    (known, copy) => ({ ...commit(known, copy), memberId: copy.memberId }),
    AS_IT_IS,
    { version: 8 },
  ),
  copied(
    'OffsetCommit',
    { generationIdOrMemberEpoch: FAR },
    { generationIdOrMemberEpoch: FAR, memberId: STRANGER },
    { partitionIndex: FAR },
    { committedMetadata: 'x'.repeat(5_000) },
  ),
  made(
    'OffsetCommit',
    known => commit(known, { groupId: STRANGER }),
    AS_IT_IS,
    { version: 8 },
    { version: 8, name: STRANGER },
    { topicId: NO_SUCH_ID },
  ),
  made(
    'OffsetDelete',
    ({ topic }) => ({ groupId: 'group', topics: [{ name: topic, partitions: [{}] }] }),
    ...WRONG_GROUP,
  ),
  made('DeleteGroups', () => ({ groupsNames: [STRANGER] }), AS_IT_IS),
  made('DescribeGroups', () => ({ groups: [STRANGER] }), AS_IT_IS),
  made('ConsumerGroupDescribe', () => ({ groupIds: [STRANGER] }), AS_IT_IS),
  made('ShareGroupDescribe', () => ({ groupIds: [STRANGER] }), AS_IT_IS),
]

const TRANSACTIONS: readonly BadRequests[] = [
  made(
    'InitProducerId',
    () => ({ transactionalId: STRANGER, transactionTimeoutMs: 1_000 }),
    { transactionalId: '' },
    { transactionTimeoutMs: 0 },
    { transactionTimeoutMs: 2 ** 30 },
    { producerId: FAR },
  ),
  copied('EndTxn', ...WRONG_PRODUCER, { producerEpoch: FAR }, { version: 1, producerEpoch: FAR }),
  copied('AddOffsetsToTxn', ...WRONG_PRODUCER, { producerEpoch: FAR }, { version: 1, producerEpoch: FAR }),
  copied('AddPartitionsToTxn', ...WRONG_PRODUCER, { producerEpoch: FAR }, { v3AndBelowProducerEpoch: FAR }),
  derived(
    ['AddPartitionsToTxn', 'EndTxn'],
    ({ topic }, copy) => ({ transactions: [{ ...copy, topics: [{ name: topic, partitions: [0, FAR] }] }] }),
    AS_IT_IS,
  ),
  copied('TxnOffsetCommit', { transactionalId: STRANGER, producerId: FAR }, { partitionIndex: FAR, producerId: FAR }),
  copied('WriteTxnMarkers', { partitionIndexes: [FAR] }),
  made('DescribeTransactions', () => ({}), { transactionalIds: [''] }, { transactionalIds: [STRANGER] }),
  made('ListTransactions', () => ({ transactionalIdPattern: '(' }), AS_IT_IS),
]

const SHARES: readonly BadRequests[] = [
  copied(
    'ShareGroupHeartbeat',
    { groupId: '' },
    { memberEpoch: FAR },
    { memberEpoch: FAR, groupId: STRANGER },
    { memberEpoch: -1, groupId: STRANGER },
    { memberEpoch: -1, memberId: STRANGER },
  ),
  derived(['JoinGroup', 'ShareGroupHeartbeat'], (_, { groupId }) => ({ ...JOIN, groupId }), AS_IT_IS),
  derived(['OffsetCommit', 'ShareGroupHeartbeat'], commit, AS_IT_IS),
  copied('ShareFetch', { memberId: '' }, { shareSessionEpoch: FAR }, { isRenewAck: true, maxBytes: 1 }),
  derived(
    ['ShareAcknowledge', 'ShareFetch'],
    (_, { groupId, memberId }) => ({ groupId, memberId, shareSessionEpoch: FAR }),
    AS_IT_IS,
    { memberId: '' },
    { shareSessionEpoch: 0 },
  ),
  {
    // An unknown member opens its own share session, and acknowledges records that it has not acquired.
    ...derived(
      ['ShareAcknowledge', 'ShareFetch'],
      ({ topicId }, { groupId }) => {
        const acknowledgementBatches = [{ firstOffset: 0, lastOffset: FAR, acknowledgeTypes: [1] }]
        const topics = [{ topicId, partitions: [{ partitionIndex: 0, acknowledgementBatches }] }]
        return { groupId, memberId: STRANGER, shareSessionEpoch: -1, topics }
      },
      AS_IT_IS,
      { firstOffset: FAR },
      { acknowledgeTypes: [9] },
      { partitionIndex: FAR },
      { topicId: NO_SUCH_ID },
    ),
    before: ({ groupId }: { readonly groupId: string }) => ['ShareFetch', { groupId, memberId: STRANGER }],
  },
  copied('WriteShareGroupState', { partition: -1 }, { partition: FAR }, { groupId: STRANGER }),
  made('AlterShareGroupOffsets', () => ({ groupId: '' }), AS_IT_IS),
  made(
    'DeleteShareGroupOffsets',
    ({ topic }) => ({ groupId: 'group', topics: [{ topicName: topic }] }),
    ...WRONG_GROUP,
  ),
]

export const COORDINATOR_REQUESTS = [...GROUPS, ...TRANSACTIONS, ...SHARES]
