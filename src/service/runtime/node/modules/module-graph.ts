/**
 * Links and runs the ES modules of one incarnation of a service, in the order that the language prescribes: all modules
 * that a module imports run before it, and it waits for those with `await` outside of functions.
 */
import { dirname } from 'node:path'
import { pathToFileURL } from 'node:url'
import { addNames, emptyNamespace, ExportsAsNames, type Namespace } from './module-namespace.ts'
import type { Kind } from './module-packages.ts'
import type { ModuleCode } from './module-source.ts'
import { orUndefined } from './typescript/compiled-module.ts'

/** A module of CommonJS, of Node, or JSON: has its exports only when it has run. */
export interface OtherModule {
  readonly exports: () => unknown
}

type SyncBody = Generator<unknown, unknown, unknown>

export interface EsModule {
  readonly file: string
  readonly code: ModuleCode
  readonly namespace: Namespace
  /** Own names, and those of `export * from`. */
  readonly exported: Map<string, () => unknown>
  /** Where names come from that other modules own. */
  readonly sources: Map<string, readonly [Namespace, string]>
  /** `module` of TypeScript that would be compiled to CommonJS. */
  readonly common: { exports: unknown } | undefined
  links: readonly (EsModule | OtherModule)[]
  body: SyncBody | AsyncGenerator<unknown, unknown, unknown>
  isBegun: boolean
  /** From now on its names have their values. */
  hasRun: boolean
  /** Until it has run, if it or a module that it imports waits for something. */
  pending: Promise<void> | undefined
  failure: { readonly error: unknown } | undefined
}

export interface GraphOptions {
  /** The module that `id` names: code of an ES module and its file, or another module. */
  readonly locate: (id: string, from: string, kind: Kind) => Located | OtherModule
  /** Makes the generator function of a module. */
  readonly begin: (module: Located, common: EsModule['common']) => (...given: readonly unknown[]) => EsModule['body']
  readonly commonOf: (file: string) => { exports: unknown }
  readonly resolve: (id: string, from: string) => string
  readonly isMain: (file: string) => boolean
}

export interface Located {
  readonly file: string
  /** Query and fragment of its URL. Each makes an instance of its own. */
  readonly suffix: string
  readonly code: ModuleCode
}

const addresses = new Map<string, string>()

function addressOf(file: string): string {
  let address = addresses.get(file)
  if (address === undefined) addresses.set(file, (address = pathToFileURL(file).href))
  return address
}

export class ModuleGraph {
  private readonly options: GraphOptions
  private readonly modules = new Map<string, EsModule>()
  readonly others = new ExportsAsNames()

  constructor(options: GraphOptions) {
    this.options = options
  }

  /** Links the module and all that it imports, and runs them. `pending` of the result tells when it has run. */
  load(located: Located): EsModule {
    const added: EsModule[] = []
    const module = this.link(located, added)
    for (const one of added) this.addStars(one, false)
    for (const one of added) checkNames(one)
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
    // Runs until the names are exported. Functions can be called from then on, which modules in a cycle do.
    void module.body.next()
    added.push(module)
    return module
  }

  private metaOf({ file, suffix }: Located): object {
    const resolve = (id: string): string => this.options.resolve(id, file)
    const main = this.options.isMain(file + suffix)
    return { __proto__: null, dirname: dirname(file), filename: file, main, resolve, url: addressOf(file) + suffix }
  }

  /** Adds the names of `export * from`, where own names win. Modules in CommonJS have names when they have run. */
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
          // It is in a cycle with this module.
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

  /** What the importing module sees of another. */
  private importedBy({ code }: EsModule, link: EsModule | OtherModule): object {
    if ('namespace' in link) {
      const { common, namespace } = link
      // `export =` of TypeScript.
      return common !== undefined && isAssigned(common) ? this.others.compatibleWith(common.exports) : namespace
    }
    return code.isCommon ? this.others.compatibleWith(link.exports()) : this.others.of(link.exports())
  }

  /** What `import()` gives. */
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
 * Modules in a cycle see each other's functions before they have run, and get an error for what is not there yet. In
 * CommonJS that is undefined.
 */
export function exposeEarly({ namespace, exported, code }: EsModule): void {
  const lenient = (get: () => unknown) => () => orUndefined(get)
  const getters = code.isCommon ? new Map([...exported].map(([name, get]) => [name, lenient(get)])) : exported
  addNames(namespace, getters, () => true)
}

const hasGetter = (namespace: Namespace, name: string): boolean =>
  Object.getOwnPropertyDescriptor(namespace, name)?.get !== undefined

/** Goes on with a module whenever what it waits for is there. */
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

/** Whether TypeScript has written to `module.exports` itself. */
export const isAssigned = ({ exports }: { readonly exports: unknown }): boolean =>
  typeof exports !== 'object' ||
  exports === null ||
  Object.getPrototypeOf(exports) !== EMPTY ||
  Object.keys(exports).length > 0

/** Names that are missing are an error before anything runs. TypeScript may import types, which have no values. */
function checkNames({ file, code, links }: EsModule): void {
  if (code.isTyped) return
  code.names.forEach((names, index) => {
    const from = links[index]!
    if (!('namespace' in from) || from.common !== undefined || hasOtherStars(from)) return
    const missing = names.find(name => !from.exported.has(name))
    if (missing === undefined) return
    const text = `The requested module '${code.requests[index]}' does not provide an export named '${missing}'`
    const error = new SyntaxError(text)
    error.stack = `${pathToFileURL(file).href}\n${error.stack}`
    throw error
  })
}

/** Names of modules in CommonJS are only known when they have run. */
function hasOtherStars({ code, links }: EsModule, visited = new Set<EsModule>()): boolean {
  return code.stars.some(index => {
    const from = links[index]!
    if (!('namespace' in from)) return true
    if (visited.has(from)) return false
    return hasOtherStars(from, visited.add(from))
  })
}
