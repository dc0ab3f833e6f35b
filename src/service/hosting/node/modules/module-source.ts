/**
 * Compiles and caches the modules of a simulated service. Each module becomes a function that takes the service's
 * globals, so it is compiled once, but every restart of the service can run it again with fresh globals.
 */
import { readFileSync } from 'node:fs'
import { Script } from 'node:vm'
import { isInspected, publishRuntimeEvent } from '../../../../base/runtime/debugging.ts'
import { decodeLeniently } from '../../../../base/files/file-text.ts'
import { isInPackages } from '../../../../base/files/native-path.ts'
import type { RewriterOf } from '../../probe.ts'
import { showInStacks } from '../stacks.ts'
import { CodeMap } from './code-map.ts'
import { withSharedScratch } from './costly-packages.ts'
import { BINDINGS, type CodeWithGlobals, type GlobalNames } from './global-bindings.ts'
import { withObservedConsumers } from './kafkajs-consumers.ts'
import { withObservedSends } from './kafkajs-sends.ts'
import {
  COMPILED,
  type Converted,
  convertModule,
  convertScript,
  type Edited,
  EXPORT,
  IMPORT,
  META,
  moduleName,
  needsConversion,
} from './module-convert.ts'
import { type ModuleResolver, TYPED } from './module-resolver.ts'
import { KnownSchemas } from './module-schemas.ts'
import { type Aligned, sourceMapComment, withSourceLines } from './source-lines.ts'
import { withOwnStackSettings } from './stack-settings.ts'
import { Declarations } from './typescript/declarations.ts'
import { type Settings, settingsOf } from './typescript/settings.ts'
import { lowered, withoutTypes } from './typescript/transform.ts'
import type { FileCoverage, RunCoverage } from '../../coverage/run-coverage.ts'
import { addCounters } from './counters/add-counters.ts'
import { isUserPath } from '../../../../../workloads/user/scripts/user-place.ts'

/** The variables that CommonJS gives a module. */
const COMMON = 'exports,require,module,__filename,__dirname'

/** Takes the globals of a service and its `import()`, and returns the function of the module. */
type Outer = CodeWithGlobals

export interface CommonCode {
  readonly kind: 'commonjs'
  /** Returns a function that takes the variables of CommonJS. */
  readonly code: Outer
}

/** TypeScript that `tsc` would compile to CommonJS. */
export interface CompiledCode {
  readonly kind: 'compiled'
  readonly settings: Settings
  /** Exported names whose values may change after the module has run. */
  readonly changing: ReadonlySet<string>
  /** Also takes the variables of CommonJS. Returns a function that takes a `CompiledModule`. */
  readonly code: Outer
}

export interface ModuleCode extends Omit<Converted, keyof Edited> {
  readonly kind: 'module'
  readonly isTyped: boolean
  /**
   * The file is TypeScript outside a package with `"type": "module"`. As under runners and bundlers, it also sees the
   * variables of CommonJS, which follow the other arguments of `code`.
   */
  readonly isCommon: boolean
  /** Returns a generator function, whose first step registers the exports and whose later steps run the module. */
  readonly code: Outer
}

type Code = CommonCode | CompiledCode | ModuleCode

/** Matches the errors of V8 and oxc for ES module syntax in a script. */
const LOOKS_LIKE_MODULE = /(?:import|export) statement|import\.meta|Unexpected token 'export'|await\W? is only/

/** A longer module gets no coverage counters. It is a bundle or generated code, and would take seconds to parse. */
const MAX_COUNTED_LENGTH = 250_000
/**
 * The baseline runs before the trial, but breakpoints must hit the trial first. A debugger finds a script by this URL,
 * whereas the stacks of a service have the name of the file.
 */
const WITHOUT_BREAKPOINTS = '\n//# sourceURL=kafka-trial:baseline'
/** By convention, code generators put one of these markers into a comment at the top of a file. */
const GENERATED = /(?:\/\/|\*).*(?:@generated\b|\bgenerated\b.*\bdo not edit\b)/i
const HEADER_LENGTH = 500

export class ModuleSources {
  readonly schemas = new KnownSchemas()
  /** The source rewriter of the current run. Rewritten modules are cached separately, so other runs never get them. */
  rewriterOf: RewriterOf | undefined = undefined
  /** Returns the coverage collector of the current run, or undefined if the file gets no counters. */
  coverageOf: (file: string) => RunCoverage | undefined = () => undefined
  private readonly globals: GlobalNames
  private resolver: ModuleResolver
  private declarations: Declarations
  private readonly compiled = new Map<string, Code>()
  private readonly generated = new Set<string>()

  constructor(globals: GlobalNames, resolver: ModuleResolver) {
    this.globals = globals
    this.resolver = resolver
    this.declarations = new Declarations(resolver.typesOf)
  }

  /** Drops all compiled files except installed packages, because compiled TypeScript also depends on its imports. */
  reload(resolver: ModuleResolver): void {
    this.resolver = resolver
    this.declarations = new Declarations(resolver.typesOf)
    for (const key of this.compiled.keys()) if (!isInPackages(key)) this.compiled.delete(key)
  }

  compile(file: string): Code {
    const rewrite = this.rewriterOf?.(file)
    const key = rewrite === undefined ? file : `rewritten ${file}`
    let known = this.compiled.get(key)
    if (known === undefined) this.compiled.set(key, (known = this.compileAnew(file, rewrite)))
    return known
  }

