/**
 * Lists the fetches of the user's processes, and decides which records each has brought. An offset alone does not
 * identify a record: a log may reuse it after a truncation, and a deposed leader may append another record there.
 */
import { groupBy } from '../../src/base/group-by.ts'
import { partitionName } from '../../src/base/names/partition-name.ts'
import { baseOffsetOf, batchPositions, crcOf } from '../../src/kafka/protocol/records/record-batch.ts'
import type { ObservedRun } from '../story/service/attempt-log.ts'
import { isHarness } from '../story/host-names.ts'
import { type AppendedRecord, replicasWith } from '../story/cluster/leader-appends.ts'
import { observedEvents } from '../story/observed-events.ts'
import { isSameBatch } from '../trace/timeline/same-batch.ts'
import type { BatchCell } from '../trace/timeline/timeline.ts'
import type { Fetch } from './effects.ts'

/** What the responses of Fetch and ShareFetch have in common. */
interface ResponseBody {
  readonly responses?: readonly {
    readonly partitions: readonly { readonly partitionIndex: number; readonly records?: Uint8Array | null }[]
  }[]
}

interface ReceivedRecords {
  readonly host: string
  readonly time: number
  readonly partitionIndex: number
  readonly records: Uint8Array
}

export function fetchesIn(run: ObservedRun): Fetch[] {
  const served = new ServedBatches(run)
  return observedEvents('client-polled', 'polled', run.timeline, run.trace)
    .filter(({ event }) => !isHarness(event.host))
    .flatMap(({ data, ...observed }) =>
      data.partitions.map(({ topic, partition, firstOffset, lastOffset }): Fetch => {
        const fetch: Fetch = {
          ...observed,
          kind: 'fetch',
          partition: partitionName(topic, partition),
          firstOffset,
          lastOffset,
          hasBrought: record => served.hasBrought(fetch, record),
        }
        return fetch
      }),
    )
}

const spans = ({ firstOffset, lastOffset }: Fetch | BatchCell, offset: number): boolean =>
  firstOffset <= offset && offset <= lastOffset

class ServedBatches {
  private readonly run: ObservedRun
  /** By partition and offset, the batches that any replica has had there. */
  private readonly batches = new Map<string, readonly BatchCell[]>()
  /** By host. Most runs never reuse an offset, so their responses are not read. */
  private received: ReadonlyMap<string, readonly ReceivedRecords[]> | undefined

  constructor(run: ObservedRun) {
    this.run = run
  }

  hasBrought(fetch: Fetch, record: AppendedRecord): boolean {
    if (fetch.partition !== record.partition || !spans(fetch, record.offset)) return false
    const batches = this.batchesAt(record)
    if (batches.every(batch => isSameBatch(batch, record.batch))) return true
    const served = this.lastServed(fetch, batches)
    if (served !== undefined) return isSameBatch(served, record.batch)
    // Without the response, any replica that had the record may have served it.
    const { time } = fetch.event
    return replicasWith(record, this.run.timeline).some(
      ({ cell: { from, gone } }) => from <= time && (gone === null || gone.time > time),
    )
  }

  private batchesAt({ partition, offset }: AppendedRecord): readonly BatchCell[] {
    const key = `${partition} ${offset}`
    if (!this.batches.has(key)) {
      const replicas = Object.values(this.run.timeline.partitions[partition]!.replicas)
      this.batches.set(
        key,
        replicas.flatMap(({ batches }) => batches.filter(batch => spans(batch, offset))),
      )
    }
    return this.batches.get(key)!
  }

  /** Finds the one of these batches that the client has received last. It may buffer records before it returns them. */
  private lastServed({ event, partition }: Fetch, batches: readonly BatchCell[]): BatchCell | undefined {
    this.received ??= groupBy(receivedRecords(this.run), ({ host }) => host)
    for (const { time, partitionIndex, records } of (this.received.get(event.host) ?? []).toReversed()) {
      // A response may name its topics only by id, so the checksum has to tell the topic.
      if (time > event.time || !partition.endsWith(`-${partitionIndex}`)) continue
      const positions = batchPositions(records)
      const found = batches.find(({ firstOffset, crc }) =>
        positions.some(at => baseOffsetOf(records, at) === firstOffset && crcOf(records, at) === crc),
      )
      if (found !== undefined) return found
    }
    return undefined
  }
}

/** Lists the records in the responses of Fetch and ShareFetch, in the order of their arrival. */
function receivedRecords({ timeline, trace }: ObservedRun): ReceivedRecords[] {
  const { length, api, apis, arrivedAt, row } = timeline.messages
  // `api` is twice the index in `apis`, plus 1 for a response.
  const responses = ['Fetch', 'ShareFetch'].map(name => apis.indexOf(name) * 2 + 1)
  const received: ReceivedRecords[] = []
  for (let message = 0; message < length; message++) {
    const time = arrivedAt[message]!
    const sent = time >= 0 && responses.includes(api[message]!) ? trace.at(row[message]!) : undefined
    if (sent?.type !== 'frame') continue
    for (const { partitions } of (sent.frame.body as ResponseBody).responses ?? [])
      for (const { partitionIndex, records } of partitions)
        if (records instanceof Uint8Array && records.length > 0)
          received.push({ host: sent.to, time, partitionIndex, records })
  }
  return received.sort((a, b) => a.time - b.time)
}
