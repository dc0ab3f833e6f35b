/**
 * Keeps code that a service compiles from strings (with `eval`, `vm` or a `Function` constructor) inside the
 * simulation. Otherwise that code would see the harness's globals, and its `import()` would load Node's real modules.
 */
import { resolve } from 'node:path'
import { Script } from 'node:vm'
import {
  BINDINGS,
  type CodeWithGlobals,
  type GlobalBindings,
  type GlobalNames,
  type Scope,
} from '../modules/global-bindings.ts'
import { convertScript, globalsDeclaredIn, IMPORT, needsConversion } from '../modules/module-convert.ts'
import { FUNCTION_KINDS } from '../pristine.ts'
import { callingFile } from '../stacks.ts'
import { runningProcess } from '../thread.ts'

type Given = readonly unknown[]

/** Performs `import(id)` relative to the file `from`, or relative to the program if `from` is undefined. */
export type Import = (id: unknown, from: string | undefined) => Promise<unknown>

/** Converted code calls this object, under the name `IMPORT`, in place of `import()` and `eval`. */
export interface Importer {
  (id: unknown): Promise<unknown>
  /** Converts the argument of a direct `eval`. */
  readonly code: (code: unknown) => unknown
  /** Replaces `eval` wherever it is not called directly. */
  readonly eval: (code: unknown) => unknown
}

/** The parser needs the name of a file. */
const FILE = resolve('eval.js')
const MAX_CACHED_TEXTS = 1_000

/** Compiles in a separate script, where Node rejects an unconverted `import()`. In this module it would succeed. */
const compile = new Script('(...texts) => new Function(...texts)').runInThisContext() as (
  ...texts: readonly string[]
) => CodeWithGlobals

const ofScopes = new WeakMap<object, DynamicCode>()

export const dynamicCodeOf = (scope: Scope): DynamicCode => ofScopes.get(scope)!

export class DynamicCode {
  readonly Function = makingFunctions(Function, 'function', () => this)
  private readonly scope: Scope
  private readonly bindings: GlobalBindings
  private readonly names: GlobalNames
  private readonly load: Import

  constructor(bindings: GlobalBindings, names: GlobalNames, load: Import) {
    this.scope = bindings.scope
    this.bindings = bindings
    this.names = names
    this.load = load
    ofScopes.set(this.scope, this)
    replaceConstructors()
  }

  importerAt(file: string | undefined): Importer {
    return Object.assign((id: unknown) => this.load(id, file), { code: converted, eval: this.eval })
  }

  /** Implements indirect `eval`, in which `var` and `function` declarations become globals. */
  readonly eval = (code: unknown): unknown => {
    if (typeof code !== 'string') return code
    const names = declaredIn(code)
    const values = names.map(name => `typeof ${name} === 'undefined' ? undefined : ${name}`)
    const text = `(function () { return [eval(arguments[0]), ${values.join()}] })`
    const [result, ...declared] = (this.compiled(text, code) as Function).call(this.scope, converted(code)) as Given
    for (const [index, name] of names.entries()) this.scope[name] = declared[index] ?? this.scope[name]
    return result
  }

  /** Works like `Function(...given)`. `keywords` selects the kind of function, such as `async function`. */
  makeFunction(keywords: string, given: Given): object {
    const texts = given.map(String)
    const body = texts.pop() ?? ''
    // Libraries find the global object with `Function('return this')()`.
    if (keywords === 'function' && /^\s*return this;?\s*$/.test(body)) return () => this.scope
    const text = `(${keywords} anonymous(${texts.join(',')}\n) {\n${body}\n})`
    return this.compiled(converted(text), text) as object
  }

  private compiled(expression: string, original: string): unknown {
    const [before, after] = this.names.around(original, IMPORT)
    // As in Node, module specifiers are relative to the file that created the code.
    const importer = this.importerAt(needsConversion(original) ? callingFile() : undefined)
    return this.bindings.evaluate(compile(BINDINGS, before + expression + after), importer)
  }
}

function makingFunctions<T extends Function>(Real: T, keywords: string, owner: () => DynamicCode | undefined): T {
  const make = (given: Given): object =>
    owner()?.makeFunction(keywords, given) ?? (Reflect.construct(Real, given) as object)
  return new Proxy(Real, {
    apply: (_target, _this, given) => make(given),
    construct: (_target, given, { prototype }) => Object.setPrototypeOf(make(given), prototype as object) as object,
  })
}

function running(): DynamicCode | undefined {
  const scope = runningProcess()?.scope
  return scope && dynamicCodeOf(scope)
}

const CONSTRUCTORS = Object.entries(FUNCTION_KINDS).map(([keywords, Real]) => makingFunctions(Real, keywords, running))

/**
 * Redirects `fn.constructor` to the running service's compiler. All simulated processes share these prototypes, and
 * `Pristine` restores them.
 */
function replaceConstructors(): void {
  for (const value of CONSTRUCTORS) Object.defineProperty(value.prototype, 'constructor', { value })
}

/**
 * Caches a parse, because each process compiles the same strings. For invalid code it uses `otherwise`, and leaves the
 * syntax error to V8.
 */
function cached<T>(read: (code: string) => T, otherwise: (code: string) => T): (code: string) => T {
  const known = new Map<string, T>()
  return code => {
    if (known.size >= MAX_CACHED_TEXTS) known.clear()
    try {
      if (!known.has(code)) known.set(code, read(code))
    } catch {
      known.set(code, otherwise(code))
    }
    return known.get(code)!
  }
}

const convertText = cached(
  code => convertScript(FILE, code).text,
  code => code,
)

const converted = <T>(code: T): T | string =>
  typeof code === 'string' && needsConversion(code) ? convertText(code) : code

const parseDeclared = cached(
  code => globalsDeclaredIn(FILE, code),
  () => [],
)

const declaredIn = (code: string): readonly string[] =>
  /\b(?:var|function)[\s*]+[\w$[{]/.test(code) ? parseDeclared(code) : []
