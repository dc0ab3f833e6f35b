/** Finds the voters of a KRaft quorum, also those that no file describes. */
import { count, listed } from '../../base/text/words.ts'
import { listItems } from '../../config/settings/config-key.ts'
import type { ClusterFacts } from '../../config/described-cluster.ts'
import type { FoundParts } from './found.ts'
import { type ClusterNode, freeId, inferredNode, isBroker, isController } from './nodes.ts'
import { errorAt, invalidValue, isPlaceholder, type PlacedValue, placeText, textOf } from '../places.ts'

const COMBINED = ['broker', 'controller'] as const
export const FIRST_CONTROLLER_ID = 101

/** A name that `--rack` can take. Several servers on one machine have none. */
export const nameOfHost = (host: string, all: readonly string[]): string | undefined =>
  /^(?:localhost|127\.0\.0\.1|0\.0\.0\.0|)$/.test(host) || all.filter(other => other === host).length > 1
    ? undefined
    : host

export const hostOf = (address: string): string => /^(?:\w+:\/\/)?(\[.*\]|[^:]*)/.exec(address.trim())![1]!

function valuesOf(nodes: readonly ClusterNode[], name: string): PlacedValue[] {
  return nodes.flatMap(({ described }) => {
    const value = described?.settings.get(name)
    const text = textOf(value)
    // A placeholder for the whole list says nothing about its length.
    return text === undefined || (isPlaceholder(text) && !/[@,]/.test(text)) ? [] : [value!]
  })
}

/** The host of each voter, by its id. */
function votersIn(value: PlacedValue): Map<number, string> {
  const entries = listItems(value.text()).filter(Boolean)
  const voters = new Map(entries.map(entry => [Number.parseInt(entry), hostOf(entry.replace(/^\d+@/, ''))]))
  if (voters.size < entries.length || entries.some(entry => !/^\d+@\S+:\S+$/.test(entry)))
    throw invalidValue(value, 'id@host:port for each voter, with commas between them and each id once')
  return voters
}

const idsText = (voters: ReadonlyMap<number, string>): string => [...voters.keys()].sort((a, b) => a - b).join(', ')

/** @param replicaIds the brokers in the replica lists of topics */
export function addQuorum(nodes: ClusterNode[], replicaIds: readonly number[], facts: ClusterFacts, found: FoundParts) {
  const fixed = valuesOf(nodes, 'controller.quorum.voters')
  const lists = fixed.length > 0 ? fixed : valuesOf(nodes, 'initial.controllers')
  const [bootstrap] = valuesOf(nodes, 'controller.quorum.bootstrap.servers').sort(
    (a, b) => listItems(b.text()).length - listItems(a.text()).length,
  )
  if (fixed.length === 0 && (lists.length > 0 || bootstrap !== undefined))
    found.assume('dynamic-quorum', 'The dynamic quorum is simulated as a static one in which all controllers vote.')
  if (lists.length === 0) return addUnlisted(nodes, bootstrap, replicaIds, facts, found)
  const voters = votersIn(lists[0]!)
  const other = lists.find(list => idsText(votersIn(list)) !== idsText(voters))
  if (other !== undefined)
    throw errorAt(
      other.place,
      `the voters are ${idsText(votersIn(other))} here, but ${idsText(voters)} in ${placeText(lists[0]!.place)}`,
      'give all servers the same list, and pass one cluster at a time',
    )
  if (facts.controllers !== undefined && facts.controllers !== voters.size)
    throw errorAt(
      lists[0]!.place,
      `this lists ${count(voters.size, 'voter')}, unlike --controllers`,
      'leave out the flag',
    )
  addVoters(nodes, voters, lists[0]!, replicaIds, found)
}

