/**
 * Tracks the outgoing HTTP calls of a service whose response a fault delays or withholds. A trial waits for such a call
 * as long as `fetch` does. A service that still waits after that has no timeout at all, and is to blame for the stall.
 */
import { type Micros, msToUs } from '../../../base/time.ts'
import type { Env } from '../../../simulator/api/env.ts'

/** A little more than `headersTimeout` of undici. */
export const MAX_CALL_US = msToUs(305_000)
/** How long a trial goes on, at most, after a delayed call has ended, so that the service has time to retry. */
const AFTERWARDS_US = msToUs(35_000)

interface DelayedCall {
  readonly env: Env
  /** The method and URL of the call. */
  readonly subject: string
  readonly ids: readonly number[]
  readonly since: Micros
  endedAt?: Micros
}

export class DelayedCalls {
  private readonly calls: DelayedCall[] = []

  /** @returns a function to call when the service gets its response or gives up */
  add(env: Env, subject: string, ids: readonly number[]): () => void {
    const call: DelayedCall = { env, subject, ids, since: env.now() }
    this.calls.push(call)
    return () => void (call.endedAt ??= env.now())
  }

  /** The longest wait among the calls that carried a record's id and have ended. */
  get longest(): { readonly subject: string; readonly id: number; readonly us: Micros } | undefined {
    const waits = this.calls.flatMap(({ subject, ids: [id], since, endedAt }) =>
      id === undefined || endedAt === undefined ? [] : [{ subject, id, us: endedAt - since }],
    )
    return waits.sort((a, b) => b.us - a.us)[0]
  }

  get areAwaited(): boolean {
    return this.calls.some(({ env, since, endedAt }) => {
      const until = endedAt === undefined ? since + MAX_CALL_US : endedAt + Math.min(endedAt - since, AFTERWARDS_US)
      return env.isAlive && env.now() < until
    })
  }
}
