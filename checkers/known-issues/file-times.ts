/**
 * When a broker has written the files of a log, by its own clock. A load and a cleaning do not change the modification
 * time of a segment. An append and a truncation do, and so does a move to another log directory.
 */
import type { ObservationOf } from '../../src/simulator/api/observation.ts'
import { type Detectors, type InPartition, keyOf } from './detector.ts'

/** A write to the segments that hold the offsets from `first` to `last`. */
interface Write {
  readonly first: number
  readonly last: number
  readonly wallClock: number
}

export class FileTimes {
  /** By host and partition. */
  private readonly writes = new Map<string, Write[]>()
  /** By host: the partitions that its current process has loaded. */
  private readonly loaded = new Map<string, Set<string>>()

  readonly detectors: Detectors = {
    'process-started': (_event, node) => void this.loaded.delete(node),
    'log-append': (event, node) => this.add(event, node, event.batch.baseOffset, event.batch.lastOffset),
    'log-truncate': (event, node) => this.add(event, node, event.endOffset - 1, event.endOffset),
    'log-loaded': (event, node) => {
      const loaded = this.loaded.get(node) ?? new Set<string>()
      // A process loads a log again only if a copy has replaced it.
      if (loaded.has(keyOf(event))) this.add(event, node, 0, event.endOffset)
      else if (event.bytesDropped > 0) this.add(event, node, event.endOffset - 1, event.endOffset)
      this.loaded.set(node, loaded.add(keyOf(event)))
    },
    'log-deleted': (event, node) => {
      this.loaded.get(node)?.delete(keyOf(event))
      this.writes.delete(`${node} ${keyOf(event)}`)
    },
  }

  /** The latest time that the segments which a cleaning has replaced can have had. */
  lastWriteOf(cleaning: ObservationOf<'log-cleaned'>, node: string): number {
    return (this.writes.get(`${node} ${keyOf(cleaning)}`) ?? [])
      .filter(({ first, last }) => first < cleaning.to && last >= cleaning.from)
      .reduce((latest, { wallClock }) => Math.max(latest, wallClock), -1)
  }

  private add(event: InPartition & { readonly wallClock?: number }, node: string, first: number, last: number): void {
    if (event.wallClock === undefined) return
    const key = `${node} ${keyOf(event)}`
    let writes = this.writes.get(key)
    if (writes === undefined) this.writes.set(key, (writes = []))
    writes.push({ first, last, wallClock: event.wallClock })
  }
}
