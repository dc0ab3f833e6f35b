/** The public types for `requests` in a service's definition: the HTTP requests that a trial sends to the service. */
import type { RecordData, SamplesDefinition, Seed } from '../../definition/feeds/definition.ts'
import type { ArbitraryOf } from '../../../../workloads/user/input/record-parts.ts'

/** Headers by name. One that is undefined is left out. */
export type RequestHeaders = Readonly<Record<string, string | number | undefined>>

/**
 * A kind of HTTP request that the trial sends, as callers behind a load balancer do. Each request has an `id`, as
 * records have. It must be in the path, the body or a header. The functions must depend on their argument only.
 */
export interface RequestDefinition {
  /** @default 'POST' */
  readonly method?: string
  /**
   * The path, with its query.
   * @example '/orders'
   * @example id => `/orders/${id}/pay`
   */
  readonly path: string | ((id: number) => string)
  /**
   * The headers of a request, or of all requests. `content-type` is `application/json` unless it is given.
   * @example id => ({ authorization: 'Bearer test', 'idempotency-key': id })
   */
  readonly headers?: RequestHeaders | ((id: number) => RequestHeaders)
  /**
   * Text, bytes, or data that is sent as JSON, or an arbitrary of these; null: no body.
   * @default id => ({ id }), and no body for GET, HEAD and DELETE
   */
  readonly body?: ArbitraryOf<RecordData> | ((id: number) => RecordData | ArbitraryOf<RecordData>)
  /**
   * In place of `body`: bodies from a file, with their headers unless the request has its own.
   * @example { file: './order.json', ids: ['value.orderId'] }
   */
  readonly samples?: SamplesDefinition
  /**
   * The program that takes it: a key of `services`.
   * @default the main program
   */
  readonly service?: string
  /**
   * The port at which the program takes it.
   * @default that of its HTTP server; of several, the first that accepts it
   */
  readonly port?: number
  /** The rows that a request refers to, as `seed` of a feed. */
  readonly seed?: (id: number) => Seed
  /**
   * Whether input variants may change its body, headers and seeded rows.
   * @default true with `samples`, else false
   */
  readonly vary?: boolean
  /**
   * False: the requests are sent, but the default check expects no side effect of them.
   * @default true
   */
  readonly checked?: boolean
  /** How many side effects each request has in a sink, if not one, as `times` of a feed. */
  readonly times?: Readonly<Record<string, number>>
}
