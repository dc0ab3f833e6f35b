/** Records that a share group has in flight in one partition, as the leader of the share-partition keeps them. */
import type { ObservationOf } from '../../../src/simulator/api/observation.ts'
import type { GroupTimeline } from './timeline.ts'
import { addValue, type GrowingTrack } from './track.ts'

type InFlight = NonNullable<GroupTimeline['inFlight'][string][number][1]>
type Range = InFlight['records'][number]

/** What a record is after each change of it; `initialized` and `start` concern no single record. */
const STATES: Readonly<Record<string, string>> = {
  acquired: 'acquired',
  released: 'available',
  acknowledged: 'acknowledged',
  archived: 'archived',
}

export class SharePartitionTracker {
  readonly inFlight: GrowingTrack<InFlight | null> = []
  private records: readonly Range[] = []

  observe(event: ObservationOf<'share-records'>, time: number, by: string): void {
    const { change, firstOffset, lastOffset, deliveryCount: deliveries, startOffset } = event
    const state = STATES[change]
    if (change === 'initialized') this.records = []
    else if (state !== undefined) this.set({ firstOffset, lastOffset, state, by, deliveries })
    this.records = without(this.records, 0, startOffset - 1)
    addValue(this.inFlight, time, { startOffset, records: this.records })
  }

  /** The group is deleted. */
  end(time: number): void {
    this.records = []
    addValue(this.inFlight, time, null)
  }

  /** Sets the state of a range of records, which replaces the state that they had before. */
  private set(range: Range): void {
    const records = [...without(this.records, range.firstOffset, range.lastOffset), range]
    this.records = records.sort((a, b) => a.firstOffset - b.firstOffset).reduce(joined, [])
  }
}

function without(records: readonly Range[], first: number, last: number): Range[] {
  return records.flatMap(range => [
    ...(range.firstOffset < first ? [{ ...range, lastOffset: Math.min(range.lastOffset, first - 1) }] : []),
    ...(range.lastOffset > last ? [{ ...range, firstOffset: Math.max(range.firstOffset, last + 1) }] : []),
  ])
}

/** Joins a range with the previous range, if both are the same but for their offsets. */
function joined(records: Range[], range: Range): Range[] {
  const last = records.at(-1)
  if (
    last !== undefined &&
    last.lastOffset + 1 === range.firstOffset &&
    last.state === range.state &&
    last.by === range.by &&
    last.deliveries === range.deliveries
  )
    records[records.length - 1] = { ...last, lastOffset: range.lastOffset }
  else records.push(range)
  return records
}
