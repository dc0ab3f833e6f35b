/**
 * The mechanisms of known behaviours (known-behaviour.ts) that nodes reported while a trial ran, and the producer of
 * each appended batch. A finding names offsets as evidence; it concerns the producers that wrote the batches there.
 */
import type { MendId } from '../../src/config/mends.ts'
import type { ObservedEvent } from '../contract.ts'
import type { Detection } from './detector.ts'

export interface Mechanism {
  readonly mend: MendId
  /** `topic-partition`; empty: for findings that name no partition. */
  readonly key: string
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
  /**
   * `topic-partition producerId` if a broker rejected a batch of the producer although it held the batch among its last
   * five.
   */
  readonly wronglyRefused = new Set<string>()
  /** By partition, three numbers for each batch: first offset, last offset, producer id. */
  private readonly writers = new Map<string, number[]>()

  /** Adds one mechanism for each key of the detection. */
  add(
    { mend, keys, producerId, coordinatorTopic, alsoCauses, text, ...detection }: Detection,
    event: ObservedEvent,
    time: number,
  ): void {
    const node = detection.node ?? event.host
    for (const key of keys) {
      this.list.push({
        mend,
        key,
        ...(producerId === undefined ? {} : { producerId }),
        ...(coordinatorTopic === undefined ? {} : { coordinatorTopic }),
        ...(alsoCauses === undefined ? {} : { alsoCauses }),
        node,
        time,
        // Some texts end with a comma, which is right only before `on ...`.
        // What follows a colon is a sentence of its own, to which no place can be added.
        text: key === '' || text.includes(': ') ? `${node} ${text.replace(/,$/, '')}.` : `${node} ${text} on ${key}.`,
        event,
      })
    }
  }

  /** Removes the mechanisms of a behaviour that has ended and leaves no damage. */
  withdraw(mend: MendId): void {
    this.list.splice(0, this.list.length, ...this.list.filter(one => one.mend !== mend))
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
