/**
 * Creates a separate global object for each process of a simulated service. The process sees neither the globals that
 * other services assign, nor those that the harness and Node keep, such as the real client behind `fetch`.
 */
import type { Incarnation } from '../incarnation.ts'
import { GlobalBindings, GlobalNames, type Scope } from '../modules/global-bindings.ts'
import { changeUntilReturn } from '../../../../base/runtime/borrowed-thread.ts'
import { runningProcess } from '../thread.ts'
import { DynamicCode, type Import } from './dynamic-code.ts'

/** Globals that only compute. Services share them with the harness. */
export const PURE_GLOBALS: ReadonlySet<string> = new Set(
  [
    'AbortController AggregateError Array ArrayBuffer AsyncDisposableStack BigInt BigInt64Array',
    'BigUint64Array Blob Boolean Buffer ByteLengthQueuingStrategy CloseEvent CountQueuingStrategy Crypto',
    'CryptoKey DOMException DataView DisposableStack Error ErrorEvent EvalError EventTarget File Float16Array',
    'Float32Array Float64Array FormData Headers Infinity Int16Array Int32Array Int8Array Iterator JSON Map',
    'MessageEvent NaN Navigator Number Object Performance PerformanceEntry PerformanceMark PerformanceMeasure',
    'PerformanceObserverEntryList PerformanceResourceTiming Promise Proxy QuotaExceededError RangeError',
    'ReadableByteStreamController ReadableStream ReadableStreamBYOBReader ReadableStreamBYOBRequest',
    'ReadableStreamDefaultController ReadableStreamDefaultReader ReferenceError RegExp Request Response Set',
    'SharedArrayBuffer String SubtleCrypto SuppressedError Symbol SyntaxError TextDecoder TextDecoderStream',
    'TextEncoder TextEncoderStream TransformStream TransformStreamDefaultController TypeError URIError URL',
    'URLPattern URLSearchParams Uint16Array Uint32Array Uint8Array Uint8ClampedArray WeakMap WeakSet',
    'WritableStream WritableStreamDefaultController WritableStreamDefaultWriter atob btoa decodeURI',
    'decodeURIComponent encodeURI encodeURIComponent escape isFinite isNaN parseFloat parseInt',
    'undefined unescape',
  ].flatMap(names => names.split(' ')),
)

/** Reading one of these loads Node's HTTP client, so they are not read for a module that only mentions them. */
const COSTLY_GLOBALS = new Set([
  'CloseEvent',
  'ErrorEvent',
  'FormData',
  'Headers',
  'MessageEvent',
  'Request',
  'Response',
])

let pure: PropertyDescriptorMap | undefined
let names: GlobalNames | undefined

function pureDescriptors(): PropertyDescriptorMap {
  const present = [...PURE_GLOBALS].filter(name => Object.hasOwn(globalThis, name))
  return Object.fromEntries(present.map(name => [name, pureDescriptor(name)]))
}

/** Node defines many globals as lazy accessors. Their setters would replace the harness's global too. */
function pureDescriptor(name: string): PropertyDescriptor {
  const descriptor = Object.getOwnPropertyDescriptor(globalThis, name)!
  if (descriptor.get === undefined) return descriptor
  return {
    ...descriptor,
    get: (): unknown => Reflect.get(globalThis, name),
    set(value: unknown) {
      Object.defineProperty(this, name, { value, writable: true, configurable: true })
    },
  }
}

/** Creates the global object. `globals` holds the replacements, to which `Function` and `eval` are added. */
export function scopeOf(
  incarnation: Incarnation,
  globals: Record<string, unknown>,
  load: Import,
): { readonly bindings: GlobalBindings; readonly names: GlobalNames } {
  if (pure === undefined) {
    pure = pureDescriptors()
    keepUndeclared()
  }
  const above = new Proxy(Object.prototype, {
    set(_target, name, value, scope: Scope) {
      Reflect.defineProperty(scope, name, { value, writable: true, enumerable: true, configurable: true })
      if (typeof name === 'string') showGlobally(name)
      return true
    },
  })
  const object = Object.create(above, pure) as Scope
  for (const [name, value] of Object.entries(globals))
    Object.defineProperty(object, name, { value, writable: true, enumerable: false, configurable: true })
  Object.defineProperty(object, Symbol.toStringTag, { value: 'global' })
  // The values come later, because they need the bindings, which in turn need all the names.
  Object.assign(object, { Function: undefined, globalThis: undefined, global: undefined })
  names ??= new GlobalNames(Object.getOwnPropertyNames(object).filter(name => !COSTLY_GLOBALS.has(name)))
  const bindings = new GlobalBindings(object)
  const { scope } = bindings
  const dynamic = new DynamicCode(bindings, names, load)
  scope['Function'] = dynamic.Function
  Object.defineProperty(scope, 'eval', { value: dynamic.eval, writable: true, configurable: true })
  scope['global'] = scope['globalThis'] = scope
  incarnation.scope = scope
  return { bindings, names }
}

/** Mirrors a global of the service on the real global object, which non-strict code may reach through `this`. */
function showGlobally(name: string): void {
  if (name in globalThis) return
  const mirror = {
    configurable: true,
    enumerable: false,
    get: () => runningProcess()?.scope?.[name],
    set(value: unknown) {
      const scope = runningProcess()?.scope
      if (scope !== undefined) scope[name] = value
    },
  }
  changeUntilReturn(globalThis, name, () => Object.defineProperty(globalThis, name, mirror))
}

/**
 * Non-strict code creates a global when it assigns to an undeclared name. This function redirects such assignments from
 * the harness's global object to that of the running service.
 */
function keepUndeclared(): void {
  const above = new Proxy(Object.prototype, {
    set(target, name, value, receiver) {
      const scope = receiver === globalThis && !(name in target) ? runningProcess()?.scope : undefined
      if (scope === undefined) return Reflect.set(target, name, value, receiver)
      scope[name] = value
      return true
    },
  })
  Reflect.setPrototypeOf(Object.getPrototypeOf(globalThis) as object, above)
}
