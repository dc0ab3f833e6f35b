/** Finds settings and topics in the commands of compose services, without running them. */
import type { ComposeService } from '../../formats/compose-services.ts'
import type { FoundParts, FoundTopic } from './found.ts'
import { placed, type PlacedValue, placeText, textIfKnown } from '../../formats/places.ts'

/** The script of an image that writes the variables into the settings. */
export const APPLIES_VARIABLES = /\/docker\/(?:run|configure)\b|\/run\.sh|start-kafka\.sh|docker-entrypoint\.sh|^start$/
export const STARTS_SERVER = /kafka-server-start(?:\.sh)?\s+(?:-daemon\s+)?["']?([^\s"';]+)/
export const RUNS_TOOL =
  /kafka-(?!server-start|storage)[a-z-]+(?:\.sh)?\s+-|\bcub\b|connect-(?:dis|sta)|\b(?:sleep|tail)\b/

/** The command on one line for each statement, with the variables of the container filled in. */
export function commandOf({ command, variables }: ComposeService): string {
  return (command?.text() ?? '')
    .replace(/\\\s*\n|\s\\\s|\n\s*(?=--)/g, ' ')
    .replace(/^\s*#.*/gm, '')
    .replace(/\$\{(\w+)\}|\$(\w+)/g, (whole, a?: string, b?: string) => textIfKnown(variables.get(a ?? b!)) ?? whole)
}

function pairsAfter(flag: string, text: string, { place }: PlacedValue): Map<string, PlacedValue> {
  const pairs = text.matchAll(new RegExp(String.raw`${flag}[\s=]+["']?([a-z][\w.-]*)=["']?([^\s"';]*)`, 'g'))
  return new Map([...pairs].map(([, name, value]) => [name!, placed(place, name!, value!)]))
}

export const overridesOf = (service: ComposeService): ReadonlyMap<string, PlacedValue> =>
  service.command === undefined ? new Map() : pairsAfter('--override', commandOf(service), service.command)

function createdBy(statement: string, command: PlacedValue): FoundTopic | undefined {
  const option = (name: string): string | undefined =>
    new RegExp(String.raw`--${name}[\s=]+["']?([^\s"']+)`).exec(statement)?.[1]
  const [name = '', partitions, factor] = ['topic', 'partitions', 'replication-factor'].map(option)
  const configs = pairsAfter('--config', statement, command)
  const isPlain =
    /^[\w.-]+$/.test(name) &&
    [partitions, factor].every(text => text === undefined || /^[1-9]\d*$/.test(text)) &&
    !/--replica-(?:assignment|placement)|--config[\s=]+\S*\$/.test(statement)
  if (!isPlain) return undefined
  const [count, replicationFactor] = [partitions, factor].map(text => (text === undefined ? text : Number(text)))
  return { name, place: command.place, partitions: count, replicationFactor, configs, source: undefined }
}

/** Topics that an init container creates with `kafka-topics`, or a broker from `KAFKA_CREATE_TOPICS`. */
export function readCreatedTopics(service: ComposeService, takesList: boolean, found: FoundParts): void {
  const { command, variables, name: owner, place } = service
  const text = commandOf(service)
  const statements = text.split(/[;&|\n]|(?=kafka-topics)/).filter(one => /^kafka-topics.*\s--create\b/.test(one))
  const topics = statements.map(statement => createdBy(statement, command!))
  const list = takesList ? variables.get('KAFKA_CREATE_TOPICS') : undefined
  for (const entry of list === undefined ? [] : (textIfKnown(list) ?? '?').split(/[,\s]+/).filter(Boolean)) {
    const [name, partitions, factor] = entry.split(':')
    topics.push(createdBy(`--topic ${name} --partitions ${partitions} --replication-factor ${factor}`, list!))
  }
  found.topics.push(...topics.filter(topic => topic !== undefined))
  if (topics.includes(undefined) || /kafka-configs.*--alter|kafka-reassign/.test(text))
    found.assume(
      'unread-topics',
      `${owner} (${placeText(place)}) creates or changes topics in a way that was not read. ` +
        'Pass the output of kafka-topics --describe.',
    )
}
