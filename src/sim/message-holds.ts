/**
 * Holds of single messages. A hold waits for the next frame that fits its filter, and stalls the stream of that frame
 * until the hold ends. Other connections between the same hosts go on, as when TCP repeats one lost segment.
 */
import type { Frame, MessageFilter } from '../env/network.ts'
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

export class MessageHolds {
  readonly taps = new Set<RequestTap>()
  /** Holds that have no frame yet. */
  private readonly waiting: Hold[] = []

  /** Returns the function that ends the hold. */
  add(filter: MessageFilter, row: number): () => void {
    const hold: Hold = { filter, row, release: undefined }
    this.waiting.push(hold)
    return () => {
      const place = this.waiting.indexOf(hold)
      if (place >= 0) this.waiting.splice(place, 1)
      hold.release?.()
    }
  }

  /** The hold that catches this frame, if any. It catches no other frame afterwards. */
  take(from: string, to: string, { apiKey, isResponse }: Frame): Hold | undefined {
    if (this.waiting.length === 0) return undefined
    const place = this.waiting.findIndex(
      ({ filter }) =>
        filter.isResponse === isResponse &&
        filter.apiKeys.includes(apiKey) &&
        filter.from.includes(from) &&
        filter.to.includes(to),
    )
    return place < 0 ? undefined : this.waiting.splice(place, 1)[0]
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
