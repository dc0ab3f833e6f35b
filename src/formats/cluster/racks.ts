/** Gives each server its rack, from the files and from `--rack` and `--zones`, and says what remains unknown. */
import { closest } from '../../base/text/closest.ts'
import { groupBy } from '../../base/group-by.ts'
import { count, listed } from '../../base/text/words.ts'
import type { ClusterFacts } from '../../config/described-cluster.ts'
import type { FoundParts } from './found.ts'
import { type ClusterNode, isBroker, isController } from './nodes.ts'
import { errorAt } from '../places.ts'

const DEFAULT_ZONES = 3
const failures = ['rack', 'link'] as const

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
  const named = Object.keys(facts.racks ?? {}).map(name => nodeCalled(nodes, name))
  const unplaced = nodes.filter(
    node => !named.includes(node) && (lacksRack(node) || found.movablePods.has(nameOf(node))),
  )
  const isSpread = facts.zones === undefined && found.spread !== undefined && brokers.some(lacksRack)
  const zones = facts.zones ?? (isSpread ? Math.max(DEFAULT_ZONES, racksOf(nodes).length) : undefined)
  if (zones !== undefined) spread(nodes, zones)
  if (isSpread) found.assume('zones', `The servers are spread evenly over ${zones} zones. Use --zones or --rack.`)
  if (nodes.every(lacksRack)) {
    found.assume('racks', 'No broker has a rack, so no rack or link between racks fails. Use --zones or --rack.')
    return
  }
  doubtPlacement(
    nodes,
    unplaced.filter(node => !lacksRack(node)),
    facts,
    found,
  )
  const unknown = (some: readonly ClusterNode[]): string =>
    `The rack of ${listed(some.map(nameOf))} is not known. Use --rack SERVER=RACK or --zones.`
  const withoutRack = brokers.filter(lacksRack)
  const others = nodes.filter(node => !isBroker(node) && lacksRack(node))
  if (withoutRack.length > 0) found.doubt('broker-racks', unknown(withoutRack), { failures })
  if (others.length > 0) found.doubt('voter-racks', unknown(others), { failures, about: 'writes', canOnlyHarm: true })
  const racks = racksOf(brokers).length
  if (isKnownToKafka || racks === brokers.length || racks <= 1) return
  const isOfStrimzi = brokers.some(node => node.described?.source.format === 'strimzi')
  found.doubt(
    'rack-awareness',
    `Without ${isOfStrimzi ? 'spec.kafka.rack' : 'broker.rack'}, Kafka may put several replicas into one zone. ` +
      'Pass files that have it, or the output of kafka-topics --describe with the internal topics.',
    {
      failures,
      canOnlyHarm: true,
      exceptTopics: found.topics.filter(topic => topic.replicas !== undefined).map(topic => topic.name),
    },
  )
}

/** @param guessed the servers whose rack neither a file nor `--rack` gives */
function doubtPlacement(
  nodes: readonly ClusterNode[],
  guessed: readonly ClusterNode[],
  facts: ClusterFacts,
  found: FoundParts,
): void {
  if (facts.zones === undefined && guessed.some(node => found.movablePods.get(nameOf(node))?.isSpread !== true))
    found.doubt(
      'zones',
      'The files do not ensure that the servers are spread evenly, or over how many zones. ' +
        'If they are, say so with --zones N. Otherwise use --rack SERVER=RACK.',
      { failures },
    )
  if (found.areVotersAssumed && guessed.some(node => !isBroker(node)))
    found.doubt('voter-racks', 'No file says how many voters the zones have. Use --controllers.', {
      failures,
      about: 'writes',
      canOnlyHarm: true,
    })
  const brokers = nodes.filter(isBroker)
  const racks = racksOf(brokers).length
  if (!guessed.some(isBroker) || racks === 1 || racks === brokers.length) return
  const partial = found.topics.filter(({ replicas }) =>
    replicas?.some(({ ids }) => ids.length > 1 && ids.length < brokers.length),
  )
  found.doubt(
    'shared-zones',
    'The replica lists name brokers, but nothing says which of them share a zone. Use --rack SERVER=RACK.',
    { failures, topics: partial.map(({ name }) => name) },
  )
}
