/**
 * The mechanisms of known issues (known-issues.ts) that nodes reported while a trial ran, and the producer of
 * each appended batch. A finding names offsets as evidence; it concerns the producers that wrote the batches there.
 */
import type { KnownIssueId } from '../../src/config/known-issues/known-issues.ts'
import type { ObservedEvent } from '../contract.ts'
import { CoordinatorMap } from './coordinator-map.ts'
import type { Detection } from './detector.ts'
import { LogTimes } from './log-times.ts'
import { isPartitionKey } from './subjects.ts'

export interface Mechanism {
  readonly issue: KnownIssueId
  /** The subject that it touches: `topic-partition`, or a key of subjects.ts. */
  readonly key: string
  /** See `Detection`. */
  readonly since: number
  /** The mechanism explains no anomaly that was complete before this time. */
  readonly harmsFrom: number
  /** See `Detection`. */
  readonly affectsCoordinator?: true
  /** Absent: the mechanism concerns every producer of the partition. */
  readonly producerId?: number
  /** See `Detection`. */
  readonly coordinatorTopic?: string
  /** See `Detection`. */
  readonly alsoCauses?: ReadonlySet<string>
  readonly node: string
  readonly time: number
  readonly text: string
  readonly event: ObservedEvent
}

export class Mechanisms {
  readonly list: Mechanism[] = []
  readonly coordinators = new CoordinatorMap()
  readonly logTimes = new LogTimes()
  /**
   * `topic-partition producerId` if a broker rejected a batch of the producer although it held the batch among its last
   * five.
   */
  readonly wronglyRefused = new Set<string>()
  /** By partition, three numbers for each batch: first offset, last offset, producer id. */
  private readonly writers = new Map<string, number[]>()

  /** Adds one mechanism for each key of the detection. */
  add(
    { issue, keys, producerId, coordinatorTopic, alsoCauses, text, ...detection }: Detection,
    event: ObservedEvent,
    time: number,
  ): void {
    const { node = event.host, since = time } = detection
    for (const key of keys) {
      this.list.push({
        issue,
        key,
        since,
        harmsFrom: detection.isSeenLate === true ? since : time,
        ...(detection.affectsCoordinator === undefined ? {} : { affectsCoordinator: true }),
        ...(producerId === undefined ? {} : { producerId }),
        ...(coordinatorTopic === undefined ? {} : { coordinatorTopic }),
        ...(alsoCauses === undefined ? {} : { alsoCauses }),
        node,
        time,
        // Some texts end with a comma, which is right only before `on ...`.
        text: lacksPlace(text, key) ? `${node} ${text} on ${key}.` : `${node} ${text.replace(/,$/, '')}.`,
        event,
      })
    }
  }

  /** Removes the mechanisms of a behaviour that has ended and leaves no damage. */
  withdraw(issue: KnownIssueId): void {
    this.list.splice(0, this.list.length, ...this.list.filter(one => one.issue !== issue))
  }

  addBatch(key: string, firstOffset: number, lastOffset: number, producerId: number): void {
    const batches = this.writers.get(key)
    if (batches === undefined) this.writers.set(key, [firstOffset, lastOffset, producerId])
    else batches.push(firstOffset, lastOffset, producerId)
  }

  /** Producers of the batches that leaders appended at these offsets, in any epoch. */
  producersAt(key: string, offsets: readonly number[]): ReadonlySet<number> {
    const producers = new Set<number>()
    const batches = this.writers.get(key) ?? []
    for (let i = 0; i < batches.length; i += 3) {
      for (const offset of offsets)
        if (batches[i]! <= offset && offset <= batches[i + 1]!) producers.add(batches[i + 2]!)
    }
    return producers
  }

  /** The first offsets of the batches that leaders appended for the producer, in order. */
  batchesOf(key: string, producerId: number): readonly number[] {
    const batches = this.writers.get(key) ?? []
    return batches.filter((_, i) => i % 3 === 0 && batches[i + 2] === producerId)
  }

  /** True if leaders appended several batches at this offset: a later log has replaced an earlier log there. */
  isRewritten(key: string, offset: number): boolean {
    const batches = this.writers.get(key) ?? []
    return batches.filter((first, i) => i % 3 === 0 && first <= offset && offset <= batches[i + 1]!).length > 1
  }

  /** Producers of the batches that end below `offset`. Every third number in `writers` is a producer id. */
  producersBelow(key: string, offset: number): ReadonlySet<number> {
    const batches = this.writers.get(key) ?? []
    return new Set(batches.filter((_, i) => i % 3 === 2 && batches[i - 1]! < offset))
  }
}

/** What follows a colon is a sentence of its own, to which no place can be added. */
function lacksPlace(text: string, key: string): boolean {
  return isPartitionKey(key) && !text.includes(': ') && !text.includes(` of ${key.slice(0, key.lastIndexOf('-'))}`)
}
