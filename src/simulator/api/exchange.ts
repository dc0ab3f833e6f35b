/** A request with its response as the network carries them, for monitors that check what nodes say to each other. */
import type { Micros } from '../../base/time.ts'

/**
 * `arrived`: the server's process has the request, but may read it much later. `completed`: it has dealt with it, also
 * if no response is due or the client has gone. `delivered`: the client's process has the response. An exchange may end
 * after any stage.
 */
export type Stage = 'sent' | 'arrived' | 'read' | 'completed' | 'responded' | 'delivered'

/** Bodies are complete messages. Times are true virtual times; -1: the stage has not been reached. */
export interface Exchange<Request = object, Response = object> {
  readonly apiKey: number
  readonly apiVersion: number
  readonly clientId: string | null
  readonly correlationId: number
  readonly connection: number
  readonly client: string
  readonly server: string
  readonly port: number
  readonly request: Request
  readonly sentAt: Micros
  response: Response | undefined
  arrivedAt: Micros
  readAt: Micros
  deliveredAt: Micros
}

export interface Wiretap {
  follows(apiKey: number): boolean
  /** Called before the receiver acts. */
  hear(stage: Stage, exchange: Exchange, time: Micros): void
}
