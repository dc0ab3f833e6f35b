/**
 * Finds out which texts an expression may have: through constants, imports, enumerations, parameters, and environment
 * variables with their defaults.
 */
import { Definitions, MAX_STEPS } from './definitions.ts'
import type { Code, Sources } from './sources.ts'
import {
  bare,
  calledName,
  isCall,
  isFunction,
  isMember,
  nameOf,
  part,
  parts,
  type SyntaxNode,
  valueAt,
} from './syntax.ts'
import type { Variables } from './variables.ts'

export interface KnownText {
  readonly text: string
  /** The environment variable that it comes from. */
  readonly variable?: string
}

export class Values extends Definitions {
  private readonly variables: Variables

  constructor(sources: Sources, variables: Variables, files: readonly string[]) {
    super(sources, files)
    this.variables = variables
  }

  texts(code: Code, steps = 0): readonly KnownText[] {
    if (steps > MAX_STEPS) return []
    const { file } = code
    const node = bare(code.node)
    const of = (inner: SyntaxNode | undefined): readonly KnownText[] =>
      inner === undefined ? [] : this.texts({ file, node: inner }, steps + 1)
    switch (node.type) {
      case 'StringLiteral':
      case 'NumericLiteral':
        return [{ text: String(node['value']) }]
      case 'TemplateLiteral':
        return joined(
          parts(node, 'quasis').flatMap((quasi, index) => [
            [{ text: (quasi['value'] as { readonly cooked: string }).cooked }],
            ...parts(node, 'expressions')
              .slice(index, index + 1)
              .map(of),
          ]),
        )
      case 'BinaryExpression':
        return node['operator'] === '+' ? joined([of(part(node, 'left')), of(part(node, 'right'))]) : []
      case 'ArrayExpression':
        return parts(node, 'elements').flatMap(of)
      case 'SpreadElement':
        return of(part(node, 'argument'))
      case 'LogicalExpression':
        return either(of(part(node, 'left')), of(part(node, 'right')))
      case 'ConditionalExpression':
        return [...of(part(node, 'consequent')), ...of(part(node, 'alternate'))]
      case 'ObjectExpression':
        // A topic may be described by an object: `{ topic: 'orders' }`.
        return of(valueAt(node, 'topic') ?? valueAt(node, 'name'))
    }
    if (isCall(node)) return this.called({ file, node }, steps)
    const variable = this.variableOf({ file, node })
    if (variable !== undefined) return this.variables.texts(variable)
    const definition = this.definition({ file, node }, steps + 1)
    return definition === undefined || definition.node === node ? [] : this.texts(definition, steps + 1)
  }

  private called({ file, node }: Code, steps: number): readonly KnownText[] {
    const callee = part(node, 'callee')
    const given = parts(node, 'arguments')
    const object = callee !== undefined && isMember(callee) ? part(callee, 'object') : undefined
    const of = (inner: SyntaxNode | undefined): readonly KnownText[] =>
      inner === undefined ? [] : this.texts({ file, node: inner }, steps + 1)
    switch (calledName(node)) {
      case 'split':
        return of(object).flatMap(({ text, ...rest }) =>
          text.split(nameOf(given[0]) ?? ',').map(one => ({ text: one.trim(), ...rest })),
        )
      case 'values':
        return this.allTexts({ file, node: given[0] ?? node }, steps + 1)
      case 'trim':
      case 'toString':
      case 'filter':
      case 'map':
      case 'flat':
      case 'concat':
        return of(object)
      case 'String':
      case 'Set':
      case 'freeze':
        return of(given[0])
    }
    const variable = this.variableOf({ file, node })
    if (variable !== undefined) return either(this.variables.texts(variable), of(given[1]))
    // A function that only returns something: `const topicOf = () => 'orders'`.
    const definition = callee === undefined ? undefined : this.definition({ file, node: callee }, steps + 1)
    if (definition === undefined || !isFunction(definition.node)) return []
    const body = part(definition.node, 'body')
    const returned =
      body?.type === 'BlockStatement'
        ? part(
            parts(body, 'body').find(({ type }) => type === 'ReturnStatement'),
            'argument',
          )
        : body
    return returned === undefined ? [] : this.texts({ file: definition.file, node: returned }, steps + 1)
  }

  /** All values of an object literal or an enumeration. */
  private allTexts(code: Code, steps: number): readonly KnownText[] {
    const found = this.definition(code, steps)
    if (found === undefined) return []
    const values = [
      ...parts(found.node, 'properties').flatMap(one => part(one, 'value') ?? []),
      ...parts(found.node, 'members').flatMap(one => part(one, 'initializer') ?? []),
    ]
    return values.flatMap(node => this.texts({ file: found.file, node }, steps + 1))
  }
}

const either = (left: readonly KnownText[], right: readonly KnownText[]): readonly KnownText[] =>
  left.length > 0 ? left : right

/** Texts one after another, if all of them are known. */
function joined(pieces: readonly (readonly KnownText[])[]): readonly KnownText[] {
  if (pieces.some(piece => piece.length === 0)) return []
  const variable = pieces.flatMap(([first]) => first!.variable ?? [])[0]
  return [{ text: pieces.map(([first]) => first!.text).join(''), ...(variable === undefined ? {} : { variable }) }]
}
