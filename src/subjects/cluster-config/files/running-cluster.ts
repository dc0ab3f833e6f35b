/** Adds what a running cluster has said about itself, in a snapshot or through Kafka's tools. */
import { count } from '../../../base/words.ts'
import { type FilePlace, placed, type PlacedValues } from '../../../formats/places.ts'
import { replicaPlaces } from './brokers.ts'
import { doubtLagging, someNames } from './describe-output.ts'
import type { FoundParts } from './found.ts'
import { releaseIn } from './releases.ts'
import { MIN_ISR, UNCLEAN } from './setting-names.ts'
import type { ClusterSnapshot, ServersSnapshot, StoredSettings } from './snapshot-file.ts'
import type { ToolsOutput } from './tools-output.ts'

const VOTERS = 'controller.quorum.voters'
/** Every Kafka broker has these. A hosted service may hide them, and then Kafka's defaults would be a guess. */
const NEEDED = [
  MIN_ISR,
  UNCLEAN,
  'default.replication.factor',
  'offsets.topic.replication.factor',
  'replica.lag.time.max.ms',
]
const SOURCE = { format: 'describe', files: ['server.properties'] } as const

const placedAll = (place: FilePlace, settings: StoredSettings): PlacedValues =>
  new Map(Object.entries(settings).map(([name, text]) => [name, placed(place, name, text)]))

const again = (rights: string): string => `Take the snapshot again, as a user who may ${rights}.`

export function addSnapshot(file: string, snapshot: ClusterSnapshot, found: FoundParts): void {
  const { topics, brokers } = snapshot
  const place = { file }
  for (const { name, settings, partitions } of topics) {
    found.topics.push({
      name,
      place,
      partitions: partitions?.length || undefined,
      replicationFactor: partitions?.[0]?.replicas.length,
      configs: placedAll(place, settings ?? {}),
      ...(partitions?.length && { replicas: partitions.map(({ replicas }) => ({ ids: replicas, place })) }),
      source: { format: 'describe', files: [file] },
    })
  }
  const lagging = topics.filter(({ partitions }) =>
    partitions?.some(({ replicas, isr }) => replicas.some(id => !isr.includes(id))),
  )
  doubtLagging(file, new Set(lagging.map(({ name }) => name)), found)
  const hidden = topics.filter(({ settings, partitions }) => !settings || !partitions?.length).map(({ name }) => name)
  found.doubt(
    'topic-not-described',
    `${file} lacks the settings or replicas of ${someNames(hidden)}, and may lack other topics. ` +
      again('describe all topics and their configs'),
    { topics: hidden },
  )
  const remedy = again('describe the cluster and its configs, while all brokers run')
  addServers(file, snapshot, { settings: remedy, voters: remedy }, found)
  found.contents.set(file, `snapshot: ${count(brokers.length, 'broker')}, ${count(topics.length, 'topic')}`)
}

export function addToolsOutput(tools: ToolsOutput, found: FoundParts): void {
  const listed = new Set(found.topics.map(({ name }) => name))
  const [servers, topics] = [tools.servers(), tools.topics()]
  for (const { name, place, settings } of topics) {
    const source = { format: 'describe', files: [place.file] } as const
    const configs = placedAll(place, settings)
    found.topics.push({ name, place, partitions: undefined, replicationFactor: undefined, configs, source })
  }
  const unlisted = topics.map(({ name }) => name).filter(name => !listed.has(name))
  const lacksAll = listed.size === 0 && servers.brokers.length > 0
  found.doubt(
    'topic-not-described',
    `No file has the replicas of ${lacksAll ? 'the topics' : someNames(unlisted)}. ` +
      'Pass the output of kafka-topics --describe.',
    lacksAll ? {} : { topics: unlisted },
  )
  const remedies = {
    settings: 'Pass the output of kafka-configs --describe --all --entity-type brokers, while all brokers run.',
    voters: 'Pass the output of kafka-metadata-quorum describe --status.',
  }
  addServers(tools.files[0]!, servers, remedies, found)
}

function addServers(
  file: string,
  snapshot: ServersSnapshot,
  remedies: Readonly<Record<'settings' | 'voters', string>>,
  found: FoundParts,
): void {
  const { brokers, features } = snapshot
  const known = brokers.filter(({ settings }) => settings !== null && NEEDED.every(name => name in settings))
  const usual = known[0]?.settings ?? {}
  found.features = features
  // With ZooKeeper there is no metadata.version.
  found.release = snapshot.release ?? releaseIn(usual['inter.broker.protocol.version'] ?? '')
  // Other files describe the brokers.
  if (brokers.length === 0 && snapshot.voters === null && found.servers.length > 0) return
  found.isOfRunningCluster = true
  // A dynamic quorum ignores the setting.
  const listed = features['kraft.version'] ? undefined : usual[VOTERS]?.match(/\d+(?=@)/g)?.map(Number)
  const hasZooKeeper = 'zookeeper.connect' in usual && !('process.roles' in usual)
  const voters = hasZooKeeper ? undefined : (snapshot.voters ?? listed)
  const ids = [...new Set([...brokers.map(({ id }) => id), ...replicaPlaces(found).keys()])].sort((a, b) => a - b)
  for (const id of ids) {
    const own = known.find(one => one.id === id)?.settings
    const { [VOTERS]: _, 'broker.rack': __, 'zookeeper.connect': ensemble, ...others } = own ?? usual
    const settings = {
      ...others,
      'node.id': String(id),
      ...(hasZooKeeper && ensemble !== undefined && { 'zookeeper.connect': ensemble }),
      ...(voters && {
        'process.roles': voters.includes(id) ? 'broker,controller' : 'broker',
        [VOTERS]: voters.map(voter => `${voter}@localhost:0`).join(),
      }),
    }
    const place = { file: `${file} (broker ${id})` }
    const rack = brokers.find(one => one.id === id)?.rack ?? undefined
    found.servers.push({
      name: undefined,
      place,
      hosts: [],
      settings: placedAll(place, settings),
      rack,
      source: SOURCE,
    })
  }
  const unknown = ids.filter(id => !known.some(one => one.id === id)).map(id => `broker ${id}`)
  if (unknown.length > 0)
    found.doubt('broker-not-described', `The settings of ${someNames(unknown)} are not known. ${remedies.settings}`)
  if (known.length > 0 && !hasZooKeeper && voters === undefined)
    found.doubt('quorum-not-described', `The controllers are not known. ${remedies.voters}`)
}
