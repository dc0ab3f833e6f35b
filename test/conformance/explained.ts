/** Intended differences. Each stands in "Unlike Kafka" or "ZooKeeper mode" of docs/internals/simulation.md. */
import { isDeepStrictEqual } from 'node:util'
import type { MetadataMode } from '../../src/config/cluster.ts'
import type { CreateTopicsRequest, ShareGroupHeartbeatResponse } from '../../src/kafka/protocol/generated/types.ts'
import type { Difference } from './compare.ts'
import type { Exchange, Transcript } from './dialogue.ts'

export interface Explanation {
  readonly reason: string
  /** Absent: in both modes. */
  readonly only?: MetadataMode
  readonly api: RegExp
  readonly path: RegExp
  /** `soFar`: the simulated side of the conversation, up to and including the exchange that differs. */
  readonly when?: (difference: Difference, soFar: Transcript, rest: Transcript) => boolean
  /** The clusters are in different states afterwards, so the rest of the conversation is not compared. */
  readonly partsWays?: boolean
}

const OF_THE_MACHINE = [
  'advertised.listeners',
  'listeners',
  'log.cleaner.dedupe.buffer.size',
  'log.dirs',
  'zookeeper.connect',
]

const EXPLANATIONS: readonly Explanation[] = [
  {
    reason: 'Kafka names a broker at random as its controller',
    only: 'kraft',
    api: /^(?:Metadata|DescribeCluster)$/,
    path: /^controllerId$/,
  },
  {
    reason: 'offsets in the metadata log depend on all that the cluster has done',
    only: 'kraft',
    api: /^(?:DescribeQuorum|ApiVersions)$/,
    path: /(?:highWatermark|logEndOffset|leaderEpoch|finalizedFeaturesEpoch)$/,
    // Those of a lone controller are compared, as texts that count from the beginning of the conversation.
    when: ({ kafka, simulated }) => typeof kafka === 'number' && typeof simulated === 'number',
  },
  {
    reason: 'assignors take members in order of joining, not in that of a hash table',
    api: /^ConsumerGroupHeartbeat$/,
    path: /^assignment\.topicPartitions\.partitions$/,
    // As many partitions, but others.
    when: ({ kafka, simulated }) => typeof kafka === 'number' && typeof simulated === 'number',
    partsWays: true,
  },
  {
    reason: 'the feature streams.version cannot be switched on',
    only: 'kraft',
    api: /^(?:ApiVersions|Fetch)$/,
    path: /^supportedFeatures$|RegisterControllerRecord\.features$/,
    when: ({ kafka, simulated }) =>
      isDeepStrictEqual(
        (kafka as readonly { name: string }[]).filter(({ name }) => name !== 'streams.version'),
        simulated,
      ),
  },
  {
    reason: 'the versions of old message formats, of offsets in ZooKeeper and of older brokers are not served',
    only: 'zookeeper',
    api: /^ApiVersions$/,
    path: /^apiKeys\.minVersion$/,
    // test/conformance/recorded/conform.test.ts names them.
    when: ({ kafka }) => kafka === 0,
  },
  {
    reason: 'the two clusters are set up with other addresses, folders and buffers',
    only: 'zookeeper',
    api: /^DescribeConfigs$/,
    path: /^results\.configs\.(?:value|configSource|synonyms|synonyms\.value)$/,
    when: ({ name }) => OF_THE_MACHINE.includes(name as string),
  },
  {
    reason: 'simulated disks have no size',
    api: /^DescribeLogDirs$/,
    path: /^results\.(?:total|usable)Bytes$/,
    when: ({ simulated }) => simulated === -1,
  },
  {
    reason: 'Kafka never responds to a Produce request whose records are null',
    api: /^Produce$/,
    path: /^$/,
    when: ({ exchange, kafka }) => kafka === 'no answer' && JSON.stringify(exchange.request).includes('"records":null'),
    partsWays: true,
  },
  {
    reason: 'which member of a share group gets which partition depends on hashes of random topic ids',
    api: /^ShareGroup(?:Heartbeat|Describe)$/,
    path: /assignment\.topicPartitions\.partitions$/,
    when: ({ kafka }) => typeof kafka === 'number',
  },
  {
    reason: 'the assignor of share groups shares as few partitions as possible',
    api: /^ShareGroup(?:Heartbeat|Describe)$/,
    path: /assignment\.topicPartitions\.partitions$/,
    when: ({ kafka, simulated }) => Array.isArray(kafka) && Array.isArray(simulated) && kafka.length > simulated.length,
  },
  {
    reason: 'the assignor of share groups shares as few partitions as possible',
    api: /^ShareGroupHeartbeat$/,
    path: /^assignment$/,
    // Only one of the clusters has changed the member's partitions, and so sends them.
    when: (_, soFar) => shareMembersOf(soFar).size > 1,
  },
  {
    reason: 'when the leader of a classic group leaves, Kafka takes the next one by hashes of random member ids',
    api: /^JoinGroup$/,
    path: /^leader$/,
    when: ({ exchange, kafka, simulated }, soFar, rest) => {
      const leaders = soFar.slice(0, -1).map(({ answer }) => (answer as { leader?: string }).leader)
      const former = leaders.findLast(leader => leader !== undefined && ![kafka, simulated, ''].includes(leader))
      const removesFormer = ({ api, request }: Exchange): boolean =>
        api === 'LeaveGroup' && JSON.stringify(request).includes(`"${former?.split('-')[0]}`)
      // A JoinGroup that waits is answered after later requests.
      return (exchange.answer as { errorCode: number }).errorCode === 0 && [...soFar, ...rest].some(removesFormer)
    },
    partsWays: true,
  },
  {
    reason: "the coordinator's epoch counts the restarts of earlier conversations",
    api: /^DescribeProducers$/,
    path: /\.coordinatorEpoch$/,
    when: ({ kafka, simulated }) => isLaterEpoch(kafka as number, simulated as number),
  },
  {
    reason: "the coordinator's epoch counts the restarts of earlier conversations",
    api: /^Fetch$/,
    path: /\.records\.value$/,
    when: ({ kafka, simulated }) => isLaterEpoch(epochOfMarker(kafka), epochOfMarker(simulated)),
  },
  {
    reason: 'a broker of Kafka that restarts may give a topic the settings of a deleted topic of that name',
    only: 'kraft',
    api: /^(?:Produce|DeleteRecords|Fetch|ListOffsets)$/,
    path: /./,
    when: (_, soFar) => soFar.at(-1)!.isAfterRestart === true && replacesConfiguredTopic(soFar),
    partsWays: true,
  },
]

