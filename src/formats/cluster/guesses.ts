/** Says for each assumption about the release, the controllers and the image how the cluster may be instead. */
import type { ServerConfig } from '../../config/cluster.ts'
import type { ClusterFacts, ClusterGuess } from '../../config/described-cluster.ts'
import { effectiveText, serversOf } from './broker-settings.ts'
import type { DoubtedCluster } from './doubts.ts'
import type { FoundParts } from './found.ts'
import { isController } from './nodes.ts'
import { isBefore } from './releases.ts'
import { ELR, MIN_ISR, UNCLEAN } from './setting-names.ts'

const FACTOR = 'default.replication.factor'

/** What a server has that starts from the properties in Kafka's download. */
const UNCONFIGURED: Readonly<
  Record<string, readonly [field: keyof ServerConfig, value: number | boolean | undefined]>
> = {
  [FACTOR]: ['defaultReplicationFactor', 1],
  [MIN_ISR]: ['minInsyncReplicas', 1],
  [UNCLEAN]: ['uncleanLeaderElectionEnable', false],
  'offsets.topic.replication.factor': ['offsetsTopicReplicationFactor', 1],
  'transaction.state.log.replication.factor': ['transactionStateLogReplicationFactor', 1],
  'transaction.state.log.min.isr': ['transactionStateLogMinIsr', 1],
  'log.flush.interval.messages': ['logFlushIntervalMessages', undefined],
}

export const guessesOf = (cluster: DoubtedCluster, found: FoundParts): ClusterGuess[] =>
  [ofImage, ofVoters, ofElr, ofControllers].flatMap(guesses => guesses(cluster, found))

/** A running cluster shows neither the settings of its producers, nor what becomes of a disk in a restart. */
export function guessesOfRunning(isAcksKnown: boolean, { disks }: ClusterFacts, found: FoundParts): ClusterGuess[] {
  if (!found.isOfRunningCluster) return []
  const guesses: ClusterGuess[] = []
  if (!isAcksKnown) {
    const reason = "Producers may use acks=1. Pass the producer's properties, or use --set acks=all or --set acks=1."
    guesses.push({ code: 'acks', reason, producer: { acks: 1, enableIdempotence: false } })
  }
  if (disks === undefined) {
    const remedy = 'Use --disks persistent or --disks ephemeral.'
    found.assume('disks', `The servers keep their disks in a restart. ${remedy}`)
    guesses.push({ code: 'disks', reason: `A restart may empty a server's disk. ${remedy}`, hasEphemeralDisks: true })
  }
  return guesses
}

/** The settings among these that only the files change, and that no flag confirms. */
const unconfirmed = (names: readonly string[], { server }: DoubtedCluster, found: FoundParts): string[] =>
  Object.entries(UNCONFIGURED)
    .filter(([name, [field, value]]) => names.includes(name) && !found.setByFlag.has(name) && server[field] !== value)
    .map(([name]) => name)

const without = (names: readonly string[]): Partial<ServerConfig> =>
  Object.fromEntries(names.map(name => UNCONFIGURED[name]!))

const flagsFor = (names: readonly string[], { server }: DoubtedCluster): string =>
  names.map(name => `--set ${name}=${JSON.stringify(server[UNCONFIGURED[name]![0]])}`).join(' ')

/** The topics as they are with another default.replication.factor. Undefined: each has a factor of its own. */
function topicsWith(replicationFactor: number, { topics }: DoubtedCluster, found: FoundParts): ClusterGuess['topics'] {
  const given = new Set(found.topics.filter(topic => topic.replicationFactor !== undefined).map(({ name }) => name))
  if (topics.every(({ name }) => given.has(name))) return undefined
  return topics.map(topic => (given.has(topic.name) ? topic : { ...topic, replicationFactor }))
}

function ofImage(cluster: DoubtedCluster, found: FoundParts): ClusterGuess[] {
  const names = unconfirmed([...found.settingsOfUnknownImages], cluster, found)
  if (names.length === 0) return []
  const reason =
    'The image of the servers is not known, and may ignore some KAFKA_ variables. ' +
    `If it applies them, say so with ${flagsFor(names, cluster)}.`
  const topics = names.includes(FACTOR) ? topicsWith(1, cluster, found) : undefined
  return [{ code: 'image', reason, server: without(names), topics }]
}

function ofVoters({ metadata }: DoubtedCluster, found: FoundParts): ClusterGuess[] {
  if (!found.areVotersAssumed) return []
  const mayBeBroker = metadata === 'kraft' && !found.servers.some(({ settings }) => settings.has('process.roles'))
  const reason =
    `There may be only one ${metadata === 'kraft' ? 'controller' : 'ZooKeeper server'}` +
    `${mayBeBroker ? ', on a broker' : ''}. Pass the servers' properties, or use --controllers N for separate ones.`
  return [{ code: 'controllers', reason, onlyVoter: mayBeBroker ? 'combined' : 'separate' }]
}

/** Only the cluster's metadata has this feature, and an upgrade does not enable it. */
function ofElr({ metadata, release, server }: DoubtedCluster, found: FoundParts): ClusterGuess[] {
  const isOn = server.eligibleLeaderReplicasEnable
  if (metadata !== 'kraft' || found.setByFlag.has(ELR) || ELR in found.features || (release !== undefined && !isOn))
    return []
  const reason =
    'Eligible leader replicas may be ' +
    `${isOn ? 'off, as after an upgrade' : 'on, as in a new cluster from Kafka 4.1'}. ` +
    `Give the level that kafka-features describe shows with --set ${ELR}=LEVEL, or 0 if it shows none.`
  return [{ code: 'elr', reason, server: { eligibleLeaderReplicasEnable: !isOn } }]
}

/** The active controller takes these defaults of topics from its own file, which often lacks the brokers' values. */
function ofControllers(cluster: DoubtedCluster, found: FoundParts): ClusterGuess[] {
  const { metadata, nodes, release, server } = cluster
  if (metadata !== 'kraft') return []
  const controllers = serversOf(nodes.filter(isController))
  const code = 'controller-setting'
  const names = controllers.length > 0 ? [] : isBefore(release, '3.9') ? [MIN_ISR] : [MIN_ISR, UNCLEAN]
  // With ELR, the min ISR is a default of the whole cluster, which running brokers show.
  const open = names.filter(name => name !== MIN_ISR || !found.isOfRunningCluster)
  const guesses = unconfirmed(open, cluster, found).map(name => ({
    code,
    reason:
      `The controllers' ${name} decides, and they may lack that of the brokers. ` +
      `Pass their properties, or confirm it with ${flagsFor([name], cluster)}.`,
    server: without([name]),
    needsElr: name === MIN_ISR,
  }))
  if (found.setByFlag.has(FACTOR)) return guesses
  const factors = controllers.map(one => Number(effectiveText(one, FACTOR, release) ?? 1))
  const factor = factors.length === 0 ? 1 : Math.min(...factors)
  const topics = factor < server.defaultReplicationFactor ? topicsWith(factor, cluster, found) : undefined
  const reason =
    `A topic that is created without a replication factor gets the controllers' ${FACTOR}, which may be ${factor}. ` +
    'Pass the output of kafka-topics --describe.'
  return topics === undefined ? guesses : [...guesses, { code, reason, topics }]
}
