/**
 * Copies data into the realm of a test. Strict assertions compare prototypes, so they would call a correct service
 * wrong if its rows were objects of another realm.
 */

/** The global object of a realm. */
export type Realm = typeof globalThis

/** Getters and methods return copies, too. Instances of classes and values of other realms stay as they are. */
export function copyInto<T>(realm: Realm, data: T): T {
  const copies = new WeakMap<object, unknown>()
  const copy = (value: unknown): unknown => {
    if (typeof value !== 'object' || value === null) return value
    if (copies.has(value)) return copies.get(value)
    const keep = <C>(empty: C): C => (copies.set(value, empty), empty)
    const prototype: unknown = Object.getPrototypeOf(value)
    if (value instanceof Date) return keep(new realm.Date(value.getTime()))
    if (value instanceof Map) {
      const map = keep(new realm.Map())
      for (const [key, one] of value) map.set(copy(key), copy(one))
      return map
    }
    if (value instanceof Set) {
      const set = keep(new realm.Set())
      for (const one of value) set.add(copy(one))
      return set
    }
    if (prototype === Array.prototype) return withProperties(keep(new realm.Array()), value, copy)
    if (prototype !== Object.prototype && prototype !== null) return value
    return withProperties(keep(Object.create(prototype && realm.Object.prototype)), value, copy)
  }
  return copy(data) as T
}

function withProperties(target: object, source: object, copy: (value: unknown) => unknown): object {
  for (const key of Reflect.ownKeys(source)) {
    const property = Object.getOwnPropertyDescriptor(source, key)!
    const { get, value } = property
    if (get !== undefined) property.get = () => copy(get.call(source))
    else if (value instanceof Function) property.value = (...given: unknown[]) => copy(value.apply(source, given))
    else property.value = copy(value)
    Object.defineProperty(target, key, property)
  }
  return target
}
