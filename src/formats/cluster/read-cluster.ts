/** Describes a user's cluster from its configuration files. It connects to nothing and runs nothing. */
import { resolve } from 'node:path'
import { closest } from '../../base/text/closest.ts'
import { TrialError } from '../../base/trial-error.ts'
import { count } from '../../base/text/words.ts'
import { DEFAULT_SERVER_CONFIG, type ServerConfig } from '../../config/cluster.ts'
import {
  type ClusterFacts,
  type DescribedCluster,
  type DescribedServer,
  OFFSETS_TOPIC,
  TRANSACTIONS_TOPIC,
  type SettingsSource,
} from '../../config/described-cluster.ts'
import { type AgreedValue, brokerSettingsOf, serversOf } from './broker-settings.ts'
import { addBrokers, replicaPlaces } from './brokers.ts'
import { addDoubts } from './doubts.ts'
import { addEnsemble } from './ensemble.ts'
import { FoundParts } from './found.ts'
import { guessesOf, guessesOfRunning } from './guesses.ts'
import { modeOf } from './metadata-mode.ts'
import { type ClusterNode, describedNodes, freeId, isBroker, isController } from './nodes.ts'
import { errorAt, placed, type PlacedValues, SET_FLAG } from '../places.ts'
import { PRODUCER_SETTINGS, producerOf } from './producer.ts'
import { addQuorum, FIRST_CONTROLLER_ID } from './quorum.ts'
import { assignRacks, hostOfNode } from './racks.ts'
import { readFiles } from './read-files.ts'
import { releaseOf } from './releases.ts'
import {
  BROKER_SETTINGS,
  ELR,
  ENSEMBLE_SETTINGS,
  ignoreServerSetting,
  isBrokerSetting,
  LAYOUT_SETTINGS,
} from './setting-names.ts'
import { topicsOf } from './topics.ts'
import { doubtUnread } from './unread-settings.ts'

const FIRST_ZOOKEEPER_ID = 201
const MAX_SERVERS = 1_000
const FROM_RUNNING_CLUSTER =
  'Or describe the running cluster: `trial snapshot --bootstrap-server HOST:PORT --out FILE`, or pass the output of ' +
  '`kafka-configs --describe --all --entity-type brokers`, `kafka-topics --describe`, ' +
  '`kafka-metadata-quorum describe --status` and `kafka-features describe`'
const SETTABLE = [...BROKER_SETTINGS, ELR, ...Object.keys(ENSEMBLE_SETTINGS), ...PRODUCER_SETTINGS]

/** @throws TrialError('input') for a broken or contradictory file, and TrialError('usage') for such a fact */
export function readCluster(files: readonly string[], facts: ClusterFacts = {}): DescribedCluster {
  if (files.length === 0 && facts.brokers === undefined)
    throw new TrialError('usage', 'no file describes the cluster', 'name its files, or use --brokers N')
  const found = new FoundParts(checkedFacts(facts))
  try {
    return describeCluster(files, facts, found)
  } catch (error) {
    if (!(error instanceof TrialError) || error.code !== 'input' || found.isOfRunningCluster) throw error
    if (error.hint?.includes('trial snapshot')) throw error
    throw Object.assign(error, { hint: [error.hint, FROM_RUNNING_CLUSTER].filter(Boolean).join('. ') })
  }
}

function describeCluster(files: readonly string[], facts: ClusterFacts, found: FoundParts): DescribedCluster {
  readFiles([...new Map(files.map(file => [resolve(file), file])).values()], found)
  const release = releaseOf(found, facts)
  const { metadata, servers } = modeOf(found, facts, release)
  const nodes = describedNodes(servers, found)
  const replicas = replicaPlaces(found)
  if (metadata === 'kraft') {
    addQuorum(nodes, [...replicas.keys()], facts, found)
    for (const { name, place } of found.zookeepers) found.ignored.add(name ? `service ${name}` : place.file)
  }
  const ensemble = metadata === 'zookeeper' ? addEnsemble(nodes, facts, found) : {}
  addBrokers(nodes, replicas, facts, found)
  for (const node of nodes) node.id ??= freeId(nodes, isController(node) ? FIRST_CONTROLLER_ID : FIRST_ZOOKEEPER_ID)
  nodes.sort((a, b) => Number(isBroker(b)) - Number(isBroker(a)) || a.id! - b.id!)
  assignRacks(nodes, facts, found)

  const basis = { metadata, release, nodes }
  const { server: given, used } = brokerSettingsOf(basis, ensemble, found)
  const server = { ...assumedSettings(nodes, used, found), ...given }
  const whole = { ...DEFAULT_SERVER_CONFIG, ...server }
  const topics = topicsOf(whole, nodes.filter(isBroker).length, found)
  const ofProducer = new Map([...found.setByFlag].filter(([name]) => PRODUCER_SETTINGS.includes(name)))
  const { producer, hasTransactions, settings, files: producerFiles } = producerOf(found, ofProducer)
  const cluster = { ...basis, server: whole, topics, acks: producer.acks ?? -1 }
  const doubted = addDoubts(cluster, found)
  doubtUnread(cluster, found)
  const { format } = found.producers.find(({ file }) => file === producerFiles[0]) ?? {}
  listIgnored(name => used.has(name) || doubted.has(name), found)
  return {
    metadata,
    release,
    servers: nodes.map(node => describedServer(node, facts)),
    server,
    topics,
    producer,
    hasTransactions,
    doubts: found.doubts,
    warnings: found.warnings,
    guesses: [...guessesOfRunning(producer.acks !== undefined, facts, found), ...guessesOf(cluster, found)],
    sources: {
      brokers: joinedSource(serversOf(nodes.filter(isBroker)).map(one => one.source)),
      topics: joinedSource(found.topics.flatMap(topic => topic.source ?? [])),
      producer: format && { format, files: producerFiles, ...prefixOf(found) },
    },
    reading: {
      files: [...found.contents].map(([file, content]) => ({ file, content })),
      settings: [...[...used].map(([name, { text }]) => ({ of: 'brokers' as const, name, value: text })), ...settings],
      assumed: found.assumed,
      ignored: [...found.ignored].sort(),
    },
  }
}

