/**
 * Declares the types in which a user describes a service's HTTP API. A trial calls these operations concurrently, and
 * checks the results against a model, such as a register or a set.
 */
import type { Consistency } from '../../../../checkers/consistency/check-calls.ts'
import type { Model } from '../../../../checkers/linearizability/model.ts'
import type { ArbitraryOf, RecordData } from '../../../../workloads/user/input/record-parts.ts'
import type { RequestHeaders } from '../requests/definition.ts'

/** One call of an operation. */
export interface ApiInvocation<Argument = any> {
  /** One of `keys`. */
  readonly key: string
  /** A value of `argument`; null if the operation has none. */
  readonly value: Argument
  /** A number that is unique in the trial. */
  readonly id: number
  /** The number of the caller, from 1. The final reads have 0. */
  readonly caller: number
  /** What this caller remembers between its calls, such as an offset. It begins as `{}`. */
  readonly session: Record<string, any>
  /** What all callers remember together, such as the ids that the service has generated. It begins as `{}`. */
  readonly shared: Record<string, any>
}

/** The HTTP request of a call. */
export interface ApiRequest {
  /** @default 'POST' with a body, otherwise 'GET' */
  readonly method?: string
  /** The path, with its query. */
  readonly path: string
  /** `content-type` is `application/json` unless it is given. */
  readonly headers?: RequestHeaders
  /**
   * Text, bytes, or data that is sent as JSON.
   * @default no body
   */
  readonly body?: RecordData
}

/** The complete response to a call. */
export interface ApiResponse {
  readonly status: number
  /** Names in lower case. */
  readonly headers: Readonly<Record<string, string>>
  readonly body: string
  /** The parsed body; undefined if it is no JSON. */
  readonly json: any
}

/** An operation of the model and its HTTP request. Its functions must not use clocks or randomness. */
export interface ApiOperation<Argument = any> {
  /**
   * An arbitrary of JSON values, or a function of the call's id that returns a value or an arbitrary.
   * @default no argument
   */
  readonly argument?: ArbitraryOf<Argument> | ((id: number) => Argument | ArbitraryOf<Argument>)
  /** Makes the request. Undefined skips the call, such as the release of a lock that the caller does not hold. */
  request(call: ApiInvocation<Argument>): ApiRequest | undefined
  /**
   * Reads the result for the model from the response of a successful call.
   * @default the body as JSON, or else as text; null if it is empty
   */
  result?(response: ApiResponse, call: ApiInvocation<Argument>): unknown
  /**
   * Says whether the call took effect: `ok`, `fail` (certainly not) or `unknown`. Undefined keeps the default. The
   * response is undefined after a timeout or a broken connection.
   * @default a 2xx is ok, a 4xx but 408 fails, and all else is unknown. A 404 for a register's or set's `read` is null
   */
  outcome?(response: ApiResponse | undefined): 'ok' | 'fail' | 'unknown' | undefined
  /**
   * The program that gets this operation, if one program writes and another one reads.
   * @default the `service` of the API
   */
  readonly service?: string
  /**
   * The port that gets this operation.
   * @default the `port` of the API
   */
  readonly port?: number
}

/** The operations of an API, and the consistency that it promises. */
export interface ApiDefinition {
  /** The name of one of `MODELS`, such as `register` or `set`, or a model of your own. Each key has its own state. */
  readonly model: string | Model
  /**
   * One promise or several. All but `linearizable` need a register with `write` and `read`, or a set with `add` and
   * `read`, and an `argument` with enough distinct values.
   */
  readonly consistency: Consistency | readonly Consistency[]
  /** By the names that the model has for them. */
  readonly operations: Readonly<Record<string, ApiOperation>>
  /**
   * The keys on which the callers work.
   * @default ['a', 'b', 'c'], or one key if no request depends on it
   */
  readonly keys?: readonly string[]
  /**
   * How many callers work at the same time.
   * @default 3
   */
  readonly callers?: number
  /**
   * True: the load balancer sends the requests of a caller to one instance, for as long as that process listens.
   * @default false
   */
  readonly sticky?: boolean
  /**
   * How long a caller waits for a response. It is rounded up to whole seconds.
   * @default 5000
   */
  readonly timeoutMs?: number
  /**
   * For how long the final reads are repeated after the faults, until they succeed and, if promised, converge.
   * @default 120000
   */
  readonly convergesWithinMs?: number
  /**
   * Whether older items must stay, if the writes of a register create items with generated ids. Set it to false if the
   * service removes them on purpose.
   * @default true, unless every write replaces the item of its key, even without faults
   */
  readonly keepsItems?: boolean
  /** The program that has the API, as in `requests`. */
  readonly service?: string
  /** The port of the API, as in `requests`. */
  readonly port?: number
}
