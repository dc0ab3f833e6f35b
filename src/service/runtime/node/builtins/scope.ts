/**
 * The global object of a service: its own, so that it sees neither what other services assign there nor what the
 * harness and Node keep there, such as the real client behind `fetch`.
 */
import type { Incarnation } from '../incarnation.ts'
import { runningProcess } from '../thread.ts'
import { DynamicCode, type Import } from './dynamic-code.ts'

/** Globals that only compute. Services share them with the harness. */
export const PURE_GLOBALS: ReadonlySet<string> = new Set(
  [
    'AbortController AggregateError Array ArrayBuffer AsyncDisposableStack BigInt BigInt64Array',
    'BigUint64Array Blob Boolean Buffer ByteLengthQueuingStrategy CloseEvent CountQueuingStrategy Crypto',
    'CryptoKey DOMException DataView DisposableStack Error EvalError EventTarget File Float16Array',
    'Float32Array Float64Array FormData Headers Infinity Int16Array Int32Array Int8Array Iterator JSON Map',
    'MessageEvent NaN Navigator Number Object Performance PerformanceEntry PerformanceMark PerformanceMeasure',
    'PerformanceObserverEntryList PerformanceResourceTiming Promise Proxy RangeError',
    'ReadableByteStreamController ReadableStream ReadableStreamBYOBReader ReadableStreamBYOBRequest',
    'ReadableStreamDefaultController ReadableStreamDefaultReader ReferenceError RegExp Request Response Set',
    'SharedArrayBuffer String SubtleCrypto SuppressedError Symbol SyntaxError TextDecoder TextDecoderStream',
    'TextEncoder TextEncoderStream TransformStream TransformStreamDefaultController TypeError URIError URL',
    'URLPattern URLSearchParams Uint16Array Uint32Array Uint8Array Uint8ClampedArray WeakMap WeakSet',
    'WritableStream WritableStreamDefaultController WritableStreamDefaultWriter atob btoa decodeURI',
    'decodeURIComponent encodeURI encodeURIComponent escape isFinite isNaN parseFloat parseInt',
    'structuredClone undefined unescape',
  ].flatMap(names => names.split(' ')),
)

let pure: PropertyDescriptorMap | undefined

/** Node makes many globals when they are first read, so only their descriptors are copied. */
function pureDescriptors(): PropertyDescriptorMap {
  const found = [...PURE_GLOBALS].map(name => [name, Object.getOwnPropertyDescriptor(globalThis, name)] as const)
  return Object.fromEntries(found.filter(([, descriptor]) => descriptor !== undefined)) as PropertyDescriptorMap
}

export type Scope = Record<PropertyKey, unknown>

/** `globals`: what the service gets in place of the globals of Node. They get `Function` and `eval`, too. */
export function scopeOf(incarnation: Incarnation, globals: Record<string, unknown>, load: Import): Scope {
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
  const scope = Object.create(above, pure) as Scope
  for (const [name, value] of Object.entries(globals))
    Object.defineProperty(scope, name, { value, writable: true, enumerable: false, configurable: true })
  Object.defineProperty(scope, Symbol.toStringTag, { value: 'global' })
  const dynamic = new DynamicCode(scope, ['globalThis', 'global', 'Function', ...Object.keys(globals)], load)
  scope['Function'] = dynamic.Function
  Object.defineProperty(scope, 'eval', { value: dynamic.eval, writable: true, configurable: true })
  scope['global'] = scope['globalThis'] = scope
  incarnation.scope = scope
  return scope
}

/** Code can name a global that it has assigned, without `global.` in front. It reads that of the process that runs. */
function showGlobally(name: string): void {
  if (name in globalThis) return
  Object.defineProperty(globalThis, name, {
    configurable: true,
    enumerable: false,
    get: () => runningProcess()?.scope?.[name],
    set(value: unknown) {
      const scope = runningProcess()?.scope
      if (scope !== undefined) scope[name] = value
    },
  })
}

/**
 * Code that is not strict makes a global when it assigns to a name that is not declared. Each service gets its own, and
 * the harness none.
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
