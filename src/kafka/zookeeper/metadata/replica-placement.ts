/**
 * Places the replicas of new partitions (AdminUtils#assignReplicasToBrokers). Brokers are lined up so that racks
 * alternate. First replicas go round this line; the others follow at a distance that grows after each round.
 */
import { ApiError } from '../../protocol/api-error.ts'
import { ErrorCode } from '../../protocol/errors.ts'

export interface PlacedBroker {
  readonly id: number
  readonly rack: string | null
}

export interface Placement {
  readonly firstPartition: number
  readonly partitions: number
  readonly replicationFactor: number
  /** Position of the first replica of partition 0, and the first distance; each below the number of brokers. */
  readonly startIndex: number
  readonly shift: number
}

/** The assignment of more partitions would not fit into a znode (jute.maxbuffer). */
const MAX_PARTITIONS = 100_000

/** @throws ApiError if only some brokers have a rack */
export function checkRacks(brokers: readonly PlacedBroker[]): void {
  if (new Set(brokers.map(({ rack }) => rack === null)).size > 1)
    throw new ApiError(ErrorCode.UNKNOWN_SERVER_ERROR, 'Not all brokers have rack information.')
}

/** Returns the replicas of each new partition. Brokers without racks count as one rack. @throws ApiError */
export function placeReplicas(brokers: readonly PlacedBroker[], placement: Placement): number[][] {
  const { firstPartition, partitions, replicationFactor, startIndex } = placement
  const count = brokers.length
  if (partitions <= 0) throw new ApiError(ErrorCode.INVALID_PARTITIONS, 'Number of partitions must be larger than 0.')
  if (replicationFactor <= 0 || replicationFactor > count)
    throw new ApiError(
      ErrorCode.INVALID_REPLICATION_FACTOR,
      replicationFactor <= 0
        ? 'Replication factor must be larger than 0.'
        : `Replication factor: ${replicationFactor} larger than available brokers: ${count}.`,
    )
  if (partitions > MAX_PARTITIONS) throw new ApiError(ErrorCode.UNKNOWN_SERVER_ERROR, 'Too many partitions.')
  checkRacks(brokers)
  const line = alternatingRacks(brokers)
  const racks = new Set(brokers.map(({ rack }) => rack)).size
  let { shift } = placement
  return Array.from({ length: partitions }, (_, index) => {
    const partition = firstPartition + index
    if (partition > 0 && partition % count === 0) shift++
    const first = (partition + startIndex) % count
    const replicas = [line[first]!]
    const usedRacks = new Set([line[first]!.rack])
    for (let step = 0; replicas.length < replicationFactor; step++) {
      const broker = line[(first + 1 + ((shift * racks + step) % (count - 1))) % count]!
      if (replicas.includes(broker) || (usedRacks.has(broker.rack) && usedRacks.size < racks)) continue
      replicas.push(broker)
      usedRacks.add(broker.rack)
    }
    return replicas.map(({ id }) => id)
  })
}

/** The first broker of each rack, then the second of each, and so on. */
function alternatingRacks(brokers: readonly PlacedBroker[]): PlacedBroker[] {
  const round = ({ id, rack }: PlacedBroker): number =>
    brokers.filter(other => other.rack === rack && other.id < id).length
  return [...brokers].sort((a, b) => round(a) - round(b) || ((a.rack ?? '') < (b.rack ?? '') ? -1 : 1))
}
