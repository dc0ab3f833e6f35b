/**
 * Code that a service makes from text: with `Function` and its asynchronous and generator kinds, `eval` and `vm`. Left
 * to Node, it would see the globals of the harness, and its `import()` would load the real modules of Node.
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

/** `import()` as in this file; undefined: as in the program. */
export type Import = (id: unknown, from: string | undefined) => Promise<unknown>

/** What converted code finds under the name `IMPORT`. */
export interface Importer {
  (id: unknown): Promise<unknown>
  /** Converts the argument of a direct `eval`. */
  readonly code: (code: unknown) => unknown
  /** Stands for `eval` wherever it is not called directly. */
  readonly eval: (code: unknown) => unknown
}

/** The parser needs the name of a file. */
const FILE = resolve('eval.js')
const MAX_CACHED_TEXTS = 1_000

/** In a script of its own, Node refuses an `import()` that was not converted. In this module it would load. */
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

  /** Indirect `eval`: what the code declares with `var` and `function` becomes global. */
  readonly eval = (code: unknown): unknown => {
    if (typeof code !== 'string') return code
    const names = declaredIn(code)
    const values = names.map(name => `typeof ${name} === 'undefined' ? undefined : ${name}`)
    const text = `(function () { return [eval(arguments[0]), ${values.join()}] })`
    const [result, ...declared] = (this.compiled(text, code) as Function).call(this.scope, converted(code)) as Given
    for (const [index, name] of names.entries()) this.scope[name] = declared[index] ?? this.scope[name]
    return result
  }

  /** @param keywords such as `async function` @param given as for `Function` */
  makeFunction(keywords: string, given: Given): object {
    const texts = given.map(String)
    const body = texts.pop() ?? ''
    // How libraries find the global object.
    if (keywords === 'function' && /^\s*return this;?\s*$/.test(body)) return () => this.scope
    const text = `(${keywords} anonymous(${texts.join(',')}\n) {\n${body}\n})`
    return this.compiled(converted(text), text) as object
  }

  private compiled(expression: string, original: string): unknown {
    const [before, after] = this.names.around(original, IMPORT)
    // As in Node, names of modules are relative to the file that has made the code.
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

/** Every function leads to its constructor, and all processes share these prototypes. `Pristine` restores them. */
function replaceConstructors(): void {
  for (const value of CONSTRUCTORS) Object.defineProperty(value.prototype, 'constructor', { value })
}

/** Parsing takes long, and each process makes the same texts again. Code that is wrong gets its error from V8. */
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
