/** The fixed list of failures, and the servers of a cluster at which each is aimed. */
import { groupBy } from '../../../base/group-by.ts'
import { listed } from '../../../base/text/words.ts'
import type { DescribedCluster, DescribedServer, FailureGroup } from '../../../config/described-cluster.ts'
import type { ExposedPartitions, FailingServers } from './exposed-partitions.ts'
import { LONGEST_FAILURE_US, timesOf } from './failure-faults.ts'
import { brokersIn, isVoter } from './topic-classes.ts'

interface FailureDefinition {
  readonly group: FailureGroup
  readonly hits: 'broker' | 'two brokers' | 'rack' | 'all'
  readonly needsTwoBrokers?: true
  /** The names are those of the failing servers or racks, or `a broker` and `another`. */
  readonly label: (first: string, second: string) => string
}

export const FAILURES = {
  'rolling-restart': { group: 'restart', hits: 'all', label: () => 'rolling restart' },
  'broker-killed': { group: 'broker', hits: 'broker', label: one => `${one} is killed` },
  'broker-power': { group: 'broker', hits: 'broker', label: one => `${one} loses power` },
  'broker-cut-off': { group: 'broker', hits: 'broker', label: one => `${one} is cut off` },
  'broker-disk': { group: 'broker', hits: 'broker', label: one => `${one} loses its disk` },
  'rack-power': { group: 'rack', hits: 'rack', label: rack => `${rack} loses power` },
  'link-cut': { group: 'link', hits: 'rack', label: (rack, other) => `${rack} is cut off from ${other}` },
  'maintenance-disk': {
    group: 'maintenance',
    hits: 'two brokers',
    needsTwoBrokers: true,
    label: (one, other) => `${one} is in maintenance, ${other} loses its disk`,
  },
  'maintenance-crash': {
    group: 'maintenance',
    hits: 'broker',
    needsTwoBrokers: true,
    label: one => `${one} is in maintenance, the others crash`,
  },
  'lag-disk': {
    group: 'lag',
    hits: 'broker',
    needsTwoBrokers: true,
    label: one => `followers fall behind, ${one} loses its disk`,
  },
  'all-power': { group: 'power', hits: 'all', label: () => 'all servers lose power' },
} as const satisfies Record<string, FailureDefinition>

export type FailureKind = keyof typeof FAILURES
export const FAILURE_KINDS = Object.keys(FAILURES) as readonly FailureKind[]

export function generalLabel(kind: FailureKind): string {
  const { hits, label }: FailureDefinition = FAILURES[kind]
  return hits === 'rack' ? label('a rack', 'the others') : label('a broker', 'another')
}

export interface ClusterFailure {
  readonly kind: FailureKind
  readonly label: string
  readonly failing: FailingServers
  /** Why the cluster cannot have this failure. `failing` is then empty. */
  readonly notTried?: string
}

interface Candidate {
  readonly failing: FailingServers
  /** The ways in which it hits the quorum together with each class. */
  readonly effects: readonly string[]
}

export class FailureList {
  private readonly cluster: DescribedCluster
  private readonly exposed: readonly ExposedPartitions[]
  private readonly brokers: readonly DescribedServer[]
  private readonly racks: readonly string[]
  private readonly distinct = new Map<FailureDefinition['hits'], readonly Candidate[]>()

  constructor(cluster: DescribedCluster, exposed: readonly ExposedPartitions[]) {
    this.cluster = cluster
    this.exposed = exposed
    this.brokers = brokersIn(cluster)
    this.racks = [...new Set(cluster.servers.flatMap(({ rack }) => rack ?? []))]
  }

