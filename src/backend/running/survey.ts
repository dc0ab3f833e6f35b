/** What a campaign learns about a running cluster before its first trial: its brokers, and the features they have. */
import { type ApiName, ApiKey } from '../../kafka/protocol/api-keys.ts'
import type { ClusterAccess } from './client-settings.ts'
import { RunningCluster } from './running-cluster.ts'

const BASICS = ['CreateTopics', 'DeleteTopics', 'DescribeConfigs', 'Produce', 'Fetch', 'ListOffsets'] as const
const TRANSACTIONS = ['FindCoordinator', 'InitProducerId', 'AddPartitionsToTxn', 'EndTxn'] as const

const FEATURES = {
  records: BASICS,
  idempotence: [...BASICS, 'InitProducerId'],
  transactions: [...BASICS, ...TRANSACTIONS],
  'committed offsets': [...BASICS, 'FindCoordinator', 'OffsetCommit', 'OffsetFetch'],
  'offsets in transactions': [...BASICS, ...TRANSACTIONS, 'AddOffsetsToTxn', 'TxnOffsetCommit'],
} as const satisfies Record<string, readonly ApiName[]>

export type BrokerFeature = keyof typeof FEATURES

/** The workloads that touch only their own topics, groups and transactional ids, with the feature that each needs. */
export const CLUSTER_WORKLOADS: Readonly<Record<string, BrokerFeature>> = {
  'produce-consume': 'records',
  idempotent: 'idempotence',
  transactions: 'transactions',
  bank: 'transactions',
  offsets: 'committed offsets',
}

export interface ClusterSurvey {
  readonly nodeIds: readonly number[]
  /** The APIs for which some broker has no version in common with the trial's clients. */
  readonly lacked: readonly ApiName[]
}

/** @returns the first API of the feature that the cluster lacks */
export const lackedBy = ({ lacked }: ClusterSurvey, feature: BrokerFeature): ApiName | undefined =>
  FEATURES[feature].find(name => lacked.includes(name))

/** Connects to every broker, so that an unreachable advertised address is reported early. @throws BrokerError */
export async function surveyCluster(access: ClusterAccess): Promise<ClusterSurvey> {
  const cluster = new RunningCluster(access)
  try {
    const nodeIds = (await cluster.metadata([])).brokers.map(({ nodeId }) => nodeId).sort((a, b) => a - b)
    const brokers = await Promise.all(nodeIds.map(nodeId => cluster.connection(nodeId)))
    const names = [...new Set(Object.values(FEATURES).flat())]
    return { nodeIds, lacked: names.filter(name => brokers.some(one => one.versionOf(ApiKey[name]) === undefined)) }
  } finally {
    cluster.close()
  }
}
