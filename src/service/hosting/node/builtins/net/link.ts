/**
 * Simulates TCP flow control and resets on a connection between two services, by linking its two ends. Connections to
 * brokers and databases need no link, because those servers read everything that arrives.
 */
import type { Incarnation } from '../../incarnation.ts'

/** The send and receive buffers together hold about this much on Linux. */
const MAX_UNREAD_BYTES = 2 ** 22

export class LinkEnd {
  peer: LinkEnd | undefined = undefined
  /** The peer has reset the connection. */
  isReset = false
  private unread = 0
  private onRoom: (() => void) | undefined = undefined

  /** Returns false if the buffers are full, and then calls `onRoom` once the peer has read enough. */
  sends(bytes: number, onRoom: () => void): boolean {
    this.unread += bytes
    if (this.peer === undefined || this.unread <= MAX_UNREAD_BYTES) return true
    this.onRoom = onRoom
    return false
  }

  reads(bytes: number): void {
    const { peer } = this
    if (peer === undefined || (peer.unread -= bytes) > MAX_UNREAD_BYTES) return
    const { onRoom } = peer
    peer.onRoom = undefined
    onRoom?.()
  }

  reset(): void {
    if (this.peer !== undefined) this.peer.isReset = true
  }
}

/** For each trial, this keeps the first end of each connection, by its id, until the second end is linked. */
const waiting = new WeakMap<object, Map<number, LinkEnd>>()

export function link({ surroundings: { trial } }: Incarnation, connection: number, end: LinkEnd): void {
  let ends = waiting.get(trial)
  if (ends === undefined) waiting.set(trial, (ends = new Map()))
  end.peer = ends.get(connection)
  if (end.peer === undefined) return void ends.set(connection, end)
  end.peer.peer = end
  ends.delete(connection)
}
