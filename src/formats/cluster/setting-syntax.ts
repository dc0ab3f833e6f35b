/** Writes settings as they would stand in the user's files. */
import { shellWord } from '../../base/text/shell-word.ts'
import type { SettingsSource } from '../../config/described-cluster.ts'
import { variableOfSetting } from './images.ts'
import { ELR } from './setting-names.ts'

const SERVER = '--bootstrap-server HOST:PORT'

/**
 * Lines of YAML have no indentation. What no file can change is written as a command, after the other lines.
 * @param settings by Kafka's names. A topic may also have `replication.factor`
 */
export function settingLines(
  source: SettingsSource | undefined,
  of: 'brokers' | 'topics' | 'producer',
  settings: Readonly<Record<string, string>>,
  topic = 'TOPIC',
): string[] {
  const { [ELR]: elr, 'replication.factor': replicas, ...others } = settings
  const entries = Object.entries(others)
  const lines = of === 'topics' ? topicLines(source, entries, topic, replicas) : entries.map(lineIn(source))
  if (elr === undefined) return lines
  return [...lines, `kafka-features.sh ${SERVER} ${elr === '0' ? 'downgrade' : 'upgrade'} --feature ${ELR}=${elr}`]
}

export const clusterDefaultLine = (name: string, value: string): string =>
  `kafka-configs.sh ${SERVER} --alter --entity-type brokers --entity-default --add-config ${name}=${value}`

type Entry = readonly [name: string, value: string]

const lineIn =
  (source: SettingsSource | undefined) =>
  ([name, value]: Entry): string => {
    const separator = source?.format === 'strimzi' || source?.format === 'yaml' ? ': ' : '='
    if (source?.format !== 'compose') return `${source?.prefix ?? ''}${name}${separator}${value}`
    const variable = variableOfSetting(source.prefix, name)
    // Compose takes no booleans as the values of variables.
    return source.isList ? `- ${variable}=${value}` : `${variable}: ${/^\d+$/.test(value) ? value : `'${value}'`}`
  }

function topicLines(
  source: SettingsSource | undefined,
  entries: readonly Entry[],
  topic: string,
  replicas: string | undefined,
): string[] {
  const configs = shellWord(entries.map(entry => entry.join('=')).join())
  const alter = `kafka-configs.sh ${SERVER} --alter --entity-type topics --entity-name ${shellWord(topic)}`
  const reassign = `kafka-reassign-partitions.sh ${SERVER} --execute --reassignment-json-file FILE`
  const moves =
    replicas === undefined ? [] : [`${reassign}  # with ${replicas} replicas for each partition of ${topic}`]
  // Strimzi's operator refuses a change of `replicas`, unless it is set up to use Cruise Control.
  if (source?.format === 'strimzi') return [...entries.map(lineIn(source)), ...moves]
  return [...moves, ...(entries.length === 0 ? [] : [`${alter} --add-config ${configs}`])]
}
