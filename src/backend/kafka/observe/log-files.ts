/** Reads the segments of a partition while a real server writes them. Only what has changed is read again. */
import { readdirSync, readFileSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { batchPositions } from '../../../kafka/protocol/records/record-batch.ts'
import { type BatchHeader, readBatchHeader } from '../../../kafka/storage/batch-header.ts'

/** File timestamps are coarse, so a folder can change again within this time without a new modification time. */
const COARSE_MS = 50

export interface StoredBatch extends BatchHeader {
  /** The segment, in which the batch begins at `position`. */
  readonly bytes: Uint8Array
}

export interface LogOnDisk {
  readonly batches: readonly StoredBatch[]
  /** Base offset of the first segment. */
  readonly startOffset: number
  readonly endOffset: number
}

interface Segment {
  readonly stamp: string
  readonly batches: readonly StoredBatch[]
}

function stampOf(path: string): string {
  const { ino, size, mtimeMs } = statSync(path)
  return `${ino} ${size} ${mtimeMs}`
}

export class LogFiles {
  private readonly folder: string
  private segments = new Map<string, Segment>()
  /** Time of the folder's last change, once that is old enough to be trusted. */
  private listedAt: number | undefined = undefined

  constructor(folder: string) {
    this.folder = folder
  }

  /** @returns undefined if nothing has changed, or if the server is renaming files right now */
  read(): LogOnDisk | undefined {
    try {
      return this.readChanges()
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === 'ENOENT') return undefined
      throw error
    }
  }

  private readChanges(): LogOnDisk | undefined {
    const { folder, segments } = this
    const { mtimeMs } = statSync(folder)
    const isKnown = (name: string): boolean => segments.get(name)?.stamp === stampOf(join(folder, name))
    const active = [...segments.keys()].at(-1)
    if (mtimeMs === this.listedAt && active !== undefined && isKnown(active)) return undefined
    const isOld = Date.now() - mtimeMs > COARSE_MS
    const files = readdirSync(folder).sort()
    const names = files.filter(name => /^\d+\.log$/.test(name))
    // The log cleaner has deleted old segments, but has not renamed their replacement yet.
    if (names.length === 0 || files.some(name => name.endsWith('.swap'))) return undefined
    const read = names.map(name => [name, isKnown(name) ? segments.get(name)! : this.segment(name)] as const)
    const isSame = read.length === segments.size && read.every(([name, one]) => segments.get(name) === one)
    this.segments = new Map(read)
    this.listedAt = isOld ? mtimeMs : undefined
    if (isSame) return undefined
    const batches = read.flatMap(([, segment]) => segment.batches)
    const endOffset = Math.max(Number.parseInt(names.at(-1)!, 10), (batches.at(-1)?.lastOffset ?? -1) + 1)
    return { batches, startOffset: Number.parseInt(names[0]!, 10), endOffset }
  }

  /** A batch that is half written is left for the next read. */
  private segment(name: string): Segment {
    const path = join(this.folder, name)
    const stamp = stampOf(path)
    const bytes = readFileSync(path)
    return { stamp, batches: batchPositions(bytes).map(at => ({ ...readBatchHeader(bytes, at), bytes })) }
  }
}

export interface LogChange {
  /** The offset to which the log was truncated, or undefined if it was not. */
  readonly truncatedTo: number | undefined
  readonly appended: readonly StoredBatch[]
}

/** Detects truncation by a lower end offset or a changed leader epoch. Compaction and retention cause neither. */
export function changeOf(before: LogOnDisk, after: LogOnDisk): LogChange {
  const epochs = new Map(after.batches.map(({ baseOffset, leaderEpoch }) => [baseOffset, leaderEpoch]))
  const gone = before.batches.find(
    ({ baseOffset, lastOffset, leaderEpoch }) =>
      lastOffset >= after.endOffset || (epochs.get(baseOffset) ?? leaderEpoch) !== leaderEpoch,
  )
  const from = gone?.baseOffset ?? before.endOffset
  return { truncatedTo: gone?.baseOffset, appended: after.batches.filter(({ baseOffset }) => baseOffset >= from) }
}
