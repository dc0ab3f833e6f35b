/** Decides whether a compose service is a Kafka server, and works out the settings with which it would start. */
import { join, posix } from 'node:path'
import { OFFSETS_TOPIC, TRANSACTIONS_TOPIC } from '../../config/described-cluster.ts'
import { APPLIES_VARIABLES, commandOf, overridesOf, RUNS_TOOL, STARTS_SERVER } from './compose-commands.ts'
import type { ComposeService } from '../compose-services.ts'
import type { FoundParts, FoundServer } from './found.ts'
import {
  DEFAULT_LOGS,
  type KafkaImage,
  knownImage,
  otherImage,
  partsOfImage,
  SAMPLE_SETTINGS,
  settingOfVariable,
} from './images.ts'
import { placed, type PlacedValue, type PlacedValues, textIfKnown } from '../places.ts'
import { parseProperties } from './properties.ts'
import { isPlainFile, readConfigText } from '../read-text.ts'
import { BROKER_SETTINGS, LAYOUT_SETTINGS, noteIneffective } from './setting-names.ts'

const IDENTITY = /^KAFKA_(?:CFG_)?(?:PROCESS_ROLES|NODE_ID|BROKER_ID|ZOOKEEPER_CONNECT|CONTROLLER_QUORUM_VOTERS)$/
const LISTENERS = /^KAFKA_(?:CFG_)?(?:(?:ADVERTISED_)?LISTENERS|ADVERTISED_HOST_NAME|PROCESS_ROLES)$/
const OTHER_PROGRAM = /connect|registry|rest|ksql|control-center|exporter|manager|[-/]ui$|kafdrop|akhq|k(?:afka)?cat/
/** They configure the JVM or the logging. */
const NO_SETTING = /^KAFKA_(?:VERSION|JMX_HOSTNAME|(?:\w+_)?OPTS|(?:TOOLS_)?LOG4J_\w+)$/

export function isKafkaServer(service: ComposeService): boolean {
  const { name } = partsOfImage(service.image)
  const command = commandOf(service).trim()
  const has = (pattern: RegExp): boolean => [...service.variables.keys()].some(variable => pattern.test(variable))
  if (STARTS_SERVER.test(command)) return true
  if (command === '' || APPLIES_VARIABLES.test(command)) {
    if (knownImage(name) !== undefined) return true
    const isNamedKafka = name.endsWith('kafka') && (has(IDENTITY) || service.missingFiles.length > 0)
    return !OTHER_PROGRAM.test(name) && (isNamedKafka || (has(IDENTITY) && has(LISTENERS)))
  }
  // Init containers use the image of the brokers for its tools, often with the same variables.
  return has(IDENTITY) && has(LISTENERS) && !RUNS_TOOL.test(command) && !OTHER_PROGRAM.test(name)
}

/** The file on the host that the container sees at a path. Null: something is mounted there that cannot be read. */
export function mountedAt({ mounts }: ComposeService, path: string): string | null | undefined {
  const mount = mounts.findLast(({ target }) => target === path || target === posix.dirname(path))
  if (mount === undefined) return undefined
  const file = mount.source && (mount.target === path ? mount.source : join(mount.source, posix.basename(path)))
  return file !== undefined && isPlainFile(file) ? file : null
}

function settingsOfVariables({ variables }: ComposeService, image: KafkaImage, found: FoundParts): PlacedValues {
  const settings = new Map<string, PlacedValue>()
  for (const [variable, value] of variables) {
    if (!/^KAFKA_\w+$/.test(variable) || Object.hasOwn(image.aliases ?? {}, variable)) continue
    const meant = settingOfVariable(variable.startsWith('KAFKA_CFG_') ? 'KAFKA_CFG_' : 'KAFKA_', variable)
    const name = variable.startsWith(image.prefix) ? settingOfVariable(image.prefix, variable) : undefined
    if (name === meant && !NO_SETTING.test(variable)) settings.set(name, value)
    else found.ignored.add(variable)
    if (name !== meant && [...BROKER_SETTINGS, ...LAYOUT_SETTINGS].includes(meant))
      noteIneffective(value, `this image takes settings with the prefix ${image.prefix}`, found)
  }
  for (const [variable, name] of Object.entries(image.aliases ?? {}))
    if (variables.has(variable)) settings.set(name, variables.get(variable)!)
  return settings
}

interface Start {
  /** The properties on the host that the server starts from. Null: they cannot be read. */
  readonly file: string | null | undefined
  readonly takesVariables: boolean
  readonly shipped: KafkaImage['shipped']
}

function startOf(service: ComposeService, image: KafkaImage): Start {
  const command = commandOf(service)
  const path = APPLIES_VARIABLES.test(command) ? undefined : STARTS_SERVER.exec(command)?.[1]
  if (path !== undefined) {
    const file = mountedAt(service, path.startsWith('/') ? path : posix.join('/opt/kafka', path))
    const isSample = /(?:config|etc\/kafka)\/(?:kraft\/)?server\.properties$/.test(path) && !/\bsed\b|>>/.test(command)
    return { file: file === undefined && !isSample ? null : file, takesVariables: false, shipped: SAMPLE_SETTINGS }
  }
  const { mounted, shipped } = image
  const file = mounted && mountedAt(service, `${mounted.folder}/server.properties`)
  if (file !== undefined) return { file, takesVariables: file === null || mounted!.takesVariables, shipped }
  // Whether the image keeps such a file, changes it or replaces it depends on its version.
  const isHidden = service.mounts.some(({ target }) =>
    /\/(?:server|kafka|broker|controller)\.properties$|^\/etc\/kafka$|\/kafka\/config(?:\/kraft)?$/.test(target),
  )
  return { file: isHidden ? null : undefined, takesVariables: true, shipped }
}

