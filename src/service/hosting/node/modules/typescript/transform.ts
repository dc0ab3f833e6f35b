/**
 * Compiles a service's TypeScript, and syntax that Node 20 lacks, to plain JavaScript. It uses oxc, and falls back to
 * the project's TypeScript compiler for what oxc does not support.
 */
import { createRequire, type SourceMapPayload } from 'node:module'
import type * as Oxc from 'oxc-transform'
import { META } from '../module-convert.ts'
import { lineAt, throwFirst } from '../module-syntax.ts'
import { oxcPackages } from '../oxc-packages.ts'
import type { Declarations } from './declarations.ts'
import type { Settings } from './settings.ts'
import { prepare } from './whole-program.ts'

export interface Transformed {
  readonly code: string
  readonly map: SourceMapPayload
}

/** Compiled code imports its helpers from here. They are installed with Kafka Trial, not with the service. */
export const HELPERS = '@oxc-project/runtime/helpers/'

function byOxc(file: string, source: string, options: Oxc.TransformOptions): Transformed & Oxc.TransformResult {
  const { transformSync } = oxcPackages()['oxc-transform']
  const result = transformSync(file, source, { target: 'es2024', sourcemap: true, ...options })
  throwFirst(result.errors, file, source)
  return result as Transformed & Oxc.TransformResult
}

/** Matches `using` only at the start of a statement, so that comments seldom match. */
const MAY_DISPOSE = /(?:^|[;{(])\s*(?:await\s+)?using\s+[\w$]+\s*(?:=|of\s)/m

/** Compiles `using` declarations away. Returns undefined if the source can run as it is. */
export function lowered(file: string, source: string, sourceType: 'module' | 'commonjs'): Transformed | undefined {
  if (!source.includes('using ') || !MAY_DISPOSE.test(source)) return undefined
  const { code, map, helpersUsed } = byOxc(file, source, { lang: 'js', sourceType })
  return Object.keys(helpersUsed).length === 0 ? undefined : { code, map }
}

/** Supports `import x = require()` in an ES module. It is appended, so that the source map stays correct. */
const OWN_REQUIRE = `
import { createRequire as $trialRequire } from 'node:module';
function require(id) { return $trialRequire(${META}.url)(id) }`

export interface TypedFile {
  readonly file: string
  readonly source: string
  readonly settings: Settings
  /** The module sees the variables of CommonJS. */
  readonly isCommon: boolean
}

/** Compiles a TypeScript file to an ES module. */
export function withoutTypes(typed: TypedFile, declarations: Declarations): Transformed {
  const { file, source, settings, isCommon } = typed
  const { text, decorator, decoratesParameters, importsByRequire } = prepare(file, source, settings, declarations)
  const { definesFields, keepsImports, strictNullChecks, emitsMetadata, options } = settings
  const legacy = settings.hasLegacyDecorators || decoratesParameters
  if (decorator !== undefined && !legacy)
    return byCompiler(
      typed,
      text,
      'a standard decorator (no `experimentalDecorators` in tsconfig.json)',
      decorator.start,
    )
  const { code, map, errors } = byOxc(file, text, {
    sourceType: 'module',
    decorator: { legacy, emitDecoratorMetadata: legacy && emitsMetadata, strictNullChecks },
    assumptions: { setPublicClassFields: !definesFields },
    typescript: { onlyRemoveTypeImports: keepsImports, removeClassFieldsWithoutInitializer: !definesFields },
    jsx: {
      runtime: options.jsx?.startsWith('react-') === true ? 'automatic' : 'classic',
      ...(options.jsxImportSource !== undefined && { importSource: options.jsxImportSource }),
      ...(options.jsxFactory !== undefined && { pragma: options.jsxFactory }),
      ...(options.jsxFragmentFactory !== undefined && { pragmaFrag: options.jsxFragmentFactory }),
    },
  })
  const lack = errors.find(({ message }) => message.includes('not supported'))
  if (lack !== undefined)
    return byCompiler(typed, text, 'a namespace that exports a variable', lack.labels[0]?.start ?? 0)
  const needsRequire = importsByRequire && !isCommon && !/\b(?:const|let|var) require\b/.test(code)
  return { code: needsRequire ? code + OWN_REQUIRE : code, map }
}

/** The members of the package `typescript` (versions 5 and 6) that this file uses. */
interface Compiler {
  readonly ModuleKind: Readonly<Record<string, number>>
  transpileModule?(source: string, options: object): { readonly outputText: string; readonly sourceMapText: string }
}

function compilerOf(file: string): Compiler | undefined {
  for (const name of ['typescript', '@typescript/typescript6']) {
    try {
      const compiler = createRequire(file)(name) as Compiler & { readonly version: string }
      if (compiler.transpileModule !== undefined && Number.parseInt(compiler.version) >= 5) return compiler
    } catch {
      // This package is not installed.
    }
  }
  return undefined
}

/** Compiles with the project's TypeScript. `what` names the syntax that oxc cannot compile. */
function byCompiler({ file, settings }: TypedFile, text: string, what: string, offset: number): Transformed {
  const compiler = compilerOf(file)
  if (compiler === undefined)
    throw Object.assign(
      new SyntaxError(
        `${file}:${lineAt(text, offset)} has ${what}, which needs the compiler of TypeScript 5 or 6: ` +
          'install it in the project, or name the built file as `entry`',
      ),
      { code: 'ERR_NOT_SIMULATED' },
    )
  const { experimentalDecorators, emitDecoratorMetadata, jsx, jsxImportSource, verbatimModuleSyntax } = settings.options
  const compilerOptions = {
    experimentalDecorators,
    emitDecoratorMetadata,
    jsx,
    jsxImportSource,
    verbatimModuleSyntax,
    target: 'es2022',
    module: compiler.ModuleKind['Preserve'] ?? compiler.ModuleKind['ESNext'],
    useDefineForClassFields: settings.definesFields,
    sourceMap: true,
  }
  const { outputText, sourceMapText } = compiler.transpileModule!(text, { fileName: file, compilerOptions })
  return { code: outputText, map: JSON.parse(sourceMapText) as SourceMapPayload }
}
