/**
 * Replaces Node's clocks, timers and random functions with functions that are virtual in the asynchronous context of a
 * client or a nemesis. For all other code, such as a test runner, they call the originals. Code that compares them with
 * a function that it has kept can still tell, so they are either registered before all other code, and stay, or are in
 * place only while a trial runs.
 */
import { AsyncLocalStorage } from 'node:async_hooks'
import crypto from 'node:crypto'
import { syncBuiltinESMExports } from 'node:module'
import timers from 'node:timers'
import timersPromises from 'node:timers/promises'
import { replaceLocaleFunctions } from '../../../src/simulator/api/node/locale.ts'
import { withoutZone } from '../../../src/simulator/api/node/time-zone.ts'
import { Immediate, Timeout, type Timers } from '../../../src/simulator/api/node/timers.ts'
import { temporalClockOf, temporalIn } from '../../../src/simulator/api/node/temporal.ts'

type Realm = typeof globalThis
type Group =
  | 'Math'
  | 'Date'
  | 'performance'
  | 'process'
  | 'hrtime'
  | 'AbortSignal'
  | 'crypto'
  | 'timers'
  | 'promises'
  | 'scheduler'

/** The virtual functions of one process, by the object that has the originals. */
export type VirtualFunctions = Readonly<Record<Group, object>> & {
  readonly Date: { now(): number }
  readonly performance: { readonly timeOrigin: number }
}

export interface VirtualContext {
  readonly functions: VirtualFunctions
  /** Virtual time. Unlike the functions, it does not move ahead when it is read often. */
  now(): number
  /** The code has not handled an error. */
  fail(error: unknown): void
  /** The code creates an asynchronous resource, with this type in `node:async_hooks`. */
  creates(type: string): void
}

/** The promise jobs of several clients may run in one turn, so a variable could not tell whose code is running. */
export const VIRTUAL_CONTEXT = new AsyncLocalStorage<VirtualContext>()

const START = ['setTimeout', 'setInterval', 'setImmediate']
const CLEAR = ['clearTimeout', 'clearInterval', 'clearImmediate']

type Place = readonly [holder: object | undefined, group: Group, prefix: string, names: readonly string[]]

const placesIn = (realm: Realm): readonly Place[] => [
  [realm.Math, 'Math', 'Math.', ['random']],
  [realm.Date, 'Date', 'Date.', ['now']],
  [realm.performance, 'performance', 'performance.', ['now']],
  [realm.process.hrtime, 'hrtime', 'process.hrtime.', ['bigint']],
  [realm.process, 'process', 'process.', ['hrtime', 'uptime']],
  [realm.AbortSignal, 'AbortSignal', 'AbortSignal.', ['timeout']],
  [realm.crypto, 'crypto', 'crypto.', ['randomUUID', 'getRandomValues']],
  [realm, 'timers', '', [...START, ...CLEAR]],
  [timers, 'timers', '', [...START, ...CLEAR]],
  [timersPromises, 'promises', '', START],
  [timersPromises.scheduler, 'scheduler', 'scheduler.', ['wait', 'yield']],
  [crypto, 'crypto', 'crypto.', ['randomUUID', 'randomBytes', 'randomInt', 'randomFill', 'randomFillSync']],
]

/** A test runner may put an original back. It then gets the same replacement again. */
const replacements = new WeakMap<object, Function>()
const originals = new WeakMap<object, unknown>()

/** Returns the function behind a replacement, and any other value as it is. */
export const originalOf = (value: unknown): unknown => originals.get(value as object) ?? value

/** On the stack, the caller of the function is below `trap`. */
type Watcher = (name: string, trap: Function) => void
const watchers = new Set<Watcher>()

/** Reports each call that reaches an original, until the returned function is called. */
export function watchRealCalls(watcher: Watcher): () => void {
  const restore = replaceGlobals(globalThis)
  watchers.add(watcher)
  return () => {
    watchers.delete(watcher)
    restore()
  }
}

type WallClock = Partial<VirtualFunctions> & Pick<VirtualFunctions, 'Date'>

let fixedClock: WallClock | undefined

/** Synchronous code needs no asynchronous context, whose hooks would slow down every `await` before Node 24. */
export function atVirtualTime<T>(nowMs: number, code: () => T): T {
  const outer = fixedClock
  const restore = replaceGlobals(globalThis)
  fixedClock = { Date: { now: () => nowMs } }
  try {
    return code()
  } finally {
    fixedClock = outer
    restore()
  }
}

const currentFunctions = (): WallClock | undefined => fixedClock ?? VIRTUAL_CONTEXT.getStore()?.functions

function virtualFunctions(name: string, trap: Function): WallClock | undefined {
  const functions = currentFunctions()
  if (functions === undefined) for (const watcher of watchers) watcher(name, trap)
  return functions
}

function callHandler(group: Group, name: string, shown: string): ProxyHandler<Function> {
  const apply = (original: Function, self: unknown, given: unknown[]): unknown => {
    const virtual = virtualFunctions(shown, apply)?.[group]
    return Reflect.apply(virtual === undefined ? original : Reflect.get(virtual, name), self, given)
  }
  return { apply }
}

/** A module may start a timer outside a client and clear it inside, or the reverse. So the timer decides. */
const CLEAR_HANDLER: ProxyHandler<Function> = {
  apply(original, self, given) {
    const [timer] = given
    const virtual = VIRTUAL_CONTEXT.getStore()?.functions.timers as Timers | undefined
    if (timer instanceof Timeout || timer instanceof Immediate) return void timer.close()
    if (virtual !== undefined && typeof timer !== 'object') return virtual.clearTimeout(timer)
    return Reflect.apply(original, self, given)
  },
}

