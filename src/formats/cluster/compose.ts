/** Finds the Kafka servers, the ZooKeeper servers and the topics among the services of compose files. */
import { count } from '../../base/text/words.ts'
import { isKafkaServer, kafkaServerOf, mountedAt } from './compose-brokers.ts'
import { commandOf, readCreatedTopics } from './compose-commands.ts'
import { skipMounted, withScripts } from './compose-mounts.ts'
import { ComposeProject, type ComposeService } from '../compose-services.ts'
import type { FoundParts, FoundZooKeeper } from './found.ts'
import { knownImage, partsOfImage } from './images.ts'
import { errorAt, placed, type PlacedValue, textIfKnown, textOf } from '../places.ts'
import { parseProperties } from './properties.ts'
import { isPlainFile, readConfigText } from '../read-text.ts'
import { skipSetting, skipText } from './unread-settings.ts'
import type { YamlNode } from '../yaml-nodes.ts'

const ZOOKEEPER_VARIABLES = { tickTime: 'TICK_TIME', initLimit: 'INIT_LIMIT', syncLimit: 'SYNC_LIMIT' }

function isZooKeeper(service: ComposeService): boolean {
  const command = commandOf(service)
  if (/zookeeper-server-start|zkServer/.test(command)) return true
  const hasId = [...service.variables.keys()].some(name => /^(?:ZOO_MY_ID|ZOO(?:KEEPER)?_SERVER_ID)$/.test(name))
  return (hasId || partsOfImage(service.image).name.endsWith('zookeeper')) && !/zookeeper-shell|zkCli/.test(command)
}

function zooKeeperOf(service: ComposeService, found: FoundParts): FoundZooKeeper {
  const { name, place, hosts, variables, mounts } = service
  const variable = (end: string): PlacedValue | undefined =>
    variables.get(`ZOOKEEPER_${end}`) ?? variables.get(`ZOO_${end}`)
  const target = mounts.find(mount => /\/(?:zoo\.cfg|zookeeper\.properties)$/.test(mount.target))?.target
  const file = target && mountedAt(service, target)
  const settings = new Map(file ? parseProperties(file, readConfigText(file, place), found) : [])
  // The image of the Apache project has shorter limits than ZooKeeper's sample file.
  if (!file && /^(?:(?:docker\.io\/)?library\/)?zookeeper$/.test(partsOfImage(service.image).name))
    settings.set('initLimit', placed(place, 'initLimit', '5')).set('syncLimit', placed(place, 'syncLimit', '2'))
  for (const [setting, end] of file ? [] : Object.entries(ZOOKEEPER_VARIABLES))
    if (variable(end) !== undefined) settings.set(setting, variable(end)!)
  const servers = file ? undefined : variable('SERVERS')
  // Each image has its own separator. `;2181` adds the port for clients, and Bitnami's `::3` the id.
  const entries = (textOf(servers) ?? '').replace(/;(?:[\d.]+:)?\d+(?![\w.:-])/g, '').split(/[\s,;]+/)
  for (const [index, entry] of entries.filter(Boolean).entries()) {
    const [, before, address, after] = /^(?:server\.(\d+)=)?(.*?)(?:::(\d+))?$/.exec(entry)!
    settings.set(`server.${before ?? after ?? index + 1}`, placed(servers!.place, servers!.label, address!))
  }
  const id = textIfKnown(variable('SERVER_ID') ?? variable('MY_ID'))
  return { name, place, hosts, settings, id: id === undefined ? undefined : Number(id), mayBeUnused: true }
}

function copiesOf<T extends { readonly name: string | undefined }>(server: T, service: ComposeService): T[] {
  const [missing] = service.missingFiles
  if (missing !== undefined)
    throw errorAt(missing.place, `${missing.file} does not exist`, 'it may hold settings: add it')
  const length = service.replicas()
  return Array.from({ length }, (_, index) =>
    length > 1 ? { ...server, name: `${server.name}-${index + 1}` } : server,
  )
}

/** Only the variables of servers, and the commands that start them or change topics, are read. */
function skipRest(service: ComposeService, isServer: boolean, found: FoundParts): void {
  const { variables, command } = service
  for (const [name, value] of isServer ? [] : variables) skipSetting(value.place, name, textIfKnown(value), found)
  for (const { place } of isServer ? [] : service.missingFiles)
    found.skipped.push({ place, name: 'acks', text: '', cause: 'names an env file that is missing, and may set acks' })
  const rest = commandOf(service).replace(/kafka-(?:topics|configs|server-start)[^;&|\n]*/g, '')
  if (command !== undefined) skipText(command.place, rest, found)
}

function readCommand(written: ComposeService, isServer: boolean, found: FoundParts): void {
  const { service, hasUnread } = withScripts(written)
  readCreatedTopics(service, isServer && /wurstmeister|^$/.test(service.image), found)
  skipRest(service, isServer, found)
  if (!hasUnread) return
  const cause = `${service.name} in ${service.place.file} runs a script that could not be read.`
  const hasTools = knownImage(partsOfImage(service.image).name) !== undefined
  if (isServer)
    found.doubt('start-script', `${cause} Pass the properties of the running servers instead.`, { canOnlyHarm: true })
  else if (hasTools && !found.topics.some(({ source }) => source?.format === 'describe'))
    found.doubt('unread-topics', `${cause} Pass the output of kafka-topics --describe.`, { canOnlyHarm: true })
}

/** @returns the mounted files that it has read */
export function readCompose(documents: readonly YamlNode[], found: FoundParts): readonly string[] {
  const project = new ComposeProject({
    shell: name => (Object.hasOwn(process.env, name) ? process.env[name] : undefined),
    exists: isPlainFile,
    read: readConfigText,
    onShellVariable: name =>
      found.assume('shell-variable', `The variable ${name} has the value that it has in this shell.`),
  })
  for (const document of documents) project.add(document)
  const services = project.services()
  const ensemble = services.filter(isZooKeeper)
  const servers = services.filter(service => !ensemble.includes(service) && isKafkaServer(service))
  const needsProfile = servers.every(service => service.isOptional)
  const mounted: string[] = []
  const topicsBefore = found.topics.length
  for (const service of services) {
    const isServer = servers.includes(service)
    const isStarted = !service.isOptional || needsProfile
    if (isStarted) readCommand(service, isServer, found)
    if (ensemble.includes(service)) found.zookeepers.push(...copiesOf(zooKeeperOf(service, found), service))
    else if (isServer && isStarted) {
      const { server, file } = kafkaServerOf(service, found)
      found.servers.push(...copiesOf(server, service))
      if (file !== undefined) mounted.push(file)
    } else found.ignored.add(`service ${service.name}`)
    if (isServer && !isStarted)
      found.assume('profile', `${service.name} is left out, because COMPOSE_PROFILES does not name its profile.`)
  }
  const others = services.filter(service => !servers.includes(service) && (!service.isOptional || needsProfile))
  skipMounted(others, [...found.contents.keys(), ...mounted, ...services.map(({ place }) => place.file)], found)
  for (const { file } of documents.map(document => document.place)) {
    if (servers.length + ensemble.length === 0 && found.topics.length === topicsBefore) found.unread.push(file)
    const parts = Object.entries({ Kafka: servers, ZooKeeper: ensemble })
      .map(([kind, all]) => [kind, all.filter(service => service.place.file === file).length] as const)
      .flatMap(([kind, length]) => (length === 0 ? [] : count(length, `${kind} service`)))
    found.contents.set(file, parts.length === 0 ? 'compose file' : `compose file: ${parts.join(', ')}`)
  }
  return mounted
}
