/**
 * The shapes of network partitions, most of them with Jepsen's names. A shape cuts one group of hosts off from another
 * group.
 */

export type Pair = readonly [from: string, to: string]
/** Which messages are blocked: both ways, or only those out of or into the group that is cut off. */
export const DIRECTIONS = ['both', 'out', 'in'] as const
export type Direction = (typeof DIRECTIONS)[number]

interface Roles {
  readonly brokers: readonly string[]
  readonly controllers: readonly string[]
  /** ZooKeeper's servers; absent: none. */
  readonly ensemble?: readonly string[]
  readonly clients: readonly string[]
  /** Leaders of any partition. */
  readonly leaders: readonly string[]
  /** Absent: each server is in a rack of its own. */
  readonly rackOf?: (host: string) => string
}

interface Choice extends Roles {
  /** The host aimed at. */
  readonly target: string
  /** Any number from 0 on: rotates the lists of hosts, so that other hosts come first. */
  readonly pick: number
  readonly servers: readonly string[]
}

interface Shape {
  /** The group that is cut off, in words, before its members are known. */
  readonly group: (target: string) => string
  /** The hosts that the group is cut off from, in words; absent: all other servers. */
  readonly from?: string
  readonly cut: (choice: Choice) => readonly [group: readonly string[], from: readonly string[]]
}

const without = (hosts: readonly string[], group: readonly string[]): readonly string[] =>
  hosts.filter(host => !group.includes(host))

function rotated(hosts: readonly string[], pick: number): readonly string[] {
  if (hosts.length === 0) return hosts
  const shift = pick % hosts.length
  return [...hosts.slice(shift), ...hosts.slice(0, shift)]
}

/** Cuts `count` of the servers off from the rest. */
function some({ servers, pick }: Choice, count: number): readonly [readonly string[], readonly string[]] {
  const group = rotated(servers, pick).slice(0, count)
  return [group, without(servers, group)]
}

/** Cuts the target off from the other `hosts`. If it is not among them, one of them takes its place. */
function oneOf(hosts: readonly string[], { target, pick }: Choice): readonly [readonly string[], readonly string[]] {
  const one = hosts.includes(target) ? [target] : rotated(hosts, pick).slice(0, 1)
  return [one, without(hosts, one)]
}

const SHAPES = {
  one: { group: target => target, cut: ({ servers, target }) => [[target], without(servers, [target])] },
  halves: { group: () => 'half of the servers', cut: choice => some(choice, Math.ceil(choice.servers.length / 2)) },
  majority: {
    group: () => 'a minority of the servers',
    cut: choice => some(choice, Math.floor((choice.servers.length - 1) / 2)),
  },
  /**
   * Each server still reaches a majority, but no two servers reach the same one. `cutOf` uses `ringPairs` instead of
   * `cut`.
   */
  'majorities-ring': {
    group: () => 'every server',
    from: 'another minority each',
    cut: ({ servers }) => [servers, servers],
  },
  'minority-third': {
    group: () => 'a third of the servers',
    cut: choice => some(choice, Math.max(1, Math.floor(choice.servers.length / 3))),
  },
  /** Two halves that are joined by one server. */
  bridge: {
    group: () => 'half of the servers',
    from: 'all others but one',
    cut: ({ servers, pick }) => {
      const others = rotated(servers, pick).slice(1)
      const half = Math.ceil(others.length / 2)
      return [others.slice(0, half), others.slice(half)]
    },
  },
  primaries: { group: () => 'all leaders', cut: ({ leaders, servers }) => [leaders, without(servers, leaders)] },
  'isolate-client': {
    group: () => 'a client',
    from: 'the servers',
    cut: ({ clients, pick, servers }) => [rotated(clients, pick).slice(0, 1), servers],
  },
  /** Brokers still reach each other. */
  'controller-only': {
    group: target => target,
    from: 'the controllers',
    cut: ({ brokers, controllers, target }) => {
      const pureBrokers = without(brokers, controllers)
      return [pureBrokers.includes(target) ? [target] : pureBrokers, controllers]
    },
  },
  /** Brokers still reach all controllers. */
  'voters-only': {
    group: target => target,
    from: 'the other controllers',
    cut: choice => oneOf(choice.controllers, choice),
  },
  /** Controllers and clients still reach the broker. */
  'brokers-only': { group: target => target, from: 'the other brokers', cut: choice => oneOf(choice.brokers, choice) },
  /**
   * Cuts all brokers but one off from that broker and from the controllers, so that only that broker can be elected.
   * Brokers that are also controllers are not cut off.
   */
  survivor: {
    group: target => `every broker but ${target}`,
    from: 'the remaining broker and the controllers',
    cut: choice => {
      const [one, others] = oneOf(choice.brokers, choice)
      return [one.length === 0 ? [] : without(others, choice.controllers), [...one, ...choice.controllers]]
    },
  },
  /** The broker still reaches the other brokers, the controller among them. */
  'zookeeper-only': {
    group: target => target,
    from: 'ZooKeeper',
    cut: ({ brokers, ensemble = [], target }) => [brokers.includes(target) ? [target] : brokers, ensemble],
  },
  /** Brokers still reach all servers of the ensemble. */
  'ensemble-only': {
    group: target => target,
    from: 'the other ZooKeeper servers',
    cut: choice => oneOf(choice.ensemble ?? [], choice),
  },
  /** `survivor` in ZooKeeper mode: only one broker keeps its session. */
  'registered-survivor': {
    group: target => `every broker but ${target}`,
    from: 'the remaining broker and ZooKeeper',
    cut: choice => {
      const [one, others] = oneOf(choice.brokers, choice)
      return [others, [...one, ...(choice.ensemble ?? [])]]
    },
  },
  /**
   * The links between the rack of the target and all other racks are cut. Clients are on the side that has the majority
   * of the voters, and otherwise outside that rack.
   */
  rack: {
    group: target => `the rack of ${target}`,
    from: 'the other racks and the clients',
    cut: ({ servers, controllers, ensemble = [], clients, target, rackOf = host => host }) => {
      const rack = servers.filter(host => rackOf(host) === rackOf(target))
      const voters = [...controllers, ...ensemble]
      const group = 2 * without(voters, rack).length < voters.length ? without(servers, rack) : rack
      return [group, [...without(servers, group), ...clients]]
    },
  },
} as const satisfies Record<string, Shape>

