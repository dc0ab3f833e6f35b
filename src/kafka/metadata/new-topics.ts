/** What CreateTopics has in common in KRaft and in ZooKeeper mode. */
import type { ServerConfig } from '../../config/cluster.ts'
import { behaviourOf } from '../../config/revision.ts'
import { changedSettings } from '../../config/settings/server-properties.ts'
import type {
  CreateTopicsRequestCreatableTopic,
  CreateTopicsResponseCreatableTopicResult,
} from '../protocol/generated/types.ts'
import { type ConfigSchema, ConfigSource, ServerConfigs, simulatedTopicConfigs } from './config-entries.ts'
import { effectiveTopicConfig } from './effective-config.ts'
import type { MetadataImage } from './metadata-image.ts'

/** No client may create it. */
export const METADATA_TOPIC = '__cluster_metadata'

/** The effective configuration of a new topic, for the response. The topic has no config with the value null. */
export function describeNewConfigs(
  image: MetadataImage,
  { server, nodeId }: { readonly server: ServerConfig; readonly nodeId: number },
  topic: CreateTopicsRequestCreatableTopic,
  schema?: ConfigSchema,
): CreateTopicsResponseCreatableTopicResult['configs'] {
  const own = new Map(topic.configs.map(config => [config.name, config.value!]))
  if (behaviourOf(server).hasExactResponses) {
    const entries = new ServerConfigs(image, nodeId, changedSettings(server), schema).topicEntries(own)
    return entries.map(({ name, value, readOnly, configSource, isSensitive }) => ({
      name,
      // The KRaft controller repeats the text of the request. ZooKeeper mode, which has its own schema, parses it.
      value: (schema === undefined ? own.get(name) : undefined) ?? value,
      readOnly,
      configSource,
      isSensitive,
    }))
  }
  const inherited = effectiveTopicConfig(image, server, topic.name, undefined, new Map())
  return simulatedTopicConfigs(inherited).map(([name, value]) => ({
    name,
    value: own.get(name) ?? value,
    readOnly: false,
    configSource: own.has(name) ? ConfigSource.Topic : ConfigSource.Standard,
    isSensitive: false,
  }))
}

export function duplicatesOf(names: readonly string[]): ReadonlySet<string> {
  const seen = new Set<string>()
  const twice = new Set<string>()
  for (const name of names) (seen.has(name) ? twice : seen).add(name)
  return twice
}
