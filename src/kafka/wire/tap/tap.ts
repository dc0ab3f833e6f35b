/**
 * The one tap between clients outside and the brokers. It pairs the requests of a connection with their responses, and
 * tells its subscribers: the history of a served session (session-tap.ts), the observations of a service (service/).
 */
import type { Frame } from '../../../simulator/api/network.ts'
import { ApiKey, type ApiName, type KeyOf, type RequestOf, type ResponseOf } from '../../protocol/api-keys.ts'
import { isRequest } from '../../protocol/frame-bytes.ts'
import { type DecodedExchange, type DecodedMessages, DECODERS } from './decode.ts'

/** Each API as it is on the wire, under its name (`endTxn`), and what decode.ts makes of some. */
type Messages = DecodedMessages & {
  [Name in ApiName as Uncapitalize<Name>]: { request: RequestOf<KeyOf<Name>>; response: ResponseOf<KeyOf<Name>> }
}

/** A request that is about to be sent. */
export interface TappedExchange<Name extends keyof Messages = keyof Messages> {
  readonly apiKey: number
  readonly request: Messages[Name]['request']
  /** False for Produce with acks=0: then no listener is called. */
  readonly expectsResponse: boolean
  readonly onResponse: (listener: (response: Messages[Name]['response']) => void) => void
  /** Replaces what the broker gets. Subscribers still see the request of the client. Only as on the wire. */
  readonly amendRequest: (request: Messages[Name]['request']) => void
  /** Replaces the response before any listener or the client gets it. Only for an API as it is on the wire. */
  readonly amendResponse: (amend: (response: Messages[Name]['response']) => Messages[Name]['response']) => void
  /** The connection has ended without a response: the outcome is unknown. */
  readonly onLost: (listener: () => void) => void
}

/** Has a method for each kind of request that concerns it. `Context`: what it knows about the connection. */
export type Subscriber<Context = unknown> = {
  [Name in keyof Messages]?: (exchange: TappedExchange<Name>, context: Context) => void
} & {
  /** Every request, before the method for its kind. */
  any?(exchange: TappedExchange, context: Context): void
  /** The latest request is on its way. */
  sent?(context: Context): void
  closed?(context: Context): void
}

/** Opens the tap of a connection. `client`: the machine that stands for the client inside the simulation. */
export type Tap = (client: string, broker: string) => ConnectionTap

const METHODS: ReadonlyMap<number, string> = new Map(
  Object.entries(ApiKey).map(([name, key]) => [key, name[0]!.toLowerCase() + name.slice(1)]),
)

/** The API key of a frame decides the types, which only holds at run time. */
type Untyped = { readonly [method: string]: ((exchange: object, context: unknown) => void) | undefined }
type Decoders = {
  readonly [apiKey: number]: ((request: object) => DecodedExchange<keyof DecodedMessages, object>) | undefined
}

interface Pending {
  readonly correlationId: number
  readonly onResponse: ((response: object) => void)[]
  readonly onLost: (() => void)[]
  amend?: (response: object) => object
}

export class ConnectionTap {
  private readonly subscriptions: { readonly subscriber: Subscriber<never>; readonly context: never }[] = []
  /** Oldest first. A broker responds in this order, so a client may use a correlation id twice. */
  private readonly pending: Pending[] = []

  /** Subscribers learn of each request and response in the order in which they have subscribed. */
  subscribe<Context>(context: Context, ...subscribers: Subscriber<Context>[]): this {
    for (const subscriber of subscribers) this.subscriptions.push({ subscriber, context: context as never })
    return this
  }

  /** @returns the request for the broker */
  request(frame: Frame): Frame {
    let sent = frame
    const amendRequest = (amended: object) => (sent = { ...frame, body: amended })
    const { apiKey, correlationId, body } = frame
    const pending: Pending = { correlationId, onResponse: [], onLost: [] }
    const expectsResponse = !isRequest(frame, ApiKey.Produce) || frame.body.acks !== 0
    if (expectsResponse) this.pending.push(pending)
    const exchangeOf = (request: object, decode = (response: object) => response): object => {
      let decoded: object | undefined
      const onResponse = (listener: (response: object) => void) =>
        pending.onResponse.push(response => listener((decoded ??= decode(response))))
      const amendResponse = (amend: (response: object) => object) => (pending.amend = amend)
      const onLost = (lost: () => void) => pending.onLost.push(lost)
      return { apiKey, request, expectsResponse, onResponse, amendRequest, amendResponse, onLost }
    }
    const plain = exchangeOf(body)
    const calls: [method: string, exchange: object][] = [
      ['any', plain],
      [METHODS.get(apiKey)!, plain],
    ]
    const decoded = (DECODERS as Decoders)[apiKey]?.(body)
    if (decoded !== undefined) calls.push([decoded.kind, exchangeOf(decoded.request, decoded.response)])
    for (const { subscriber, context } of this.subscriptions)
      for (const [method, exchange] of calls) (subscriber as Untyped)[method]?.(exchange, context)
    return sent
  }

  /** The request of the last call of `request` is on its way. */
  sent(): void {
    for (const { subscriber, context } of this.subscriptions) subscriber.sent?.(context)
  }

  /** @returns the response for the client */
  response(frame: Frame): Frame {
    const at = this.pending.findIndex(pending => pending.correlationId === frame.correlationId)
    if (at === -1) return frame
    const { onResponse, amend } = this.pending.splice(at, 1)[0]!
    const amended = amend === undefined ? frame : { ...frame, body: amend(frame.body) }
    for (const listener of onResponse) listener(amended.body)
    return amended
  }

  closed(): void {
    for (const { onLost } of this.pending.splice(0)) for (const listener of onLost) listener()
    for (const { subscriber, context } of this.subscriptions) subscriber.closed?.(context)
  }
}
