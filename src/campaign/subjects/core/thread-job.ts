/**
 * Waits for one job of a worker thread. The package `tinypool` is not used: it waits for ever if the thread exits, and
 * it drops the code and the hint of an error.
 */
import { on } from 'node:events'
import type { Worker } from 'node:worker_threads'
import { TrialError } from '../../../base/trial-error.ts'
import type { Stuck, watchThread } from './stuck-threads.ts'

interface JobOptions {
  readonly signal?: AbortSignal
  /** Tells the result from other messages. */
  readonly isResult?: (message: object) => boolean
  /** For a thread that runs users' code, and has called `allowSamples`. */
  readonly watch?: typeof watchThread
}

export type JobOutcome<Result> =
  | { readonly end: 'result'; readonly result: Result }
  | { readonly end: 'stuck'; readonly stuck: Stuck }
  | { readonly end: 'aborted' | 'memory' }

/** Ends the thread unless it gives a result. @throws the uncaught error of the thread */
export async function outcomeOfJob<Result>(worker: Worker, options: JobOptions): Promise<JobOutcome<Result>> {
  const { isResult = () => true, watch } = options
  const ending = new AbortController()
  const abort = (): void => ending.abort()
  let stuck: Stuck | undefined
  const onStuck = (found: Stuck): void => {
    stuck = found
    abort()
  }
  const stopWatching = watch?.(worker.threadId, onStuck)
  options.signal?.addEventListener('abort', abort)
  if (options.signal?.aborted === true) abort()
  try {
    for await (const [message] of on(worker, 'message', { signal: ending.signal, close: ['exit'] }))
      if (isResult(message)) return { end: 'result', result: message as Result }
    throw new TrialError('internal', 'a thread has ended without a result')
  } catch (error) {
    await worker.terminate()
    if (ending.signal.aborted) return stuck === undefined ? { end: 'aborted' } : { end: 'stuck', stuck }
    if ((error as NodeJS.ErrnoException).code === 'ERR_WORKER_OUT_OF_MEMORY') return { end: 'memory' }
    // An error loses its class on the way from another thread.
    const { name, code, message, hint } = Object(error) as TrialError
    throw name === 'TrialError' ? new TrialError(code, message, hint) : error
  } finally {
    stopWatching?.()
    options.signal?.removeEventListener('abort', abort)
  }
}
