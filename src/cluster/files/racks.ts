/** Gives each server its rack, from the files and from `--rack` and `--zones`, and says what remains unknown. */
import { closest } from '../../base/closest.ts'
import { groupBy } from '../../base/group-by.ts'
import { count, listed } from '../../base/words.ts'
import type { ClusterFacts } from '../../config/described-cluster.ts'
import type { FoundParts } from './found.ts'
import { type ClusterNode, isBroker, isController } from './nodes.ts'
import { errorAt } from '../../formats/places.ts'

const DEFAULT_ZONES = 3

export const hostOfNode = ({ roles, id }: ClusterNode): string => `${roles[0]}-${id}`
const nameOf = (node: ClusterNode): string => node.name ?? hostOfNode(node)
const racksOf = (nodes: readonly ClusterNode[]): string[] => [...new Set(nodes.flatMap(node => node.rack ?? []))]

function nodeCalled(nodes: readonly ClusterNode[], name: string): ClusterNode {
  // A service may be called `broker-1` and have another id, so the user's own names come first.
  const node =
    nodes.find(one => one.name === name) ??
    nodes.find(one => one.described?.hosts.includes(name)) ??
    nodes.find(one => hostOfNode(one) === name || String(one.id) === name)
  if (node !== undefined) return node
  const near = closest(name, nodes.map(nameOf))
  const hint = `${near === undefined ? '' : `did you mean '${near}'? `}The servers are ${listed(nodes.map(nameOf))}`
  throw errorAt({ file: '--rack' }, `there is no server '${name}'`, hint)
}

/** Voters and brokers are each spread evenly, so the voters come first: combined nodes count as both. */
function spread(nodes: readonly ClusterNode[], zones: number): void {
  const racks = racksOf(nodes)
  if (racks.length > zones)
    throw errorAt({ file: '--zones' }, `the servers are already in ${count(racks.length, 'rack')}`, 'raise the number')
  for (let number = 1; racks.length < zones; number++)
    if (!racks.includes(`zone-${number}`)) racks.push(`zone-${number}`)
  for (const group of [nodes.filter(node => isController(node) || !isBroker(node)), nodes.filter(isBroker)]) {
    const placed = groupBy(group, node => node.rack)
    const sizes = racks.map(rack => placed.get(rack)?.length ?? 0)
    for (const node of placed.get(undefined) ?? []) {
      const emptiest = sizes.indexOf(Math.min(...sizes))
      sizes[emptiest]!++
      node.rack = racks[emptiest]
    }
  }
}

export function assignRacks(nodes: readonly ClusterNode[], facts: ClusterFacts, found: FoundParts): void {
  const brokers = nodes.filter(isBroker)
  const isKnownToKafka = found.spread?.isKnown ?? brokers.some(node => node.rack !== undefined)
  for (const [name, rack] of Object.entries(facts.racks ?? {})) nodeCalled(nodes, name).rack = rack
  const lacksRack = (node: ClusterNode): boolean => node.rack === undefined
  const isSpread = facts.zones === undefined && found.spread !== undefined && brokers.some(lacksRack)
  const zones = facts.zones ?? (isSpread ? Math.max(DEFAULT_ZONES, racksOf(nodes).length) : undefined)
  if (zones !== undefined) spread(nodes, zones)
  if (isSpread) found.assume('zones', `The servers are spread evenly over ${zones} zones. Use --zones or --rack.`)
  if (nodes.every(lacksRack)) {
    found.assume('racks', 'No broker has a rack, so no rack or link between racks fails. Use --zones or --rack.')
    return
  }
  const failures = ['rack', 'link'] as const
  const unknown = (some: readonly ClusterNode[]): string =>
    `The rack of ${listed(some.map(nameOf))} is not known. Use --rack SERVER=RACK or --zones.`
  const [withoutRack, others] = [brokers.filter(lacksRack), nodes.filter(node => !isBroker(node) && lacksRack(node))]
  if (withoutRack.length > 0) found.doubt('broker-racks', unknown(withoutRack), { failures })
  if (others.length > 0) found.doubt('voter-racks', unknown(others), { failures, about: 'writes', canOnlyHarm: true })
  const racks = racksOf(brokers).length
  if (isKnownToKafka || racks === brokers.length || racks <= 1) return
  // One file for all brokers cannot have the rack of each. The file of a single broker would have it.
  const described = brokers.flatMap(node => node.described ?? [])
  if (found.spread === undefined && described.length <= 1 && described.every(({ mayBeShared }) => mayBeShared))
    return found.assume('rack-awareness', 'The brokers have their rack in broker.rack, so Kafka spreads the replicas.')
  found.doubt(
    'rack-awareness',
    `Without ${described[0]?.source.format === 'strimzi' ? 'spec.kafka.rack' : 'broker.rack'}, ` +
      'Kafka may put several replicas into one zone. ' +
      'Pass the output of kafka-topics --describe.',
    {
      failures,
      canOnlyHarm: true,
      exceptTopics: found.topics.filter(topic => topic.replicas !== undefined).map(topic => topic.name),
    },
  )
}