  private compileAnew(file: string, rewrite = (source: string) => source): Code {
    const source = rewrite(decodeLeniently(readFileSync(file))).replace(/^#!/, '//')
    if (GENERATED.test(source.slice(0, HEADER_LENGTH))) this.generated.add(file)
    else this.generated.delete(file)
    const type = this.resolver.packages.of(file)?.type
    const isModule = /\.m[jt]s$/.test(file) || (type === 'module' && !/\.c[jt]s$/.test(file))
    if (TYPED.test(file)) return this.compileTyped(file, source, !isModule)
    if (isModule) return this.compileModule(file, source)
    try {
      const patched = withObservedConsumers(file, withSharedScratch(file, source))
      return this.compileScript(file, withObservedSends(file, patched, this.resolver.packages))
    } catch (error) {
      const looksLikeModule = error instanceof SyntaxError && LOOKS_LIKE_MODULE.test(error.message)
      if (looksLikeModule && type === undefined && !file.endsWith('.cjs')) return this.compileModule(file, source)
      throw error
    }
  }

  private compileScript(file: string, source: string): CommonCode {
    const transformed = loweredInPlace(file, source, 'commonjs')
    const text = transformed?.code ?? source
    const edited = needsConversion(text) ? convertScript(file, text) : { prologue: '', text, shifts: [] }
    return { kind: 'commonjs', code: this.evaluate(file, ['', `function(${COMMON})`], edited, transformed) }
  }

  private compileModule(file: string, source: string): ModuleCode {
    const transformed = loweredInPlace(file, source, 'module')
    return this.moduleOf(file, convertModule(file, transformed?.code ?? source), false, transformed)
  }

  private compileTyped(file: string, source: string, isCommon: boolean): ModuleCode | CompiledCode {
    const settings = settingsOf(file)
    const plain = withoutTypes({ file, source, settings, isCommon }, this.declarations)
    const transformed = withSourceLines({ file, source }, plain, 'module')
    const compiles = isCommon && (settings.compilesToCommonJs || file.endsWith('.cts'))
    const converted = convertModule(file, transformed.code, compiles)
    if (!converted.isCompiled) return this.moduleOf(file, converted, isCommon, transformed)
    const code = this.evaluate(file, [COMMON, `function(${COMPILED})`], converted, transformed)
    const changing = new Set([...converted.changing, ...Object.keys(converted.passed)])
    return { kind: 'compiled', settings, changing, code }
  }

  private moduleOf(file: string, converted: Converted, isCommon: boolean, transformed?: Aligned): ModuleCode {
    const { text: _text, prologue: _prologue, shifts: _shifts, ...facts } = converted
    const given = [EXPORT, META, ...facts.requests.map((_, index) => moduleName(index))]
    const head = `${facts.isAsync ? 'async ' : ''}function*(${given.join(',')})`
    const code = this.evaluate(file, [isCommon ? COMMON : '', head], converted, transformed)
    return { kind: 'module', ...facts, isTyped: TYPED.test(file), isCommon, code }
  }

  /** Wraps and compiles the text. `heads` holds extra outer parameters, and the header of the module's function. */
  private evaluate(file: string, heads: readonly [string, string], edited: Edited, transformed?: Aligned): Outer {
    const [opening, closing] = this.globals.around(edited.text, `${IMPORT},${heads[0]}`)
    // The module gets an inner function, as it may redeclare globals. The wrapper stays on line 1 to keep line numbers.
    const outside = `(function(${BINDINGS}){${opening}`
    const before = `${outside}(${heads[1]}{${edited.prologue}`
    const comment = transformed === undefined ? '' : sourceMapComment(transformed, edited, before.length)
    const text = withOwnStackSettings(`${before}${edited.text}\n})${closing}})`)
    const isCountable = text.length <= MAX_COUNTED_LENGTH
    const build = (coverage: RunCoverage | undefined) => {
      const map = new CodeMap(file, before.length, edited.shifts, transformed)
      const isGenerated = this.generated.has(file)
      const script = { file, text, isGenerated, functionAt: outside.length, codeAt: before.length }
      const counted =
        coverage && isCountable
          ? map.counting(text, lineAt => addCounters({ ...script, lineAt }, coverage.isSurveyed))
          : undefined
      showInStacks(file, map)
      const ending = coverage?.isSurveyed === true && isInspected() ? WITHOUT_BREAKPOINTS : comment
      const outer = new Script((counted?.text ?? text) + ending, { filename: file }).runInThisContext() as Outer
      publishRuntimeEvent({ kind: 'module-compiled', file, column: before.length })
      return { outer, map, outline: counted?.outline }
    }
    if (!isUserPath(file) || !(isCountable || isInspected())) return build(undefined).outer

    // Each level of instrumentation needs a separate build: none, counters only, and counters with recorded values.
    const builds = new Map<boolean | undefined, ReturnType<typeof build>>()
    const current = () => {
      const coverage = this.coverageOf(file)
      if (!builds.has(coverage?.isSurveyed)) builds.set(coverage?.isSurveyed, build(coverage))
      return { ...builds.get(coverage?.isSurveyed)!, coverage }
    }
    // Build once now, because the caller expects syntax errors at this point.
    current()
    return bindings =>
      (...given) => {
        const { outer, map, outline, coverage } = current()
        showInStacks(file, map)
        const code = outer(bindings)(...given)
        return outline === undefined ? code : (code as (file: FileCoverage) => unknown)(coverage!.of(outline))
      }
  }
}

function loweredInPlace(file: string, source: string, kind: 'module' | 'commonjs'): Aligned | undefined {
  const transformed = lowered(file, source, kind)
  return transformed && withSourceLines({ file, source }, transformed, kind)
}
