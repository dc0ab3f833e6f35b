/**
 * Lets a thread that outlives an edit (`trial run --watch`) drop everything that it has derived from the source files
 * of services: compiled modules, migrated databases and baselines.
 */
const listeners: (() => void)[] = []
const factories = new WeakMap<object, () => object>()
/** Undefined until the first reload. */
let recreated: WeakMap<object, object> | undefined

/** Registers a function that clears a cache. */
export const onReload = (clear: () => void): void => void listeners.push(clear)

/** Creates an object, which `upToDate` creates again after each reload. */
export function reloadable<T extends object>(create: () => T): T {
  const created = create()
  factories.set(created, create)
  return created
}

/** False also for a copy of a reloadable object, and for an object from another instance of this package. */
export const isReloadable = (object: object): boolean => factories.has(object)

/** The object, or its replacement since the last reload. */
export function upToDate<T extends object>(object: T): T {
  const create = factories.get(object)
  if (create === undefined || recreated === undefined) return object
  if (!recreated.has(object)) recreated.set(object, reloadable(create))
  return recreated.get(object) as T
}

/** Must not be called during a trial. */
export function reload(): void {
  recreated = new WeakMap()
  for (const clear of listeners) clear()
}
