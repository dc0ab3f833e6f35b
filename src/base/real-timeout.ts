/** A limit in real time for users' code that runs after the simulation has ended. */
// oxlint-disable-next-line no-restricted-imports
import { clearTimeout, setTimeout } from 'node:timers'

/** Rejects with the code of the timeout of `node:vm`, so that callers treat both limits alike. */
export function withinRealTime<T>(work: Promise<T>, limitMs: number): Promise<T> {
  return new Promise((resolve, reject) => {
    const timedOut = (): void => reject(Object.assign(new Error('timed out'), { code: 'ERR_SCRIPT_EXECUTION_TIMEOUT' }))
    const timer = setTimeout(timedOut, limitMs)
    work.finally(() => clearTimeout(timer)).then(resolve, reject)
  })
}