/** `Date()` and `new Date()` read the clock. `new Date(value)` does not. */
const DATE_HANDLER: ProxyHandler<Function> = {
  apply(original) {
    const now = virtualFunctions('Date', DATE_HANDLER.apply!)?.Date.now()
    return now === undefined ? original() : String(Reflect.construct(original, [now]))
  },
  construct(original, given, target) {
    const now = given.length === 0 ? virtualFunctions('new Date', DATE_HANDLER.construct!)?.Date.now() : undefined
    return Reflect.construct(original, now === undefined ? withoutZone(given) : [now], originalOf(target) as Function)
  },
}

const virtualWallClock = (): number => currentFunctions()!.Date.now()

/** `virtual` belongs to the same realm as the original, so that its results are instances of that realm's classes. */
function temporalHandler(name: string, virtual: Function): ProxyHandler<Function> {
  const apply = (original: Function, self: unknown, given: unknown[]): unknown =>
    Reflect.apply(virtualFunctions(`Temporal.Now.${name}`, apply) ? virtual : original, self, given)
  return { apply }
}

/** @returns whether it was the original */
function replaceTimeOrigin(holder: { readonly timeOrigin: number } | undefined): boolean {
  if (holder === undefined || Object.hasOwn(holder, 'timeOrigin')) return false
  const { timeOrigin } = holder
  const get = (): number => VIRTUAL_CONTEXT.getStore()?.functions.performance.timeOrigin ?? timeOrigin
  return Reflect.defineProperty(holder, 'timeOrigin', { configurable: true, get })
}

let hasNamedImports = false

function updateNamedImports(hasChanged: boolean): void {
  if (hasChanged) hasNamedImports = false
  // Fake timers have a `clock`. Named imports would keep them after the test has uninstalled them.
  if (hasNamedImports || 'clock' in timers.setTimeout) return
  syncBuiltinESMExports()
  hasNamedImports = true
}

function replacer() {
  const restores: (() => void)[] = []
  const set = (holder: object, name: string, value: unknown): void => {
    const found: unknown = Reflect.get(holder, name)
    const isOwn = Object.hasOwn(holder, name)
    const restore = (): boolean => (isOwn ? Reflect.set(holder, name, found) : Reflect.deleteProperty(holder, name))
    Reflect.set(holder, name, value)
    restores.push(() => Reflect.get(holder, name) === value && restore())
  }
  const replace = (holder: object, name: string, handler: ProxyHandler<Function>): void => {
    const original: unknown = Reflect.get(holder, name)
    if (typeof original !== 'function' || originals.has(original)) return
    const replacement = replacements.get(original) ?? new Proxy(original, handler)
    replacements.set(original, replacement)
    originals.set(replacement, original)
    set(holder, name, replacement)
  }
  const replaceDateIn = (realm: Realm): void => {
    replace(realm, 'Date', DATE_HANDLER)
    // Libraries recognize a date by `value.constructor === Date`.
    if (realm.Date.prototype.constructor === originalOf(realm.Date))
      set(realm.Date.prototype, 'constructor', realm.Date)
  }
  return { restores, replace, replaceDateIn }
}

/** Replaces only `Date`, whose constructor must know the time zone of a trial. @returns as `replaceGlobals` */
export function replaceDate(realm: Realm): () => void {
  const { restores, replaceDateIn } = replacer()
  replaceDateIn(realm)
  return () => restores.forEach(restore => restore())
}

/**
 * Replaces the functions of a global object and of Node's modules, unless they are replaced already.
 * @returns a function that puts back the functions that this call has found
 */
export function replaceGlobals(realm: Realm): () => void {
  const { restores, replace, replaceDateIn } = replacer()
  for (const [holder = {}, group, prefix, names] of placesIn(realm))
    for (const name of names)
      replace(holder, name, CLEAR.includes(name) ? CLEAR_HANDLER : callHandler(group, name, prefix + name))
  const temporal = temporalIn(realm)
  if (temporal?.Now !== undefined)
    for (const [name, virtual] of Object.entries(temporalClockOf(temporal, virtualWallClock)))
      replace(temporal.Now, name, temporalHandler(name, virtual))
  replaceDateIn(realm)
  const { performance } = realm
  if (replaceTimeOrigin(performance)) restores.push(() => Reflect.deleteProperty(performance, 'timeOrigin'))
  updateNamedImports(restores.length > 0)
  const restoreLocale = replaceLocaleFunctions(realm)
  return () => {
    for (const restore of restores) restore()
    restoreLocale()
    updateNamedImports(restores.length > 0)
  }
}

/** All copies of this package in a thread share it: a config may import another one than `trial` belongs to. */
const REGISTERED = Symbol.for('kafka-trial.registered')

/** If not, a module of the user may have kept an original: `const { now } = Date`. */
export const areGlobalsRegistered = (): boolean => REGISTERED in globalThis

/** Replaces the functions for good. Call this before any code of the user is loaded. */
export function registerGlobals(realm: Realm = globalThis): void {
  for (const one of new Set([globalThis, realm])) replaceGlobals(one)
  Reflect.defineProperty(globalThis, REGISTERED, { value: true })
}

// The functions of another copy do not know the clients of this one.
if (areGlobalsRegistered()) replaceGlobals(globalThis)
