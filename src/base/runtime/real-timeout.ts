/** Limits in real time for users' code that runs outside the simulation. */
// oxlint-disable-next-line no-restricted-imports
import { clearTimeout, setTimeout } from 'node:timers'
import { createContext, Script } from 'node:vm'

const RUN = new Script('run()')
/** A new context takes longer than most checks. */
let context: { run?: (() => unknown) | undefined } | undefined

/** Ends synchronous code. @throws Error with the code `ERR_SCRIPT_EXECUTION_TIMEOUT` */
export function runWithin<T>(limitMs: number, run: () => T): T {
  context ??= createContext()
  context.run = run
  try {
    return RUN.runInContext(context, { timeout: limitMs, displayErrors: false }) as T
  } finally {
    context.run = undefined
  }
}

/** Rejects with the code of the timeout of `node:vm`, so that callers treat both limits alike. */
export function withinRealTime<T>(work: Promise<T>, limitMs: number): Promise<T> {
  return new Promise((resolve, reject) => {
    const timedOut = (): void => reject(Object.assign(new Error('timed out'), { code: 'ERR_SCRIPT_EXECUTION_TIMEOUT' }))
    const timer = setTimeout(timedOut, limitMs)
    work.finally(() => clearTimeout(timer)).then(resolve, reject)
  })
}
