/** Changes of the metadata by which one can tell that a broker of Kafka has all earlier changes. */
import type { MetadataMode } from '../../src/config/cluster.ts'
import { ApiKey } from '../../src/kafka/protocol/api-keys.ts'
import type { DescribeClientQuotasResponse, MetadataResponse } from '../../src/kafka/protocol/generated/types.ts'
import { CONTROLLER } from './cluster.ts'
import type { Request } from './connection.ts'

export const MARKER = 'marker'

export interface Marker {
  /** The request to the controller that raises the marker by one, to `value`. */
  raise(value: number): Request
  readonly read: Request
  valueIn(answer: unknown): number
}

/** The quota of a client id. */
const QUOTA: Marker = {
  raise(value) {
    const entity = [{ entityType: 'client-id', entityName: MARKER }]
    const entries = [{ entity, ops: [{ key: 'producer_byte_rate', value }] }]
    return { apiKey: ApiKey.AlterClientQuotas, apiVersion: 1, body: { entries } }
  },
  read: {
    apiKey: ApiKey.DescribeClientQuotas,
    apiVersion: 1,
    body: { components: [{ entityType: 'client-id', matchType: 0, match: MARKER }] },
  },
  valueIn: answer => (answer as Partial<DescribeClientQuotasResponse>).entries?.[0]?.values[0]?.value ?? 0,
}

/** Quotas do not pass through the controller of ZooKeeper mode. A reassignment without a move raises a leader epoch. */
const LEADER_EPOCH: Marker = {
  raise() {
    const topics = [{ name: MARKER, partitions: [{ partitionIndex: 0, replicas: [CONTROLLER] }] }]
    return { apiKey: ApiKey.AlterPartitionReassignments, apiVersion: 0, body: { topics } }
  },
  read: { apiKey: ApiKey.Metadata, apiVersion: 9, body: { topics: [{ name: MARKER }], allowAutoTopicCreation: false } },
  valueIn: answer => (answer as Partial<MetadataResponse>).topics?.[0]?.partitions[0]?.leaderEpoch ?? 0,
}

export const MARKERS: Readonly<Record<MetadataMode, Marker>> = { kraft: QUOTA, zookeeper: LEADER_EPOCH }
