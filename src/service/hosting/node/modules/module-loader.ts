/**
 * Implements `require` and `import` for one process of a simulated service. Each process has its own loader, so a
 * restart evaluates all modules again. The loader also substitutes stubs and simulated built-in modules. It works with
 * the host's paths, and converts those that it exchanges with the service.
 */
import { readFileSync } from 'node:fs'
import { dirname, join, posix } from 'node:path'
import { decodeLeniently } from '../../../../base/files/file-text.ts'
import { noteFileRead } from '../../secrets/file-settings.ts'
import { pathOfUrl, urlOfPath } from '../builtins/paths.ts'
import { lazyExports, loadsLazily, SCRATCH_MODULE, scratchBuffer } from './costly-packages.ts'
import type { GlobalBindings } from './global-bindings.ts'
import { type EsModule, exposeEarly, isAssigned, type Located, ModuleGraph, type OtherModule } from './module-graph.ts'
import { requiredNamespace } from './module-namespace.ts'
import { codedError, type Kind } from './module-packages.ts'
import { type ModuleMounts, specifierOnHost, withSeenPaths } from './module-paths.ts'
import { isBuiltin, modulePaths, type ModuleResolver, TYPED } from './module-resolver.ts'
import type { ModuleSources } from './module-source.ts'
import { acceptAnyMongodbUrl } from './mongodb-options.ts'
import { isStub, NativeAddOns } from './native-add-ons.ts'
import { CompiledModule } from './typescript/compiled-module.ts'
import { withClassesOnly } from './typescript/metadata-types.ts'
import { GLOB_PACKAGES, searchingSources } from './typescript/source-globs.ts'
import { HELPERS } from './typescript/transform.ts'

export interface CommonModule {
  exports: unknown
  readonly id: string
  readonly filename: string
  readonly path: string
  loaded: boolean
  readonly children: CommonModule[]
  readonly paths: readonly string[]
  /** The module that first loaded this one, or null for the entry file. */
  readonly parent: CommonModule | null | undefined
  require: Require
}

export interface Require {
  (id: string): unknown
  resolve: NodeJS.RequireResolve
  main: CommonModule | undefined
  cache: Record<string, CommonModule | undefined>
  extensions: Record<string, unknown>
}

export interface LoaderOptions {
  readonly sources: ModuleSources
  readonly resolver: ModuleResolver
  readonly globals: GlobalBindings
  /** Returns the replacement for `import()` in the converted code of a file. */
  readonly importerAt: (file: string) => unknown
  /** Returns the service's version of a built-in module. The name has no `node:` prefix. */
  readonly builtin: (name: string) => unknown
  /** Maps module names to the files of the user's stubs for them. */
  readonly standIns: ReadonlyMap<string, string>
  /** Exports of packages that the simulation replaces itself, by their names. */
  readonly replaced?: ReadonlyMap<string, () => unknown>
  /** Returns the replacement for a native add-on that the file `from` loads, if the simulation has one. */
  readonly addOn?: (id: string, from: string) => (() => unknown) | undefined
  /** Throws because the service has used a native add-on. */
  readonly refuse: (name: string, member: string) => never
  /** Returns the service's working directory. */
  readonly cwd: () => string
  readonly mounts: ModuleMounts
}

/** These hooks compile TypeScript on loading. They are disabled, because the loader does that itself. */
const COMPILERS =
  /^(?:ts-node\/(?:register|esm)(?:\/.*)?|tsx(?:\/cjs|\/esm)?|@swc(?:-node)?\/register(?:\/.*)?|esbuild-register)$/
/** This package is disabled for TypeScript programs. It would find no source map, and show wrong lines. */
const STACK_MAPPER = /^source-map-support(?:\/register(?:\.js)?)?$/
const METADATA_HELPER = `${HELPERS}decorateMetadata`
const IDLE_HOOK: OtherModule = { exports: () => ({ install() {} }) }

