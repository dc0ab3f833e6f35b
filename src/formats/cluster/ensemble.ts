/** Finds the servers of the ZooKeeper ensemble, and its times. */
import { count } from '../../base/text/words.ts'
import type { ClusterFacts } from '../../config/described-cluster.ts'
import type { ZooKeeperSettings } from '../../config/zookeeper.ts'
import type { FoundParts, FoundZooKeeper } from './found.ts'
import { type ClusterNode, inferredNode } from './nodes.ts'
import { errorAt, isPlaceholder, type PlacedValue, placeText, textOf, wholeNumberOf } from '../places.ts'
import { hostOf, nameOfHost } from './quorum.ts'
import { ENSEMBLE_SETTINGS } from './setting-names.ts'

const ONE_CLUSTER = 'pass one cluster at a time'

interface Connection {
  readonly value: PlacedValue
  readonly addresses: readonly string[]
  readonly chroot: string
}

function connectionsOf(nodes: readonly ClusterNode[]): Connection[] {
  return nodes.flatMap(({ described }) => {
    const value = described?.settings.get('zookeeper.connect')
    const text = textOf(value)
    if (text === undefined || (isPlaceholder(text) && !text.includes(','))) return []
    const addresses = text.split(',').map(entry => entry.replace(/\/.*/, '').trim())
    const chroot = /\/[^,]*$/.exec(text)?.[0].replace(/\/$/, '') ?? ''
    return [{ value: value!, addresses: [...new Set(addresses.filter(Boolean))], chroot }]
  })
}

/** The hosts of the servers that vote, by their ids. */
function votersOf({ settings }: FoundZooKeeper): Map<number, string> {
  const voters = [...settings].filter(([name, value]) => /^server\.\d+$/.test(name) && !/:observer/.test(value.text()))
  return new Map(voters.map(([name, value]) => [Number(name.slice('server.'.length)), hostOf(value.text())]))
}

/** The described servers that the brokers use. */
function usedServers(connections: readonly Connection[], found: FoundParts): readonly FoundZooKeeper[] {
  const isNamed = (server: FoundZooKeeper, hosts: readonly string[]): boolean =>
    server.hosts.some(host => hosts.includes(host))
  const named = found.zookeepers.filter(server =>
    connections.some(({ addresses }) => isNamed(server, addresses.map(hostOf))),
  )
  // Brokers may also reach them under addresses that no file ties to a server.
  if (named.length === 0) return found.zookeepers
  const peers = named.flatMap(server => [...votersOf(server).values()])
  return found.zookeepers.filter(
    server => named.includes(server) || server.hosts.length === 0 || isNamed(server, peers),
  )
}

function membersOf(servers: readonly FoundZooKeeper[]): ClusterNode[] {
  const lists = servers.map(votersOf)
  const idsOf = (list: ReadonlyMap<number, string>): string => [...list.keys()].sort().join()
  const other = servers.find((_, index) => index > 0 && (idsOf(lists[index]!) !== idsOf(lists[0]!) || !lists[0]!.size))
  if (other !== undefined)
    throw errorAt(
      other.place,
      `this ZooKeeper and that in ${placeText(servers[0]!.place)} do not list the same servers`,
      `servers form an ensemble only if each lists all of them; ${ONE_CLUSTER}`,
    )
  const nodeOf = (server: FoundZooKeeper | undefined, host?: string): ClusterNode => ({
    ...inferredNode(undefined, ['zookeeper'], server?.name ?? host),
    rack: server?.rack,
    isEphemeral: server?.isEphemeral,
  })
  if (lists[0]!.size === 0) return [nodeOf(servers[0])]
  return [...lists[0]!.keys()].map(id => {
    // Each server may list itself as 0.0.0.0.
    const host = lists.map(list => nameOfHost(list.get(id)!, [...list.values()])).find(Boolean)
    return nodeOf(servers.find(server => server.id === id) ?? servers.find(one => one.hosts.includes(host ?? '')), host)
  })
}

function checkOneCluster([first, ...others]: readonly Connection[], isEnsembleKnown: boolean): void {
  const other = others.find(
    ({ chroot, addresses }) =>
      chroot !== first!.chroot || (!isEnsembleKnown && !addresses.some(one => first!.addresses.includes(one))),
  )
  if (other === undefined) return
  const cause = `${other.value.label} names another cluster than in ${placeText(first!.value.place)}`
  throw errorAt(other.value.place, cause, ONE_CLUSTER)
}

/** @returns the settings of the ensemble that the files or flags give */
export function addEnsemble(nodes: ClusterNode[], facts: ClusterFacts, found: FoundParts): Partial<ZooKeeperSettings> {
  const connections = connectionsOf(nodes)
  const servers = usedServers(connections, found)
  checkOneCluster(connections, servers.length > 0)
  const [addresses = []] = connections.map(one => one.addresses).sort((a, b) => b.length - a.length)
  let members = servers.length > 0 ? membersOf(servers) : []
  const isListed = members.length > 1 || members.length >= Math.max(1, addresses.length)
  if (!isListed) {
    const hosts = addresses.map(hostOf)
    members = hosts.map(host => inferredNode(undefined, ['zookeeper'], nameOfHost(host, hosts)))
  }
  const size = facts.controllers ?? (members.length || 3)
  if (size < members.length || (isListed && size > members.length))
    throw errorAt(
      { file: '--controllers' },
      `the files show ${count(members.length, 'ZooKeeper server')}`,
      'leave it out',
    )
  if (!isListed && facts.controllers === undefined) {
    found.areVotersAssumed = members.length === 0
    const basis = members.length > 0 ? 'as zookeeper.connect lists' : 'since no file names them'
    found.assume('controllers', `ZooKeeper has ${count(size, 'server')}, ${basis}. Use --controllers.`)
  }
  const partial = connections.find(one => one.addresses.length < members.length)?.value
  if (partial !== undefined)
    found.doubt(
      'partial-connect',
      `${partial.label} (${placeText(partial.place)}) lacks some ZooKeeper servers, but simulated brokers use all.`,
      { failures: ['rack', 'link'], about: 'writes', canOnlyHarm: true },
    )
  nodes.push(...Array.from({ length: size }, (_, index) => members[index] ?? inferredNode(undefined, ['zookeeper'])))
  for (const server of found.zookeepers) if (!servers.includes(server)) found.ignored.add(`service ${server.name}`)
  return timesOf(servers, found)
}

function timesOf(servers: readonly FoundZooKeeper[], found: FoundParts): Partial<ZooKeeperSettings> {
  for (const name of servers.flatMap(({ settings }) => [...settings.keys()]))
    if (!Object.hasOwn(ENSEMBLE_SETTINGS, name) && !/^server\.\d+$/.test(name)) found.ignored.add(name)
  const times: Record<string, number> = {}
  for (const [name, field] of Object.entries(ENSEMBLE_SETTINGS)) {
    const set = found.setByFlag.get(name)
    const [first, ...others] = set ? [set] : servers.flatMap(({ settings }) => settings.get(name) ?? [])
    if (first === undefined) continue
    times[field] = wholeNumberOf(first, 1)
    const other = others.find(value => wholeNumberOf(value, 1) !== times[field])
    if (other !== undefined)
      throw errorAt(other.place, `${name} differs from ${placeText(first.place)}`, `choose with --set ${name}=VALUE`)
  }
  if (servers.some(({ settings }) => [...settings.keys()].some(name => /^(?:group|weight)\.\d+$/.test(name))))
    found.doubt('hierarchical-quorum', "ZooKeeper's groups and weights are not simulated.", {
      failures: ['rack', 'link'],
    })
  return times
}
