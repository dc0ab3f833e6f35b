/** Finds settings and topics in the commands of compose services, without running them. */
import type { ComposeService } from '../compose-services.ts'
import type { FoundParts, FoundTopic } from './found.ts'
import { TOPIC_SETTINGS } from './setting-names.ts'
import { placed, type PlacedValue, placeText, textIfKnown } from '../places.ts'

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

/**
 * @param standIn the name of a topic whose own name is a variable
 * @returns `doubtful` if a setting that decides its durability is not known
 */
function createdBy(statement: string, command: PlacedValue, standIn: string): FoundTopic | 'doubtful' {
  const option = (name: string): string | undefined =>
    new RegExp(String.raw`--${name}[\s=]+["']?([^\s"']+)`).exec(statement)?.[1]
  const [name = '', count, factor] = ['topic', 'partitions', 'replication-factor'].map(option)
  const configs = pairsAfter('--config', statement, command)
  const [partitions, replicationFactor] = [count, factor].map(text =>
    /^[1-9]\d*$/.test(text ?? '') ? Number(text) : undefined,
  )
  const isOpen = [...statement.matchAll(/--config[\s=]+["']?([^\s=]*)\S*\$/g)].some(
    ([, setting]) => TOPIC_SETTINGS.includes(setting!) || !/^[a-z][\w.-]*$/.test(setting!),
  )
  if (isOpen || (factor !== undefined && !replicationFactor) || /--replica-(?:assignment|placement)/.test(statement))
    return 'doubtful'
  const topic = { name, place: command.place, partitions, replicationFactor, configs, source: undefined }
  return /^[\w.-]+$/.test(name) && (count === undefined || partitions) ? topic : { ...topic, name: standIn }
}

/** Topics that an init container creates with `kafka-topics`, or a broker from `KAFKA_CREATE_TOPICS`. */
export function readCreatedTopics(service: ComposeService, takesList: boolean, found: FoundParts): void {
  const { command, variables, name: owner, place } = service
  const text = commandOf(service)
  const statements = text.split(/[;&|\n]|(?=kafka-topics)/).filter(one => /^kafka-topics.*\s--create\b/.test(one))
  const sources = statements.map(statement => [statement, command!] as const)
  const list = takesList ? variables.get('KAFKA_CREATE_TOPICS') : undefined
  for (const entry of list === undefined ? [] : (textIfKnown(list) ?? '?').split(/[,\s]+/).filter(Boolean)) {
    const [name, partitions, factor] = entry.split(':')
    sources.push([`--topic ${name} --partitions ${partitions} --replication-factor ${factor}`, list!])
  }
  const standIns = sources.map((_, index) => `topic-${index + 1}-of-${owner}`)
  const created = sources.map(([statement, value], index) => createdBy(statement, value, standIns[index]!))
  const topics = created.filter(topic => typeof topic === 'object')
  const named = topics.filter(({ name }) => !standIns.includes(name))
  // That output shows what the commands have done.
  const isDescribed = found.topics.some(({ source }) => source?.format === 'describe')
  found.topics.push(...(isDescribed ? named : topics))
  const alters = /kafka-configs.*--alter/.test(text)
  const changes = [...text.matchAll(/--(?:add|delete)-config.*/g)].join()
  const mayHarm =
    /kafka-reassign|--add-config(?:-file|[\s=]+["']?\$)/.test(text) || TOPIC_SETTINGS.some(one => changes.includes(one))
  const sentence =
    `${owner} (${placeText(place)}) creates or changes topics in a way that was not read. ` +
    'Pass the output of kafka-topics --describe.'
  if (!isDescribed && (mayHarm || created.includes('doubtful')))
    found.doubt('unread-topics', sentence, { canOnlyHarm: true })
  else if (alters || mayHarm || named.length < created.length) found.assume('unread-topics', sentence)
}
