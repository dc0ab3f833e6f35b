/** Adds a snapshot of a running cluster, from a file or from Kafka's tools, and decides what it leaves unknown. */
import { count } from '../../base/text/words.ts'
import { OFFSETS_TOPIC } from '../../config/described-cluster.ts'
import { type FilePlace, placed, type PlacedValues, placeText, textOf } from '../places.ts'
import { replicaPlaces } from './brokers.ts'
import { someNames } from './describe-output.ts'
import type { FoundParts } from './found.ts'
import { releaseIn } from './releases.ts'
import { MIN_ISR, UNCLEAN } from './setting-names.ts'
import type { ClusterSnapshot, SnapshotSource, SnapshotTopic, StoredSettings } from './snapshot-file.ts'
import { describeLaggingVoters, FETCH_TIMEOUT } from './voter-lags.ts'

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

const remediesFor = ({ kind }: SnapshotSource): Readonly<Record<'topics' | 'settings' | 'voters', string>> =>
  kind === 'snapshot'
    ? {
        topics: again('describe all topics and their configs'),
        settings: again('describe the cluster and its configs, while all brokers run'),
        voters: again('describe the cluster, while all controllers run'),
      }
    : {
        topics: 'Pass the output of kafka-topics --describe.',
        settings: 'Pass the output of kafka-configs --describe --all --entity-type brokers, while all brokers run.',
        voters: 'Pass the output of kafka-metadata-quorum describe --status.',
      }

export function addSnapshot(snapshot: ClusterSnapshot, source: SnapshotSource, found: FoundParts): void {
  const { topics, brokers } = snapshot
  const { file, kind, error } = source
  // The line itself is not quoted, because kafka-configs repeats its arguments in it.
  if (error !== undefined)
    found.doubt(
      'tool-error',
      `A tool reports an error in ${placeText(error)}, so its output may be incomplete. Fix the error and rerun it.`,
      { canOnlyHarm: true },
    )
  for (const topic of topics) addTopic(topic, file, found)
  checkTopics(snapshot, source, found)
  if (kind !== 'topics') addServers(snapshot, source, found)
  if (kind === 'snapshot')
    found.contents.set(file, `snapshot: ${count(brokers.length, 'broker')}, ${count(topics.length, 'topic')}`)
}

function addTopic(topic: SnapshotTopic, file: string, found: FoundParts): void {
  const { name, settings, partitions, size, place = { file } } = topic
  found.topics.push({
    name,
    place,
    partitions: partitions?.length || size?.partitions,
    // During a reassignment, the ReplicationFactor of old releases counts the replicas that come and those that go.
    replicationFactor: partitions?.[0]?.replicas.length ?? size?.replicationFactor,
    configs: placedAll(place, settings ?? {}),
    ...(partitions?.length && { replicas: partitions.map(one => ({ ids: one.replicas, place: one.place ?? place })) }),
    source: { format: 'describe', files: [place.file] },
  })
}

function checkTopics({ topics, brokers }: ClusterSnapshot, source: SnapshotSource, found: FoundParts): void {
  const namesWhere = (holds: (topic: SnapshotTopic) => unknown): string[] => [
    ...new Set(topics.filter(holds).map(({ name }) => name)),
  ]
  const lagging = namesWhere(
    ({ partitions, hasObservers }) =>
      !hasObservers && partitions?.some(({ replicas, isr }) => replicas.some(id => !isr.includes(id))),
  )
  found.doubt(
    'replicas-out-of-sync',
    `Replicas of ${someNames(lagging)} were out of sync, but every run starts with all in sync. ` +
      'Describe the topics again when they have caught up.',
    { topics: lagging, canOnlyHarm: true },
  )
  const observed = namesWhere(({ hasObservers }) => hasObservers)
  found.doubt('observers', `Confluent's observers of ${someNames(observed)} are not simulated.`, { topics: observed })

  const described = new Set(namesWhere(({ settings, partitions, size }) => settings && (partitions?.length || size)))
  const hidden = namesWhere(({ name }) => !described.has(name))
  // Kafka silently omits the topics that a user may not describe, and nearly every cluster has an offsets topic.
  // `trial snapshot` asks for that topic by name, so its file lacks the topic only if it does not exist.
  const mayBePartial = source.kind === 'tools' && !described.has(OFFSETS_TOPIC)
  const lacksAll = mayBePartial && described.size === 0 && brokers.length > 0
  found.doubt(
    'topic-not-described',
    `The settings or replicas of ${lacksAll ? 'the topics' : someNames(hidden)} are not known` +
      `${lacksAll ? '' : ', and other topics may be missing'}. ${remediesFor(source).topics}`,
    lacksAll ? {} : { topics: hidden },
  )
  if (mayBePartial && described.size > 0)
    found.doubt(
      'offsets-topic-not-listed',
      `The output of kafka-topics lacks ${OFFSETS_TOPIC}, so it may lack other topics too. Run it for all topics, ` +
        'as a user who may describe them. If no consumer group has used the cluster yet, use `trial snapshot`.',
      { topics: [OFFSETS_TOPIC] },
    )
}

function checkVoters(snapshot: ClusterSnapshot, source: SnapshotSource, found: FoundParts): void {
  const lagging = describeLaggingVoters(snapshot, textOf(found.setByFlag.get(FETCH_TIMEOUT)))
  if (snapshot.voterLags === undefined)
    found.warnings.push(
      `${source.file} is a snapshot of version 1, which does not show the voters' health. ` +
        'The answers assume that all voters run. Take the snapshot again.',
    )
  else if (!snapshot.voterLags?.length)
    found.doubt('voter-lag-not-described', `It is not known whether all voters run. ${remediesFor(source).voters}`, {
      canOnlyHarm: true,
    })
  else if (lagging !== undefined)
    found.doubt(
      'voter-lagging',
      `Every run starts with a healthy quorum, but ${lagging}. Describe the cluster again when all controllers run.`,
      { canOnlyHarm: true },
    )
}

function addServers(snapshot: ClusterSnapshot, source: SnapshotSource, found: FoundParts): void {
  const remedies = remediesFor(source)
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
  const omitted = (listed ?? []).filter(id => voters?.includes(id) === false)
  // The output of a tool may be cut off, unlike the response that a snapshot has stored.
  if (omitted.length > 0 && source.kind === 'tools')
    found.doubt('voter-lag-not-described', `It is not known whether voter ${omitted[0]} runs. ${remedies.voters}`)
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
    const place = { file: `${source.file} (broker ${id})` }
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
  if (voters !== undefined) checkVoters(snapshot, source, found)
}
