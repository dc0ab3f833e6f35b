/** What a user writes about the surroundings of a service: its records, their schemas, seeded rows and responses. */
import type { UserTopic } from '../../../../workloads/user/fed-topics.ts'
import type { Generated, RecordData, RecordHeaders } from '../../../../workloads/user/input/record-parts.ts'

export type { RecordData, RecordHeaders }

/** A schema with options. Give one of `file`, `avro`, `protobuf` and `json`. */
export interface SchemaOptions {
  /** Relative to the file of the definition: Avro (`.avsc`), protobuf (`.proto`) or JSON Schema (`.json`). */
  readonly file?: string
  /** An Avro schema in place. */
  readonly avro?: string | object
  /** The text of a `.proto` file. */
  readonly protobuf?: string
  /** A JSON Schema in place. */
  readonly json?: string | object
  /**
   * Protobuf: the type of the records.
   * @default the first message of the file
   */
  readonly message?: string
  /** Files with the Avro types or JSON Schemas that this one refers to. Imports of protobuf are found without this. */
  readonly references?: readonly string[]
  /**
   * Its subject in the schema registry.
   * @default `TOPIC-value` or `TOPIC-key`
   */
  readonly subject?: string
  /**
   * False: plain Avro, protobuf or JSON, without the schema id of a registry in front.
   * @default true
   */
  readonly registry?: boolean
}

/**
 * The file of a schema, or a schema with options. Needs the package `avsc`, `protobufjs` or `ajv`.
 * @example './schemas/trip.avsc'
 * @example { file: './events.proto', message: 'TripEnded', registry: false }
 */
export type SchemaDefinition = string | SchemaOptions

/** A topic that the service writes. */
export interface WrittenTopicDefinition extends UserTopic {
  /** The schema of its values. Written records need none if the service registers it. */
  readonly schema?: SchemaDefinition
  /** The schema of its keys. */
  readonly keySchema?: SchemaDefinition
}

/** Values by column. Objects are stored as JSON, and arrays as JSON or as arrays, as the column demands. */
export type SeedRow = Readonly<Record<string, unknown>>

/**
 * Rows by table, inserted in this order, or SQL.
 * @example { customers: { id: 1, name: 'Ada' }, products: [{ id: 1 }, { id: 2 }] }
 */
export type Seed = string | Readonly<Record<string, SeedRow | readonly SeedRow[]>>

/**
 * A file of sample records or requests, which take turns. Name a field by its path, such as `value.lines.0.sku`.
 * A path begins with `value`, `key` or `headers`. The body of a request is its `value`.
 */
export interface SamplesDefinition {
  /** JSON, JSON Lines or the output of `kcat -J`, relative to the file of the definition. */
  readonly file: string
  /** The fields that get the id, each in the format that it has in the sample. */
  readonly ids: readonly string[]
  /**
   * Numbers that differ between records. None is larger than in the sample.
   * @default []
   */
  readonly amounts?: readonly string[]
  /**
   * Fields that take the values 9000000, 9000001 and 9000002 in turn, so that records share an entity such as an
   * account. Put these rows into the `seed` of the service, with a balance or stock that lasts for all records.
   * @default []
   */
  readonly shared?: readonly string[]
  /**
   * The positions of the samples that are sent, from 1.
   * @default all
   */
  readonly only?: readonly number[]
}

/**
 * A topic that the service reads, and that the trial fills. Each record has an `id`, a number of seven digits that is
 * unique in a trial. It must be in the value, the key or a header, also within a longer text or as `uuidOf(id)`. The
 * functions must depend on their arguments only. `value`, `key` and `headers` may also be or return an arbitrary.
 */
export interface FedTopicDefinition extends WrittenTopicDefinition {
  /**
   * The value of a record; null is a tombstone. `key` is the record's key as text.
   * @default (id, key) => ({ id, key })
   * @example id => ({ orderId: uuidOf(id), email: `user${id}@example.com` })
   */
  readonly value?: Generated<RecordData>
  /**
   * In place of `value`: records from a file, with their keys and headers unless the feed has its own.
   * @example { file: './orders.jsonl', ids: ['value.orderId', 'key'] }
   */
  readonly samples?: SamplesDefinition
  /**
   * The key of a record. The second argument is the default key.
   * @default one of `k0` to `k20`, or null
   * @example id => `order-${id}`
   */
  readonly key?: Generated<RecordData>
  /**
   * The headers of a record, or of all records.
   * @example id => ({ replyTo: 'quotes', correlationId: id })
   */
  readonly headers?: RecordHeaders | Generated<RecordHeaders>
  /**
   * The rows that a record refers to, which exist before the service gets it. They are no side effects; a change or a
   * deletion of one is.
   * @example id => ({ loans: { id, returned: false } })
   */
  readonly seed?: (id: number) => Seed
  /**
   * Whether input variants may change its records and seeded rows. Records with arbitraries or bytes never change.
   * @default true with `samples`, else false
   */
  readonly vary?: boolean
  /**
   * False: the records are sent, but the default check expects no side effect of them. They still count for duplicates
   * and the final state.
   * @default true
   */
  readonly checked?: boolean
  /**
   * The records that the service ignores on purpose: the positions of their samples, from 1, or a
   * function that selects them. Such a record needs no side effect, and may become a dead letter. If it has a side
   * effect without faults, equal records need one too, so make the sinks `optional` for a service that decides by its
   * state. Some record of each feed must get its results.
   * @default []
   * @example ({ value }) => value.type === 'ping'
   */
  readonly filtered?: readonly number[] | ((record: FedRecord) => boolean)
  /**
   * The records that must reach a dead-letter sink, also under faults, selected as in `filtered`.
   * @default []
   */
  readonly deadLettered?: readonly number[] | ((record: FedRecord) => boolean)
  /**
   * How many side effects each record has in a sink, if not one. Fewer are `never-handled`, more `handled-twice`.
   * @example { 'table entries': 2 }
   */
  readonly times?: Readonly<Record<string, number>>
}

/** An input record, as `filtered` and `deadLettered` get it. */
export interface FedRecord {
  readonly key: string | null
  /** The parsed JSON, or else the text. A record with a schema is decoded first. */
  readonly value: any
  readonly headers: Readonly<Record<string, string | null>>
}

export interface RegistryDefinition {
  /**
   * Schemas that are registered from the start, beside those of `feeds` and `writes`.
   * @example { 'taxi.Fare': './schemas/fare.avsc' }
   */
  readonly subjects?: Readonly<Record<string, SchemaDefinition>>
  /**
   * One more address of the registry. It is always at `{registry}`, at port 8081 of any host, and at hosts with
   * `schema-registry` in their names.
   * @example 'http://localhost:8085'
   */
  readonly url?: string
}

/** An HTTP request of a service to a host outside the trial. */
export interface HttpCall {
  readonly method: string
  readonly url: URL
  /** Names in lower case. */
  readonly headers: Readonly<Record<string, string | readonly string[] | undefined>>
  readonly body: string
  /** The parsed body; undefined if it is no JSON. */
  readonly json: any
}

/** What a function in `responses` may change. */
export interface HttpResponse {
  /** @default 200 */
  status: number
  headers: Record<string, string>
}

/** The body of a response: text, bytes, or data that is sent as JSON. */
export type ResponseBody = string | number | boolean | Uint8Array | object | null

/** A body, or a function that returns one. It must depend on the call only. */
export type ResponseDefinition = ((call: HttpCall, response: HttpResponse) => ResponseBody | void) | ResponseBody
