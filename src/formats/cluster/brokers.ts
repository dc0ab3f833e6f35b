/** Adds the brokers that only replica lists or `--brokers` show, and asks for their number where it is not evident. */
import { TrialError } from '../../base/trial-error.ts'
import { count, listed } from '../../base/text/words.ts'
import type { ClusterFacts } from '../../config/described-cluster.ts'
import type { FoundParts } from './found.ts'
import { type ClusterNode, freeId, idValueOf, inferredNode, isBroker } from './nodes.ts'
import { errorAt, type FilePlace, textOf } from '../places.ts'
import { MIN_ISR } from './setting-names.ts'

const ASK = 'give the number of brokers with --brokers N'

/** Each broker in a replica list, with the first place that names it, in the order of the ids. */
export function replicaPlaces(found: FoundParts): ReadonlyMap<number, FilePlace> {
  const places = new Map<number, FilePlace>()
  for (const { replicas = [] } of found.topics)
    for (const { ids, place } of replicas) for (const id of ids) if (!places.has(id)) places.set(id, place)
  return new Map([...places].sort(([a], [b]) => a - b))
}

export function addBrokers(
  nodes: ClusterNode[],
  replicas: ReadonlyMap<number, FilePlace>,
  facts: ClusterFacts,
  found: FoundParts,
): void {
  const described = nodes.filter(node => isBroker(node) && node.described !== undefined)
  const isOpen = described.length <= 1 && described.every(node => node.described!.mayBeShared)
  const unknown = (): number[] => [...replicas.keys()].filter(id => !nodes.some(one => one.id === id && isBroker(one)))
  const misused = unknown().find(id => nodes.some(node => node.id === id))
  if (misused !== undefined)
    throw errorAt(
      replicas.get(misused)!,
      `node ${misused} has replicas, but is only a controller`,
      'check the node ids',
    )
  for (const node of described) node.id ??= unknown()[0]
  const added = unknown()
  if (added.length > 0 && !isOpen && facts.brokers === undefined)
    throw errorAt(
      replicas.get(added[0]!)!,
      `broker ${added[0]} has replicas, but the other files do not describe it`,
      'pass the files of all brokers of one cluster, or give their number with --brokers N',
    )
  nodes.push(...added.map(id => inferredNode(id, ['broker'])))
  const shown = nodes.filter(isBroker).length
  if (facts.brokers === undefined) checkEvident(nodes, isOpen && replicas.size === 0, found)
  else if (facts.brokers < shown)
    throw errorAt({ file: '--brokers' }, `the files show ${count(shown, 'broker')}`, 'leave out the flag, or raise it')
  for (let more = (facts.brokers ?? 0) - shown; more > 0; more--) nodes.push(inferredNode(undefined, ['broker']))
  const least = Math.min(...nodes.filter(isBroker).map(node => node.id ?? Infinity))
  for (const node of nodes.filter(isBroker)) node.id ??= freeId(nodes, Number.isFinite(least) ? least : 1)
  if (facts.brokers !== undefined) return
  const shownBrokers = count(nodes.filter(isBroker).length, 'broker')
  if (isOpen || described.some(node => node.described!.mayBeShared))
    found.assume('brokers', `The cluster has only the ${shownBrokers} that the files show. Use --brokers.`)
}

/** @param hasOneFile one file of properties, which may be that of any number of brokers, is all that shows them */
function checkEvident(nodes: readonly ClusterNode[], hasOneFile: boolean, found: FoundParts): void {
  const brokers = nodes.filter(isBroker)
  if (brokers.length === 0) {
    const files = [...found.contents.keys()]
    const cause = `${listed(files)} ${files.length > 1 ? 'describe' : 'describes'} no broker`
    // The hint lacks --brokers, with which Kafka's defaults would stand in for the real settings.
    throw new TrialError('input', cause, "pass the brokers' files")
  }
  const { described } = brokers[0]!
  if (!hasOneFile || described === undefined) return
  const factors = [
    'default.replication.factor',
    MIN_ISR,
    'offsets.topic.replication.factor',
    'transaction.state.log.replication.factor',
  ].map(name => found.setByFlag.get(name) ?? described.settings.get(name))
  const larger = factors.find(value => Number(textOf(value)) > brokers.length)
  const topic = found.topics.find(one => (one.replicationFactor ?? 0) > brokers.length)
  const shown = `${described.place.file} shows only ${count(brokers.length, 'broker')}`
  if (larger !== undefined) throw errorAt(larger.place, `${larger.label} needs more brokers, and ${shown}`, ASK)
  if (topic !== undefined) throw errorAt(topic.place, `${topic.name} needs more brokers, and ${shown}`, ASK)
  // Kafka's default for the offsets topic is 3, and a single broker seldom has several controllers to itself.
  const isAlone = nodes.length <= 2 && factors[2] !== undefined && idValueOf(described) !== undefined
  if (brokers.length === 1 && !isAlone)
    throw errorAt(described.place, 'this does not say how many brokers there are', ASK)
}