/** @returns the values of `--set` */
function checkedFacts(facts: ClusterFacts): PlacedValues {
  for (const name of ['brokers', 'controllers', 'zones'] as const) {
    const number = facts[name] ?? 1
    if (!Number.isInteger(number) || number < 1 || number > MAX_SERVERS)
      throw errorAt({ file: `--${name}` }, `it cannot be ${number}`, `it takes a whole number from 1 to ${MAX_SERVERS}`)
  }
  const entries = Object.entries(facts.set ?? {})
  for (const [name] of entries) {
    if (LAYOUT_SETTINGS.includes(name))
      throw errorAt(SET_FLAG, `${name} cannot be set`, 'use --brokers, --controllers, --rack or --metadata')
    if (SETTABLE.includes(name) || isBrokerSetting(name)) continue
    const near = closest(name, SETTABLE)
    const hint = near === undefined ? `known: ${SETTABLE.join(', ')}` : `did you mean '${near}'?`
    throw errorAt(SET_FLAG, `'${name}' is no setting that can change an answer`, hint)
  }
  return new Map(entries.map(([name, text]) => [name, placed(SET_FLAG, name, text)]))
}

/** Checks the default replication against the brokers, and fills in what a working cluster without files must have. */
function assumedSettings(
  nodes: readonly ClusterNode[],
  used: ReadonlyMap<string, AgreedValue>,
  found: FoundParts,
): Partial<ServerConfig> {
  const brokers = nodes.filter(isBroker)
  const factor = used.get('default.replication.factor')
  if (factor !== undefined && Number(factor.text) > brokers.length)
    throw errorAt(
      factor.place,
      `default.replication.factor is ${factor.text}, but the cluster has ${count(brokers.length, 'broker')}`,
      'pass the files of all brokers, give their number with --brokers N, or use --set',
    )
  if (serversOf(brokers).length > 0) return {}
  found.assume('broker-settings', "No file has the brokers' settings, so they are Kafka's defaults. Use --set.")
  const isShown = used.has('offsets.topic.replication.factor') || found.topics.some(one => one.name === OFFSETS_TOPIC)
  // The output of kafka-topics has the settings that are in force, but only for the topics that it lists.
  if (!isShown)
    found.doubt(
      'internal-topics',
      'No file has the replication of the internal topics. ' +
        `Pass the brokers' properties, describe ${OFFSETS_TOPIC} too, or use --set offsets.topic.replication.factor=N.`,
      { topics: [OFFSETS_TOPIC, TRANSACTIONS_TOPIC] },
    )
  if (isShown || brokers.length >= DEFAULT_SERVER_CONFIG.offsetsTopicReplicationFactor) return {}
  found.assume('internal-topics', `The internal topics have ${count(brokers.length, 'replica')}. Use --set.`)
  return {
    offsetsTopicReplicationFactor: brokers.length,
    ...(!used.has('transaction.state.log.replication.factor') && {
      transactionStateLogReplicationFactor: brokers.length,
    }),
    ...(!used.has('transaction.state.log.min.isr') && brokers.length === 1 && { transactionStateLogMinIsr: 1 }),
  }
}

function listIgnored(isUsed: (name: string) => boolean, found: FoundParts): void {
  const seen = new Set([...LAYOUT_SETTINGS, 'initial.controllers'])
  for (const [name, value] of found.servers.flatMap(({ settings }) => [...settings])) {
    if (!seen.has(name) && !isUsed(name)) ignoreServerSetting(name, value, found)
    seen.add(name)
  }
  for (const name of found.setByFlag.keys()) if (!SETTABLE.includes(name)) found.ignored.add(name)
}

function describedServer(node: ClusterNode, { disks }: ClusterFacts): DescribedServer {
  const { id, name, roles, rack = null } = node
  const isEphemeral = disks === undefined ? node.isEphemeral : disks === 'ephemeral'
  const host = hostOfNode(node)
  return { nodeId: id!, host, roles, rack, name: name ?? host, ...(isEphemeral === true && { isEphemeral }) }
}

/** A line without the prefix of the other settings would have no effect. */
function prefixOf({ producers }: FoundParts): { prefix?: string } {
  const values = producers.flatMap(({ settings }) =>
    [...settings].sort(([a], [b]) => Number(b === 'acks') - Number(a === 'acks')),
  )
  const prefixed = values.find(([name, { label }]) => label !== name && label.endsWith(name))
  return prefixed === undefined ? {} : { prefix: prefixed[1].label.slice(0, -prefixed[0].length) }
}

/** Where formats are mixed, a file that is applied comes before the output of a command. */
function joinedSource(sources: readonly SettingsSource[]): SettingsSource | undefined {
  const first = sources.find(source => source.format !== 'describe') ?? sources[0]
  const files = sources.filter(source => source.format === first?.format).flatMap(source => source.files)
  return first && { ...first, files: [...new Set(files)] }
}