export type PartitionShape = keyof typeof SHAPES
export const PARTITION_SHAPES = Object.keys(SHAPES) as readonly PartitionShape[]
/** Shapes of the general schedule. The others are drawn only for a certain broker, or in ZooKeeper mode. */
export const COMMON_SHAPES = PARTITION_SHAPES.slice(0, PARTITION_SHAPES.indexOf('brokers-only'))

/** The hosts to cut off, and the paths to block. */
export interface Cut {
  readonly group: readonly string[]
  readonly pairs: readonly Pair[]
}

export function cutOf(
  shape: PartitionShape,
  direction: Direction,
  aim: { readonly target: string; readonly pick: number },
  roles: Roles,
): Cut {
  const servers = [...new Set([...roles.brokers, ...roles.controllers, ...(roles.ensemble ?? [])])]
  const [group, from] = SHAPES[shape].cut({ ...roles, ...aim, servers })
  if (shape === 'majorities-ring') return { group, pairs: ringPairs(rotated(servers, aim.pick)) }
  return { group, pairs: between(group, from, direction) }
}

export function between(group: readonly string[], others: readonly string[], direction: Direction): readonly Pair[] {
  const pairs: Pair[] = []
  for (const host of group) {
    for (const other of others) {
      if (host === other) continue
      if (direction !== 'in') pairs.push([host, other])
      if (direction !== 'out') pairs.push([other, host])
    }
  }
  return pairs
}

/**
 * The paths to block in a ring of servers. Each server still reaches its nearest neighbours on both sides, enough for a
 * majority together with it. Of up to three servers these are all others, so that nothing is blocked.
 */
function ringPairs(ring: readonly string[]): readonly Pair[] {
  const reach = Math.ceil(Math.floor(ring.length / 2) / 2)
  const pairs: Pair[] = []
  for (const [index, host] of ring.entries()) {
    for (const [otherIndex, other] of ring.entries()) {
      const steps = (index - otherIndex + ring.length) % ring.length
      if (Math.min(steps, (ring.length - steps) % ring.length) > reach) pairs.push([host, other])
    }
  }
  return pairs
}

/** Which messages are blocked, in words. Most shapes leave the clients connected. */
export function describeBlocked(shape: PartitionShape, direction: Direction): string {
  const { from }: Shape = SHAPES[shape]
  const way = { both: 'to and from', out: 'to', in: 'from' }[direction]
  return ` (only messages ${way} ${from ?? 'the other servers'} are blocked)`
}

export function describeGroup(shape: PartitionShape, target: string): string {
  return SHAPES[shape].group(target)
}
