/**
 * Builds the globals that a simulated service gets in place of Node's. Globals that use time, randomness or I/O are
 * replaced, and unsupported ones throw when they are used. scope.ts lists the globals that are passed through.
 */
import type { Incarnation } from '../incarnation.ts'
import { queueMicrotaskOf } from './events.ts'
import { SilentObserver } from '../../../../simulator/api/node/clock.ts'
import { jsonOf } from './json.ts'
import type { Parts } from './parts.ts'
import { refuse } from './refuse.ts'
import { temporalIn, temporalOf } from '../../../../simulator/api/node/temporal.ts'
import { webStorageGlobals } from './web-storage.ts'

export function globalsOf(incarnation: Incarnation, parts: Parts): Record<string, unknown> {
  const { clocks, output, webcrypto, process } = parts
  const temporal = temporalIn(globalThis)
  const globals: Record<string, unknown> = {
    ...parts.globals,
    ...(temporal && { Temporal: temporalOf(temporal, clocks.Date.now) }),
    ...webStorageGlobals(),
    Atomics: atomicsOf(),
    Date: clocks.Date,
    FinalizationRegistry: SilentRegistry,
    Intl: clocks.Intl,
    JSON: jsonOf(),
    PerformanceObserver: SilentObserver,
    // The service gets a copy, because packages such as reflect-metadata add methods to `Reflect`.
    Reflect: Object.defineProperties({}, Object.getOwnPropertyDescriptors(Reflect)),
    WeakRef: StrongRef,
    WebAssembly: assemblyOf(incarnation),
    console: output.console,
    crypto: webcrypto,
    fetch: (...given: Parameters<typeof fetch>) => parts.fetch()(...given),
    navigator: {
      hardwareConcurrency: 1,
      language: incarnation.locale,
      languages: [incarnation.locale],
      platform: 'linux',
      userAgent: 'Node.js',
    },
    performance: clocks.performance,
    process,
    queueMicrotask: queueMicrotaskOf(incarnation),
  }
  for (const name of REFUSED_GLOBALS)
    globals[name] = function () {
      refuse(incarnation, name, 'use the package ws, or give a stub for the module')
    }
  return globals
}

export const REFUSED_GLOBALS: readonly string[] = ['EventSource', 'WebSocket']

/** Garbage collection is not deterministic, so finalizers never run and weak references are never cleared. */
class SilentRegistry<T> extends FinalizationRegistry<T> {
  /** Only checks that the target can be held weakly. */
  override register(target: WeakKey): void {
    void new WeakSet([target])
  }
}

class StrongRef<T extends WeakKey> extends WeakRef<T> {
  readonly #target: T

  constructor(target: T) {
    super(target)
    this.#target = target
  }

  override deref(): T {
    return this.#target
  }
}

/** `Atomics.wait` times out at once, because a service has no other thread that could wake it. */
function atomicsOf(): Atomics {
  const own = Object.getOwnPropertyDescriptors(Atomics) as PropertyDescriptorMap
  return Object.create(Object.getPrototypeOf(Atomics) as object, {
    ...own,
    wait: {
      value: (array: Int32Array, index: number, value: number) => Atomics.wait(array, index, value, 0),
      writable: true,
      configurable: true,
    },
  }) as Atomics
}

interface Assembly {
  compile(...given: readonly unknown[]): Promise<unknown>
  instantiate(...given: readonly unknown[]): Promise<unknown>
}

/** Node compiles WebAssembly in other threads, so virtual time is paused until it has finished. */
function assemblyOf(incarnation: Incarnation): object {
  const real = Reflect.get(globalThis, 'WebAssembly') as Assembly
  const held = (name: keyof Assembly) => ({
    value: (...given: readonly unknown[]) => incarnation.hold(real[name](...given)),
    writable: true,
    configurable: true,
  })
  const own = Object.getOwnPropertyDescriptors(real) as PropertyDescriptorMap
  return Object.create(Object.getPrototypeOf(real) as object, {
    ...own,
    compile: held('compile'),
    instantiate: held('instantiate'),
  }) as object
}
