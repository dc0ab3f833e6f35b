/**
 * Finds calls by which a user's code leaves the simulation. During one run, the clocks, random generators and timers of
 * Node record the line of user code that calls them.
 */
import crypto from 'node:crypto'
import { syncBuiltinESMExports } from 'node:module'
import { join } from 'node:path'
import timers from 'node:timers'
import timersPromises from 'node:timers/promises'
import { pathToFileURL } from 'node:url'
import { thrownAt } from '../../workloads/user/scripts/thrown-at.ts'
import { PACKAGE } from '../base/package-folder.ts'

/** Folders with code of this package, as paths and as URLs: a stack trace may contain either. */
const OWN_FOLDERS = ['src/', 'workloads/', 'checkers/', 'dist/']
  .map(folder => join(PACKAGE, folder))
  .flatMap(folder => [folder, pathToFileURL(folder).href])

type Holder = Record<string, unknown>
/** The function that runs in place of a watched one. */
type Watcher = (...args: never[]) => unknown

/** The methods to watch, with the object that holds them and the prefix to print. */
const WATCHED: readonly (readonly [holder: object, prefix: string, names: readonly string[]])[] = [
  [Math, 'Math.', ['random']],
  [Date, 'Date.', ['now']],
  [performance, 'performance.', ['now']],
  [process, 'process.', ['hrtime']],
  [globalThis, '', ['setTimeout', 'setInterval', 'setImmediate']],
  [timers, '', ['setTimeout', 'setInterval', 'setImmediate']],
  [timersPromises, '', ['setTimeout', 'setInterval', 'setImmediate']],
  [globalThis.crypto, 'crypto.', ['randomUUID', 'getRandomValues']],
  [crypto, 'crypto.', ['randomUUID', 'randomBytes', 'randomInt', 'randomFillSync']],
]

/** Returns each calling line once, in call order, such as `Math.random at src/consumer.ts:12:30`. */
export async function outsideCalls(run: () => Promise<unknown>): Promise<readonly string[]> {
  const calls = new Set<string>()
  const note = (name: string, watcher: Watcher): void => {
    const place = callerOf(name, watcher)
    if (place !== undefined) calls.add(`${name} at ${place}`)
  }
  const restore = WATCHED.flatMap(([holder, prefix, names]) =>
    names.map(name => watch(holder as Holder, name, watcher => note(prefix + name, watcher))),
  )
  restore.push(watchDate(watcher => note('new Date', watcher)))
  syncBuiltinESMExports()
  try {
    await run()
  } finally {
    for (const undo of restore.reverse()) undo()
    syncBuiltinESMExports()
  }
  return [...calls]
}

/**
 * Returns the line of user code that called, directly or through a library. A call by this package does not count, even
 * if a user's test is further down the stack.
 */
function callerOf(name: string, watcher: Watcher): string | undefined {
  const error = new Error(name)
  // Leaves out the watcher and everything that it has called.
  Error.captureStackTrace(error, watcher)
  const [message = '', ...above] = (error.stack ?? '').split('\n')
  const ours = above.findIndex(frame => OWN_FOLDERS.some(folder => frame.includes(folder)))
  error.stack = [message, ...(ours < 0 ? above : above.slice(0, ours))].join('\n')
  return thrownAt(error)
}

/** Reports every call of a method until the returned function restores it. Properties of the method stay available. */
function watch(holder: Holder, name: string, called: (watcher: Watcher) => void): () => void {
  const descriptor = Object.getOwnPropertyDescriptor(holder, name)
  const method = holder[name] as (...args: unknown[]) => unknown
  const apply = (target: typeof method, self: unknown, args: unknown[]): unknown => {
    called(apply)
    return Reflect.apply(target, self, args)
  }
  Object.defineProperty(holder, name, { configurable: true, writable: true, value: new Proxy(method, { apply }) })
  return () => {
    if (descriptor === undefined) delete holder[name]
    else Object.defineProperty(holder, name, descriptor)
  }
}

/** Reports `new Date()`, which reads the clock. `new Date(value)` does not. */
function watchDate(called: (watcher: Watcher) => void): () => void {
  const { Date: original } = globalThis
  const construct = (target: DateConstructor, args: unknown[], self: NewableFunction): Date => {
    if (args.length === 0) called(construct)
    return Reflect.construct(target, args, self) as Date
  }
  globalThis.Date = new Proxy(original, { construct })
  return () => {
    globalThis.Date = original
  }
}
