/**
 * API keys, and the version ranges that a 4.3.1 broker supports: those of Kafka's message definitions, without the
 * newest version if it is unstable (ApiKeys). Keys 4 to 7 exist only in ZooKeeper mode, and have the definitions of 3.9.
 */
import { CHUNK } from '../../simulator/api/network.ts'
import type { KRaftApiTypes } from './generated/api-types.ts'
import { MESSAGE_TABLES } from './generated/tables.ts'
import type { ZooKeeperApiTypes } from './zookeeper/generated/api-types.ts'
import { MESSAGE_TABLES as ZOOKEEPER_TABLES } from './zookeeper/generated/tables.ts'

type ApiTypes = KRaftApiTypes & ZooKeeperApiTypes
import { isZkKey, zkKeyName } from './zookeeper/keys.ts'

export const ApiKey = {
  Produce: 0,
  Fetch: 1,
  ListOffsets: 2,
  Metadata: 3,
  LeaderAndIsr: 4,
  StopReplica: 5,
  UpdateMetadata: 6,
  ControlledShutdown: 7,
  OffsetCommit: 8,
  OffsetFetch: 9,
  FindCoordinator: 10,
  JoinGroup: 11,
  Heartbeat: 12,
  LeaveGroup: 13,
  SyncGroup: 14,
  DescribeGroups: 15,
  ListGroups: 16,
  SaslHandshake: 17,
  ApiVersions: 18,
  CreateTopics: 19,
  DeleteTopics: 20,
  DeleteRecords: 21,
  InitProducerId: 22,
  OffsetForLeaderEpoch: 23,
  AddPartitionsToTxn: 24,
  AddOffsetsToTxn: 25,
  EndTxn: 26,
  WriteTxnMarkers: 27,
  TxnOffsetCommit: 28,
  DescribeAcls: 29,
  CreateAcls: 30,
  DeleteAcls: 31,
  DescribeConfigs: 32,
  AlterConfigs: 33,
  AlterReplicaLogDirs: 34,
  DescribeLogDirs: 35,
  SaslAuthenticate: 36,
  CreatePartitions: 37,
  CreateDelegationToken: 38,
  RenewDelegationToken: 39,
  ExpireDelegationToken: 40,
  DescribeDelegationToken: 41,
  DeleteGroups: 42,
  ElectLeaders: 43,
  IncrementalAlterConfigs: 44,
  AlterPartitionReassignments: 45,
  ListPartitionReassignments: 46,
  OffsetDelete: 47,
  DescribeClientQuotas: 48,
  AlterClientQuotas: 49,
  DescribeUserScramCredentials: 50,
  AlterUserScramCredentials: 51,
  Vote: 52,
  BeginQuorumEpoch: 53,
  EndQuorumEpoch: 54,
  DescribeQuorum: 55,
  AlterPartition: 56,
  UpdateFeatures: 57,
  Envelope: 58,
  FetchSnapshot: 59,
  DescribeCluster: 60,
  DescribeProducers: 61,
  BrokerRegistration: 62,
  BrokerHeartbeat: 63,
  UnregisterBroker: 64,
  DescribeTransactions: 65,
  ListTransactions: 66,
  AllocateProducerIds: 67,
  ConsumerGroupHeartbeat: 68,
  ConsumerGroupDescribe: 69,
  ControllerRegistration: 70,
  GetTelemetrySubscriptions: 71,
  PushTelemetry: 72,
  AssignReplicasToDirs: 73,
  ListConfigResources: 74,
  DescribeTopicPartitions: 75,
  ShareGroupHeartbeat: 76,
  ShareGroupDescribe: 77,
  ShareFetch: 78,
  ShareAcknowledge: 79,
  AddRaftVoter: 80,
  RemoveRaftVoter: 81,
  UpdateRaftVoter: 82,
  InitializeShareGroupState: 83,
  ReadShareGroupState: 84,
  WriteShareGroupState: 85,
  DeleteShareGroupState: 86,
  ReadShareGroupStateSummary: 87,
  StreamsGroupHeartbeat: 88,
  StreamsGroupDescribe: 89,
  DescribeShareGroupOffsets: 90,
  AlterShareGroupOffsets: 91,
  DeleteShareGroupOffsets: 92,
} as const
export type ApiKey = (typeof ApiKey)[keyof typeof ApiKey]
export type ApiName = keyof typeof ApiKey
export type KeyOf<Api extends ApiName> = (typeof ApiKey)[Api]
export type RequestOf<K extends ApiKey> = ApiTypes[K]['request']
export type ResponseOf<K extends ApiKey> = ApiTypes[K]['response']

export interface ApiDescription {
  readonly key: number
  readonly name: string
  readonly request: string
  readonly response: string
  readonly min: number
  readonly max: number
}

const byKey: (ApiDescription | undefined)[] = []
for (const table of [...MESSAGE_TABLES, ...ZOOKEEPER_TABLES]) {
  if (table.kind !== 'request') continue
  const name = table.name.slice(0, -'Request'.length)
  byKey[table.apiKey] = {
    key: table.apiKey,
    name,
    request: table.name,
    response: `${name}Response`,
    min: table.versions[0]!,
    max: table.unstable ? table.versions[1]! - 1 : table.versions[1]!,
  }
}

/** @throws RangeError for a key that neither Kafka 4.3.1 nor 3.9 knows */
export function apiDescription(key: number): ApiDescription {
  const found = byKey[key]
  if (found === undefined) throw new RangeError(`no API with key ${key}`)
  return found
}

export function isApiKey(key: number): boolean {
  return byKey[key] !== undefined
}

export function apiName(key: number): string {
  if (isZkKey(key)) return zkKeyName(key)
  return byKey[key]?.name ?? (key === CHUNK ? 'Data' : `Api${key}`)
}

export function apiVersions(key: number): { readonly min: number; readonly max: number } {
  return apiDescription(key)
}

/**
 * The range in a broker's ApiVersions response. Produce begins at 0 for old clients, although versions 0 to 2 are
 * rejected (KAFKA-18659).
 */
export function advertisedVersions(key: number): { readonly min: number; readonly max: number } {
  const { min, max } = apiDescription(key)
  return { min: key === ApiKey.Produce ? 0 : min, max }
}

/** The APIs that Kafka 4.0 removed together with ZooKeeper mode. */
export const ZOOKEEPER_API_KEYS: readonly number[] = [
  ApiKey.LeaderAndIsr,
  ApiKey.StopReplica,
  ApiKey.UpdateMetadata,
  ApiKey.ControlledShutdown,
]

/** The APIs of Kafka 4.3.1. */
export const ALL_API_KEYS: readonly number[] = byKey.flatMap((api, key) =>
  api === undefined || ZOOKEEPER_API_KEYS.includes(key) ? [] : [key],
)
