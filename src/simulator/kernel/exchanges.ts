/** Pairs the requests and responses of one connection for wiretaps. Changes nothing in the run. */
import type { Exchange } from '../api/exchange.ts'
import type { Kernel } from './kernel.ts'
import type { Packet } from './stream.ts'

export class Exchanges {
  private readonly kernel: Kernel
  private readonly port: number
  /** Requests that have arrived and have no response yet, the oldest first. */
  private readonly open: Exchange[] = []

  constructor(kernel: Kernel, port: number) {
    this.kernel = kernel
    this.port = port
  }

  sent(packet: Packet): void {
    const { kernel } = this
    const { apiKey, apiVersion, clientId, correlationId, body, isResponse } = packet.frame
    if (!kernel.wiretaps.some(wiretap => wiretap.follows(apiKey))) return
    if (isResponse) return this.responded(packet)
    packet.exchange = {
      apiKey,
      apiVersion,
      clientId,
      correlationId,
      connection: packet.connection,
      client: packet.from,
      server: packet.to,
      port: this.port,
      request: body,
      sentAt: kernel.now,
      response: undefined,
      arrivedAt: -1,
      readAt: -1,
      deliveredAt: -1,
    }
    kernel.overhear('sent', packet.exchange)
  }

  delivered({ exchange, frame }: Packet): void {
    if (exchange === undefined) return
    if (frame.isResponse) exchange.deliveredAt = this.kernel.now
    else {
      exchange.arrivedAt = this.kernel.now
      this.open.push(exchange)
    }
    this.kernel.overhear(frame.isResponse ? 'delivered' : 'arrived', exchange)
  }

  note(stage: 'read' | 'completed', correlationId: number): void {
    const exchange = this.open.find(one => one.correlationId === correlationId)
    if (exchange === undefined) return
    if (stage === 'read') exchange.readAt = this.kernel.now
    this.kernel.overhear(stage, exchange)
  }

  private responded(packet: Packet): void {
    const { correlationId, body } = packet.frame
    let exchange = this.open.shift()
    // Responses keep the order of the requests, but Produce with acks=0 has none.
    while (exchange !== undefined && exchange.correlationId !== correlationId) exchange = this.open.shift()
    if (exchange === undefined) return
    exchange.response = body
    packet.exchange = exchange
    this.kernel.overhear('responded', exchange)
  }
}