  /** One failure for each broker, pair or rack whose effects no other one has. */
  of(kind: FailureKind): readonly ClusterFailure[] {
    const { hits, label }: FailureDefinition = FAILURES[kind]
    const notTried = this.whyNotTried(kind)
    const general = generalLabel(kind)
    if (notTried !== undefined) return [{ kind, label: general, failing: [], notTried }]
    if (hits === 'all') return [{ kind, label: general, failing: [this.cluster.servers] }]
    if (hits === 'rack') return this.ofRacks(kind)
    if (!this.distinct.has(hits)) this.distinct.set(hits, this.distinctBrokers(hits === 'two brokers'))
    const chosen = this.distinct.get(hits)!
    return chosen.map(({ failing }) => {
      const [first, second = first] = failing.flat()
      const crashing = kind === 'maintenance-crash' ? [this.brokers.filter(broker => broker !== first)] : []
      return {
        kind,
        failing: [...failing, ...crashing],
        label: chosen.length === 1 ? general : label(first!.name, second!.name),
      }
    })
  }

  private whyNotTried(kind: FailureKind): string | undefined {
    const { hits, needsTwoBrokers }: FailureDefinition = FAILURES[kind]
    const { servers } = this.cluster
    if (needsTwoBrokers && this.brokers.length === 1) return 'there is only one broker'
    if (kind === 'broker-cut-off' && servers.length === 1) return 'there is only one server'
    if (kind === 'lag-disk' && timesOf(this.cluster).lagUs > LONGEST_FAILURE_US)
      return 'replica.lag.time.max.ms keeps followers in the ISR for longer than a failure lasts'
    if (hits === 'rack' && this.racks.length === 0) return 'no server has a rack'
    const isOneRack = servers.every(({ rack }) => rack === servers[0]!.rack)
    return kind === 'link-cut' && isOneRack ? 'all servers are in one rack' : undefined
  }

  private ofRacks(kind: FailureKind): ClusterFailure[] {
    const { label }: FailureDefinition = FAILURES[kind]
    const { racks, cluster } = this
    const candidates = racks.map(name => {
      const inside = cluster.servers.filter(({ rack }) => rack === name)
      // Either side of a cut link may be the one that goes on.
      const outside = kind === 'link-cut' ? [cluster.servers.filter(server => !inside.includes(server))] : []
      return { name, ...this.candidate([inside, ...outside]) }
    })
    const hasOneLink = kind === 'link-cut' && racks.length === 2 && cluster.servers.every(({ rack }) => rack !== null)
    if (hasOneLink) return [{ kind, failing: candidates[0]!.failing, label: label(racks[0]!, racks[1]!) }]
    return [...groupBy(candidates, ({ effects }) => effects.toSorted().join(' ')).values()].map(equal => {
      const names = equal.map(({ name }) => name)
      const name = names.length > 1 && names.length === racks.length ? 'a rack' : listed(names, 'or')
      return { kind, failing: equal[0]!.failing, label: label(name, 'the others') }
    })
  }

  /** Chooses the broker or pair with the most effects that no earlier choice has, until no effect is left. */
  private distinctBrokers(isPair: boolean): Candidate[] {
    const { brokers } = this
    const candidates = brokers.flatMap(one =>
      isPair
        ? brokers.filter(other => other !== one).map(other => this.candidate([[one], [other]]))
        : [this.candidate([[one]])],
    )
    const left = new Set(candidates.flatMap(({ effects }) => effects))
    const gain = ({ effects }: Candidate): number => effects.filter(effect => left.has(effect)).length
    const chosen: Candidate[] = []
    while (left.size > 0) {
      const best = candidates.reduce((one, other) => (gain(other) > gain(one) ? other : one))
      chosen.push(best)
      for (const effect of best.effects) left.delete(effect)
    }
    return chosen
  }

  private candidate(failing: FailingServers): Candidate {
    const voters = failing.map(group => group.filter(isVoter).length).join()
    const ways = this.exposed.flatMap((one, index) => [...one.hitBy(failing).keys()].map(way => `${index}:${way}`))
    return { failing, effects: ['quorum', ...ways].map(way => `${voters}/${way}`) }
  }
}
