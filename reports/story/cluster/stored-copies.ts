/** Finds the records in the brokers' logs that contain the id of an input record, and what became of each. */
import type { BatchCell, PartitionTimeline, Timeline } from '../../trace/timeline/timeline.ts'
import { hasName } from '../../trace/timeline/causes.ts'
import type { PartitionOffset } from '../find-subject.ts'
import { type AppendedRecord, replicasWith } from './leader-appends.ts'

export interface StoredCopy extends PartitionOffset {
  readonly batch: BatchCell
  /** The time at which a broker first stored the record. */
  readonly time: number
  /**
   * `lost` means that every replica truncated or lost the record. `aborted` and `open` mean that read_committed
   * consumers do not receive it, because its transaction was aborted or never ended.
   */
  readonly outcome: 'stored' | 'lost' | 'aborted' | 'open'
}

/** Returns the records with this id, except the input itself. Successive records at one offset count separately. */
export function copiesOf(id: string, record: PartitionOffset, timeline: Timeline): StoredCopy[] {
  const transactionalProducerIds = transactionalProducers(timeline)
  return Object.entries(timeline.partitions).flatMap(([partition, log]) =>
    partition.startsWith('__')
      ? []
      : recordsWithId(id, log)
          .filter(({ offset }) => partition !== record.partition || offset !== record.offset)
          .map(({ offset, batchCopies }) => ({
            partition,
            offset,
            batch: batchCopies[0]!,
            time: Math.min(...batchCopies.map(({ from }) => from)),
            outcome: outcomeOf(offset, batchCopies, log, transactionalProducerIds),
          })),
  )
}

const transactionalProducers = ({ transactions }: Timeline) =>
  new Set(Object.values(transactions).flatMap(track => track.map(([, state]) => state?.producerId)))

export function outcomeOfAppend(append: AppendedRecord, timeline: Timeline): StoredCopy['outcome'] {
  const batchCopies = replicasWith(append, timeline).map(({ cell }) => cell)
  return outcomeOf(append.offset, batchCopies, timeline.partitions[append.partition]!, transactionalProducers(timeline))
}

interface RecordInReplicas {
  readonly offset: number
  /** Each replica's copy of the batch that has the record. */
  readonly batchCopies: readonly BatchCell[]
}

function recordsWithId(id: string, { replicas, contents }: PartitionTimeline): RecordInReplicas[] {
  // This caches, by a batch's checksum, the positions of its records that contain the id.
  const positions = new Map<number, readonly number[]>()
  const found = new Map<string, { readonly offset: number; readonly batchCopies: BatchCell[] }>()
  for (const cell of Object.values(replicas).flatMap(({ batches }) => batches)) {
    const { crc, writtenCrc, firstOffset } = cell
    let matching = positions.get(crc)
    if (matching === undefined) {
      const texts = contents[crc] ?? []
      matching = texts.flatMap((text, position) => (text !== null && hasName(text, id) ? [position] : []))
      positions.set(crc, matching)
    }
    for (const position of matching) {
      const offset = firstOffset + position
      // Compaction changes a batch's checksum, so the original one identifies the record across replicas.
      const key = `${offset} ${writtenCrc ?? crc}`
      const known = found.get(key)
      if (known === undefined) found.set(key, { offset, batchCopies: [cell] })
      else known.batchCopies.push(cell)
    }
  }
  return [...found.values()]
}

const isLost = ({ gone }: BatchCell): boolean => gone !== null && (gone.how === 'truncated' || gone.how === 'lost')

function outcomeOf(
  offset: number,
  batchCopies: readonly BatchCell[],
  { replicas }: PartitionTimeline,
  transactionalProducerIds: ReadonlySet<number | undefined>,
): StoredCopy['outcome'] {
  if (batchCopies.every(isLost)) return 'lost'
  const { producerId } = batchCopies[0]!
  if (!transactionalProducerIds.has(producerId)) return 'stored'
  const markers = Object.values(replicas)
    .flatMap(({ batches }) => batches)
    .filter(cell => cell.marker !== null && cell.producerId === producerId && cell.firstOffset > offset)
    .filter(cell => !isLost(cell))
    .sort((a, b) => a.firstOffset - b.firstOffset)
  if (markers.length === 0) return 'open'
  return markers[0]!.marker === 'commit' ? 'stored' : 'aborted'
}
