/** Subscribes to the tap of each client outside, to turn its requests into the operations of a history. */
import type { ClientHistory, HistoryRecorder } from '../../../history/history-recorder.ts'
import { TappedOffsets } from './committed-offsets.ts'
import { FetchedRecords } from './fetched-records.ts'
import { GroupMembers } from './group-members.ts'
import { LogNames, type TopicIds } from './log-names.ts'
import { SentRecords } from './sent-records.ts'
import { ConnectionTap, type Subscriber, type Tap } from './tap.ts'
import { TappedTransactions } from './transactions.ts'

/** The client's end of a connection. Clients with the same client id share a machine, but no connection. */
export interface TappedClient {
  /** Its machine. */
  readonly host: string
  /** Unique in a session. */
  readonly connection: string
  readonly broker: string
  readonly history: ClientHistory
}

export class SessionTap {
  private readonly recorder: HistoryRecorder
  private readonly transactions = new TappedTransactions()
  private readonly sent: SentRecords
  private readonly subscribers: readonly Subscriber<TappedClient>[]
  private connections = 0

  constructor(recorder: HistoryRecorder, topics: TopicIds) {
    const names = new LogNames(topics)
    this.recorder = recorder
    this.sent = new SentRecords(names, this.transactions)
    const offsets = new TappedOffsets(names, this.transactions)
    this.subscribers = [this.sent, new FetchedRecords(names), this.transactions, new GroupMembers(names), offsets]
  }

  readonly tap: Tap = (host, broker) => {
    const client = { host, broker, connection: `${host}#${++this.connections}`, history: this.recorder.client(host) }
    return new ConnectionTap().subscribe(client, ...this.subscribers)
  }

  /** The session is over. What has no response by now stays unknown. */
  finish(): void {
    this.sent.finish()
    this.transactions.finish()
  }
}
