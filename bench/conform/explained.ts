/** Differences that are meant. Each stands in "Unlike Kafka" of docs/simulation.md. */
import { isDeepStrictEqual } from 'node:util'
import type { CreateTopicsRequest } from '../../src/protocol/generated/types.ts'
import type { Difference } from './compare.ts'
import type { Transcript } from './dialogue.ts'

export interface Explanation {
  readonly reason: string
  readonly api: RegExp
  readonly path: RegExp
  /** `soFar`: the simulated side of the conversation, up to and including the exchange that differs. */
  readonly when?: (difference: Difference, soFar: Transcript) => boolean
  /** The clusters are in different states afterwards, so the rest of the conversation is not compared. */
  readonly partsWays?: boolean
}

const EXPLANATIONS: readonly Explanation[] = [
  { reason: 'Kafka Streams gets classic groups', api: /^StreamsGroup/, path: /./ },
  { reason: 'telemetry is not simulated', api: /Telemetry/, path: /./ },
  {
    reason: 'Kafka names a broker by chance as its controller',
    api: /^(?:Metadata|DescribeCluster)$/,
    path: /^controllerId$/,
  },
  {
    reason: 'offsets in the metadata log depend on all that the cluster has done',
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
    api: /^(?:ApiVersions|Fetch)$/,
    path: /^(?:supported|finalized)Features$|RegisterControllerRecord\.features$/,
    when: ({ kafka, simulated }) =>
      isDeepStrictEqual(
        (kafka as readonly { name: string }[]).filter(({ name }) => name !== 'streams.version'),
        simulated,
      ),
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
    reason: 'a broker of Kafka that restarts may give a topic the settings of a deleted topic of that name',
    api: /^(?:Produce|DeleteRecords|Fetch|ListOffsets)$/,
    path: /./,
    when: (_, soFar) => soFar.at(-1)!.isAfterRestart === true && replacesConfiguredTopic(soFar),
    partsWays: true,
  },
]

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

export function explanationOf(difference: Difference, soFar: Transcript): Explanation | undefined {
  return EXPLANATIONS.find(
    ({ api, path, when }) =>
      api.test(difference.exchange.api) && path.test(difference.path) && (when?.(difference, soFar) ?? true),
  )
}