function addVoters(
  nodes: ClusterNode[],
  voters: ReadonlyMap<number, string>,
  list: PlacedValue,
  replicaIds: readonly number[],
  found: FoundParts,
): void {
  const missing = (): number[] => [...voters.keys()].filter(id => !nodes.some(node => node.id === id))
  for (const node of nodes.filter(isController)) node.id ??= missing()[0]
  for (const node of nodes.slice()) {
    const isVoter = voters.has(node.id ?? -1)
    if (isVoter && !isController(node))
      throw errorAt(list.place, `the voter ${node.id} lacks the role controller`, 'correct process.roles or its id')
    if (isVoter || !isController(node)) continue
    const name = node.name ?? `Node ${node.id ?? 'without id'}`
    found.assume('not-a-voter', `${name} is not in ${list.label}, so it is left out as a controller.`)
    if (isBroker(node)) node.roles = ['broker']
    else nodes.splice(nodes.indexOf(node), 1)
  }
  const described = nodes.filter(isController)
  const areCombined = !found.isOfRunningCluster && described.length > 0 && described.every(isBroker)
  const added = missing().map(id => {
    const roles = areCombined || replicaIds.includes(id) ? COMBINED : (['controller'] as const)
    return inferredNode(id, roles, nameOfHost(voters.get(id)!, [...voters.values()]))
  })
  nodes.push(...added)
  noteAdded(added, found.isOfRunningCluster ? 'the quorum' : list.label, found)
}

function noteAdded(added: readonly ClusterNode[], label: string, found: FoundParts): void {
  for (const combined of [true, false]) {
    const ids = added.filter(node => isBroker(node) === combined).map(node => String(node.id))
    const roles = combined ? 'both broker and controller, with the same settings' : 'a controller and no broker'
    if (ids.length > 0)
      found.assume(
        'voters',
        `Only ${label} shows ${ids.length > 1 ? 'nodes' : 'node'} ${listed(ids)}. Each is ${roles}.`,
      )
  }
}

function addUnlisted(
  nodes: ClusterNode[],
  bootstrap: PlacedValue | undefined,
  replicaIds: readonly number[],
  facts: ClusterFacts,
  found: FoundParts,
): void {
  const hosts = bootstrap === undefined ? [] : listItems(bootstrap.text()).filter(Boolean).map(hostOf)
  // A container that is told nothing about a quorum has no other server to rely on.
  if (nodes.length === 1 && nodes[0]!.described?.mayBeShared !== true && hosts.length === 0) nodes[0]!.roles = COMBINED
  const described = nodes.filter(isController)
  const shown = Math.max(described.length, hosts.length)
  if (facts.controllers !== undefined && facts.controllers < shown)
    throw errorAt({ file: '--controllers' }, `the files show ${count(shown, 'controller')}`, 'leave out the flag')
  found.areVotersAssumed = shown === 0 && facts.controllers === undefined
  if (found.areVotersAssumed)
    found.assume(
      'controllers',
      'No file names the controllers, so there are 3 apart from the brokers. Use --controllers.',
    )
  const areCombined = described.length > 0 && described.every(isBroker)
  const unknown = (): number | undefined => replicaIds.find(id => !nodes.some(node => node.id === id))
  for (const node of described) node.id ??= (isBroker(node) ? unknown() : undefined) ?? freeId(nodes, 1)
  const named = hosts.filter(host => !described.some(node => node.described?.hosts.includes(host)))
  const length = (facts.controllers ?? (shown || 3)) - described.length
  const added = Array.from({ length }, (_, index) => {
    const name = named.length === length ? nameOfHost(named[index]!, hosts) : undefined
    // Other controllers get their ids after the brokers, whose ids are given.
    const node = areCombined
      ? inferredNode(unknown() ?? freeId(nodes, 1), COMBINED, name)
      : inferredNode(undefined, ['controller'], name)
    nodes.push(node)
    return node
  })
  if (areCombined) noteAdded(added, bootstrap?.label ?? '--controllers', found)
  else if (length > 0 && facts.controllers === undefined && bootstrap !== undefined)
    found.assume('controllers', `${bootstrap.label} is taken to name all controllers. Use --controllers.`)
}
