/** The servers of a cluster while their ids, roles and racks are worked out. */
import { listItems } from '../../config/settings/config-key.ts'
import type { ServerSpec } from '../../config/cluster.ts'
import type { FoundParts, FoundServer } from './found.ts'
import { errorAt, invalidValue, isPlaceholder, type PlacedValue, placeText, textOf, wholeNumberOf } from '../places.ts'

export interface ClusterNode {
  /** Undefined: not yet known. */
  id: number | undefined
  name: string | undefined
  roles: ServerSpec['roles']
  rack: string | undefined
  readonly isEphemeral?: boolean | undefined
  /** Absent: no file describes it. */
  readonly described?: FoundServer
}

export const isBroker = (node: ClusterNode): boolean => node.roles.includes('broker')
export const isController = (node: ClusterNode): boolean => node.roles.includes('controller')

export const inferredNode = (id: number | undefined, roles: ClusterNode['roles'], name?: string): ClusterNode => ({
  id,
  name,
  roles,
  rack: undefined,
})

/** The lowest id from `least` on that no node has. */
export function freeId(nodes: readonly ClusterNode[], least: number): number {
  const taken = new Set(nodes.map(node => node.id))
  let id = least
  while (taken.has(id)) id++
  return id
}

/** A file for all servers has a placeholder where they differ. */
const filledIn = (value: PlacedValue | undefined): PlacedValue | undefined =>
  isPlaceholder(textOf(value) ?? '${}') ? undefined : value

export function idValueOf({ settings }: FoundServer): PlacedValue | undefined {
  // With -1, a broker gets its id from ZooKeeper.
  const [nodeId, brokerId] = ['node.id', 'broker.id'].map(name =>
    textOf(settings.get(name)) === '-1' ? undefined : filledIn(settings.get(name)),
  )
  if (nodeId !== undefined && brokerId !== undefined && wholeNumberOf(nodeId, 0) !== wholeNumberOf(brokerId, 0))
    throw errorAt(brokerId.place, `${brokerId.label} differs from ${nodeId.label}`, 'remove one of the two')
  return nodeId ?? brokerId
}

function rolesOf({ settings }: FoundServer): ClusterNode['roles'] {
  const value = settings.get('process.roles')
  const roles = listItems(textOf(value) ?? 'broker')
  if (roles.some(role => role !== 'broker' && role !== 'controller'))
    throw invalidValue(value!, 'broker, controller, or broker,controller')
  return (['broker', 'controller'] as const).filter(role => roles.includes(role))
}

export function describedNodes(servers: readonly FoundServer[], found: FoundParts): ClusterNode[] {
  const ids = new Map<number, PlacedValue>()
  const identified = servers.find(server => server.clusterId !== undefined)
  return servers.map(described => {
    const { name, place, settings, clusterId, isEphemeral } = described
    if (clusterId !== undefined && clusterId !== identified!.clusterId)
      throw errorAt(place, `${name} has another cluster id than ${identified!.name}`, 'pass one cluster at a time')
    const value = idValueOf(described)
    const id = value && wholeNumberOf(value, 0)
    if (id !== undefined && ids.has(id))
      throw errorAt(
        value!.place,
        `the node id ${id} is also that of the server in ${placeText(ids.get(id)!.place)}`,
        'give each server its own id, and pass one cluster at a time',
      )
    if (id !== undefined) ids.set(id, value!)
    const rack = settings.get('broker.rack')
    if (textOf(rack) !== undefined && filledIn(rack) === undefined) found.spread = { isKnown: true }
    return {
      id,
      name,
      roles: rolesOf(described),
      rack: described.rack ?? textOf(filledIn(rack)),
      isEphemeral,
      described,
    }
  })
}
