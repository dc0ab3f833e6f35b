/** Ends work that takes an `AbortSignal` at a time of the wall clock. */

/** Node fires a longer timer at once. */
const MAX_TIMER_MS = 2 ** 31 - 1

/** Gives `work` a signal that is aborted at the deadline, or earlier together with `outer`. */
export async function untilDeadline<Result>(
  deadline: number,
  outer: AbortSignal | undefined,
  work: (signal: AbortSignal | undefined) => Promise<Result>,
): Promise<Result> {
  const leftMs = deadline - Date.now()
  if (leftMs > MAX_TIMER_MS) return work(outer)
  const controller = new AbortController()
  const abort = (): void => controller.abort()
  if (leftMs <= 0 || outer?.aborted === true) abort()
  // A timer may fire a millisecond early, and callers compare the clock with the deadline afterwards.
  const timer = setTimeout(abort, Math.max(0, leftMs) + 2)
  outer?.addEventListener('abort', abort)
  try {
    return await work(controller.signal)
  } finally {
    clearTimeout(timer)
    outer?.removeEventListener('abort', abort)
  }
}
