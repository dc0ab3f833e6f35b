/** Asks a running cluster for its servers, topics and settings. What it does not tell is null in the snapshot. */
import { BrokerError } from '../../../../backend/running/broker-connection.ts'
import type { RunningCluster } from '../../../../backend/running/running-cluster.ts'
import { OFFSETS_TOPIC, TRANSACTIONS_TOPIC } from '../../../../config/described-cluster.ts'
import { ApiKey, type ResponseOf } from '../../../../kafka/protocol/api-keys.ts'
import { ErrorCode, errorName } from '../../../../kafka/protocol/errors.ts'
import { type ClusterSnapshot, STORED, type StoredSettings } from '../../../../formats/cluster/snapshot-file.ts'
import { lagsOf } from '../../../../formats/cluster/voter-lags.ts'

const RESOURCE_TYPES = { topic: 2, broker: 4 }
/** The values of ConfigSource for a setting of the brokers, and for Kafka's default. */
const INHERITED = [2, 3, 4, 5]
const TOPICS_PER_REQUEST = 500
/** The first level of metadata.version in each release (MetadataVersion). */
const FIRST_LEVELS = {
  '3.0': 1,
  '3.1': 2,
  '3.2': 3,
  '3.3': 4,
  '3.4': 8,
  '3.5': 9,
  '3.6': 12,
  '3.7': 15,
  '3.8': 20,
  '3.9': 21,
  '4.0': 22,
  '4.1': 26,
  '4.2': 28,
  '4.3': 30,
}

/** Is told what the snapshot lacks, such as `the settings of broker 1`, and why. */
type OnMissing = (what: string, why: string) => void

/** @throws BrokerError if no broker tells the metadata */
export async function takeSnapshot(cluster: RunningCluster, onMissing: OnMissing): Promise<ClusterSnapshot> {
  const metadata = await cluster.metadata(null)
  const { versions } = await cluster.connection()
  // The list of all topics silently leaves out those that the user may not describe.
  const unlisted = [OFFSETS_TOPIC, TRANSACTIONS_TOPIC].filter(name => !metadata.topics.some(one => one.name === name))
  const listed = [...metadata.topics, ...(unlisted.length === 0 ? [] : (await cluster.metadata(unlisted)).topics)]
    .filter(({ errorCode }) => errorCode !== ErrorCode.UNKNOWN_TOPIC_OR_PARTITION)
    .sort((a, b) => (a.name! < b.name! ? -1 : 1))
  const [quorum, ...brokers] = await Promise.all([
    quorumOf(cluster, onMissing),
    ...metadata.brokers
      .toSorted((a, b) => a.nodeId - b.nodeId)
      .map(async ({ nodeId: id, rack }) => {
        const settings = await settingsOf(cluster, 'broker', [String(id)], onMissing)
        return { id, rack: rack || null, settings: settings.get(String(id)) ?? null }
      }),
  ])
  const topics: ClusterSnapshot['topics'][number][] = []
  for (let from = 0; from < listed.length; from += TOPICS_PER_REQUEST) {
    const some = listed.slice(from, from + TOPICS_PER_REQUEST)
    const names = some.filter(({ errorCode }) => errorCode === ErrorCode.NONE).map(({ name }) => name!)
    const settings = await settingsOf(cluster, 'topic', names, onMissing)
    for (const { name, errorCode, partitions } of some) {
      if (errorCode !== ErrorCode.NONE) onMissing(`the topic ${name}`, errorName(errorCode))
      const lists = partitions
        .toSorted((a, b) => a.partitionIndex - b.partitionIndex)
        .map(({ replicaNodes, isrNodes }) => ({ replicas: replicaNodes, isr: isrNodes }))
      topics.push({ name: name!, settings: settings.get(name!) ?? null, partitions: lists.length === 0 ? null : lists })
    }
  }
  for (const id of new Set(listed.flatMap(({ partitions }) => partitions.flatMap(one => one.replicaNodes))))
    if (!brokers.some(broker => broker.id === id)) onMissing(`broker ${id}`, 'it has replicas, but is not running')
  return { ...featuresOf(versions), ...quorum, brokers, topics }
}

function featuresOf(versions: ResponseOf<typeof ApiKey.ApiVersions>): Pick<ClusterSnapshot, 'release' | 'features'> {
  const { supportedFeatures, finalizedFeatures } = versions
  const newest = supportedFeatures.find(({ name }) => name === 'metadata.version')?.maxVersion ?? 0
  // A feature that is off is not listed.
  const levelOf = (feature: string): number =>
    finalizedFeatures.find(({ name }) => name === feature)?.maxVersionLevel ?? 0
  const known = levelOf('metadata.version') > 0 ? STORED.features : []
  return {
    release: Object.entries(FIRST_LEVELS).findLast(([, first]) => first <= newest)?.[0] ?? null,
    features: Object.fromEntries(known.map(name => [name, levelOf(name)])),
  }
}

async function quorumOf(
  cluster: RunningCluster,
  onMissing: OnMissing,
): Promise<Pick<ClusterSnapshot, 'voters' | 'voterLags'>> {
  try {
    const body = { topics: [{ topicName: '__cluster_metadata', partitions: [{ partitionIndex: 0 }] }] }
    const { errorCode, topics } = await cluster.ask(ApiKey.DescribeQuorum, body)
    const quorum = topics[0]?.partitions[0]
    if (quorum?.currentVoters.length) {
      const voters = quorum.currentVoters
        .map(({ replicaId: id, lastCaughtUpTimestamp: time }) => ({
          id,
          isLeader: id === quorum.leaderId,
          caughtUpMs: time < 0 ? null : time,
        }))
        .sort((a, b) => a.id - b.id)
      const voterLags = lagsOf(voters)
      if (voterLags === null) onMissing("the voters' health", 'the cluster does not report it')
      return { voters: voters.map(({ id }) => id), voterLags }
    }
    onMissing('the controllers', errorName(quorum?.errorCode || errorCode))
  } catch (error) {
    if (!(error instanceof BrokerError)) throw error
    // A cluster with ZooKeeper has no such request.
    if (error.problem !== 'unsupported') onMissing('the controllers', error.message)
  }
  return { voters: null, voterLags: null }
}

/** @param names several topics, or one broker, because each broker knows only its own settings */
async function settingsOf(
  cluster: RunningCluster,
  of: 'broker' | 'topic',
  names: readonly string[],
  onMissing: OnMissing,
): Promise<ReadonlyMap<string, StoredSettings>> {
  const all = new Map<string, StoredSettings>()
  const miss = (name: string, why: string): void => onMissing(`the settings of ${of} ${name}`, why)
  const resource = { resourceType: RESOURCE_TYPES[of], configurationKeys: STORED[of] }
  const resources = names.map(resourceName => ({ ...resource, resourceName }))
  try {
    const nodeId = of === 'broker' ? Number(names[0]) : undefined
    const { results } = await cluster.ask(ApiKey.DescribeConfigs, { resources }, nodeId)
    for (const { resourceName, errorCode, configs } of results) {
      const kept = configs.filter(
        ({ name, value, configSource }) =>
          STORED[of].includes(name) && value && (of === 'broker' || !INHERITED.includes(configSource)),
      )
      if (errorCode !== ErrorCode.NONE) miss(resourceName, errorName(errorCode))
      else all.set(resourceName, Object.fromEntries(kept.map(({ name, value }) => [name, value!]).sort()))
    }
  } catch (error) {
    if (!(error instanceof BrokerError)) throw error
    for (const name of names) miss(name, error.message)
  }
  return all
}
