/**
 * Readers hand over whatever they skip. If it sets something that decides whether records survive, and the simulated
 * cluster is safer in that respect, the answers are unknown.
 */
import { isInternalTopic, OFFSETS_TOPIC, TRANSACTIONS_TOPIC } from '../../config/described-cluster.ts'
import { type FilePlace, placeText } from '../places.ts'
import type { YamlNode } from '../yaml-nodes.ts'
import type { DoubtedCluster } from './doubts.ts'
import type { FoundParts } from './found.ts'
import { MIN_ISR, UNCLEAN } from './setting-names.ts'

const OF_TOPIC = 'replication.factor'
const INTERNAL = [OFFSETS_TOPIC, TRANSACTIONS_TOPIC]

function fewestReplicas({ server, topics }: DoubtedCluster): number {
  const factors = topics.filter(({ name }) => !isInternalTopic(name)).map(topic => topic.replicationFactor)
  return factors.length === 0 ? server.defaultReplicationFactor : Math.min(...new Set(factors))
}

/** Whether a value is harmless. A name comes before those in which it ends. */
const DECISIVE: Readonly<Record<string, (text: string, cluster: DoubtedCluster) => boolean>> = {
  // `true` belongs to another setting with the same ending, whereas `false` may stand for acks=0.
  acks: (text, { acks }) => ['all', '-1', String(acks), 'true'].includes(text),
  [MIN_ISR]: (text, { server }) => Number(text) === server.minInsyncReplicas,
  [UNCLEAN]: (text, { server }) => text === 'false' || server.uncleanLeaderElectionEnable,
  'transaction.state.log.min.isr': (text, { server }) => Number(text) === server.transactionStateLogMinIsr,
  'transaction.state.log.replication.factor': (text, { server }) =>
    Number(text) >= server.transactionStateLogReplicationFactor,
  'offsets.topic.replication.factor': (text, { server }) => Number(text) >= server.offsetsTopicReplicationFactor,
  'default.replication.factor': (text, { server }) => Number(text) >= server.defaultReplicationFactor,
  [OF_TOPIC]: (text, cluster) =>
    (text === '-1' ? cluster.server.defaultReplicationFactor : Number(text)) >= fewestReplicas(cluster),
}

const ENDINGS = Object.keys(DECISIVE).map(
  name => [name, new RegExp(`(?:^|[^a-z])${name.replaceAll('.', '[._-]?')}]?$`, 'i')] as const,
)

/**
 * @param label in any spelling, such as `KAFKA_PRODUCER_ACKS`, `requiredAcks` or `properties[acks]`
 * @param text undefined: the value is not known
 */
export function skipSetting(place: FilePlace, label: string, text: string | undefined, found: FoundParts): void {
  const spellings = [label, label.replace(/(?<=[a-z])(?=[A-Z])/g, '.')]
  const [name] = ENDINGS.find(([, ending]) => spellings.some(one => ending.test(one))) ?? []
  if (name !== undefined) found.skipped.push({ place, name, text: text?.trim().toLowerCase() ?? '' })
  else if (text !== undefined) skipText(place, text, found)
}

/** `name=value`, `"name": value` or `--name value`. The value is not consumed, because it may be such a pair itself. */
const ASSIGNMENT = /(?<![\w.[\]-])(?:([\w.[\]-]+)["']?[ \t]*[=:]|(--[\w.-]+) )(?=[ \t]*["']?([\w-]*))/g

/** For a text of any format, such as a script or a file within a ConfigMap. */
export function skipText(place: FilePlace, text: string, found: FoundParts): void {
  for (const [, name, flag, value] of text.replace(/^[ \t]*#.*/gm, '').matchAll(ASSIGNMENT))
    skipSetting(place, name ?? flag!, value, found)
}

export function skipYaml({ place, text, items, fields }: YamlNode, found: FoundParts, path = ''): void {
  if (text !== undefined) skipSetting(place, path, text, found)
  // Kubernetes writes a variable as a map with its name and its value.
  const variable = path.endsWith('.env') ? fields?.get('name')?.text : undefined
  if (variable !== undefined) return skipSetting(place, variable, fields!.get('value')?.text, found)
  for (const item of items ?? []) skipYaml(item, found, path)
  for (const [name, node] of fields ?? []) skipYaml(node, found, `${path}.${name}`)
}

export function doubtUnread(cluster: DoubtedCluster, found: FoundParts): void {
  // Without a file of the brokers, the unread input may be what makes the cluster safe.
  const limits = found.servers.length > 0 ? ({ canOnlyHarm: true } as const) : {}
  for (const what of new Set(found.unread))
    found.doubt(
      'unread-input',
      `${what} was not read. Leave it out, and if it describes brokers or topics, pass the file of ` +
        "`trial snapshot` or the output of Kafka's tools instead.",
      limits,
    )
  const hasTopicList = found.topics.some(({ source }) => source?.format === 'describe')
  for (const [name, isHarmless] of Object.entries(DECISIVE)) {
    const first = found.skipped.find(one => one.name === name && !isHarmless(one.text, cluster))
    if (first === undefined || (name === OF_TOPIC ? hasTopicList : found.setByFlag.has(name))) continue
    const remedy =
      name === OF_TOPIC
        ? 'Pass the output of kafka-topics --describe'
        : `Give the value in force with --set ${name}=VALUE`
    found.doubt(
      'unread-setting',
      `${placeText(first.place)} ${first.cause ?? `may set ${name} in a way that was not read`}. ${remedy}.`,
      name === 'acks'
        ? { exceptTopics: INTERNAL, about: 'loss', canOnlyHarm: true }
        : { ...limits, ...(name === OF_TOPIC && { exceptTopics: INTERNAL }) },
    )
  }
}
