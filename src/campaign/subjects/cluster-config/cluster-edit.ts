/** A change of a cluster as data, so that the same change is both tried and printed. */
import type { ClusterAdvice } from '../../../../reports/cluster/cluster-report.ts'
import { someFiles } from '../../../../reports/cluster/cluster-words.ts'
import { groupBy } from '../../../base/group-by.ts'
import { count, listed } from '../../../base/text/words.ts'
import type { DescribedCluster, DescribedServer, DescribedTopic } from '../../../config/described-cluster.ts'
import { withSetting } from '../../../config/settings/server-settings.ts'
import { ELR, MIN_ISR, UNCLEAN } from '../../../formats/cluster/setting-names.ts'
import { clusterDefaultLine, settingLines } from '../../../formats/cluster/setting-syntax.ts'
import { serverConfigOf, topicsOf } from './topic-classes.ts'

const DYNAMIC = [MIN_ISR, UNCLEAN, 'log.flush.interval.messages']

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
export function editLines(cluster: DescribedCluster, edit: ClusterEdit): ClusterAdvice['edits'] {
  const { sources } = cluster
  const { acks, topics = {}, servers } = edit
  const ofTopics = [...groupBy(Object.entries(topics), ([, own]) => JSON.stringify(own)).values()].map(equal => {
    const [name, { configs, replicas }] = equal[0]!
    const others = equal.slice(1).map(([other]) => other)
    const likewise = others.length > 3 ? count(others.length, 'other') : listed(others)
    const settings = { ...configs, ...(replicas !== undefined && { 'replication.factor': String(replicas) }) }
    return {
      where: `topic ${name}${others.length === 0 ? '' : `, and likewise ${likewise}`}`,
      lines: settingLines(sources.topics, 'topics', settings, name),
    }
  })
  const ofProducer = settingLines(sources.producer, 'producer', acks === undefined ? {} : { acks: 'all' })
  return [
    { where: 'servers', lines: servers === undefined ? [] : [servers.text] },
    { where: someFiles(sources.producer?.files ?? ['producer']), lines: ofProducer },
    ...serverLines(cluster, edit),
    ...ofTopics,
  ].filter(({ lines }) => lines.length > 0)
}

/**
 * With KRaft, the controllers' files decide about elections. With ELR, they give `min.insync.replicas` once, as a
 * default of the whole cluster that wins over all files from then on. Strimzi's operator sees to both.
 */
function serverLines(cluster: DescribedCluster, { brokers = {}, hasElr }: ClusterEdit): ClusterAdvice['edits'] {
  const source = cluster.sources.brokers
  const isManual = source?.format !== 'strimzi'
  const minIsr = isManual && (hasElr || serverConfigOf(cluster).eligibleLeaderReplicasEnable) && brokers[MIN_ISR]
  const hasControllers = cluster.servers.some(({ roles }) => roles.join() === 'controller')
  const others = isManual && hasControllers && (UNCLEAN in brokers || minIsr) ? ', for brokers and controllers' : ''
  // A running cluster may have a dynamic value, which would win over the changed files.
  const isDynamic = (name: string): boolean =>
    (name === MIN_ISR && Boolean(minIsr)) || (source?.format === 'describe' && DYNAMIC.includes(name))
  return [
    { where: `${someFiles(source?.files ?? ['servers'])}${others}`, lines: settingLines(source, 'brokers', brokers) },
    {
      where: 'once, on the running cluster',
      lines: [
        ...Object.entries(brokers).flatMap(([name, value]) => (isDynamic(name) ? clusterDefaultLine(name, value) : [])),
        ...settingLines(source, 'brokers', hasElr ? { [ELR]: '1' } : {}),
      ],
    },
  ]
}
