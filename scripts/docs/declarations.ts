/** Finds what an entry of the package exports, with the doc comment and the members of each declaration. */
import { readFileSync } from 'node:fs'
import { dirname, resolve } from 'node:path'
import { type Class, type Comment, type Declaration, parseSync, type Program, type Span } from 'oxc-parser'

export interface Doc {
  readonly text: string
  readonly tags: readonly { readonly name: string; readonly text: string }[]
}

export interface Member {
  /** As in the source, without a body. */
  readonly signature: string
  readonly doc: Doc
}

export interface Declared extends Member {
  readonly name: string
  readonly kind: 'function' | 'class' | 'constant' | 'type'
  readonly members: readonly Member[]
  readonly file: string
}

interface Source {
  readonly file: string
  readonly text: string
  readonly program: Program
  readonly comments: readonly Comment[]
}

const sources = new Map<string, Source>()

function sourceOf(file: string): Source {
  if (!sources.has(file)) {
    const text = readFileSync(file, 'utf8')
    const { program, comments } = parseSync(file, text)
    sources.set(file, { file, text, program, comments })
  }
  return sources.get(file)!
}

export function exportsOf(file: string): Declared[] {
  const source = sourceOf(file)
  const textOf = ({ start, end }: Span): string => source.text.slice(start, end)
  const statements = source.program.body.filter(statement => statement.type === 'ExportNamedDeclaration')
  const specifiers = statements.flatMap(statement => statement.specifiers)
  const names = new Map(specifiers.map(({ local, exported }) => [textOf(local), textOf(exported)]))
  const asExported = (text: string): string => text.replace(/\w+/g, word => names.get(word) ?? word)
  return statements.flatMap(statement => {
    if (statement.declaration !== null) return describe(source, statement.declaration, statement)
    return statement.specifiers.map(({ local }) => {
      const name = textOf(local)
      const declared = findDeclared(file, name)
      if (declared === undefined) throw new Error(`${file} exports ${name}, whose declaration was not found`)
      return { ...declared, name: asExported(name), signature: asExported(declared.signature) }
    })
  })
}

/** What a name means in a file. Follows imports and exports within the package. */
export function findDeclared(file: string, name: string): Declared | undefined {
  const source = sourceOf(file)
  for (const statement of source.program.body) {
    const isExport = statement.type === 'ExportNamedDeclaration'
    if ((isExport || statement.type === 'ImportDeclaration') && statement.source?.value.startsWith('.') === true) {
      if (statement.specifiers.some(({ local }) => 'name' in local && local.name === name))
        return findDeclared(resolve(dirname(file), statement.source.value), name)
    }
    const node = isExport ? statement.declaration : statement
    const found = node && describe(source, node as Declaration, statement).find(one => one.name === name)
    if (found) return found
  }
  return undefined
}

function describe(source: Source, node: Declaration, statement: Span): Declared[] {
  const common = { file: source.file, doc: docBefore(source, statement.start), members: [] }
  const upTo = (end: number): string => source.text.slice(node.start, end).replace(/[\s=]+$/, '')
  switch (node.type) {
    case 'FunctionDeclaration':
      return [{ ...common, kind: 'function', name: node.id!.name, signature: upTo(node.body?.start ?? node.end) }]
    case 'TSTypeAliasDeclaration':
      return [{ ...common, kind: 'type', name: node.id.name, signature: upTo(node.end) }]
    case 'TSInterfaceDeclaration': {
      const members = node.body.body.map(member => memberOf(source, member.start, member.end))
      return [{ ...common, kind: 'type', name: node.id.name, signature: upTo(node.body.start), members }]
    }
    case 'ClassDeclaration': {
      const members = publicMembers(source, node)
      return [{ ...common, kind: 'class', name: node.id!.name, signature: upTo(node.body.start), members }]
    }
    case 'VariableDeclaration':
      return node.declarations.flatMap(({ id }) =>
        id.type === 'Identifier' ? [{ ...common, kind: 'constant', name: id.name, signature: upTo(id.end) }] : [],
      )
    default:
      return []
  }
}

function publicMembers(source: Source, node: Class): Member[] {
  return node.body.body.flatMap(member => {
    if (member.type !== 'MethodDefinition' && member.type !== 'PropertyDefinition') return []
    if (member.type === 'PropertyDefinition' && member.override === true) return []
    if ((member.accessibility ?? 'public') !== 'public' || member.key.type === 'PrivateIdentifier') return []
    const end = 'kind' in member ? member.value.body?.start : member.typeAnnotation?.end
    return [memberOf(source, member.start, end ?? member.end)]
  })
}

function memberOf(source: Source, start: number, end: number): Member {
  const signature = source.text
    .slice(start, end)
    .replace(/\/\*\*[^]*?\*\//g, '')
    .replace(/\b(?:readonly|override|async) (?=\w+\??[:( ])/g, '')
    .replace(/,?\s*\n\s*(?=\))|(?<=\()\s+/g, '')
    .replace(/(?<=[\w\]>)'])\n\s*(?=\w)/g, '; ')
    .replace(/\s+/g, ' ')
  return { signature: signature.trim(), doc: docBefore(source, start) }
}

function docBefore({ text, comments }: Source, start: number): Doc {
  const comment = comments.findLast(({ end }) => end <= start)
  if (comment === undefined || !comment.value.startsWith('*') || text.slice(comment.end, start).trim() !== '')
    return { text: '', tags: [] }
  const [first, ...rest] = comment.value
    .replace(/^ *\* ?/gm, '')
    .split(/(?:^|\s)@(default|example|param|returns|throws)\b/)
  const tags = rest.flatMap((name, index) => (index % 2 === 0 ? [{ name, text: rest[index + 1]!.trim() }] : []))
  return { text: first!.trim(), tags }
}
