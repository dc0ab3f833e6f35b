/** Observations of a user's service that runs unmodified. All but the first are made only for a trace. */
import type { SqlAccess } from '../../../base/sql/classify.ts'
import { shortened } from '../../../base/text/shortened.ts'

export interface OfLine {
  /**
   * Line of the user's code that led to it, such as `billing.js:48`; null: the service's libraries did it by
   * themselves.
   */
  readonly source: string | null
  /** The lines of the user's code that called that line, the nearest first. */
  readonly callers?: readonly string[]
}

export const NO_LINE: OfLine = { source: null }

/** A call with which a service controls what its consumer fetches. */
export type FetchControl = { readonly groupId: string; readonly topic: string } & (
  | { readonly call: 'seek'; readonly partitions: readonly [number]; readonly offset: number }
  /** Without `partitions`, the call applies to the whole topic. */
  | { readonly call: 'pause' | 'resume'; readonly partitions: readonly number[] | null }
)

/** librdkafka stores an offset in memory, and a commit without offsets of its own sends the stored ones. */
export interface ClientOffsetStore {
  readonly groupId: string
  readonly topic: string
  readonly partition: number
  readonly offset: number
  /** A poll stores the offset when it returns the record, unless `enable.auto.offset.store` is false. */
  readonly by: 'poll' | 'call'
}

/** librdkafka has given up a record. A broker may have stored it all the same. */
export interface DeliveryFailure {
  /** Is -1 if the record has not got a partition yet. */
  readonly partition: number
  readonly error: string
  /** Whether the producer has asked for delivery reports. */
  readonly isReported: boolean
}

export type FileAccess = 'reads' | 'writes' | 'appends to' | 'renames' | 'removes'

const MAX_UNCUT = 32_000

/** Returns the field `uncut` for a text that is too long to be shown, so that reports can search a whole batch. */
export const uncutField = (text: string, shownLength: number): { readonly uncut?: string } =>
  text.length > shownLength ? { uncut: shortened(text, MAX_UNCUT) } : {}

