/** Invalid admin requests, and invalid requests from servers to controllers (see bad-request.ts). */
import { CONTROLLER_PORT } from '../../../config/cluster.ts'
import {
  AS_IT_IS,
  type BadRequests,
  copied,
  FAR,
  type Flaw,
  ifExact,
  made,
  NO_SUCH_ID,
  STRANGER,
  twice,
} from './bad-request.ts'

const TIMEOUT = { timeoutMs: 500 }
const TOPIC = 2
const BROKER = 4
const CLIENT_METRICS = 16
const GROUP = 32

const placed = (...assignments: readonly (readonly [partitionIndex: number, ...brokerIds: number[]])[]): Flaw => ({
  numPartitions: -1,
  replicationFactor: -1,
  assignments: assignments.map(([partitionIndex, ...brokerIds]) => ({ partitionIndex, brokerIds })),
})
const named = (...names: readonly string[]): Flaw => ({
  topics: ([topic]: readonly object[]) => names.map(name => ({ ...topic, name })),
})
const described = (resourceType: number) => ({
  resources: [{ resourceType, resourceName: STRANGER, configurationKeys: null }],
})

const ADMINISTRATION: readonly BadRequests[] = [
  made(
    'CreateTopics',
    // This uses `validateOnly`, because one of two topics with colliding names would otherwise be created.
    () => ({ ...TIMEOUT, validateOnly: true, topics: [{ name: STRANGER, numPartitions: 1, replicationFactor: 1 }] }),
    named(STRANGER, STRANGER),
    named('?'),
    named('__cluster_metadata'),
    named('a.b', 'a_b'),
    { numPartitions: 0 },
    { replicationFactor: 0 },
    { replicationFactor: 100 },
    { configs: [{ name: 'retention.ms', value: STRANGER }] },
    { ...placed([0, 1]), replicationFactor: 1 },
    { ...placed([0, 1]), numPartitions: 1 },
    placed([0, 1], [0, 1]),
    placed([1, 1]),
    placed([0, 1, 1]),
    placed([0, FAR]),
  ),
  made(
    'DeleteTopics',
    ({ topic, topicId }) => ({ ...TIMEOUT, topics: [{ name: topic, topicId }] }),
    AS_IT_IS,
    { name: null, topics: twice },
    { topics: [{ name: STRANGER }] },
    { name: null, topicId: NO_SUCH_ID },
  ),
  made(
    'CreatePartitions',
    ({ topic }) => ({ ...TIMEOUT, topics: [{ name: topic, count: 100, assignments: null }] }),
    { topics: twice },
    { name: STRANGER },
    { count: 1 },
    { assignments: [{ brokerIds: [1] }] },
  ),
  made('ElectLeaders', ({ topic }) => ({ ...TIMEOUT, topicPartitions: [{ topic, partitions: [FAR] }] }), AS_IT_IS, {
    electionType: 9,
    partitions: [0],
  }),
  made(
    'AlterPartitionReassignments',
    ({ topic }) => ({ ...TIMEOUT, topics: [{ name: topic, partitions: [{ partitionIndex: 0, replicas: [1] }] }] }),
    { partitionIndex: FAR },
    { replicas: [] },
    { replicas: [1, 1] },
    { replicas: [FAR] },
  ),
  made(
    'IncrementalAlterConfigs',
    ({ topic }) => ({
      resources: [{ resourceType: TOPIC, resourceName: topic, configs: [{ name: 'retention.ms', value: STRANGER }] }],
    }),
    AS_IT_IS,
    { resources: twice },
    { configs: twice },
    { value: null },
    { resourceName: '?' },
    { resourceType: 99 },
    { resourceType: GROUP },
    { resourceType: CLIENT_METRICS },
    { resourceType: BROKER, resourceName: '', name: 'log.retention.ms' },
  ),
  made('DescribeConfigs', () => described(TOPIC), AS_IT_IS),
  ifExact(
    made(
      'DescribeConfigs',
      () => described(BROKER),
      AS_IT_IS,
      { resourceName: String(FAR) },
      { resourceType: TOPIC, resourceName: '?' },
      { resourceType: GROUP, resourceName: '' },
      { resourceType: 99 },
    ),
  ),
  made('ListConfigResources', () => ({ resourceTypes: [99] }), AS_IT_IS),
  made('DescribeClientQuotas', () => ({ components: [{ entityType: STRANGER, matchType: 1, match: null }] }), AS_IT_IS),
  made('UnregisterBroker', () => ({ brokerId: FAR }), AS_IT_IS),
  made('AlterUserScramCredentials', () => ({ deletions: [{ name: STRANGER, mechanism: 1 }] }), AS_IT_IS, {
    deletions: twice,
  }),
  made(
    'UpdateFeatures',
    () => ({ ...TIMEOUT, featureUpdates: [{ feature: 'metadata.version', maxVersionLevel: FAR, upgradeType: 1 }] }),
    AS_IT_IS,
    { maxVersionLevel: 1 },
    { feature: STRANGER },
  ),
]

const WRONG_BROKER = [{ brokerId: FAR }, { brokerEpoch: 1_000 * FAR }, { brokerEpoch: 0 }]
/** Uses the partition epoch that results from the original request, so that the copy is not simply stale. */
const NEXT = { partitionEpoch: (epoch: number) => epoch + 1 }
const WRONG_QUORUM = [{ clusterId: STRANGER }, { topicName: STRANGER }, { partitionIndex: 1 }]

const OF_SERVERS: readonly BadRequests[] = [
  copied(
    'AlterPartition',
    ...WRONG_BROKER,
    { topicId: NO_SUCH_ID },
    { partitionIndex: FAR },
    { leaderEpoch: FAR },
    { leaderEpoch: -1 },
    { partitionEpoch: FAR },
    { partitionEpoch: -1 },
    { ...NEXT, newIsr: twice, newIsrWithEpochs: twice },
    { ...NEXT, leaderRecoveryState: 1 },
    { ...NEXT, newIsr: [], newIsrWithEpochs: [] },
  ),
  copied('BrokerHeartbeat', ...WRONG_BROKER),
  copied('AllocateProducerIds', ...WRONG_BROKER),
  copied(
    'BrokerRegistration',
    { clusterId: STRANGER },
    { brokerId: FAR, isMigratingZkBroker: true },
    { brokerId: FAR, logDirs: [] },
    { brokerId: FAR, logDirs: [NO_SUCH_ID], minSupportedVersion: FAR, maxSupportedVersion: FAR },
  ),
  copied('AssignReplicasToDirs', ...WRONG_BROKER, { topicId: NO_SUCH_ID }, { partitionIndex: FAR }),
  copied(
    'Envelope',
    { clientHostAddress: new Uint8Array(3) },
    { requestData: (data: Uint8Array) => data.slice(0, 3) },
    // The API key becomes that of Fetch, in a version with the same header.
    { requestData: (data: Uint8Array) => Uint8Array.from([0, 1, 0, 12, ...data.slice(4)]) },
  ),
  ifExact(copied('Envelope', { requestPrincipal: new Uint8Array(1) }, { requestPrincipal: Uint8Array.of(0, 9) })),
  { ...copied('Fetch', { clusterId: STRANGER }, { partition: 1 }), port: CONTROLLER_PORT },
  copied('FetchSnapshot', { partition: FAR }),
  copied('Vote', ...WRONG_QUORUM),
  copied('BeginQuorumEpoch', ...WRONG_QUORUM),
  copied('EndQuorumEpoch', ...WRONG_QUORUM),
]

export const CONTROLLER_REQUESTS = [...ADMINISTRATION, ...OF_SERVERS]
