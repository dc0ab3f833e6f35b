/** Makes a promise that a user's check rejects and does not await, as in `forEach(async …)`, an error of that check. */
import { AsyncLocalStorage, createHook } from 'node:async_hooks'
import { setImmediate, setTimeout } from 'node:timers'
import { catchRejections, type RejectionHandler } from './rejections.ts'

/** A check may also leave a timer that nothing depends on, such as the timeout of a race, so the wait has an end. */
const MAX_WAIT_MS = 1_000
const POLL_MS = 10
/** Requests that end by themselves, unlike sockets. */
const ENDING = /^(?:Timeout|Immediate|FSREQ|FILEHANDLECLOSEREQ)/

interface Call {
  readonly errors: Map<Promise<unknown>, unknown>
  /** The timers and file requests that have not ended, by their async ids. */
  readonly pending: Map<number, { hasRef?(): boolean }>
}

const CALL = new AsyncLocalStorage<Call>()
const running = new Set<Call>()

const hook = createHook({
  init(id, type, _trigger, resource) {
    if (ENDING.test(type)) CALL.getStore()?.pending.set(id, resource)
  },
  destroy(id) {
    for (const { pending } of running) pending.delete(id)
  },
})

/** Node reports a rejection in the asynchronous context of its promise. */
const REJECTIONS: RejectionHandler = {
  unhandled(error, promise) {
    const call = CALL.getStore()
    if (call === undefined || !running.has(call)) return false
    call.errors.set(promise, error)
    return true
  },
  handled: promise => [...running].some(({ errors }) => errors.delete(promise)),
}

/**
 * Calls may overlap.
 * @param run passes the user's code to `own`, so that the timers of the harness are not taken for the check's
 * @throws the error of `run`, or else the first that the user's code has left unhandled
 */
export async function withUnawaitedErrors<T>(run: (own: <R>(code: () => R) => R) => Promise<T>): Promise<T> {
  const call: Call = { errors: new Map(), pending: new Map() }
  running.add(call)
  catchRejections(REJECTIONS)
  hook.enable()
  let result: T
  try {
    result = await run(code => CALL.run(call, code))
  } finally {
    await remainingWork(call)
    running.delete(call)
    // Hooks slow down every `await` of the thread.
    if (running.size === 0) {
      hook.disable()
      CALL.disable()
    }
  }
  if (call.errors.size > 0) throw call.errors.values().next().value
  return result
}

async function remainingWork({ pending }: Call): Promise<void> {
  const isBusy = (): boolean => [...pending.values()].some(one => one.hasRef?.() !== false)
  // Node reports rejections only when no promise job is left.
  await new Promise(resolve => setImmediate(resolve))
  for (let waitedMs = 0; waitedMs < MAX_WAIT_MS && isBusy(); waitedMs += POLL_MS)
    await new Promise(resolve => setTimeout(resolve, POLL_MS))
}
