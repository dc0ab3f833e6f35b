/**
 * What TCP tells the two ends of a connection between services beside its bytes: how much room the receiver has, and
 * that the connection was reset. Brokers and databases read all that arrives.
 */
import type { Incarnation } from '../../incarnation.ts'

/** What the buffers of both machines hold together on Linux. */
const MAX_UNREAD_BYTES = 2 ** 22

export class LinkEnd {
  peer: LinkEnd | undefined = undefined
  /** The peer has reset the connection. */
  isReset = false
  private unread = 0
  private onRoom: (() => void) | undefined = undefined

  /** @returns false if the bytes do not fit. Then `onRoom` is called when they do. */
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

/** The first ends of a trial's connections, by their ids, until the second end comes. */
const waiting = new WeakMap<object, Map<number, LinkEnd>>()

export function link({ surroundings: { trial } }: Incarnation, connection: number, end: LinkEnd): void {
  let ends = waiting.get(trial)
  if (ends === undefined) waiting.set(trial, (ends = new Map()))
  end.peer = ends.get(connection)
  if (end.peer === undefined) return void ends.set(connection, end)
  end.peer.peer = end
  ends.delete(connection)
}
