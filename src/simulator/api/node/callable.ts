/**
 * Helps the simulation's replacements for Node's classes behave like the originals, which programs may call without
 * `new`, extend with `util.inherits`, or test with `instanceof`.
 */

type AnyClass = new (...given: never[]) => object

/** During `Base.call(this)`, this holds the object that the constructor must initialize instead of a new one. */
let adopted: object | undefined
const inheritable = new WeakSet<object>()

/**
 * Wraps a class of Node so that our subclasses of it support old-style inheritance, in which a program uses
 * `util.inherits` and calls `Base.call(this)` in its constructor.
 */
export function oldStyle<T extends AnyClass>(Base: T): T {
  const base = new Proxy(Base, {
    construct(target, given, newTarget) {
      const self = adopted
      adopted = undefined
      if (self === undefined) return Reflect.construct(target, given, newTarget) as object
      Reflect.apply(target, self, given)
      return self
    },
  })
  inheritable.add(base)
  return base
}

function hasOldStyleBase(Class: object): boolean {
  const base = Object.getPrototypeOf(Class) as object | null
  return base !== null && (inheritable.has(base) || hasOldStyleBase(base))
}

/** Lets a class be called without `new`, as many of Node's classes can be. */
export function callable<T extends AnyClass>(Class: T): T {
  const isInheritable = hasOldStyleBase(Class)
  const visible: T = new Proxy(Class, {
    apply(target, self: unknown, given: readonly unknown[]) {
      if (isInheritable && self instanceof target) adopted = self
      try {
        return new target(...(given as never[]))
      } finally {
        adopted = undefined
      }
    },
  })
  Object.defineProperty(Class.prototype, 'constructor', { value: visible, writable: true, configurable: true })
  return visible
}

/**
 * Returns a `Symbol.hasInstance` method for a replacement of `Real`, so that objects that Node created also pass
 * `instanceof`. Subclasses inherit the method, but keep the ordinary test.
 */
export const instancesOf = (Real: Function): PropertyDescriptor => ({
  value(this: object, one: unknown) {
    return Object.hasOwn(this, Symbol.hasInstance)
      ? one instanceof Real
      : (Function.prototype[Symbol.hasInstance].call(this, one) as boolean)
  },
})

/** Makes `promisify` name the callback values of the replacement as it names those of Node's function. */
export function withNamedValues<T extends Function>(real: Function, own: T): T {
  const names = Object.getOwnPropertySymbols(real).find(({ description }) => description === 'customPromisifyArgs')
  if (names !== undefined) Object.defineProperty(own, names, { value: Reflect.get(real, names) })
  return own
}
