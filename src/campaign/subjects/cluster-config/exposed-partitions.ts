/**
 * Finds the ways in which a failure can hit the partitions of a class. Two partitions are hit in the same way if they
 * have equally many replicas in each group of failing servers.
 */
import { groupBy } from '../../../base/group-by.ts'
import type { DescribedServer } from '../../../config/described-cluster.ts'
import type { PlacedPartition, TopicClass } from './topic-classes.ts'

/** The groups of servers that a failure hits, each in its own way. */
export type FailingServers = readonly (readonly DescribedServer[])[]

export class ExposedPartitions {
  readonly topicClass: TopicClass
  private readonly brokers: readonly DescribedServer[]
  private readonly ephemeral: ReadonlySet<number>
  private readonly byBroker = new Map<number, PlacedPartition[]>()

  constructor(topicClass: TopicClass, brokers: readonly DescribedServer[]) {
    this.topicClass = topicClass
    this.brokers = brokers
    this.ephemeral = new Set(brokers.filter(({ isEphemeral }) => isEphemeral).map(({ nodeId }) => nodeId))
    for (const { nodeId } of brokers) this.byBroker.set(nodeId, [])
    for (const partition of topicClass.placed)
      for (const id of partition.replicas) this.byBroker.get(id)!.push(partition)
  }

  /** The partitions with a replica on a failing server, by the way in which they are hit. */
  hitBy(failing: FailingServers): Map<string, PlacedPartition[]> {
    const groups = new Map(failing.flatMap((group, index) => group.map(({ nodeId }) => [nodeId, index] as const)))
    const placed = new Set([...groups.keys()].flatMap(id => this.byBroker.get(id) ?? []))
    const possible = this.topicClass.hasUnplaced ? this.worstPlacements(failing) : []
    const wayOf = ({ replicas }: PlacedPartition): string =>
      replicas
        .map(id => `${groups.get(id) ?? '-'}${this.ephemeral.has(id) ? 'e' : ''}`)
        .sort()
        .join()
    return groupBy([...placed, ...possible], wayOf)
  }

  /**
   * For each group, and for all groups together, a placement with as many replicas there as Kafka may choose.
   * Ephemeral disks are taken first.
   */
  private worstPlacements(failing: FailingServers): PlacedPartition[] {
    const hit = new Set(failing.flat())
    const others = this.brokers.filter(broker => !hit.has(broker))
    const preferences = failing.length > 1 ? [failing.flat(), ...failing] : failing
    return preferences.map(preferred => {
      const first = preferred.filter(server => this.brokers.includes(server))
      const order = [
        ...new Set([...first.filter(({ isEphemeral }) => isEphemeral), ...first, ...others, ...this.brokers]),
      ]
      return { name: undefined, replicas: spreadOverRacks(order, this.topicClass.replicationFactor) }
    })
  }
}

/** As in Kafka, a rack gets a further replica only when no other rack with a free broker has fewer. */
function spreadOverRacks(order: readonly DescribedServer[], count: number): number[] {
  const chosen: DescribedServer[] = []
  const inRack = ({ rack }: DescribedServer): number => chosen.filter(other => other.rack === rack).length
  while (chosen.length < count) {
    const free = order.filter(broker => !chosen.includes(broker))
    const fewest = Math.min(...free.map(inRack))
    chosen.push(free.find(broker => inRack(broker) === fewest)!)
  }
  return chosen.map(({ nodeId }) => nodeId)
}
