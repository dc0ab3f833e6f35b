/**
 * Holds of single messages. A hold waits for the next frame that fits its filter, and stalls the stream of that frame
 * until the hold ends. Other connections between the same hosts go on, as when TCP repeats one lost segment.
 */
import type { Frame, MessageFilter } from '../api/network.ts'
import type { Kernel } from './kernel.ts'
import type { Packet } from './stream.ts'

export interface Hold {
  readonly filter: MessageFilter
  /** Row of the trace for the fault behind this hold (see Kernel#cause); -1: none, or no trace. */
  readonly row: number
  /** Lets the stalled stream go on; undefined while no frame is held. */
  release: (() => void) | undefined
}

/** Sees each request that is sent. */
export type RequestTap = (request: Frame, from: string, to: { readonly host: string; readonly port: number }) => void

interface Waiting extends Omit<Hold, 'release'> {
  readonly caught: Hold[]
}

export class MessageHolds {
  readonly taps = new Set<RequestTap>()
  /** Holds that can still catch a frame. */
  private readonly waiting: Waiting[] = []

  /** Returns the function that ends the hold. */
  add(filter: MessageFilter, row: number): () => void {
    const waiting: Waiting = { filter, row, caught: [] }
    this.waiting.push(waiting)
    return () => {
      const place = this.waiting.indexOf(waiting)
      if (place >= 0) this.waiting.splice(place, 1)
      for (const hold of waiting.caught) hold.release?.()
    }
  }

  /** The hold that catches this frame, if any. Without `isOnAllConnections` it catches no other frame afterwards. */
  take(from: string, to: string, { apiKey, isResponse }: Frame, port: number): Hold | undefined {
    if (this.waiting.length === 0) return undefined
    const place = this.waiting.findIndex(
      ({ filter }) =>
        filter.isResponse === isResponse &&
        filter.apiKeys.includes(apiKey) &&
        filter.from.includes(from) &&
        filter.to.includes(to) &&
        (filter.port ?? port) === port,
    )
    if (place < 0) return undefined
    const { filter, row, caught } = this.waiting[place]!
    if (filter.isOnAllConnections !== true) this.waiting.splice(place, 1)
    const hold: Hold = { filter, row, release: undefined }
    caught.push(hold)
    return hold
  }
}

export function observeHeld(kernel: Kernel, { frame: { apiKey, isResponse }, stream }: Packet): void {
  const { from, to } = stream.path
  kernel.observe({ kind: 'message-held', apiKey, isResponse, to: to.host }, from.host, from.incarnation)
}

export function observeDelivered(kernel: Kernel, { frame: { apiKey, isResponse }, stream, heldAt }: Packet): void {
  const { from, to } = stream.path
  const heldUs = kernel.now - heldAt
  kernel.observe(
    { kind: 'held-message-delivered', apiKey, isResponse, from: from.host, heldUs },
    to.host,
    to.incarnation,
  )
}