export class ModuleLoader {
  /** Backs `require.cache`. A module that is removed from it is loaded again. */
  readonly cache: Require['cache'] = Object.create(null) as Require['cache']
  readonly extensions: Require['extensions'] = { '.js': undefined, '.json': undefined, '.node': undefined }
  /** The service's replacement for `Module._resolveFilename`, such as that of module-alias. */
  resolveFilename: ((id: string, parent: object) => string) | undefined = undefined
  private readonly options: LoaderOptions
  private readonly graph: ModuleGraph
  private readonly natives: NativeAddOns
  /** The path of the entry file. */
  private program = ''
  private main: CommonModule | undefined = undefined

  constructor(options: LoaderOptions) {
    this.options = options
    this.natives = new NativeAddOns(options.resolver.packages, options.refuse, options.mounts.seen)
    this.graph = new ModuleGraph({
      locate: (id, from, kind) => this.locate(id, from, kind, undefined, false),
      isMain: file => file === this.program,
      seen: options.mounts.seen,
      commonOf: file => this.newCommon(file, this.main),
      resolve: (id, from) => this.resolveAddress(id, from),
      begin: ({ file, code }, common) => {
        const given = common === undefined ? [] : this.variablesOf(common as CommonModule)
        return options.globals.evaluate(code.code, options.importerAt(file), ...given) as (
          ...given: readonly unknown[]
        ) => EsModule['body']
      },
    })
  }

  /**
   * Runs the program. The promise settles when all its modules have run.
   * @param preload modules to run first, which are resolved relative to `folder`
   */
  async run(program: string, preload: readonly string[] = [], folder = dirname(program)): Promise<void> {
    this.program = this.options.resolver.resolve(program, program, 'require')
    for (const id of preload) await this.runFirst(id, join(folder, 'preload.js'))
    const located = this.at(this.program, undefined)
    if ('code' in located) await this.graph.load(located).pending
    else located.exports()
  }

  /** Runs a preloaded module, which may be named by the rules of either `--require` or `--import`. */
  private async runFirst(id: string, from: string): Promise<void> {
    let located: Located | OtherModule
    try {
      located = this.locate(id, from, 'require')
    } catch {
      located = this.locate(id, from, 'import')
    }
    if ('code' in located) await this.graph.load(located).pending
    else located.exports()
  }

  /** Implements `createRequire` of `node:module`. */
  readonly createRequire = (from: string | URL): Require =>
    this.requireOf(this.onHost(String(from).startsWith('file:') ? pathOfUrl(from) : String(from)), undefined)

  private onHost(path: string): string {
    return this.options.mounts.onHost(posix.normalize(path)) ?? path
  }

  private resolve(id: string, from: string, kind: Kind): string {
    const { mounts, resolver } = this.options
    return withSeenPaths(mounts, () => resolver.resolve(specifierOnHost(mounts, id, kind), from, kind))
  }

