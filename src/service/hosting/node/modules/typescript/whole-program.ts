/**
 * Edits a TypeScript file so that oxc, which compiles single files, gets the same result as `tsc`, which sees the whole
 * program. The edits add what other files determine: the types for decorator metadata, the values of `const enum`, and
 * which exports are only types. Imports that become unused vanish as with `tsc`, which matters in cycles.
 */
import { walkScopes } from '../module-scopes.ts'
import { Edits, nameOf, type Node, type NodeOf, parse } from '../module-syntax.ts'
import { type Declarations, enumValues } from './declarations.ts'
import { MetadataTypes } from './metadata-types.ts'
import type { Settings } from './settings.ts'

export interface Prepared {
  /** The edited source, with unchanged line numbers. */
  readonly text: string
  /** The first decorator or `accessor`. */
  readonly decorator: Node | undefined
  /** A parameter has a decorator, which only legacy decorators allow. */
  readonly decoratesParameters: boolean
  /** The file contains `import x = require()`. */
  readonly importsByRequire: boolean
}

export function prepare(file: string, source: string, settings: Settings, declarations: Declarations): Prepared {
  const { program } = parse(file, source, { sourceType: 'module' })
  declarations.note(file, program)
  const edits = new Edits(source)
  const types = new MetadataTypes(declarations, settings.strictNullChecks)
  const imports = program.body.filter(node => node.type === 'ImportDeclaration')
  const enums = program.body.filter(node => node.type === 'TSEnumDeclaration' && node.declare)
  const names = [
    ...imports.flatMap(node => node.specifiers.map(one => one.local)),
    ...enums.map(one => Reflect.get(one, 'id') as Node),
  ]
  let decorator: Node | undefined
  let decoratesParameters = false
  walkScopes(program, new Set(names.map(nameOf)), {
    reference: (node, above) => inlineEnum(edits, () => declarations.find(file, [node.name])?.nodes, node, above),
    enter(node, above) {
      if (node.type === 'Decorator' || node.type === 'AccessorProperty') decorator ??= node
      if (node.type === 'Decorator') decoratesParameters ||= above.at(-2)!.type.includes('Function')
      if (node.type !== 'ClassDeclaration' || !settings.emitsMetadata) return
      for (const type of annotationsWithMetadata(node))
        edits.replace(type.start, type.end, types.reduce(type, { file, aliases: 0 }))
    },
  })
  if (!settings.keepsImports) {
    for (const { specifiers, start, end, source: from } of imports)
      if (specifiers.length === 0 && source.slice(start, from.start).includes('{')) edits.replace(start, end, ';')
    for (const node of program.body)
      if (node.type === 'ExportNamedDeclaration' && node.exportKind !== 'type')
        markTypes(edits, node, file, declarations)
  }
  const importsByRequire = program.body.some(node => node.type === 'TSImportEqualsDeclaration')
  return { text: edits.applied().text, decorator, decoratesParameters, importsByRequire }
}

const isDecorated = (node: Node): boolean =>
  ((Reflect.get(node, 'decorators') as unknown[] | undefined)?.length ?? 0) > 0

function annotationsWithMetadata(node: NodeOf<'ClassDeclaration' | 'ClassExpression'>): Node[] {
  return node.body.body
    .flatMap(member => {
      if (member.type !== 'MethodDefinition') return isDecorated(member) ? [annotationOf(member)] : []
      const { params, returnType } = member.value
      const hasMetadata = isDecorated(member.kind === 'constructor' ? node : member) || params.some(isDecorated)
      return hasMetadata ? [...params.map(annotationOf), returnType?.typeAnnotation] : []
    })
    .filter(type => type !== undefined)
}

function annotationOf(node: Node): Node | undefined {
  if (node.type === 'TSParameterProperty') return annotationOf(node.parameter)
  if (node.type === 'AssignmentPattern') return annotationOf(node.left)
  return (Reflect.get(node, 'typeAnnotation') as NodeOf<'TSTypeAnnotation'> | null | undefined)?.typeAnnotation
}

/** Inlines a member of a `const enum`, which has no object at run time if it comes from a declaration file. */
function inlineEnum(
  edits: Edits,
  declared: () => readonly Node[] | undefined,
  node: NodeOf<'Identifier'>,
  above: readonly Node[],
): void {
  const [outer, member] = above.slice(-2)
  if (member?.type !== 'MemberExpression' || member.object !== node) return
  if (member.computed && member.property.type !== 'Literal') return
  // A called member is no enum value. Skipping it saves reading the declarations of packages, which is slow.
  if (outer?.type === 'CallExpression' && outer.callee === member) return
  const found = declared()?.find(one => one.type === 'TSEnumDeclaration')
  const value = found?.const === true ? enumValues(found).get(nameOf(member.property)) : undefined
  if (value === undefined) return
  const text = JSON.stringify(value)
  const needsParentheses = typeof value === 'number' && (value < 0 || outer?.type === 'MemberExpression')
  edits.replace(member.start, member.end, needsParentheses ? `(${text})` : text)
}

function markTypes(
  edits: Edits,
  node: NodeOf<'ExportNamedDeclaration'>,
  file: string,
  declarations: Declarations,
): void {
  for (const { exported, exportKind, start } of node.specifiers) {
    const nodes = exportKind === 'type' ? undefined : declarations.findExported(file, nameOf(exported))?.nodes
    if (nodes?.every(({ type }) => /^TS(?:Interface|TypeAlias)Declaration$/.test(type))) edits.insert(start, 'type ')
  }
}
