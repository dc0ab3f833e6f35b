/** Reads Strimzi's resources Kafka, KafkaNodePool and KafkaTopic from among any resources of Kubernetes. */
import { groupBy } from '../../base/group-by.ts'
import type { FoundParts } from './found.ts'
import {
  errorAt,
  invalidValue,
  placed,
  type PlacedValue,
  type PlacedValues,
  placeText,
  wholeNumberOf,
} from '../places.ts'
import { releaseIn } from './releases.ts'
import { LAYOUT_SETTINGS } from './setting-names.ts'
import { type Pod, podsOf } from './strimzi-pods.ts'
import { skipYaml } from './unread-settings.ts'
import { fieldsAt, isNull, itemsAt, nodeAt, textAt, valueAt, valueOfNode, type YamlNode } from '../yaml-nodes.ts'

const KINDS = ['Kafka', 'KafkaNodePool', 'KafkaTopic']

export const isResource = (document: YamlNode): boolean => textAt(document, 'kind') !== undefined

const resourcesIn = (document: YamlNode): readonly YamlNode[] =>
  textAt(document, 'kind')?.endsWith('List') === true ? itemsAt(document, 'items').flatMap(resourcesIn) : [document]

const isOfStrimzi = (resource: YamlNode): boolean => /^\w+\.strimzi\.io\//.test(textAt(resource, 'apiVersion') ?? '')

const kindOf = (resource: YamlNode): string | undefined =>
  isOfStrimzi(resource) ? KINDS.find(kind => kind === textAt(resource, 'kind')) : undefined

const nameOf = (resource: YamlNode): string => textAt(resource, 'metadata', 'name') ?? ''
const clusterOf = (resource: YamlNode): string | undefined =>
  textAt(resource, 'metadata', 'labels', 'strimzi.io/cluster')
const annotationOf = (resource: YamlNode, name: string): string | undefined =>
  textAt(resource, 'metadata', 'annotations', `strimzi.io/${name}`)

const configOf = (owner: YamlNode | undefined): Map<string, PlacedValue> =>
  new Map(
    [...fieldsAt(owner, 'config')].flatMap(([name, node]) => (isNull(node) ? [] : [[name, valueOfNode(node, name)]])),
  )

const isOfOtherOperator = (resource: YamlNode): boolean =>
  !isOfStrimzi(resource) && /kafka|topic/i.test(`${textAt(resource, 'apiVersion')} ${textAt(resource, 'kind')}`)

/** Whether the resource says that the cluster may differ from its `spec`. One without a status is yet to be applied. */
function isUnapplied(resource: YamlNode): boolean {
  const conditions = itemsAt(resource, 'status', 'conditions')
  const isReady = conditions.some(one => textAt(one, 'type') === 'Ready' && textAt(one, 'status') === 'True')
  return (
    (conditions.length > 0 && !isReady) ||
    Number(textAt(resource, 'status', 'observedGeneration')) < Number(textAt(resource, 'metadata', 'generation')) ||
    nodeAt(resource, 'status', 'replicasChange') !== undefined ||
    annotationOf(resource, 'managed') === 'false' ||
    annotationOf(resource, 'pause-reconciliation') === 'true'
  )
}

export function readStrimzi(documents: readonly YamlNode[], found: FoundParts): void {
  const resources = documents.flatMap(resourcesIn)
  for (const { place } of documents)
    found.contents.set(place.file, "resources of Kubernetes, none of them Strimzi's: nothing was read")
  for (const [file, own] of groupBy(resources, resource => resource.place.file)) {
    const byKind = groupBy(own, kindOf)
    const counts = KINDS.flatMap(kind => (byKind.has(kind) ? `${byKind.get(kind)!.length} ${kind}` : []))
    if (counts.length > 0) found.contents.set(file, `Strimzi resources: ${counts.join(', ')}`)
    if (!own.some(isOfStrimzi)) found.unread.push(file)
    else
      for (const other of own.filter(isOfOtherOperator))
        found.unread.push(`The ${textAt(other, 'kind')} in ${placeText(other.place)}`)
    for (const other of byKind.get(undefined) ?? []) skipYaml(other, found)
  }
  const [kafka, second] = resources.filter(resource => kindOf(resource) === 'Kafka')
  if (second !== undefined)
    throw errorAt(second.place, `this is a second Kafka, after that in ${placeText(kafka!.place)}`, ONE_CLUSTER)
  const cluster = kafka === undefined ? resources.filter(kindOf).map(clusterOf).find(Boolean) : nameOf(kafka)
  const pools: YamlNode[] = []
  for (const resource of resources) {
    const kind = kindOf(resource)
    const owner = clusterOf(resource) ?? cluster
    if (kind === undefined) found.ignored.add(`${textAt(resource, 'kind') ?? 'resource'} ${nameOf(resource)}`.trim())
    else if (kind !== 'Kafka' && owner !== cluster)
      throw errorAt(resource.place, `this ${kind} belongs to the cluster '${owner}', not to '${cluster}'`, ONE_CLUSTER)
    else if (kind === 'KafkaTopic') readTopic(resource, found)
    else if (kind === 'KafkaNodePool') pools.push(resource)
  }
  if (kafka !== undefined) readKafka(kafka, pools, found)
  else if (pools.length > 0)
    throw errorAt(pools[0]!.place, 'this KafkaNodePool has no Kafka resource', 'pass the file with `kind: Kafka`, too')
}

