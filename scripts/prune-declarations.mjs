/**
 * Removes the type declarations in `dist` that no public export refers to. Part of `npm run build`. The compiler
 * declares every export of every module that the public entries load, but users can import only the entries.
 */
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join, posix } from 'node:path'
import { fileURLToPath } from 'node:url'
import { parseSync } from 'oxc-parser'

const ROOT = fileURLToPath(new URL('..', import.meta.url))
const DIST = join(ROOT, 'dist')
/** Stands for all names of a module. */
const ALL = '*'

/** The parsed files, by their path below `dist`. */
const modules = new Map()
/** The statements, and the specifiers of imports and exports, that stay. */
const kept = new Set()

const declarationOf = source => source.replace(/\.ts$/, '.d.ts')

function moduleAt(path) {
  if (!modules.has(path)) {
    const text = readFileSync(join(DIST, path), 'utf8')
    const { program, errors } = parseSync(path, text)
    if (errors.length > 0) throw new Error(`${path}: ${errors[0].message}`)
    modules.set(path, { path, text, statements: program.body, names: new Set() })
  }
  return modules.get(path)
}

/** Returns no name for a statement that acts without one, such as `export *` or `declare global`. */
function namesDeclaredBy(statement) {
  if (statement.type === 'ExportDefaultDeclaration' || statement.global) return []
  const declaration = statement.declaration ?? statement
  return (declaration.declarations ?? [declaration]).flatMap(({ id }) => id?.name ?? [])
}

/** Keeps the declarations of a name in a module, and all that they refer to. */
function keepName(module, name) {
  if (module.names.has(name)) return
  module.names.add(name)
  const isWanted = declared => name === ALL || name === declared
  for (const statement of module.statements) {
    const { source, specifiers = [] } = statement
    for (const specifier of specifiers.filter(({ exported, local }) => isWanted((exported ?? local).name))) {
      kept.add(statement).add(specifier)
      if (source) keepImport(module, source, (specifier.exported ? specifier.local : specifier.imported)?.name)
      else keepName(module, specifier.local.name)
    }
    if (specifiers.length > 0 || kept.has(statement)) continue
    const names = namesDeclaredBy(statement)
    if (names.length > 0 && !names.some(isWanted)) continue
    kept.add(statement)
    keepReferences(module, statement)
  }
}

function keepImport(module, { value }, name = ALL) {
  if (value.startsWith('.')) keepName(moduleAt(posix.join(module.path, '..', declarationOf(value))), name)
}

/** Ignores scopes, so a parameter keeps a declaration of the same name. That costs a few bytes and breaks nothing. */
function keepReferences(module, node) {
  if (typeof node !== 'object' || node === null) return
  if (node.type === 'Identifier') keepName(module, node.name)
  if (node.source) keepImport(module, node.source, node.qualifier?.name)
  for (const child of Object.values(node)) keepReferences(module, child)
}

/** Each statement keeps the comments before it. */
function prunedText({ text, statements }) {
  const parts = statements.map((statement, index) => {
    if (!kept.has(statement)) return ''
    const start = statements[index - 1]?.end ?? 0
    const named = (statement.specifiers ?? []).filter(({ imported, exported }) => imported ?? exported)
    if (named.length === 0) return text.slice(start, statement.end)
    const list = named.filter(one => kept.has(one)).map(one => text.slice(one.start, one.end))
    return text.slice(start, named[0].start) + list.join(', ') + text.slice(named.at(-1).end, statement.end)
  })
  return `${parts.join('').trimStart()}\n`
}

const { include } = JSON.parse(readFileSync(join(ROOT, 'tsconfig.build.json'), 'utf8'))
for (const entry of include.filter(path => existsSync(join(ROOT, path)))) keepName(moduleAt(declarationOf(entry)), ALL)
for (const module of modules.values()) writeFileSync(join(DIST, module.path), prunedText(module))
mkdirSync(join(DIST, '.build'), { recursive: true })
writeFileSync(join(DIST, '.build/declarations.json'), JSON.stringify({ files: [...modules.keys()] }))