/** A restart takes the leader of the state partition away and brings it back: two epochs. */
const isLaterEpoch = (kafka: number, simulated: number): boolean =>
  simulated >= 0 && kafka > simulated && (kafka - simulated) % 2 === 0

/** The value of a transaction marker is version 0 and the coordinator's epoch. -1: another value. */
const epochOfMarker = (value: unknown): number =>
  typeof value === 'string' && value.length === 6 && value.startsWith('\0\0')
    ? Buffer.from(value, 'latin1').readInt32BE(2)
    : -1

function shareMembersOf(soFar: Transcript): Set<string> {
  const answers = soFar.filter(({ api }) => api === 'ShareGroupHeartbeat').map(({ answer }) => answer)
  return new Set(
    (answers as unknown as ShareGroupHeartbeatResponse[]).flatMap(one => (one.errorCode === 0 ? [one.memberId!] : [])),
  )
}

/** Whether a topic with settings was deleted before the restart, and one of its name created. */
function replacesConfiguredTopic(soFar: Transcript): boolean {
  const created = soFar.flatMap(({ api, request, answer }, at) =>
    api === 'CreateTopics' && JSON.stringify(answer).includes('"errorCode":0')
      ? (request as unknown as CreateTopicsRequest).topics.map(topic => ({ ...topic, at }))
      : [],
  )
  return created.some(
    ({ name, configs, at }) =>
      configs.length > 0 &&
      created.some(later => later.name === name && later.at > at) &&
      soFar.slice(at).some(({ api, isAfterRestart }) => api === 'DeleteTopics' && isAfterRestart !== true),
  )
}

export function explanationOf(
  difference: Difference,
  simulated: Transcript,
  mode: MetadataMode,
): Explanation | undefined {
  const soFar = simulated.slice(0, difference.at + 1)
  const rest = simulated.slice(difference.at + 1)
  return EXPLANATIONS.find(
    ({ only = mode, api, path, when }) =>
      only === mode &&
      api.test(difference.exchange.api) &&
      path.test(difference.path) &&
      (when?.(difference, soFar, rest) ?? true),
  )
}
