/**
 * Replaces `node:v8` and `node:vm` for a simulated service. Heap statistics are constant, and new contexts use the
 * service's virtual clock and seeded random numbers, so that runs are repeatable.
 */
import * as realV8 from 'node:v8'
import * as realVm from 'node:vm'
import { replaceLocaleFunctions } from '../../../../simulator/api/node/locale.ts'
import { withoutZone } from '../../../../simulator/api/node/time-zone.ts'
import type { Incarnation } from '../incarnation.ts'
import { dynamicCodeOf } from './dynamic-code.ts'
import type { Parts } from './parts.ts'
import { refuse } from './refuse.ts'

const HEAP = 2 ** 25
const WITH_LOCALE = ['Date', 'Number', 'BigInt', 'String', 'Intl']

/** Gives a new context the clock, time zone and random numbers of the service. */
const PREPARE = `(now, random, withoutZone) => {
  const RealDate = Date
  const VirtualDate = function (...given) {
    const values = given.length === 0 ? [now()] : withoutZone(given)
    return new.target ? Reflect.construct(RealDate, values, new.target) : new RealDate(now()).toString()
  }
  VirtualDate.prototype = RealDate.prototype
  Date = Object.assign(VirtualDate, { now, parse: RealDate.parse, UTC: RealDate.UTC })
  Math.random = random
}`

export function contextsOf(incarnation: Incarnation, parts: Parts): Readonly<Record<string, () => object>> {
  return { v8: () => v8Of(incarnation, parts), vm: () => vmOf(incarnation, parts) }
}

function v8Of(incarnation: Incarnation, { clocks: { withOwnDates } }: Parts) {
  const heap = {
    total_heap_size: HEAP,
    total_heap_size_executable: 2 ** 20,
    total_physical_size: HEAP,
    total_available_size: 2 ** 30,
    used_heap_size: HEAP / 2,
    heap_size_limit: 2 ** 30,
    malloced_memory: 0,
    peak_malloced_memory: 0,
    does_zap_garbage: 0,
    number_of_native_contexts: 1,
    number_of_detached_contexts: 0,
    total_global_handles_size: 0,
    used_global_handles_size: 0,
    external_memory: 0,
  }
  const refused = Object.fromEntries(
    ['getHeapSnapshot', 'writeHeapSnapshot', 'takeCoverage', 'stopCoverage', 'setHeapSnapshotNearHeapLimit'].map(
      name => [name, () => refuse(incarnation, `node:v8 (${name})`)],
    ),
  )
  return {
    ...realV8,
    ...refused,
    deserialize: (bytes: Uint8Array): unknown => withOwnDates(realV8.deserialize(bytes)),
    getHeapStatistics: () => ({ ...heap }),
    getHeapSpaceStatistics: () => [],
    getHeapCodeStatistics: () => ({}),
    setFlagsFromString() {},
  }
}

function vmOf(incarnation: Incarnation, { clocks, randomSource }: Parts) {
  const dynamic = dynamicCodeOf(incarnation.scope!)
  const prepare = <T extends object>(context: T): T => {
    // A class that the service has put into the context is not the context's to change.
    const own = (name: string): unknown => realVm.runInContext(name, name in context ? realVm.createContext() : context)
    replaceLocaleFunctions(Object.fromEntries(WITH_LOCALE.map(name => [name, own(name)])) as typeof globalThis)
    const code = realVm.runInContext(PREPARE, context) as (...given: unknown[]) => void
    code(clocks.Date.now, randomSource.random, withoutZone)
    return context
  }
  const createContext = (given: object = {}, options?: realVm.CreateContextOptions): realVm.Context =>
    realVm.isContext(given) ? given : prepare(realVm.createContext(given, withoutLoader(options)))
  /** Refuses `import()` in another context, where it would load real modules instead of simulated ones. */
  const refuseImports = (code: string, options: unknown): void => {
    if (hasLoader(options) && /\bimport\s*\(/.test(code))
      refuse(
        incarnation,
        'import() in another context of node:vm',
        'import the module outside, and put it into the context',
      )
  }
  class Script extends realVm.Script {
    readonly #code: string
    readonly #options: unknown

    constructor(code: string, options?: realVm.ScriptOptions | string) {
      super(code, withoutLoader(options))
      this.#code = code
      this.#options = options
    }

    override runInThisContext(): unknown {
      return dynamic.eval(this.#code)
    }

    override runInContext(context: realVm.Context, options?: realVm.RunningScriptOptions): unknown {
      refuseImports(this.#code, this.#options)
      return super.runInContext(context, options)
    }

    override runInNewContext(given?: object, options?: realVm.RunningScriptOptions): unknown {
      return this.runInContext(createContext(given), options)
    }
  }
  const runInContext = (code: string, context: realVm.Context, options?: realVm.RunningCodeOptions): unknown => {
    refuseImports(code, options)
    return realVm.runInContext(code, context, withoutLoader(options))
  }
  return {
    ...realVm,
    Script,
    createContext,
    createScript: (code: string, options?: realVm.ScriptOptions) => new Script(code, options),
    runInContext,
    runInNewContext: (code: string, given?: object, options?: realVm.RunningCodeOptions) =>
      runInContext(code, createContext(given), options),
    runInThisContext: dynamic.eval,
    compileFunction(code: string, names: readonly string[] = [], options?: realVm.CompileFunctionOptions): object {
      if (options?.parsingContext === undefined) return dynamic.makeFunction('function', [...names, code])
      refuseImports(code, options)
      return realVm.compileFunction(code, names, withoutLoader(options))
    },
  }
}

/** `USE_MAIN_CONTEXT_DEFAULT_LOADER` is the loader of the harness, with the real modules of Node. */
const hasLoader = (options: unknown): boolean =>
  typeof (options as realVm.ScriptOptions | undefined)?.importModuleDynamically === 'symbol'

const withoutLoader = <T>(options: T): T =>
  hasLoader(options) ? { ...options, importModuleDynamically: undefined } : options
