/**
 * Recognizes the barriers that one process writes to one topic. Instead of asking for the end of a changelog, a process
 * may write a record there and read until that record arrives. A barrier has the id of no input, but neither has a total
 * such as `{ account, total }`. The difference is that a barrier is written for one load, which waits for it, whereas
 * totals are written whether or not anything reads them.
 */
import { groupBy } from '../../../base/group-by.ts'
import { cellsOf } from '../../verdict/observation/rows.ts'
import { possibleIdsOf, sideEffectOfSent } from '../../side-effects.ts'

type Written = Parameters<typeof possibleIdsOf>[0]

interface Write {
  readonly partition: string
  readonly offset: number
  /** They are only decoded if the process also reads the topic. */
  readonly records: () => readonly Written[]
  /** The fields of each record. Empty if one has the id of an input. */
  forms?: readonly string[]
  /** The process has fetched the topic while this was its last write in the partition. */
  precedesFetch?: true
  /** The load that has got it while it was the last. */
  load?: number
  /** The process has committed other input before it got this write, so it has not waited for it. */
  isPassed?: true
}

const formOf = (record: Written): string => [...cellsOf(sideEffectOfSent('', record)).keys()].sort().join()

export class Barriers {
  private readonly isInput: (id: number) => boolean
  private readonly writes: Write[] = []
  private readonly last = new Map<string, Write>()
  private readonly got = new Map<string, { readonly next: number; readonly load: number }>()

  constructor(isInput: (id: number) => boolean) {
    this.isInput = isInput
  }

  wrote(partition: string, offset: number, records: Write['records']): void {
    const write = { partition, offset, records }
    this.writes.push(write)
    this.last.set(partition, write)
    // The record may arrive before its acknowledgement.
    this.match(partition)
  }

  fetches(): void {
    for (const write of this.last.values()) write.precedesFetch = true
  }

  getsRecords(partition: string, next: number, load: number): void {
    this.got.set(partition, { next, load })
    this.match(partition)
  }

  commitsOtherTopic(): void {
    for (const write of this.last.values()) if (write.load === undefined) write.isPassed = true
  }

  /** A fault may end a load before its barrier, so only a run without faults can show more than this. */
  get mayExist(): boolean {
    return this.writes.some(one => (one.precedesFetch ?? one.load) !== undefined && this.formsOf(one).length > 0)
  }

  /** The loads that have read a barrier: each record with its fields was read by a load of its own. */
  get loads(): ReadonlySet<number> {
    const records = this.writes.flatMap(write => this.formsOf(write).map(form => ({ ...write, form })))
    const barriers = [...groupBy(records, ({ form }) => form).values()].filter(
      alike =>
        alike.every(({ load }) => load !== undefined) &&
        alike.some(({ isPassed }) => !isPassed) &&
        new Set(alike.map(({ partition, load }) => `${partition} ${load}`)).size === alike.length,
    )
    return new Set(barriers.flat().map(({ load }) => load!))
  }

  private match(partition: string): void {
    const write = this.last.get(partition)
    const got = this.got.get(partition)
    if (write !== undefined && got !== undefined && write.offset < got.next) write.load ??= got.load
  }

  private formsOf(write: Write): readonly string[] {
    if (write.forms !== undefined) return write.forms
    const records = write.records()
    const hasInput = records.some(record => [...possibleIdsOf(record)].some(this.isInput))
    return (write.forms = hasInput ? [] : records.map(formOf))
  }
}
