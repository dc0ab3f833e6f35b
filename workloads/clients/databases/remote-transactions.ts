/**
 * Transactions on a system outside the cluster: atomic and durable, with virtual time for the request and the
 * response. If the client crashes before the request arrives, nothing has changed. If it crashes before the response
 * arrives, the transaction is done but the client never learns it; "exactly once into another system" must survive
 * this case.
 */
import { Future } from '../../../src/base/task.ts'
import { type Micros, US_PER_MS } from '../../../src/base/time.ts'
import { TrialError } from '../../../src/base/trial-error.ts'
import type { Env } from '../../../src/simulator/api/env.ts'

/** A request or a response takes at least LEAST_US, and less than SPREAD_US more. */
const LEAST_US: Micros = 500
const SPREAD_US: Micros = 4 * US_PER_MS

export class RemoteTransactions {
  private legs = 0

  /**
   * Runs `work` as one atomic step when the request arrives. The future completes with its result or error when the
   * response is back.
   */
  run<T>(env: Env, work: () => T): Future<T> {
    const response = new Future<T>()
    env.timer(this.legOf(env), () => {
      const result = attempt(work)
      env.timer(this.legOf(env), () => {
        if (result.ok) response.complete(result.value)
        else response.fail(result.error)
      })
    })
    return response
  }

  private legOf(env: Env): Micros {
    return LEAST_US + (env.draw('database', this.legs++) % SPREAD_US)
  }
}

/** For a call of a transaction after its function has returned, or awaited something. */
export const transactionIsOver = (): TrialError =>
  new TrialError(
    'input',
    'The transaction is over: it ended when its function returned or awaited something.',
    'Read and write first, and await only the transaction itself.',
  )

function attempt<T>(
  work: () => T,
): { readonly ok: true; readonly value: T } | { readonly ok: false; readonly error: unknown } {
  try {
    return { ok: true, value: work() }
  } catch (error) {
    return { ok: false, error }
  }
}