export type ServiceObservation =
  /** The service wrote a line to its output. */
  | { readonly kind: 'service-wrote'; readonly line: string; readonly source?: string | null }
  /** It changes a file, or reads one that it has written. `detail` is the content, or the new path. */
  | (OfLine & {
      readonly kind: 'service-used-file'
      readonly use: FileAccess
      readonly path: string
      readonly detail: string
    })
  /** It has read the stack of an error that has passed through the user's code, as it does to log the error. */
  | (OfLine & {
      readonly kind: 'service-threw'
      readonly error: string
      /** The package that had called the user's code, if it reads the stack: the error has left that code. */
      readonly caughtBy?: string
    })
  /** A fetch has brought records of this `topic-partition`. Also made without a trace. */
  | { readonly kind: 'service-got-records'; readonly partition: string; readonly lastOffset: number }
  /** The first ApiVersions request of a process names its client, or it uses an API that the wire does not show. */
  | { readonly kind: 'service-names-client'; readonly name: string; readonly version: string }
  /** It begins to fetch this `topic-partition` at its end, and has never asked for the committed offset. */
  | { readonly kind: 'service-begins-at-end'; readonly partition: string; readonly offset: number }
  /** It pauses, resumes or moves its consumer. Only kafkajs and librdkafka in the simulation show that. */
  | (OfLine & FetchControl & { readonly kind: 'service-controls-fetch' })
  /** Only librdkafka in the simulation shows these three. */
  | (OfLine & ClientOffsetStore & { readonly kind: 'service-stores-offset' })
  | (OfLine & { readonly kind: 'service-commits-stored'; readonly groupId: string })
  | (OfLine &
      DeliveryFailure & { readonly kind: 'service-delivery-failed'; readonly topic: string; readonly record: string })
  /** Its own code disconnects a consumer. Only kafkajs in the simulation shows that. */
  | (OfLine & { readonly kind: 'service-disconnects'; readonly groupId: string })
  /** It sends a JoinGroup. */
  | {
      readonly kind: 'service-joins'
      readonly groupId: string
      readonly sessionTimeoutMs: number
      /** Its subscription. Absent in older traces. */
      readonly topics?: readonly string[]
    }
  /** What a binary key or value holds that it reads or writes. */
  | { readonly kind: 'record-decoded'; readonly fingerprint: string; readonly text: string }
  /** It sends records to a broker. */
  | (OfLine & {
      readonly kind: 'service-sent'
      /** Number of the request in its process. */
      readonly id: number
      readonly batches: readonly {
        readonly topic: string
        readonly partition: number
        /** Key and value as text. */
        readonly records: readonly string[]
      }[]
    })
  /** A broker has stored the records that it sent to one partition. */
  | (OfLine & {
      readonly kind: 'service-stored'
      /** That of `service-sent`. */
      readonly id: number
      readonly topic: string
      readonly partition: number
      readonly firstOffset: number
      readonly lastOffset: number
    })
  /** Its client reports a send as successful, although no broker has acknowledged some of the records. */
  | {
      readonly kind: 'service-records-dropped'
      /** The name and version of the client. */
      readonly software: string
      readonly topic: string
      /** The number of those records, and the ids that they may carry. */
      readonly records: number
      readonly ids: readonly number[]
    }
  /** Within one send, its client is about to repeat a request. `software` is the name of the client. */
  | { readonly kind: 'service-retries-send'; readonly software: string }
  /** Its client has given up a send to these partitions, and throws. Only kafkajs in the simulation shows that. */
  | { readonly kind: 'service-send-threw'; readonly partitions: readonly string[]; readonly error: string }
  /** Within one send, its client has sent a batch twice, and brokers have acknowledged both copies. */
  | {
      readonly kind: 'service-records-resent'
      /** The name and version of the client. */
      readonly software: string
      readonly topic: string
      readonly partition: number
      /** The first offset of each copy, in ascending order. */
      readonly offsets: readonly number[]
    }
  /** It made an HTTP request to another host. */
  | (OfLine & {
      readonly kind: 'service-called'
      readonly method: string
      readonly url: string
      /** Lines such as `accept: text/html`, with possible credentials masked. Older traces lack them. */
      readonly headers?: readonly string[]
      readonly body: string
      /** More of the body, if `body` is cut off. */
      readonly uncut?: string
      /** What the host responded; null: nothing. */
      readonly status?: number | null
      /** A fault has refused the call, although its status is 2xx. */
      readonly isRefused?: true
      /** The body of the response, with credentials masked. Absent: not known, as in a recording. */
      readonly response?: string
    })
  /** Its HTTP request has reached another program of the trial. `service-called` follows with the response. */
  | (OfLine & {
      readonly kind: 'service-awaits-call'
      readonly method: string
      readonly url: string
      readonly body: string
    })
  /** It gets an HTTP request of the trial. Also made without a trace, for triggers. */
  | {
      readonly kind: 'service-requested'
      readonly id: number
      readonly method: string
      readonly path: string
      /** As in `service-called`. Only with a trace. */
      readonly headers?: readonly string[]
      readonly body: string
    }
  /** It has sent the status of its response to such a request. Also made without a trace. */
  | (OfLine & {
      readonly kind: 'service-responded'
      readonly id: number
      readonly status: number
      /** `accepted`: a 2xx. */
      readonly phase: 'accepted' | 'refused'
      /** As much of the body as was sent with the status. Only with a trace. */
      readonly response?: string
    })
  /** It sends a statement to its database. */
  | (OfLine & {
      readonly kind: 'service-queried'
      /** Number of the statement in its process. */
      readonly id: number
      /** Number of the connection in its process: transactions belong to connections. */
      readonly connection: number
      /** The id of the network connection, which the server knows too. SQLite has none. */
      readonly link?: number
      /** With the values of its parameters. */
      readonly sql: string
      /** More of the statement, if `sql` is cut off. */
      readonly uncut?: string
      /** Only of SQL: what the whole statement does, which `sql` may cut off. Older traces lack it. */
      readonly access?: SqlAccess
      /** Only if it is no SQL: what it writes, such as `key claim:*`; null: nothing. */
      readonly place?: string | null
    })
  /** It got the result of a statement. */
  | (OfLine & {
      readonly kind: 'service-query-ended'
      /** That of `service-queried`. */
      readonly id: number
      /** Such as `INSERT 0 1`, and the first rows. */
      readonly result: string
      /** More of the rows, if `result` leaves some out. */
      readonly uncut?: string
      /** Null: it has succeeded. */
      readonly error: string | null
      /** A transaction is open: what the statement changed does not count yet. */
      readonly isOpen: boolean
      /** Only if it is no SQL: the write has changed nothing. */
      readonly isUnchanged?: true
      /**
       * Only of SQLite: the file that takes its commits, and the number of operations on it since the end of the
       * previous statement. They show which commits a `machine-crash-loss` takes.
       */
      readonly writes?: { readonly path: string; readonly count: number }
    })
  /** It asks to commit offsets. `transactionalId`: they count once this transaction is committed; null: at once. */
  | (OfLine & {
      readonly kind: 'service-commits'
      readonly groupId: string
      readonly offsets: readonly { readonly topic: string; readonly partition: number; readonly offset: number }[]
      readonly transactionalId: string | null
    })
  /** A request of the service failed. Its library may send it again. */
  | (OfLine & {
      readonly kind: 'service-refused'
      readonly request: string
      readonly error: string
    })

/** The kind of fault that stands for holding the write of a real process until its record is committed. */
export const HELD_WRITE = 'clog'

/** How `request` of `service-refused` begins for a commit of offsets. The name of the group follows. */
export const COMMIT_REQUEST = 'commit offsets for group'

/** `request` of `service-refused` for a send to this `topic-partition`. */
export const sendRequest = (partition: string): string => `send records to ${partition}`
