/**
 * Compiles modules of a service once for each process of the harness. Their code becomes a function that takes the
 * service's globals as parameters, so that each incarnation of the service can run it anew with globals of its own.
 */
import { readFileSync } from 'node:fs'
import { dirname } from 'node:path'
import { Script } from 'node:vm'
import { decodeLeniently } from '../../../base/file-text.ts'
import {
  type Converted,
  convertModule,
  convertScript,
  EXPORT,
  IMPORT,
  META,
  moduleName,
  needsConversion,
  withoutTypes,
} from './module-convert.ts'
import type { Packages } from './module-packages.ts'
import { TYPED } from './module-resolver.ts'
import { KnownSchemas } from './module-schemas.ts'
import { settingsOf } from './module-settings.ts'
import { ModuleStore } from './module-store.ts'
import type { RewriterOf } from '../../probe.ts'
import { showInStacks } from '../stacks.ts'

/** Variables of CommonJS. */
const COMMON = ['exports', 'require', 'module', '__filename', '__dirname']

/** Takes the globals of a service and `import()`; returns the function of the module. */
type Outer = (...given: readonly unknown[]) => unknown

export interface CommonCode {
  readonly kind: 'commonjs'
  /** Returns a function that takes the variables of CommonJS. */
  readonly code: Outer
}

export interface ModuleCode extends Omit<Converted, 'text'> {
  readonly kind: 'module'
  readonly isTyped: boolean
  /**
   * TypeScript outside of packages with `"type": "module"`: it would be compiled to CommonJS, so it sees the variables
   * of CommonJS. They follow the other arguments of `code`.
   */
  readonly isCommon: boolean
  /** Returns a generator function. It first exports names, and runs the module when it goes on. */
  readonly code: Outer
}

/** In the words of V8, and of the parser that reads scripts with `import()` before it. */
const LOOKS_LIKE_MODULE =
  /import statement|'import\.meta'|Unexpected token 'export'|await is only valid|may appear only with 'sourceType/

export class ModuleSources {
  private readonly globals: readonly string[]
  private readonly packages: Packages
  private readonly compiled = new Map<string, CommonCode | ModuleCode>()
  private readonly store = new ModuleStore()
  readonly schemas = new KnownSchemas()
  /** Of the present run. Rewritten modules are kept apart, so that no other run gets them. */
  rewriterOf: RewriterOf | undefined = undefined

  /** @param globals names of the globals */
  constructor(globals: readonly string[], packages: Packages) {
    this.globals = globals
    this.packages = packages
  }

  compile(file: string): CommonCode | ModuleCode {
    const rewrite = this.rewriterOf?.(file)
    const key = rewrite === undefined ? file : `rewritten ${file}`
    let known = this.compiled.get(key)
    if (known === undefined) this.compiled.set(key, (known = this.compileAnew(file, rewrite)))
    return known
  }

  private compileAnew(file: string, rewrite = (source: string) => source): CommonCode | ModuleCode {
    const source = rewrite(decodeLeniently(readFileSync(file)))
    const type = this.packages.of(file)?.type
    if (TYPED.test(file)) return this.compileTyped(file, source, !/\.mtsx?$/.test(file) && type !== 'module')
    if (file.endsWith('.mjs') || (type === 'module' && !file.endsWith('.cjs'))) return this.compileModule(file, source)
    try {
      return this.compileScript(file, source)
    } catch (error) {
      const isModule = type === undefined && error instanceof SyntaxError && LOOKS_LIKE_MODULE.test(error.message)
      if (isModule && !file.endsWith('.cjs')) return this.compileModule(file, source)
      throw error
    }
  }

  private compileScript(file: string, source: string): CommonCode {
    const text = needsConversion(source)
      ? this.store.keep(file, source, 'script', () => convertScript(file, source))
      : source
    // All on one line with the source, so that its lines keep their numbers.
    const code = this.evaluate(file, [], `function(${COMMON.join(',')}){${text.replace(/^#!/, '//')}\n}`)
    return { kind: 'commonjs', code }
  }

  private compileModule(file: string, source: string): ModuleCode {
    return this.moduleOf(
      file,
      this.store.keep(file, source, 'module', () => convertModule(file, source)),
      false,
    )
  }

  private compileTyped(file: string, source: string, isCommon: boolean): ModuleCode {
    const { definesFields } = settingsOf(dirname(file))
    const convert = (): Converted => convertModule(file, withoutTypes(file, source, definesFields))
    const facts = `types ${definesFields} ${file.endsWith('x')}`
    return this.moduleOf(file, this.store.keep(file, source, facts, convert), isCommon)
  }

  private moduleOf(file: string, converted: Converted, isCommon: boolean): ModuleCode {
    const { text, ...facts } = converted
    const given = [EXPORT, META, ...facts.requests.map((_, index) => moduleName(index))]
    const module = `${facts.isAsync ? 'async ' : ''}function*(${given.join(',')}){${text}\n}`
    return {
      kind: 'module',
      ...facts,
      isTyped: TYPED.test(file),
      isCommon,
      code: this.evaluate(file, isCommon ? COMMON : [], module),
    }
  }

  private evaluate(file: string, more: readonly string[], module: string): Outer {
    // A function of its own for the module, because it may declare names of globals.
    const text = `(function(${[...this.globals, IMPORT, ...more].join(',')}){return (${module})})`
    showInStacks(file)
    return new Script(text, { filename: file }).runInThisContext() as Outer
  }
}
