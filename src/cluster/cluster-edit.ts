/** A change of a cluster as data, so that the same change is both tried and printed. */
import type { ClusterAdvice } from '../../reports/cluster/cluster-report.ts'
import { someFiles } from '../../reports/cluster/cluster-words.ts'
import { groupBy } from '../base/group-by.ts'
import { count } from '../base/words.ts'
import type { DescribedCluster, DescribedServer, DescribedTopic } from '../config/described-cluster.ts'
import { withSetting } from '../config/server-settings.ts'
import { settingLines } from './files/setting-syntax.ts'
import { topicsOf } from './topic-classes.ts'

type Settings = Readonly<Record<string, string>>

interface TopicEdit {
  readonly configs?: Settings
  /** Kafka places so many replicas anew. */
  readonly replicas?: number
}

export interface ClusterEdit {
  readonly brokers?: Settings
  readonly acks?: -1
  readonly hasElr?: true
  readonly topics?: Readonly<Record<string, TopicEdit>>
  /** All servers afterwards, and the change in words. */
  readonly servers?: { readonly all: readonly DescribedServer[]; readonly text: string }
}

const ENABLE_ELR = 'kafka-features.sh --bootstrap-server HOST:9092 upgrade --feature eligible.leader.replicas.version=1'

export function together(...edits: readonly ClusterEdit[]): ClusterEdit {
  const topics: Record<string, TopicEdit> = {}
  return edits.reduce((sum, edit) => {
    for (const [name, own] of Object.entries(edit.topics ?? {}))
      topics[name] = { ...topics[name], ...own, configs: { ...topics[name]?.configs, ...own.configs } }
    return { ...sum, ...edit, brokers: { ...sum.brokers, ...edit.brokers }, topics }
  }, {})
}

export function edited(cluster: DescribedCluster, edit: ClusterEdit): DescribedCluster {
  const { brokers = {}, acks, topics = {}, servers } = edit
  const before = { ...cluster.server, ...(edit.hasElr && { eligibleLeaderReplicasEnable: true }) }
  const server = Object.entries(brokers).reduce((all, [name, value]) => withSetting(all, name, value), before)
  const declared = new Set(cluster.topics.map(({ name }) => name))
  const changed = topicsOf({ ...cluster, server })
    .filter(({ name }) => declared.has(name) || name in topics)
    .map(topic => editedTopic(topic, topics[topic.name] ?? {}))
  const producer = { ...cluster.producer, ...(acks && { acks }) }
  return { ...cluster, server, producer, topics: changed, servers: servers?.all ?? cluster.servers }
}

function editedTopic(topic: DescribedTopic, { configs, replicas }: TopicEdit): DescribedTopic {
  const { name, partitions } = topic
  const placed = replicas === undefined ? topic : { name, partitions, replicationFactor: replicas }
  return { ...placed, configs: { ...topic.configs, ...configs } }
}

/** Equal edits of several topics are written for the first of them. */
export function editLines({ sources }: DescribedCluster, edit: ClusterEdit): ClusterAdvice['edits'] {
  const { brokers = {}, acks, topics = {}, servers } = edit
  const filesOf = (of: keyof typeof sources, otherwise: string): string => someFiles(sources[of]?.files ?? [otherwise])
  const ofTopics = [...groupBy(Object.entries(topics), ([, own]) => JSON.stringify(own)).values()].map(equal => {
    const [name, { configs = {}, replicas }] = equal[0]!
    const isResource = sources.topics?.format === 'strimzi'
    const reassign = isResource ? `replicas: ${replicas}` : `# kafka-reassign-partitions.sh, to ${replicas} replicas`
    return {
      where: `topic ${name}${equal.length === 1 ? '' : `, and likewise ${count(equal.length - 1, 'other')}`}`,
      lines: [
        ...(replicas === undefined ? [] : [reassign]),
        ...(Object.keys(configs).length === 0 ? [] : settingLines(sources.topics, 'topics', configs, name)),
      ],
    }
  })
  const written = (of: 'brokers' | 'producer', settings: Settings) =>
    Object.keys(settings).length === 0
      ? []
      : [{ where: filesOf(of, of), lines: settingLines(sources[of], of, settings) }]
  return [
    ...(servers === undefined ? [] : [{ where: 'servers', lines: [servers.text] }]),
    ...(edit.hasElr ? [{ where: 'once, on the running cluster', lines: [ENABLE_ELR] }] : []),
    ...written('producer', acks === undefined ? {} : { acks: 'all' }),
    ...written('brokers', brokers),
    ...ofTopics,
  ]
}
