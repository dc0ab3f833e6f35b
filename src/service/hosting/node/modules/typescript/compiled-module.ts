/**
 * Provides the run-time helpers for a service's TypeScript module that was converted to CommonJS. They define its
 * exports and adapt its imports, as the code that `tsc` emits would.
 */
import { type ExportsAsNames, hasNames } from '../module-namespace.ts'
import type { Settings } from './settings.ts'

type Exports = Record<string, unknown>

export interface Around {
  readonly settings: Settings
  readonly namespaces: ExportsAsNames
  readonly require: (id: string) => unknown
  readonly import: (id: unknown) => Promise<unknown>
}

export class CompiledModule {
  readonly require: (id: string) => unknown
  private readonly exports: Exports
  private readonly around: Around
  private getters: Readonly<Record<string, () => unknown>> = {}

  constructor(exports: object, around: Around) {
    this.exports = exports as Exports
    this.around = around
    this.require = around.require
  }

  /** Defines the exports as getters. Modules in a cycle see undefined for an export that is not initialized yet. */
  export(getters: CompiledModule['getters']): void {
    this.getters = getters
    if (Object.keys(getters).length > 0) this.mark()
    for (const [name, get] of Object.entries(getters)) this.define(name, () => orUndefined(get))
  }

  exportAll(from: Exports): void {
    this.mark()
    for (const name in from)
      if (name !== 'default' && !Object.hasOwn(this.exports, name)) this.define(name, () => from[name])
  }

  /** After the module has run, turns the exports that never change into plain properties, which are faster. */
  settle(isChanging: (name: string) => boolean): void {
    for (const name of Object.keys(this.getters)) if (!isChanging(name)) this.assign(name, this.exports[name])
  }

  /** Returns an object whose `default` is the value of `import name from`. */
  withDefault(module: unknown): unknown {
    const hasDefault = hasNames(module) && (module['__esModule'] || (!this.interop && 'default' in module))
    return hasDefault ? module : { default: module }
  }

  /** Returns the value of `import * as`. */
  whole(module: unknown): unknown {
    return this.interop ? this.around.namespaces.compatibleWith(module) : module
  }

  async import(id: unknown): Promise<unknown> {
    if (!this.around.settings.requiresDynamically) return this.around.import(id)
    await undefined
    return this.whole(this.require(String(id)))
  }

  private get interop(): boolean {
    return this.around.settings.esModuleInterop
  }

  private mark(): void {
    Object.defineProperty(this.exports, '__esModule', { value: true })
    this.around.namespaces.compiled.add(this.exports)
  }

  private define(name: string, get: () => unknown): void {
    const set = (value: unknown): void => this.assign(name, value)
    Object.defineProperty(this.exports, name, { enumerable: true, configurable: true, get, set })
  }

  private assign(name: string, value: unknown): void {
    Reflect.defineProperty(this.exports, name, { enumerable: true, configurable: true, writable: true, value })
  }
}

export function orUndefined(get: () => unknown): unknown {
  try {
    return get()
  } catch {
    return undefined
  }
}
