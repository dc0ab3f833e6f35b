/**
 * The types for `entities` in a service's definition. An entity is an order, an account or anything else that a service
 * sees in several steps, each of which is a Kafka record or an HTTP request.
 */
import type { ArbitraryOf, RecordData, RecordHeaders } from '../../../../workloads/user/input/record-parts.ts'
import type { RequestHeaders } from '../../hosting/requests/definition.ts'

/** Data, an arbitrary, or a function of the step's id and the entity's key that returns either. */
type StepData<T> = ((id: number, key: string) => T | ArbitraryOf<T>) | ArbitraryOf<T> | T

/** A step that sends a record with the key of its entity. */
export interface RecordStep {
  /**
   * Names this kind of record. The default check learns for each kind which sinks it must reach.
   * @default its position in a fixed list
   */
  readonly name?: string
  /** One of `feeds`, which gives the topic's partitions and schemas. */
  readonly topic: string
  /**
   * The value of the record; null is a tombstone.
   * @example (id, order) => ({ id, order, type: 'paid' })
   */
  readonly value: StepData<RecordData>
  /** Headers in addition to the headers of the feed. */
  readonly headers?: StepData<RecordHeaders>
  /**
   * False: the default check expects no side effect of this step.
   * @default true
   */
  readonly checked?: boolean
}

/** A step that sends an HTTP request. */
export interface RequestStep {
  /** Names this kind of request in reports, and in `fromResponse` of later steps. */
  readonly name?: string
  /** @default 'POST' */
  readonly method?: string
  /**
   * The path, with its query.
   * @example (id, order) => `/orders/${order}/refunds`
   */
  readonly path: StepData<string>
  /** Headers in addition to the headers of the entity. */
  readonly headers?: StepData<RequestHeaders>
  /**
   * Text, bytes, or data that is sent as JSON.
   * @default no body
   */
  readonly body?: StepData<RecordData>
  /** The program that takes the request, as in `requests`. */
  readonly service?: string
  /** The port at which the program takes the request, as in `requests`. */
  readonly port?: number
  /**
   * False: the default check expects no side effect of this step, and the entity continues after a 4xx response.
   * @default true
   */
  readonly checked?: boolean
}

/**
 * A step that sends a sample of a feed. A value in `ids` that several samples of the entity share is the same in their
 * records, and new for each entity. Only the first step of an entity is also sent by itself.
 */
export interface SampleStep {
  /** One of `feeds` that has `samples`. */
  readonly topic: string
  /** The position of the sample in its file, from 1. */
  readonly sample: number
}

/** A record or an HTTP request. Each step has an id of its own. */
export type EntityStep = RecordStep | RequestStep

/** A kind of entity. The trial sends the steps of each entity in order, and interleaves different entities. */
export interface EntityDefinition {
  /** The name in reports and in the default key. */
  readonly name: string
  /**
   * The key of an entity, from a number that is unique in the trial.
   * @default n => `NAME-${n}`
   */
  readonly key?: (n: number) => string
  /** A fixed list of steps, an arbitrary of lists, a function of the key that returns either, or a list of samples. */
  readonly steps:
    | readonly SampleStep[]
    | readonly EntityStep[]
    | ArbitraryOf<readonly EntityStep[]>
    | ((key: string) => readonly EntityStep[] | ArbitraryOf<readonly EntityStep[]>)
  /** Headers of all its requests. Plans and tokens do not store them, so credentials belong here. */
  readonly headers?: RequestHeaders | ((id: number, key: string) => RequestHeaders)
}

/** A step as the plan stores it. The body of a request is its `value`. */
export interface StoredStep extends Pick<RequestStep, 'name' | 'method' | 'service' | 'port' | 'checked'> {
  readonly sample?: number
  readonly path?: string
  readonly value?: RecordData
  /** True if the condition `recordSize` has enlarged the value. */
  readonly isLarge?: true
  readonly headers?: RecordHeaders
}
