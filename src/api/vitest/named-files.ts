/** Finds the files on which the trials of a test depend, by reading its source without running it. */
import { readdirSync, readFileSync, statSync } from 'node:fs'
import { dirname, join, resolve } from 'node:path'
import { type Node, parseSync, Visitor } from 'oxc-parser'
import { isInPackages } from '../../base/files/native-path.ts'
import { ModuleResolver } from '../../service/hosting/node/modules/module-resolver.ts'

type Import = readonly [specifier: string, kind: 'import' | 'require']

export const isScript = (file: string): boolean => /\.[cm]?[jt]sx?$/.test(file)

/** Vite transforms each import, and gives up at one that it cannot parse, such as a `tsconfig.json` with comments. */
export function isImportable(file: string): boolean {
  if (!isScript(file) && !file.endsWith('.json')) return false
  const parses = (text: string): boolean =>
    isScript(file) ? parseSync(file, text).errors.length === 0 : JSON.parse(text) !== undefined
  return orNone(() => [parses(readFileSync(file, 'utf8'))])[0] === true
}

/** Only such a module can define a workload or run trials. */
export const importsPackage = (code: string): boolean => /['"]kafka-trial(?:\/vitest)?['"]/.test(code)

/**
 * Returns the files that the strings of a module name, such as an entry, a config file or migrations, and all that
 * these import. A string that names a file by accident only makes a test run more often than it must.
 */
export function filesNamedBy(module: string): string[] {
  const resolver = new ModuleResolver()
  const files = new Set(read(module).strings.flatMap(text => filesAt(text, module, resolver)))
  for (const file of files) {
    if (!isScript(file)) continue
    const { strings, imports } = read(file)
    for (const one of imports) for (const found of imported(one, file, resolver)) files.add(found)
    for (const text of strings) for (const found of filesAt(text, file, resolver)) files.add(found)
  }
  files.delete(resolve(module))
  return [...files]
}

/** `strings` is empty unless the module imports this package. */
function read(file: string): { readonly strings: readonly string[]; readonly imports: readonly Import[] } {
  const [code = ''] = orNone(() => [readFileSync(file, 'utf8')])
  const strings = new Map<number, string>()
  const specifiers = new Map<number, Import[1]>()
  const addImport = (source: Node | null | undefined, kind: Import[1] = 'import'): void =>
    void (source && specifiers.set(source.start, kind))
  new Visitor({
    Literal: ({ start, value }) => void (typeof value === 'string' && strings.set(start, value)),
    TemplateLiteral: ({ start, quasis }) => void (quasis.length === 1 && strings.set(start, quasis[0]!.value.raw)),
    ImportDeclaration: ({ source }) => addImport(source),
    ImportExpression: ({ source }) => addImport(source),
    ExportAllDeclaration: ({ source }) => addImport(source),
    ExportNamedDeclaration: ({ source }) => addImport(source),
    TSExternalModuleReference: ({ expression }) => addImport(expression, 'require'),
    CallExpression({ callee, arguments: [first] }) {
      if (callee.type === 'Identifier' && callee.name === 'require') addImport(first, 'require')
    },
  }).visit(parseSync(file, code).program)
  return {
    strings: importsPackage(code) ? [...strings].flatMap(([start, text]) => (specifiers.has(start) ? [] : [text])) : [],
    imports: [...specifiers].flatMap(([start, kind]) => (strings.has(start) ? [[strings.get(start)!, kind]] : [])),
  }
}

/** Paths in a definition are relative to its file, and `config` of `runTrials` to the current folder. */
function filesAt(text: string, from: string, resolver: ModuleResolver): string[] {
  if (!/\w/.test(text) || text.startsWith('/')) return []
  const named = [dirname(from), '.'].flatMap(folder => orNone(() => filesIn(resolve(folder, text))))
  const asModule = text.startsWith('.') ? imported([text, 'require'], from, resolver) : []
  return [...named, ...asModule].filter(file => !isInPackages(file))
}

/** The file itself, or the files of a folder, such as one with migrations. */
function filesIn(path: string): string[] {
  if (statSync(path).isFile()) return [path]
  return readdirSync(path, { withFileTypes: true }).flatMap(one => (one.isFile() ? [join(path, one.name)] : []))
}

function imported([specifier, kind]: Import, from: string, resolver: ModuleResolver): string[] {
  if (/^kafka-trial(?:\/|$)/.test(specifier)) return []
  return orNone(() => [resolver.resolve(specifier, from, kind)].filter(file => statSync(file).isFile())).filter(
    file => !isInPackages(file),
  )
}

/** Most strings name no file, and a module that is missing is reported by the trial. */
function orNone<T>(find: () => T[]): T[] {
  try {
    return find()
  } catch {
    return []
  }
}
