/**
 * Fetch responses as polls: the records that a client gets, without those below the offset that it asked for and those
 * that its isolation level hides. The offsets that it asks for are its position, so a jump is a seek.
 */
import { CompletedFetch, CorruptBatchError } from '../../client/completed-fetch.ts'
import type { Json } from '../../../history/operation.ts'
import { recordName } from '../../../history/record-name.ts'
import type { FetchResponsePartitionData } from '../../protocol/generated/types.ts'
import { batchPositions, isTransactionalOf } from '../../protocol/records/record-batch.ts'
import type { FetchedPartitionData } from './decode.ts'
import { type FetchOffsets, FetchSessions } from './fetch-sessions.ts'
import type { LogNames } from './log-names.ts'
import type { TappedClient } from './session-tap.ts'
import type { TappedExchange, Subscriber } from './tap.ts'

export const READ_COMMITTED = 1

interface Polled {
  readonly records: { [log: string]: [number, Json][] }
  /** Partitions on which the client has moved since its last poll, and where it goes on. */
  readonly sought: { [log: string]: number }
  /** True if some records may belong to transactions that are open or aborted. */
  mayBeAborted: boolean
}

export class FetchedRecords implements Subscriber<TappedClient> {
  private readonly names: LogNames
  private readonly sessions: FetchSessions
  /** By connection and log: the offset that follows what the client has got. */
  private readonly positions = new Map<string, Map<string, number>>()

  constructor(names: LogNames) {
    this.names = names
    this.sessions = new FetchSessions(names)
  }

  read({ request, onResponse }: TappedExchange<'read'>, client: TappedClient): void {
    const offsets = this.sessions.offsetsOf(client.broker, request)
    onResponse(({ errorCode, sessionId, fetched }) => {
      if (errorCode !== 0) return
      this.sessions.keep(client.broker, sessionId, offsets)
      this.record(client, this.poll(fetched, request.isolationLevel === READ_COMMITTED, offsets, client.connection))
    })
  }

  /** The client has left: its next connection is another reader. */
  closed({ connection }: TappedClient): void {
    this.positions.delete(connection)
  }

  private poll(
    fetched: readonly FetchedPartitionData[],
    readCommitted: boolean,
    offsets: FetchOffsets,
    connection: string,
  ): Polled {
    const polled: Polled = { records: {}, sought: {}, mayBeAborted: false }
    let positions = this.positions.get(connection)
    if (positions === undefined) this.positions.set(connection, (positions = new Map()))
    for (const { data, ...partition } of fetched) {
      if (data.records === null || data.records.length === 0) continue
      const log = this.names.partition(partition)
      const from = log === undefined ? undefined : offsets.get(log)
      if (log === undefined || from === undefined) continue
      const { records, next } = recordsFrom(data, from, readCommitted)
      if (positions.get(log) !== from) polled.sought[log] = from
      positions.set(log, next)
      if (records.length > 0) polled.records[log] = records
      polled.mayBeAborted ||= !readCommitted && hasTransactions(data.records)
    }
    return polled
  }

  private record({ history, connection: consumer }: TappedClient, { records, sought, mayBeAborted }: Polled): void {
    if (Object.keys(sought).length > 0) history.invoke('seek', sought, { consumer }).ok(null)
    if (Object.keys(records).length === 0) return
    const extra = mayBeAborted ? { consumer, isolation: 'read_uncommitted' } : { consumer }
    history.invoke('poll', POLL, extra).ok([['poll', records]])
  }
}

const POLL: Json = Object.freeze([['poll']])

/** The records that a correct consumer delivers from this response. */
export function recordsFrom(
  data: FetchResponsePartitionData,
  fetchOffset: number,
  readCommitted: boolean,
): { readonly records: [number, Json][]; readonly next: number } {
  const fetch = new CompletedFetch({ key: '', topic: '', fetchOffset }, '', data, {
    nodeId: -1,
    checkCrcs: true,
    readCommitted,
  })
  const records: [number, Json][] = []
  try {
    while (!fetch.isConsumed)
      for (const record of fetch.take(Infinity)) records.push([record.offset, recordName(record)])
  } catch (error) {
    // The client finds the batch corrupt, too, and gets no records from it.
    if (!(error instanceof CorruptBatchError)) throw error
  }
  return { records, next: fetch.nextFetchOffset }
}

const hasTransactions = (records: Uint8Array): boolean =>
  batchPositions(records).some(at => isTransactionalOf(records, at))
