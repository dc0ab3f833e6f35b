/**
 * Makes a bare name such as `fetch` refer to the global object of the simulated service, not that of the harness. The
 * service's code runs inside a `with` statement for that object. V8 cannot optimize such lookups, so globals that the
 * code only reads are also copied into local variables, which are updated when a global changes.
 */
export type Scope = Record<PropertyKey, unknown>

/** The name of the `GlobalBindings` in compiled code. */
export const BINDINGS = '$trialGlobals'

/** Matches the text after a name that is assigned, directly or by destructuring. A false match costs only speed. */
const ASSIGNMENT = /(?:\s*(?:\|\||&&|\?\?)?|[\w\s,:]{0,200}[}\]]\s*)=(?![=>])/y

/** Lists the globals that may be copied into variables. All processes share the list, as they share compiled code. */
export class GlobalNames {
  private readonly pattern: RegExp

  constructor(names: readonly string[]) {
    this.pattern = new RegExp(`\\b(?:${names.join('|')})\\b`, 'g')
  }

  /**
   * Returns the single-line text before and after an expression that makes it the body of a `CodeWithGlobals`.
   * @param code is searched and not parsed, because parsing all packages of a service would take seconds
   * @param parameters further names that the expression sees
   */
  around(code: string, parameters: string): readonly [before: string, after: string] {
    const names = this.onlyReadIn(code).join()
    const variables = names && `var ${names};${BINDINGS}.follow(values=>({${names}}=values));`
    return [`with(${BINDINGS}.lookup)return(function(${BINDINGS},${parameters}){${variables}return `, '})']
  }

  private onlyReadIn(code: string): readonly string[] {
    const used = new Set<string>()
    const assigned = new Set<string>()
    for (const { 0: name, index } of code.matchAll(this.pattern)) {
      used.add(name)
      ASSIGNMENT.lastIndex = index + name.length
      if (code[index - 1] !== '.' && ASSIGNMENT.test(code)) assigned.add(name)
    }
    return [...used].filter(name => !assigned.has(name))
  }
}

export type CodeWithGlobals = (bindings: GlobalBindings) => (...given: readonly unknown[]) => unknown

/** The globals of one process. */
export class GlobalBindings {
  /** The service sees this object as `globalThis`. */
  readonly scope: Scope
  /** The object of the `with` statement. */
  readonly lookup: object
  private readonly initialNames: ReadonlySet<PropertyKey>
  /** The values for the local variables. It caches the result of a getter, which must not run for each module. */
  private readonly values: Scope
  private readonly followers: ((values: Scope) => void)[] = []

  /** @param object must be changed only through `scope` from now on */
  constructor(object: Scope) {
    this.initialNames = new Set(Object.getOwnPropertyNames(object))
    this.values = Object.create(object) as Scope
    const updating = (name: PropertyKey, isChanged: boolean): boolean => {
      if (isChanged && this.initialNames.has(name)) this.update(name)
      return isChanged
    }
    this.scope = new Proxy(object, {
      set: (_, name, value, receiver) => updating(name, Reflect.set(object, name, value, receiver)),
      defineProperty: (_, name, descriptor) => updating(name, Reflect.defineProperty(object, name, descriptor)),
      deleteProperty: (_, name) => updating(name, Reflect.deleteProperty(object, name)),
    })
    this.lookup = new Proxy(this.scope, {
      // Only the real `eval` sees local variables. A deleted global must not expose the harness's own value.
      has: (_, name) => name !== 'eval' && (this.initialNames.has(name) || Object.hasOwn(object, name)),
    })
  }

  /** @returns the value of the expression in `code` */
  evaluate(code: CodeWithGlobals, ...given: readonly unknown[]): unknown {
    return code(this)(this, ...given)
  }

  /** Compiled code calls this with a function that assigns its variables. */
  follow(assign: (values: Scope) => void): void {
    this.followers.push(assign)
    assign(this.values)
  }

  private update(name: PropertyKey): void {
    let value: unknown
    try {
      value = this.scope[name]
    } catch {
      // In Node, defining a getter does not call it, so its error must not end the service.
    }
    Object.defineProperty(this.values, name, { value, configurable: true })
    for (const assign of this.followers) assign(this.values)
  }
}
