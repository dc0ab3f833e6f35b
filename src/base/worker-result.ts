/**
 * Waits for the result of a worker thread. The package `tinypool` is not used: it waits for ever if the thread exits,
 * and it drops the code and the hint of an error.
 */
import { on } from 'node:events'
import type { Worker } from 'node:worker_threads'
import { TrialError } from './trial-error.ts'

/**
 * Returns the next message that `isResult` accepts, or undefined if the thread exits first.
 * @throws the uncaught error of the thread, or an `AbortError`
 */
export async function workerResult<Result>(
  worker: Worker,
  signal: AbortSignal,
  isResult: (message: object) => boolean = () => true,
): Promise<Result | undefined> {
  try {
    for await (const [message] of on(worker, 'message', { signal, close: ['exit'] }))
      if (isResult(message)) return message as Result
    return undefined
  } catch (error) {
    // An error loses its class on the way from another thread.
    const { name, code, message, hint } = Object(error) as TrialError
    throw name === 'TrialError' ? new TrialError(code, message, hint) : error
  }
}
