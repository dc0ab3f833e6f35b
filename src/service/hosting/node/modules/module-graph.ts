/**
 * Links and evaluates the ES modules of one process of a simulated service, after module-convert.ts has turned them
 * into generators. The order is that of the language: a module runs after all its imports, and waits for those with
 * top-level `await`.
 */
import { dirname } from 'node:path/posix'
import { urlOfPath } from '../builtins/paths.ts'
import { addNames, emptyNamespace, ExportsAsNames, type Namespace } from './module-namespace.ts'
import type { Kind } from './module-packages.ts'
import type { ModuleCode } from './module-source.ts'
import { orUndefined } from './typescript/compiled-module.ts'

/** A CommonJS, built-in or JSON module, whose exports are known only after it has run. */
export interface OtherModule {
  readonly exports: () => unknown
}

type SyncBody = Generator<unknown, unknown, unknown>

export interface EsModule {
  readonly file: string
  readonly code: ModuleCode
  readonly namespace: Namespace
  /** The getters of all exported names, including those from `export * from`. */
  readonly exported: Map<string, () => unknown>
  /** For each re-exported name, the namespace that it comes from and its name there. */
  readonly sources: Map<string, readonly [Namespace, string]>
  /** The `module` variable of a TypeScript file that is treated as CommonJS. */
  readonly common: { exports: unknown } | undefined
  links: readonly (EsModule | OtherModule)[]
  body: SyncBody | AsyncGenerator<unknown, unknown, unknown>
  isBegun: boolean
  /** The module has been evaluated, so its exports have their values. */
  hasRun: boolean
  /** Is set while the module, or one that it imports, waits in a top-level `await`. */
  pending: Promise<void> | undefined
  failure: { readonly error: unknown } | undefined
}

export interface GraphOptions {
  /** Finds the module that the file `from` imports as `id`. */
  readonly locate: (id: string, from: string, kind: Kind) => Located | OtherModule
  /** Makes the generator function of a module. */
  readonly begin: (module: Located, common: EsModule['common']) => (...given: readonly unknown[]) => EsModule['body']
  readonly commonOf: (file: string) => { exports: unknown }
  readonly resolve: (id: string, from: string) => string
  readonly isMain: (file: string) => boolean
  /** Returns the path at which the process sees a file. */
  readonly seen: (file: string) => string
}

export interface Located {
  readonly file: string
  /** The query and fragment of the URL. As in Node, each distinct suffix creates a separate instance. */
  readonly suffix: string
  readonly code: ModuleCode
}

const addresses = new Map<string, string>()

function addressOf(file: string): string {
  let address = addresses.get(file)
  if (address === undefined) addresses.set(file, (address = urlOfPath(file).href))
  return address
}

export class ModuleGraph {
  private readonly options: GraphOptions
  private readonly modules = new Map<string, EsModule>()
  readonly others = new ExportsAsNames()

  constructor(options: GraphOptions) {
    this.options = options
  }

  /** Links and evaluates a module and its imports. If the result has `pending`, evaluation is not finished yet. */
  load(located: Located): EsModule {
    const added: EsModule[] = []
    const module = this.link(located, added)
    for (const one of added) this.addStars(one, false)
    for (const one of added) checkNames(one, this.options.seen)
    this.evaluate(module)
    return module
  }

  private link(located: Located, added: EsModule[]): EsModule {
    const { file, suffix, code } = located
    const known = this.modules.get(file + suffix)
    if (known !== undefined) return known
    const { locate, begin, commonOf } = this.options
    const common = code.isCommon ? commonOf(file) : undefined
    const namespace = emptyNamespace()
    const module: EsModule = {
      file,
      code,
      namespace,
      exported: new Map(),
      sources: new Map(),
      common,
      links: [],
      body: undefined as never,
      isBegun: false,
      hasRun: false,
      pending: undefined,
      failure: undefined,
    }
    this.modules.set(file + suffix, module)
    try {
      module.links = code.requests.map(id => {
        const found = locate(id, file, code.isCommon ? 'require' : 'import')
        return 'code' in found ? this.link(found, added) : found
      })
    } catch (error) {
      this.modules.delete(file + suffix)
      throw error
    }
    const exportNames = (getters: Readonly<Record<string, () => unknown>>): void => {
      for (const [name, get] of Object.entries(getters)) module.exported.set(name, get)
    }
    const imported = module.links.map(link => ('namespace' in link ? link.namespace : undefined))
    module.body = begin(located, common)(exportNames, this.metaOf(located), ...imported)
    // The first step only registers the exports, so that modules in a cycle can already call hoisted functions.
    void module.body.next()
    added.push(module)
    return module
  }

  private metaOf({ file, suffix }: Located): object {
    const resolve = (id: string): string => this.options.resolve(id, file)
    const main = this.options.isMain(file + suffix)
    const filename = this.options.seen(file)
    return { __proto__: null, dirname: dirname(filename), filename, main, resolve, url: addressOf(filename) + suffix }
  }

  /** Adds the names of `export * from` that the module lacks. CommonJS names are added only with `haveRun`. */
  private addStars(module: EsModule, haveRun: boolean, visited = new Set<EsModule>()): void {
    if (visited.has(module)) return
    visited.add(module)
    for (const index of module.code.stars) {
      const from = module.links[index]!
      const isLinked = 'namespace' in from
      if (isLinked) this.addStars(from, haveRun, visited)
      else if (!haveRun) continue
      const source = isLinked ? from.namespace : this.others.of(from.exports())
      for (const name of isLinked ? from.exported.keys() : Object.keys(source))
        if (name !== 'default' && !module.exported.has(name)) {
          module.exported.set(name, () => source[name])
          module.sources.set(name, [source, name])
        }
    }
  }

