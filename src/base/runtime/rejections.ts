/**
 * Intercepts Node's reports of unhandled rejections, which it makes for the whole thread. A listener would not do: test
 * runners have their own, which would fail the test, and Jest removes all others before each test file.
 */
import { onThreadReturn } from './borrowed-thread.ts'

/** Each method returns true if the promise belongs to its code. The thread's listeners then do not get the event. */
export interface RejectionHandler {
  unhandled(error: unknown, promise: Promise<unknown>): boolean
  handled(promise: Promise<unknown>): boolean
}

const handlers = new Set<RejectionHandler>()
let patchedEmit: unknown
let foundEmit: PropertyDescriptor | undefined

function forget(handler: RejectionHandler): void {
  handlers.delete(handler)
  if (handlers.size > 0 || process.emit !== patchedEmit) return
  if (foundEmit === undefined) Reflect.deleteProperty(process, 'emit')
  else Reflect.defineProperty(process, 'emit', foundEmit)
}

/** @param isStillNeeded true if the handler's code may run after its trial */
export function catchRejections(handler: RejectionHandler, isStillNeeded = (): boolean => false): void {
  if (!handlers.has(handler)) onThreadReturn(() => isStillNeeded() || forget(handler))
  handlers.add(handler)
  // Libraries such as signal-exit, which Jest uses, put back the function that they found when they were loaded.
  if (process.emit === patchedEmit) return
  foundEmit = Reflect.getOwnPropertyDescriptor(process, 'emit')
  const emit = process.emit.bind(process) as (...given: readonly unknown[]) => boolean
  patchedEmit = (event: string, ...given: readonly unknown[]): boolean => {
    const promise = given.at(-1) as Promise<unknown>
    for (const one of handlers) {
      if (event === 'unhandledRejection' && one.unhandled(given[0], promise)) return true
      if (event === 'rejectionHandled' && one.handled(promise)) return true
    }
    return emit(event, ...given)
  }
  Reflect.set(process, 'emit', patchedEmit)
}
