/** Joins what the files say about each topic, and checks it against the brokers. */
import { groupBy } from '../../base/group-by.ts'
import { count } from '../../base/text/words.ts'
import type { ServerConfig } from '../../config/cluster.ts'
import { configValueProblem, shownConfigValue } from '../../config/settings/config-key.ts'
import { type DescribedTopic, isInternalTopic } from '../../config/described-cluster.ts'
import { TOPIC_CONFIGS, topicNameProblem } from '../../config/topic.ts'
import type { FoundParts, FoundTopic } from './found.ts'
import { errorAt, invalidValue, placeText, textOf } from '../places.ts'
import { isReference } from './provided-values.ts'
import { meantName, noteIneffective, TOPIC_SETTINGS } from './setting-names.ts'

function configsOf({ name: topic, configs }: FoundTopic, found: FoundParts): Record<string, string> {
  const used: Record<string, string> = {}
  for (const [name, value] of configs) {
    if (!TOPIC_SETTINGS.includes(name)) {
      const isNew = !found.ignored.has(name) && !Object.hasOwn(TOPIC_CONFIGS, name)
      const meant = isNew ? meantName(name, TOPIC_SETTINGS) : undefined
      if (meant !== undefined) noteIneffective(value, `Kafka's name is ${meant}`, found)
      found.ignored.add(name)
      continue
    }
    const key = TOPIC_CONFIGS[name]!
    if (isReference(value))
      found.doubt('provided-value', `A config provider supplies ${name} of ${topic}.`, { topics: [topic] })
    else if (configValueProblem(key, value.text()) === undefined) used[name] = shownConfigValue(key, value.text())
    else throw invalidValue(value, key.type === 'boolean' ? 'true or false' : `a whole number from ${key.least} on`)
  }
  return used
}

/** The one value that all descriptions of a topic have, as far as they have any. */
function agreed<T>(all: readonly FoundTopic[], what: string, valueOf: (topic: FoundTopic) => T): T | undefined {
  const [first, ...others] = all.filter(topic => valueOf(topic) !== undefined)
  const other = others.find(topic => JSON.stringify(valueOf(topic)) !== JSON.stringify(valueOf(first!)))
  if (other === undefined) return first && valueOf(first)
  const cause = `${other.name} differs in ${what} from its description in ${placeText(first!.place)}`
  throw errorAt(other.place, cause, 'pass only the description that is current')
}

function joined(all: readonly FoundTopic[], server: ServerConfig, found: FoundParts): DescribedTopic {
  const { name, place } = all[0]!
  const problem = topicNameProblem(name)
  if (problem !== undefined) throw errorAt(place, `the name of this topic ${problem}`, 'Kafka refuses such a topic')
  const own = new Map(all.map(topic => [topic, configsOf(topic, found)]))
  const configs = TOPIC_SETTINGS.flatMap(setting => {
    const text = agreed(all, setting, topic => own.get(topic)![setting])
    return text === undefined ? [] : [[setting, text] as const]
  })
  const topic = {
    name,
    partitions: agreed(all, 'its partitions', one => one.partitions) ?? server.numPartitions,
    replicationFactor: agreed(all, 'its replicas', one => one.replicationFactor) ?? server.defaultReplicationFactor,
    configs: Object.fromEntries(configs),
  }
  const lists = agreed(all, 'its replica lists', one => one.replicas?.map(({ ids }) => ids))
  if (lists === undefined) return topic
  const replicationFactor = lists.reduce((least, ids) => Math.min(least, ids.length), Infinity)
  const replicas = lists.filter(ids => ids.length === replicationFactor)
  if (replicas.length < lists.length)
    found.doubt(
      'uneven-replicas',
      `The partitions of ${name} differ in their number of replicas. Only those with ${replicationFactor} are tried.`,
      { topics: [name], canOnlyHarm: true },
    )
  return { ...topic, partitions: replicas.length, replicationFactor, replicas }
}

export function topicsOf(server: ServerConfig, brokers: number, found: FoundParts): DescribedTopic[] {
  const placedByConfluent: string[] = []
  const topics = [...groupBy(found.topics, topic => topic.name).values()].map(all => {
    const declared = all.filter(topic => topic.source !== undefined)
    // Of several commands that create a topic, only the first succeeds.
    const topic = joined(declared.length > 0 ? declared : all.slice(0, 1), server, found)
    if (topic.replicationFactor > brokers && !isInternalTopic(topic.name))
      throw errorAt(
        all[0]!.place,
        `${topic.name} has ${topic.replicationFactor} replicas, but the cluster has ${count(brokers, 'broker')}`,
        'pass the files of all brokers, or give their number with --brokers N',
      )
    if (all.some(({ configs }) => textOf(configs.get('confluent.placement.constraints'))))
      placedByConfluent.push(topic.name)
    return topic
  })
  found.doubt('replica-placement', "Confluent's replica placement of topics is not simulated.", {
    topics: placedByConfluent,
  })
  return topics
}
