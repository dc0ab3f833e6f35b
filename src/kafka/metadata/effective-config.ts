/**
 * The effective configuration of a topic (KafkaConfigSchema#resolveEffectiveTopicConfig): its own entries override the
 * dynamic settings of the server, these the cluster-wide dynamic settings, and these server.properties. Controllers and
 * brokers must get the same result.
 */
import type { ServerConfig } from '../../config/cluster.ts'
import { resolveTopicConfig, TOPIC_CONFIGS } from '../../config/topic.ts'
import type { TopicConfig } from '../../config/topic.ts'
import { BROKER_RESOURCE, resourceKey } from './metadata-image.ts'
import type { MetadataImage } from './metadata-image.ts'

/** Name of the resource that stands for all brokers. */
export const CLUSTER_DEFAULT = ''
export const MIN_INSYNC_REPLICAS = 'min.insync.replicas'

/** The setting of topics by the setting of brokers that is its default. */
const TOPIC_CONFIG_OF: ReadonlyMap<string, string> = new Map(
  Object.entries(TOPIC_CONFIGS).flatMap(([name, { broker }]) => (broker === undefined ? [] : [[broker, name]])),
)

/** The settings of topics that have these settings of brokers as their defaults. */
export function topicDefaults(settings: Iterable<readonly [name: string, value: string]>): Map<string, string> {
  const defaults = new Map<string, string>()
  for (const [setting, value] of settings) {
    const config = TOPIC_CONFIG_OF.get(setting)
    if (config !== undefined) defaults.set(config, value)
  }
  return defaults
}

/** `nodeId`: the server; only brokers have settings of their own. `own`: the topic's entries. */
export function effectiveTopicConfig(
  image: MetadataImage,
  server: ServerConfig,
  topic: string,
  nodeId?: number,
  own = image.topicConfig(topic),
): TopicConfig {
  const entries = new Map<string, string>()
  for (const name of nodeId === undefined ? [CLUSTER_DEFAULT] : [CLUSTER_DEFAULT, String(nodeId)]) {
    const defaults = topicDefaults(image.configs.get(resourceKey(BROKER_RESOURCE, name)) ?? [])
    for (const [config, value] of defaults) entries.set(config, value)
  }
  if (entries.size === 0) return resolveTopicConfig(server, own)
  for (const [name, value] of own) entries.set(name, value)
  return resolveTopicConfig(server, entries)
}