/** @returns also the mounted file that it has read */
export function kafkaServerOf(service: ComposeService, found: FoundParts): { server: FoundServer; file?: string } {
  const { name, place, hosts, variables, isList } = service
  const { name: imageName, tag } = partsOfImage(service.image)
  const image = knownImage(imageName) ?? otherImage([...variables.keys()])
  const { file, takesVariables, shipped } = startOf(service, image)
  const ofVariables = settingsOfVariables(service, image, found)
  const isUnconfigured = ofVariables.size === 0 && takesVariables
  const defaults = Object.entries((isUnconfigured ? image.unconfigured : undefined) ?? shipped ?? {})
  const settings = new Map([
    ...(typeof file === 'string'
      ? parseProperties(file, readConfigText(file, place), found)
      : defaults.map(([setting, text]) => [setting, placed(place, setting, text)] as const)),
    ...(takesVariables ? ofVariables : []),
    ...overridesOf(service),
  ])
  for (const [setting, value] of takesVariables ? [] : ofVariables) {
    if (settings.has(setting)) continue
    found.ignored.add(value.label)
    if (BROKER_SETTINGS.includes(setting)) noteIneffective(value, `${name} starts from a file of properties`, found)
  }
  if (knownImage(imageName) === undefined)
    for (const [setting, value] of ofVariables)
      if (settings.get(setting) === value) found.settingsOfUnknownImages.add(setting)
  noteUnknowns(service, { file, takesVariables, shipped }, settings, found)
  const logs = takesVariables ? image.logs : DEFAULT_LOGS
  const server: FoundServer = {
    name,
    place,
    hosts,
    settings,
    release: image.release(tag),
    clusterId: textIfKnown(variables.get('CLUSTER_ID') ?? variables.get('KAFKA_KRAFT_CLUSTER_ID')),
    isEphemeral: keepsLogsInMemory(service, settings, logs, found),
    source: takesVariables
      ? { format: 'compose', files: [place.file], prefix: image.prefix, isList }
      : { format: 'properties', files: [file ?? place.file] },
  }
  return { server, ...(typeof file === 'string' && { file }) }
}

/** @param standard the folder of the logs if no setting gives one, as far as it is known */
function keepsLogsInMemory(
  { storage, place }: ComposeService,
  settings: PlacedValues,
  standard: string | undefined,
  found: FoundParts,
): boolean {
  if (!storage.some(({ isInMemory }) => isInMemory)) return false
  const given = settings.get('log.dirs') ?? settings.get('log.dir')
  const folders = (given === undefined ? standard : textIfKnown(given))?.split(',')
  const innermostFirst = storage.toSorted((a, b) => b.target.length - a.target.length)
  const inMemory = folders?.map(
    folder => innermostFirst.find(({ target }) => `${folder.trim()}/`.startsWith(`${target}/`))?.isInMemory === true,
  )
  if (new Set(inMemory).size === 1) return inMemory![0]!
  found.doubt(
    'mixed-storage',
    `A server in ${place.file} may keep some of its logs in a tmpfs. Set log.dirs to folders that are all outside it.`,
    { canOnlyHarm: true },
  )
  return false
}

function noteUnknowns(service: ComposeService, start: Start, settings: PlacedValues, found: FoundParts): void {
  const { file } = service.place
  const command = commandOf(service).trim()
  if (start.file === null)
    found.doubt(
      'hidden-settings',
      `A server in ${file} gets a file of settings that could not be read or may be changed at its start. ` +
        'Pass the properties of the running servers instead.',
    )
  else if (start.takesVariables && /(?:\bsed\b|>>).*\.properties/.test(command) && mentionsSetting(command))
    found.doubt('hidden-settings', `The command of a server in ${file} edits its settings. Use variables instead.`)
  else if (command !== '' && !APPLIES_VARIABLES.test(command) && !STARTS_SERVER.test(command))
    found.doubt(
      'start-script',
      `Servers in ${file} have their own command, which may change their settings. ` +
        'Pass the properties of the running servers instead.',
      { canOnlyHarm: true },
    )
  if (start.shipped !== undefined) return
  found.assume('image', `An image in ${file} is not known. It is taken to turn KAFKA_ variables into settings.`)
  const internal = { [OFFSETS_TOPIC]: 'offsets.topic', [TRANSACTIONS_TOPIC]: 'transaction.state.log' }
  for (const [topic, beginning] of Object.entries(internal)) {
    const name = `${beginning}.replication.factor`
    if (!settings.has(name) && !found.setByFlag.has(name))
      found.doubt('image-defaults', `The image may set ${name} to 1. Give it with --set.`, { topics: [topic] })
  }
}

const mentionsSetting = (command: string): boolean => BROKER_SETTINGS.some(name => command.includes(name))