  /** Finds a module or its replacement. `canCatch` is false for a static `import`, whose errors nobody can catch. */
  private locate(id: string, from: string, kind: Kind, parent?: CommonModule, canCatch = true): Located | OtherModule {
    const { builtin, cwd, mounts, standIns } = this.options
    const standIn = standIns.get(id) ?? standIns.get(id.replace(/^node:/, ''))
    // A stub may load the module that it replaces.
    if (standIn !== undefined && standIn !== from) return this.at(standIn, parent)
    const exports = this.options.replaced?.get(id)
    if (exports !== undefined) return { exports }
    const addOn = this.options.addOn?.(id, from)
    if (addOn !== undefined) return { exports: addOn }
    if (isBuiltin(id)) {
      const name = id.replace(/^node:/, '')
      return { exports: () => builtin(name) }
    }
    const isPackage = !id.startsWith('.')
    if (isPackage && (COMPILERS.test(id) || (STACK_MAPPER.test(id) && TYPED.test(this.program)))) return IDLE_HOOK
    const own = kind === 'require' ? this.resolveFilename?.(id, parent ?? { filename: mounts.seen(from) }) : undefined
    const file = this.resolve(own ?? id, from, kind)
    const suffix = kind === 'import' && /^(?:\.|\/|file:)/.test(id) ? (/[?#].*/s.exec(id)?.[0] ?? '') : ''
    const located = this.at(file, parent, suffix)
    if (!isPackage || file.endsWith('.node')) return located
    if (id === METADATA_HELPER) return { exports: () => withClassesOnly(this.exportsOf(located)) }
    if (GLOB_PACKAGES.has(id) && TYPED.test(this.program))
      return { exports: () => searchingSources(this.exportsOf(located), { program: this.program, cwd, mounts }) }
    if ('code' in located && !this.natives.isDeclared(file)) return located
    if ('code' in located && kind === 'import') return this.withAddOn(located, from, canCatch)
    return { exports: () => this.natives.load(file, from, canCatch, () => this.exportsOf(located)) }
  }

  /** Runs an ES module of a package with a native add-on at once, because a stub cannot replace it after linking. */
  private withAddOn(located: Located, from: string, canCatch: boolean): Located | OtherModule {
    const loaded = this.natives.load(located.file, from, canCatch, () => this.graph.load(located))
    return isStub(loaded) ? { exports: () => loaded } : located
  }

  private at(file: string, parent: CommonModule | undefined, suffix = ''): Located | OtherModule {
    if (/\.d\.[cm]?ts$/.test(file)) return { exports: () => ({}) }
    if (file.endsWith('.node')) return { exports: () => this.natives.addOn(file) }
    if (!file.endsWith('.json')) {
      const code = withSeenPaths(this.options.mounts, () => this.options.sources.compile(file))
      if (code.kind === 'module') return { file, suffix, code }
    }
    return { exports: () => this.loadCommon(file, parent).exports }
  }

  private loadCommon(file: string, parent: CommonModule | undefined): CommonModule {
    const filename = this.options.mounts.seen(file)
    const known = this.cache[filename]
    if (known !== undefined) return known
    const module = this.newCommon(file, parent)
    this.cache[filename] = module
    parent?.children.push(module)
    try {
      if (file.endsWith('.json')) module.exports = parseJson(file, filename)
      else this.runCommon(module, file)
      this.options.sources.schemas.speedUp(file, module.exports)
      acceptAnyMongodbUrl(file, module.exports)
    } catch (error) {
      delete this.cache[filename]
      throw error
    }
    module.loaded = true
    return module
  }

  private runCommon(module: CommonModule, file: string): void {
    const { sources, globals, importerAt } = this.options
    const compiled = sources.compile(file)
    const variables = this.variablesOf(module)
    const importer = importerAt(file)
    if (compiled.kind !== 'compiled')
      return void (globals.evaluate(compiled.code, importer) as Function).call(module.exports, ...variables)
    const own = new CompiledModule(module.exports as object, {
      settings: compiled.settings,
      namespaces: this.graph.others,
      require: module.require,
      import: id => this.import(id, file),
    })
    ;(globals.evaluate(compiled.code, importer, ...variables) as Function).call(module.exports, own)
    own.settle(name => compiled.changing.has(name))
  }

  private newCommon(file: string, parent: CommonModule | undefined): CommonModule {
    const isMain = file === this.program
    const filename = this.options.mounts.seen(file)
    const path = posix.dirname(filename)
    const module: CommonModule = {
      exports: {},
      id: isMain ? '.' : filename,
      filename,
      path,
      loaded: false,
      children: [],
      paths: modulePaths(path, posix),
      parent: isMain ? null : parent,
      require: undefined as never,
    }
    if (isMain) this.main = module
    module.require = this.requireOf(file, module)
    return module
  }

  private variablesOf(module: CommonModule): readonly unknown[] {
    return [module.exports, module.require, module, module.filename, module.path]
  }

  private requireOf(file: string, module: CommonModule | undefined): Require {
    const { cwd, mounts } = this.options
    const resolve = (id: string, options?: { readonly paths?: readonly string[] | undefined }): string => {
      if (isBuiltin(id)) return id
      const [first, ...others] = options?.paths?.map(path => this.onHost(posix.resolve(cwd(), path, 'paths.js'))) ?? [
        file,
      ]
      for (const from of [first!, ...others].slice(0, -1)) {
        try {
          return mounts.seen(this.resolve(id, from, 'require'))
        } catch {
          // The module may be under one of the other paths.
        }
      }
      return mounts.seen(this.resolve(id, others.at(-1) ?? first!, 'require'))
    }
    return Object.assign((id: string) => this.require(id, file, module), {
      resolve: Object.assign(resolve, { paths: () => modulePaths(posix.dirname(mounts.seen(file)), posix) }),
      main: this.main,
      cache: this.cache,
      extensions: this.extensions,
    })
  }

  private require(id: string, from: string, parent: CommonModule | undefined): unknown {
    if (typeof id !== 'string' || id === '') throw invalidName(id)
    if (id === SCRATCH_MODULE) return scratchBuffer
    const located = this.located(id, from, parent)
    return loadsLazily(id, from) ? lazyExports(() => this.exportsOf(located)) : this.exportsOf(located)
  }

  private exportsOf(located: Located | OtherModule): unknown {
    if (!('code' in located)) return located.exports()
    const module = this.graph.load(located)
    const { pending, common, namespace, file, code } = module
    if (pending !== undefined)
      throw codedError(
        'ERR_REQUIRE_ASYNC_MODULE',
        `require() cannot be used on an ESM graph with top-level await. Use import() instead. Requiring ${this.options.mounts.seen(file)}`,
      )
    if (!module.hasRun) exposeEarly(module)
    return common !== undefined && isAssigned(common) ? common.exports : requiredNamespace(namespace, code.isCommon)
  }

  private located(id: string, from: string, parent: CommonModule | undefined): Located | OtherModule {
    try {
      return this.locate(id, from, 'require', parent)
    } catch (error) {
      this.natives.missed(id)
      throw withStack(error as NodeJS.ErrnoException, parent)
    }
  }

  /** Implements `import()`. */
  async import(name: unknown, from = this.program): Promise<unknown> {
    return this.graph.import(this.locate(String(name), from, 'import'))
  }

  /** Implements `import.meta.resolve`. */
  private resolveAddress(id: string, from: string): string {
    if (isBuiltin(id)) return id.startsWith('node:') ? id : `node:${id}`
    const { seen } = this.options.mounts
    // Paths and URLs resolve even if the file does not exist.
    if (/^(?:\.|\/|[a-z]+:)/.test(id)) return new URL(id, urlOfPath(seen(from))).href
    return urlOfPath(seen(this.resolve(id, from, 'import'))).href
  }
}

/** Adds the chain of requiring modules to a MODULE_NOT_FOUND error, as Node does. */
function withStack(error: NodeJS.ErrnoException & { readonly requireStack?: string[] }, asking?: CommonModule): Error {
  const { code, requireStack, message } = error
  if (code !== 'MODULE_NOT_FOUND' || requireStack?.length !== 1) return error
  for (let module = asking?.parent; module; module = module.parent) requireStack.push(module.filename)
  error.message += requireStack
    .slice(1)
    .map(file => `\n- ${file}`)
    .join('')
  error.stack = String(error.stack).replace(message, () => error.message)
  return error
}

function parseJson(file: string, filename: string): unknown {
  noteFileRead(file)
  try {
    return JSON.parse(decodeLeniently(readFileSync(file)))
  } catch (error) {
    if (error instanceof Error) error.message = `${filename}: ${error.message}`
    throw error
  }
}

const invalidName = (id: unknown): Error =>
  typeof id === 'string'
    ? codedError('ERR_INVALID_ARG_VALUE', "The argument 'id' must be a non-empty string. Received ''")
    : Object.assign(
        new TypeError(`The "id" argument must be of type string. Received ${id === null ? 'null' : typeof id}`),
        { code: 'ERR_INVALID_ARG_TYPE' },
      )
