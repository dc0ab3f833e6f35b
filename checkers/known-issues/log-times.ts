/** When logs grew and shrank: the first steps of mechanisms that show only much later (`Detection.since`). */
import { type Detectors, type InPartition, keyOf } from './detector.ts'

export class LogTimes {
  /** By partition, two numbers for each batch that a leader appended: its last offset, and the time. */
  private readonly appends = new Map<string, number[]>()
  /** By partition, two numbers for each move of a replica's log start: the new offset, and the time. */
  private readonly logStarts = new Map<string, number[]>()

  readonly detectors: Detectors = {
    'log-append': (event, _node, time) => {
      if (event.asLeader) note(this.appends, event, event.batch.lastOffset, time)
    },
    'log-start': (event, _node, time) => note(this.logStarts, event, event.offset, time),
  }

  /** When a log of the partition first reached this offset. */
  appendedAt(key: string, offset: number): number | undefined {
    return firstAtLeast(this.appends.get(key), offset)
  }

  /** When the log start of a replica first passed this offset. */
  removedAt(key: string, offset: number): number | undefined {
    return firstAtLeast(this.logStarts.get(key), offset + 1)
  }
}

function note(lists: Map<string, number[]>, where: InPartition, offset: number, time: number): void {
  const key = keyOf(where)
  const list = lists.get(key)
  if (list === undefined) lists.set(key, [offset, time])
  else list.push(offset, time)
}

function firstAtLeast(list: readonly number[] = [], offset: number): number | undefined {
  for (let i = 0; i < list.length; i += 2) if (list[i]! >= offset) return list[i + 1]
  return undefined
}