  private evaluate(module: EsModule): void {
    if (module.failure !== undefined) throw module.failure.error
    if (module.isBegun) return
    module.isBegun = true
    try {
      const waits: Promise<void>[] = []
      for (const link of module.links) {
        if (!('namespace' in link)) link.exports()
        else {
          this.evaluate(link)
          if (link.pending !== undefined) waits.push(link.pending)
          // The imported module is in a cycle with this one.
          else if (!link.hasRun) exposeEarly(link)
        }
      }
      if (waits.length === 0) module.pending = this.run(module)
      else module.pending = Promise.all(waits).then(() => this.run(module))
    } catch (error) {
      module.failure = { error }
      throw error
    }
    const finish = (): void => void (module.pending = undefined)
    module.pending?.then(finish, (error: unknown) => void (module.failure = { error }))
  }

  private run(module: EsModule): Promise<void> | undefined {
    const step = module.body.next(module.links.map(link => this.importedBy(module, link)))
    if (step instanceof Promise) return step.then(() => this.finish(module))
    if (step.done !== true) return awaitAll(module.body as SyncBody, step.value).then(() => this.finish(module))
    this.finish(module)
    return undefined
  }

  private finish(module: EsModule): void {
    const { code, links, namespace, exported, sources } = module
    if (code.stars.length > 0) this.addStars(module, true)
    for (const [name, [index, there]] of Object.entries(code.passed)) {
      const from = links[index]!
      if ('namespace' in from) sources.set(name, [from.namespace, there])
    }
    const isChanging = (name: string): boolean => {
      const [from, there] = sources.get(name) ?? []
      return from === undefined ? code.changing.includes(name) : hasGetter(from, there!)
    }
    addNames(namespace, exported, isChanging)
    module.hasRun = true
  }

  /** Returns the object from which a module reads the names that it imports from `link`. */
  private importedBy({ code }: EsModule, link: EsModule | OtherModule): object {
    if ('namespace' in link) {
      const { common, namespace } = link
      // TypeScript's `export =` assigns `module.exports`.
      return common !== undefined && isAssigned(common) ? this.others.compatibleWith(common.exports) : namespace
    }
    return code.isCommon ? this.others.compatibleWith(link.exports()) : this.others.of(link.exports())
  }

  /** Returns the result of `import()`. */
  async import(located: Located | OtherModule): Promise<object> {
    if (!('code' in located)) return this.others.of(located.exports())
    const module = this.load(located)
    const { namespace, common, pending } = module
    await pending
    if (!module.hasRun) exposeEarly(module)
    return common !== undefined && isAssigned(common) ? this.others.of(common.exports) : namespace
  }
}

/**
 * Exposes the exports of a module that has not run yet, for an import cycle. Hoisted functions work. Reading any other
 * export throws, or gives undefined if the module is treated as CommonJS.
 */
export function exposeEarly({ namespace, exported, code }: EsModule): void {
  const lenient = (get: () => unknown) => () => orUndefined(get)
  const getters = code.isCommon ? new Map([...exported].map(([name, get]) => [name, lenient(get)])) : exported
  addNames(namespace, getters, () => true)
}

const hasGetter = (namespace: Namespace, name: string): boolean =>
  Object.getOwnPropertyDescriptor(namespace, name)?.get !== undefined

/** Drives the generator of a module, treating each `yield` as a top-level `await`. */
async function awaitAll(body: SyncBody, first: unknown): Promise<void> {
  let awaited = first
  for (;;) {
    let step: IteratorResult<unknown, unknown>
    try {
      step = body.next(await awaited)
    } catch (error) {
      step = body.throw(error)
    }
    if (step.done === true) return
    awaited = step.value
  }
}

const EMPTY = Object.prototype

/** Tells whether a TypeScript module has written to `module.exports` directly. */
export const isAssigned = ({ exports }: { readonly exports: unknown }): boolean =>
  typeof exports !== 'object' ||
  exports === null ||
  Object.getPrototypeOf(exports) !== EMPTY ||
  Object.keys(exports).length > 0

/** Throws if an imported name is not exported. TypeScript files are exempt, because they may import types. */
function checkNames({ file, code, links }: EsModule, seen: GraphOptions['seen']): void {
  if (code.isTyped) return
  code.names.forEach((names, index) => {
    const from = links[index]!
    if (!('namespace' in from) || from.common !== undefined || hasOtherStars(from)) return
    const missing = names.find(name => !from.exported.has(name))
    if (missing === undefined) return
    const text = `The requested module '${code.requests[index]}' does not provide an export named '${missing}'`
    const error = new SyntaxError(text)
    error.stack = `${addressOf(seen(file))}\n${error.stack}`
    throw error
  })
}

/** Tells whether `export *` reaches a CommonJS module, whose names are unknown until it has run. */
function hasOtherStars({ code, links }: EsModule, visited = new Set<EsModule>()): boolean {
  return code.stars.some(index => {
    const from = links[index]!
    if (!('namespace' in from)) return true
    if (visited.has(from)) return false
    return hasOtherStars(from, visited.add(from))
  })
}
