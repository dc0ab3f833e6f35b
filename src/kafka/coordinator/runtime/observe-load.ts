/**
 * Finds the values that a coordinator has loaded although their keys have left the log meanwhile. As in Kafka, nothing
 * holds up the cleaner during a load, and each read sees the segments of that moment (CoordinatorLoaderImpl#doLoad).
 * This only serves observers: the coordinator keeps what it has read.
 */
import type { OutdatedValue } from '../../../simulator/api/observations/coordinator.ts'
import { keysIn } from '../../storage/cleaner/observe-cleaning.ts'
import { keyText } from '../../storage/cleaner/offset-map.ts'
import type { Segment } from '../../storage/segment.ts'
import { type CoordinatorRecord, encodeCoordinatorKey } from '../coordinator-record.ts'
import type { RecordPosition, StateVisitor } from '../load-state.ts'
import type { CoordinatorState } from './shard.ts'

interface Loaded {
  readonly offset: number
  /** Absent for a marker. */
  readonly record?: CoordinatorRecord
  readonly apply: (state: CoordinatorState) => void
}

export class LoadObserver implements StateVisitor {
  private readonly visitor: StateVisitor
  private readonly loaded: Loaded[] = []
  /** By key. */
  private readonly outdated = new Map<string, OutdatedValue>()
  private segments: readonly Segment[] = []

  constructor(visitor: StateVisitor) {
    this.visitor = visitor
  }

  get outdatedValues(): readonly OutdatedValue[] {
    return [...this.outdated.values()]
  }

  record(record: CoordinatorRecord, at: RecordPosition): void {
    this.visitor.record(record, at)
    this.loaded.push({ offset: at.offset, record, apply: state => state.replay(record, at) })
  }

  endTransaction(...marker: Parameters<StateVisitor['endTransaction']>): void {
    this.visitor.endTransaction(...marker)
    this.loaded.push({ offset: marker[3], apply: state => state.replayEndTransaction(...marker) })
  }

  /** Call before each read, and before the load ends, with the current segments of the log. */
  follow(segments: readonly Segment[]): void {
    // A roll only adds a segment at the end.
    const isReplaced = this.segments.some((segment, index) => segment !== segments[index])
    this.segments = [...segments]
    if (!isReplaced) return
    const left = keysIn(segments)
    const readUpTo = this.loaded.at(-1)?.offset ?? -1
    const latest = new Map(this.loaded.flatMap(one => (one.record === undefined ? [] : [[keyOf(one.record), one]])))
    for (const [key, { offset, record }] of latest) {
      if (record?.value !== null && !left.has(key) && !this.outdated.has(key))
        this.outdated.set(key, { key, offset, readUpTo })
    }
  }

  /** Applies to an empty state all that was loaded, except the values of the keys that have left the log. */
  replayOthers<S extends CoordinatorState>(state: S): S {
    for (const { record, apply } of this.loaded) {
      if (record === undefined || record.value === null || !this.outdated.has(keyOf(record))) apply(state)
    }
    return state
  }
}

function keyOf(record: CoordinatorRecord): string {
  return keyText(encodeCoordinatorKey(record))
}
