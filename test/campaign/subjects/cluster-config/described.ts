/** Described clusters for tests, and their answers in short. */
import type { TopicAnswer } from '../../../../reports/cluster/cluster-report.ts'
import type { FailureKind } from '../../../../src/campaign/subjects/cluster-config/failures.ts'
import { ClusterTrials } from '../../../../src/campaign/subjects/cluster-config/try-failures.ts'
import type { ServerConfig } from '../../../../src/config/cluster.ts'
import type { DescribedCluster, DescribedServer, DescribedTopic } from '../../../../src/config/described-cluster.ts'

type Role = DescribedServer['roles'][number]

/** One server for each rack in the list, with ids from `first` on. */
export const serversIn = (
  first: number,
  roles: readonly Role[],
  racks: readonly (string | null)[],
): DescribedServer[] =>
  racks.map((rack, index) => {
    const host = `${roles[0]}-${first + index}`
    return { nodeId: first + index, host, name: host, roles, rack }
  })

export const ephemeral = (servers: readonly DescribedServer[]): DescribedServer[] =>
  servers.map(server => ({ ...server, isEphemeral: true }))

export function clusterOf(servers: readonly DescribedServer[], server: Partial<ServerConfig>): DescribedCluster {
  const hasZooKeeper = servers.some(({ roles }) => roles.includes('zookeeper'))
  return {
    metadata: hasZooKeeper ? 'zookeeper' : 'kraft',
    release: undefined,
    servers,
    server: { ...server, ...(hasZooKeeper && { ...BEFORE_4, zookeeper: {} }) },
    topics: [],
    producer: {},
    hasTransactions: false,
    doubts: [],
    sources: {
      brokers: { format: 'properties', files: ['server.properties'] },
      topics: undefined,
      producer: undefined,
    },
    reading: { files: [], settings: [], assumed: [], ignored: [] },
  }
}

export const BEFORE_4 = { eligibleLeaderReplicasEnable: false, transactionVersion: 1 } as const
export const SAFE = { defaultReplicationFactor: 3, minInsyncReplicas: 2 } as const
const NO_RACKS = [null, null, null]

export const THREE_ZONES = clusterOf(serversIn(0, ['broker', 'controller'], ['a', 'b', 'c']), SAFE)

export const TWO_SITES = clusterOf(
  [
    ...serversIn(1, ['broker'], ['north', 'north', 'south', 'south']),
    ...serversIn(101, ['controller'], ['north', 'north', 'south']),
  ],
  { ...BEFORE_4, defaultReplicationFactor: 4, offsetsTopicReplicationFactor: 4, minInsyncReplicas: 2 },
)

export const TWO_BROKERS = clusterOf(
  [...serversIn(1, ['broker'], [null, null]), ...serversIn(101, ['controller'], NO_RACKS)],
  {
    ...BEFORE_4,
    defaultReplicationFactor: 2,
    offsetsTopicReplicationFactor: 2,
  },
)

export const WITH_ZOOKEEPER = clusterOf(
  [...serversIn(1, ['broker'], NO_RACKS), ...serversIn(201, ['zookeeper'], NO_RACKS)],
  SAFE,
)

export const withSettings = (cluster: DescribedCluster, server: Partial<ServerConfig>): DescribedCluster => ({
  ...cluster,
  server: { ...cluster.server, ...server },
})

export function placedTopic(name: string, replicas: readonly (readonly number[])[], configs = {}): DescribedTopic {
  return { name, partitions: replicas.length, replicationFactor: replicas[0]!.length, configs, replicas }
}

export const trialsOf = (cluster: DescribedCluster, seed = '1'): ClusterTrials => new ClusterTrials(cluster, { seed })

export const inShort = ({ records, writes }: TopicAnswer): string => `${records.outcome} ${writes.outcome}`

/** For each failure of the kind, the answers of all classes. */
export async function answersTo(kind: FailureKind, cluster: DescribedCluster, seed = '1'): Promise<string[][]> {
  return (await trialsOf(cluster, seed).of([kind])).map(({ answers }) => [...answers.values()].map(inShort))
}