const ONE_CLUSTER = 'pass the resources of one cluster at a time'

function readTopic(resource: YamlNode, found: FoundParts): void {
  const { place } = resource
  const [partitions, replicationFactor] = ['partitions', 'replicas'].map(name => {
    const value = valueAt(resource, 'spec', name)
    return value && wholeNumberOf(value, 1)
  })
  const name = textAt(resource, 'spec', 'topicName') ?? nameOf(resource)
  if (isUnapplied(resource)) {
    if (found.topics.some(topic => topic.name === name && topic.source?.format === 'describe')) return
    found.doubt(
      'not-applied',
      `The operator has not applied the KafkaTopic in ${placeText(place)}, so ${name} may differ from it. ` +
        'Pass the output of kafka-topics --describe.',
      { topics: [name] },
    )
  }
  found.topics.push({
    name,
    place,
    partitions,
    replicationFactor,
    configs: configOf(nodeAt(resource, 'spec')),
    source: { format: 'strimzi', files: [place.file] },
  })
}

function readKafka(kafka: YamlNode, pools: readonly YamlNode[], found: FoundParts): void {
  const spec = nodeAt(kafka, 'spec', 'kafka')
  const kraft = annotationOf(kafka, 'kraft')
  const zookeeper = kraft === 'enabled' ? undefined : nodeAt(kafka, 'spec', 'zookeeper')
  if (spec === undefined) throw errorAt(kafka.place, 'this Kafka has no spec.kafka', 'check the indentation')
  if (isUnapplied(kafka))
    found.doubt(
      'not-applied',
      `The operator has not applied the Kafka in ${placeText(kafka.place)}. Pass it again when it is ready.`,
    )
  // Operators that still know ZooKeeper use node pools only when an annotation says so.
  const usesPools =
    zookeeper === undefined || annotationOf(kafka, 'node-pools') === 'enabled' || !nodeAt(spec, 'replicas')
  if (usesPools && pools.length === 0)
    throw errorAt(kafka.place, 'this Kafka has no KafkaNodePool', 'pass the files with its node pools, too')
  if (!usesPools) for (const pool of pools) found.ignored.add(`KafkaNodePool ${nameOf(pool)}`)
  const pods = podsOf(nameOf(kafka), usesPools ? pools : [], spec, found)
  const controllers = pods.filter(pod => pod.roles.includes('controller'))
  const ensemble = zookeeper === undefined ? [] : podsOf(nameOf(kafka), [], zookeeper, found, 'zookeeper')
  if (zookeeper === undefined && controllers.length === 0)
    throw errorAt(kafka.place, 'no node pool has the role controller', 'pass the files with all its node pools')
  const isMigrating = zookeeper !== undefined && (kraft === 'migration' || kraft === 'rollback')
  if (zookeeper !== undefined && controllers.length > 0 && !isMigrating)
    throw errorAt(zookeeper.place, 'this Kafka has both ZooKeeper and controllers', 'remove one of the two')
  if (isMigrating) found.doubt('migration', 'A migration from ZooKeeper to KRaft is not simulated.')
  if (zookeeper !== undefined) addEnsemble(ensemble, zookeeper, found)
  const version = valueAt(spec, 'version') ?? valueAt(kafka, 'status', 'kafkaVersion')
  const release = version && releaseIn(version.text())
  if (version !== undefined && release === undefined) throw invalidValue(version, 'a release of Kafka, such as 3.9.1')
  found.metadataVersion = valueAt(spec, 'metadataVersion') ?? valueAt(kafka, 'status', 'kafkaMetadataVersion')
  // The operator sets these itself.
  const config = [...configOf(spec)].filter(([name]) => !LAYOUT_SETTINGS.includes(name))
  for (const pod of zookeeper === undefined ? pods : pods.filter(one => one.roles.includes('broker'))) {
    const settings = new Map([...config, ...layoutOf(pod, controllers, ensemble)])
    found.servers.push({
      ...pod,
      hosts: [],
      settings,
      release,
      source: { format: 'strimzi', files: [spec.place.file] },
    })
  }
}

function layoutOf({ id, roles, place }: Pod, controllers: readonly Pod[], ensemble: readonly Pod[]): PlacedValues {
  const settings =
    ensemble.length > 0
      ? { 'broker.id': String(id), 'zookeeper.connect': ensemble.map(({ name }) => name).join() }
      : {
          'node.id': String(id),
          'process.roles': roles.join(),
          'controller.quorum.voters': controllers.map(voter => `${voter.id}@${voter.name}:9090`).join(),
        }
  return new Map(Object.entries(settings).map(([name, text]) => [name, placed(place, name, text)]))
}

function addEnsemble(pods: readonly Pod[], zookeeper: YamlNode, found: FoundParts): void {
  const defaults = [['initLimit', '5'], ['syncLimit', '2'], ...pods.map(pod => [`server.${pod.id + 1}`, pod.name])]
  const settings = new Map([
    ...defaults.map(([name, text]) => [name!, placed(zookeeper.place, name!, text!)] as const),
    ...configOf(zookeeper),
  ])
  for (const pod of pods) found.zookeepers.push({ ...pod, id: pod.id + 1, hosts: [pod.name], settings })
}
