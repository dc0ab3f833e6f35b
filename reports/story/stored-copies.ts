/** Finds the records in the brokers' logs that contain the id of an input record, and what became of each. */
import type { BatchCell, PartitionTimeline, Timeline } from '../trace/timeline/timeline.ts'
import { hasName } from '../trace/timeline/causes.ts'
import type { PartitionOffset } from './find-subject.ts'
import { type AppendedRecord, replicasWith } from './leader-appends.ts'

export interface StoredCopy extends PartitionOffset {
  readonly batch: BatchCell
  /** When a broker first stored it. */
  readonly time: number
  /**
   * `lost` means that every replica truncated or lost the record. `aborted` and `open` mean that read_committed
   * consumers do not receive it, because its transaction was aborted or never ended.
   */
  readonly outcome: 'stored' | 'lost' | 'aborted' | 'open'
}

/** Returns the records with this id, except the input itself. Successive records at one offset count separately. */
export function copiesOf(id: string, record: PartitionOffset, timeline: Timeline): StoredCopy[] {
  const transactional = transactionalProducers(timeline)
  return Object.entries(timeline.partitions).flatMap(([partition, log]) =>
    partition.startsWith('__')
      ? []
      : cellsWith(id, log)
          .filter(({ offset }) => partition !== record.partition || offset !== record.offset)
          .map(({ offset, cells }) => ({
            partition,
            offset,
            batch: cells[0]!,
            time: Math.min(...cells.map(({ from }) => from)),
            outcome: fateOf(offset, cells, log, transactional),
          })),
  )
}

const transactionalProducers = ({ transactions }: Timeline) =>
  new Set(Object.values(transactions).flatMap(track => track.map(([, state]) => state?.producerId)))

export function outcomeOfAppend(append: AppendedRecord, timeline: Timeline): StoredCopy['outcome'] {
  const cells = replicasWith(append, timeline).map(({ cell }) => cell)
  return fateOf(append.offset, cells, timeline.partitions[append.partition]!, transactionalProducers(timeline))
}

interface Found {
  readonly offset: number
  /** The batch with the record, in all replicas. */
  readonly cells: readonly BatchCell[]
}

function cellsWith(id: string, { replicas, contents }: PartitionTimeline): Found[] {
  /** Maps a batch's checksum to the positions of its records that contain the id. */
  const positions = new Map<number, readonly number[]>()
  const found = new Map<string, { readonly offset: number; readonly cells: BatchCell[] }>()
  for (const cell of Object.values(replicas).flatMap(({ batches }) => batches)) {
    const { crc, writtenCrc, firstOffset } = cell
    let within = positions.get(crc)
    if (within === undefined) {
      const texts = contents[crc] ?? []
      within = texts.flatMap((text, position) => (text !== null && hasName(text, id) ? [position] : []))
      positions.set(crc, within)
    }
    for (const position of within) {
      const offset = firstOffset + position
      const key = `${offset} ${writtenCrc ?? crc}`
      const known = found.get(key)
      if (known === undefined) found.set(key, { offset, cells: [cell] })
      else known.cells.push(cell)
    }
  }
  return [...found.values()]
}

const isLost = ({ gone }: BatchCell): boolean => gone !== null && (gone.how === 'truncated' || gone.how === 'lost')

function fateOf(
  offset: number,
  cells: readonly BatchCell[],
  { replicas }: PartitionTimeline,
  transactional: ReadonlySet<number | undefined>,
): StoredCopy['outcome'] {
  if (cells.every(isLost)) return 'lost'
  const { producerId } = cells[0]!
  if (!transactional.has(producerId)) return 'stored'
  const markers = Object.values(replicas)
    .flatMap(({ batches }) => batches)
    .filter(cell => cell.marker !== null && cell.producerId === producerId && cell.firstOffset > offset)
    .filter(cell => !isLost(cell))
    .sort((a, b) => a.firstOffset - b.firstOffset)
  if (markers.length === 0) return 'open'
  return markers[0]!.marker === 'commit' ? 'stored' : 'aborted'
}
