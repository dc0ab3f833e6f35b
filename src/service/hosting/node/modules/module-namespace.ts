/**
 * Builds module namespace objects (the value of `import * as`) for the loader of a simulated service, including the
 * views through which ES modules and CommonJS see each other.
 */
import { isStub } from './native-add-ons.ts'

export type Namespace = Record<string, unknown>
export type Getters = ReadonlyMap<string, () => unknown>

export function emptyNamespace(): Namespace {
  // Unlike `Object.create(null)`, this keeps V8's fast property access.
  const namespace = Object.setPrototypeOf({}, null) as Namespace
  return Object.defineProperty(namespace, Symbol.toStringTag, { value: 'Module' })
}

/**
 * Adds the missing names in sorted order, as in Node. Exports that never change become plain values instead of getters,
 * which keeps the code that reads them fast after the service restarts.
 */
export function addNames(namespace: Namespace, getters: Getters, isChanging: (name: string) => boolean): void {
  for (const name of [...getters.keys()].sort()) {
    if (Object.hasOwn(namespace, name)) continue
    const get = getters.get(name)!
    Object.defineProperty(namespace, name, { enumerable: true, ...(isChanging(name) ? { get } : { value: get() }) })
  }
}

export const hasNames = (value: unknown): value is Record<string, unknown> =>
  (typeof value === 'object' && value !== null) || typeof value === 'function'

/** Builds namespaces for CommonJS modules. The whole `module.exports` is also the default export. */
export class ExportsAsNames {
  /** The exports of TypeScript compiled to CommonJS. They keep their `default`, as under TypeScript runners. */
  readonly compiled = new WeakSet<object>()
  private readonly strict = new WeakMap<object, Namespace>()
  private readonly compatible = new WeakMap<object, object>()

  of(exported: unknown): Namespace {
    if (hasNames(exported) && this.compiled.has(exported) && 'default' in exported) return exported
    return kept(this.strict, exported, namesOf)
  }

  /**
   * Returns the namespace as TypeScript compiled to CommonJS sees it. There, `import * as name` is callable if the
   * module is a function, and a module marked `__esModule` keeps its own default export.
   */
  compatibleWith(exported: unknown): object {
    return kept(this.compatible, exported, compatibleNames)
  }
}

function kept<T>(known: WeakMap<object, T>, exported: unknown, make: (exported: unknown) => T): T {
  if (!hasNames(exported)) return make(exported)
  if (isStub(exported)) return exported as T
  let found = known.get(exported)
  if (found === undefined) known.set(exported, (found = make(exported)))
  return found
}

function namesOf(exported: unknown): Namespace {
  const namespace = emptyNamespace()
  if (hasNames(exported)) {
    for (const name of Object.keys(exported)) {
      if (name === 'default') continue
      const { value, get } = Object.getOwnPropertyDescriptor(exported, name)!
      // A getter may load something, so it is called only when it is needed.
      const how = get === undefined ? { value, writable: true } : { get: () => exported[name] }
      Object.defineProperty(namespace, name, { enumerable: true, configurable: true, ...how })
    }
  }
  return Object.defineProperty(namespace, 'default', { enumerable: true, configurable: true, value: exported })
}

function compatibleNames(exported: unknown): object {
  if (hasNames(exported) && exported['__esModule'] === true) return exported
  if (typeof exported !== 'function') return namesOf(exported)
  return new Proxy(exported, {
    get: (target, name) => (name === 'default' && !(name in target) ? target : (Reflect.get(target, name) as unknown)),
  })
}

/** Returns the result of `require` for an ES module. */
export function requiredNamespace(namespace: Namespace, isCompiled: boolean): unknown {
  if ('module.exports' in namespace) return namespace['module.exports']
  if (!isCompiled && (!('default' in namespace) || '__esModule' in namespace)) return namespace
  const view = emptyNamespace()
  Object.defineProperty(view, '__esModule', { value: true, enumerable: !isCompiled })
  addNames(view, new Map(Object.keys(namespace).map(name => [name, () => namespace[name]])), () => true)
  return view
}
