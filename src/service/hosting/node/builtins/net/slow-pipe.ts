/** Adds latency to a service's connection to a database or external host. Bytes keep their order. */
import type { Micros } from '../../../../../base/time.ts'
import type { Env } from '../../../../../simulator/api/env.ts'
import type { Delays } from '../../../runtime.ts'
import type { Incarnation } from '../../incarnation.ts'
import type { OwnedEnd } from './outside.ts'
import type { Pipe } from './pipe.ts'

class Direction {
  private readonly env: Env
  private readonly held: { readonly since: Micros; readonly until: Micros; readonly deliver: () => void }[] = []

  constructor(env: Env) {
    this.env = env
  }

  /** The time at which the oldest undelivered data was sent, or undefined if there is none. */
  get heldSince(): Micros | undefined {
    return this.held[0]?.since
  }

  pass(deliver: () => void, delayUs = (): Micros => 0): void {
    const since = this.env.now()
    const last = this.held.at(-1)
    // The pieces of one message arrive together.
    const until = last?.since === since ? last.until : Math.max(since + delayUs(), last?.until ?? 0)
    if (until === since && last === undefined) return deliver()
    this.held.push({ since, until, deliver })
    this.env.timer(until - since, () => this.held.shift()?.deliver())
  }

  flush(): void {
    for (const { deliver } of this.held.splice(0)) deliver()
  }
}

/**
 * Wraps the pipe that `open` creates. Requests are delayed here only for an external host. Otherwise the network delays
 * them, because a trace must see each request at the line that sends it.
 */
export function slowPipe(
  incarnation: Incarnation,
  { delays, isOutside }: { readonly delays: Delays; readonly isOutside: boolean },
  end: OwnedEnd,
  open: (end: OwnedEnd) => Pipe,
): Pipe {
  const { env } = incarnation
  const requests = new Direction(env)
  const responses = new Direction(env)
  let isClosed = false
  /** A service that closes a connection in the middle of a response has not timed out. */
  let hasResponse = false
  const receive = (bytes: Uint8Array): void => {
    hasResponse = true
    end.received(bytes)
  }
  const send = (deliver: () => void): void =>
    isOutside ? requests.pass(() => incarnation.enter(deliver, incarnation.chain), delays.requestUs) : deliver()
  const respond = (deliver: () => void, delayUs?: () => Micros): void =>
    responses.pass(() => void (isClosed || deliver()), delayUs)
  const inner = open({
    get owner() {
      return end.owner
    },
    opened: () => end.opened(),
    received: bytes => respond(() => receive(bytes), delays.responseUs),
    finished: () => respond(() => end.finished()),
    ended: reason => respond(() => end.ended(reason)),
  })
  return {
    id: inner.id,
    get isOpen() {
      return inner.isOpen || (!isClosed && responses.heldSince !== undefined)
    },
    write(bytes) {
      hasResponse = false
      // The bytes are copied, because the service may reuse its buffer during the delay.
      const copy = isOutside ? new Uint8Array(bytes) : bytes
      send(() => void (inner.isOpen && inner.write(copy)))
    },
    finish: () => send(() => void (inner.isOpen && inner.finish())),
    close() {
      if (!isClosed && !hasResponse && responses.heldSince !== undefined) delays.gaveUp(env.now() - responses.heldSince)
      isClosed = true
      requests.flush()
      inner.close()
    },
    keepAlive: idleUs => inner.keepAlive?.(idleUs),
  }
}
