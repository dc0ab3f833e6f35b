/** Classes that programs also call as functions. */

type AnyClass = new (...given: never[]) => object

/** What the next `new` of an inheritable class sets up, instead of an object of its own. */
let adopted: object | undefined
const inheritable = new WeakSet<object>()

/**
 * A class of Node as the base of one of ours that programs may inherit from in the old style: with `util.inherits`, and
 * `Base.call(this)` in the constructor.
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

/** Classes of Node can be called without `new`. */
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
 * For a class that stands for one of Node: objects that Node made itself are instances, too. Subclasses inherit this
 * method, and have only their own instances.
 */
export const instancesOf = (Real: Function): PropertyDescriptor => ({
  value(this: object, one: unknown) {
    return Object.hasOwn(this, Symbol.hasInstance)
      ? one instanceof Real
      : (Function.prototype[Symbol.hasInstance].call(this, one) as boolean)
  },
})

/** `promisify` then gives the values of the callback the same names as for the function of Node. */
export function withNamedValues<T extends Function>(real: Function, own: T): T {
  const names = Object.getOwnPropertySymbols(real).find(({ description }) => description === 'customPromisifyArgs')
  if (names !== undefined) Object.defineProperty(own, names, { value: Reflect.get(real, names) })
  return own
}
