/** Finds the code that defines what an expression means: follows names, members, parameters and imports. */
import { type Code, declared, type Sources } from './sources.ts'
import {
  bare,
  calledName,
  isCall,
  isFunction,
  isMember,
  memberName,
  nameOf,
  part,
  parts,
  type SyntaxNode,
  valueAt,
} from './syntax.ts'

/** More than programs need; names may be defined in a circle. */
export const MAX_STEPS = 24

/** `KAFKA_TOPIC` */
export const VARIABLE = /^[A-Z][A-Z\d]*(?:_[A-Z\d]+)*$/

/** `config.get('KAFKA_TOPIC')`, `env('KAFKA_TOPIC', 'orders')` */
const READERS = /^(?:get|env|read|require|need|must|optional|config|from)(?=[A-Z]|$)(?!Header|Item|Element)/

export class Definitions {
  private readonly sources: Sources
  /** Files of the service. */
  private readonly files: readonly string[]

  constructor(sources: Sources, files: readonly string[]) {
    this.sources = sources
    this.files = files
  }

  /** The name of the environment variable that an expression reads, in one of the usual ways. */
  variableOf({ file, node }: Code): string | undefined {
    if (isCall(node)) {
      const [given] = parts(node, 'arguments')
      const name = given?.type === 'StringLiteral' ? String(given['value']) : ''
      return READERS.test(calledName(node) ?? '') && VARIABLE.test(name) ? name : undefined
    }
    if (!isMember(node)) return undefined
    const name = memberName(node)
    const object = part(node, 'object')!
    if (name === undefined) return undefined
    if (isEnvironment(object)) return name
    if (!VARIABLE.test(name)) return undefined
    // `env.KAFKA_TOPIC`, where `env` is what a library made of `process.env`.
    const definition = this.definition({ file, node: object })
    const call = definition && bare(definition.node)
    // `Sequelize.UUID` is a constant of a package.
    return call !== undefined && isCall(call) && !isPackage(call) ? name : undefined
  }

  /** The code that defines what an expression means: follows names, members and imports. */
  definition(code: Code, steps = 0): Code | undefined {
    const { file } = code
    const node = bare(code.node)
    if (steps > MAX_STEPS) return undefined
    if (node.type === 'Identifier') {
      const found = this.named({ file, node }, nameOf(node)!, steps)
      return found === undefined || found.node === node ? undefined : (this.definition(found, steps + 1) ?? found)
    }
    if (!isMember(node)) return { file, node }
    const name = memberName(node)
    const object = part(node, 'object')!
    if (name === undefined || isEnvironment(object)) return { file, node }
    const found =
      object.type === 'ThisExpression' ? this.field(file, name) : this.member({ file, node: object }, name, steps)
    return found === undefined ? undefined : (this.definition(found, steps + 1) ?? found)
  }

  private member(object: Code, name: string, steps: number): Code | undefined {
    const of = this.definition(object, steps + 1)
    if (of === undefined) return undefined
    const { file, node } = of
    if (node.type === 'Program') return this.sources.exported(file, name)
    const required = requiredFile(this.sources, file, node)
    if (required !== undefined) return this.sources.exported(required, name)
    const frozen = isCall(node) && calledName(node) === 'freeze' ? parts(node, 'arguments')[0] : undefined
    const value =
      valueAt(frozen ?? node, name) ??
      part(
        [...parts(node, 'members'), ...parts(part(node, 'body'), 'members')].find(
          one => nameOf(part(one, 'id')) === name,
        ),
        'initializer',
      ) ??
      part(
        parts(part(node, 'body'), 'body').find(one => nameOf(part(one, 'key')) === name),
        'value',
      )
    return value === undefined ? undefined : { file, node: value }
  }

  /** `this.topic`: a field of the class, or what a constructor assigns. */
  private field(file: string, name: string): Code | undefined {
    for (const node of this.sources.tree(file)?.nodes ?? []) {
      const isField = /^Class(?:Private)?Property$/.test(node.type) && nameOf(part(node, 'key')) === name
      const value = isField ? part(node, 'value') : undefined
      if (value !== undefined) return { file, node: value }
      const left = node.type === 'AssignmentExpression' ? part(node, 'left') : undefined
      if (
        left !== undefined &&
        part(left, 'object')?.type === 'ThisExpression' &&
        nameOf(part(left, 'property')) === name
      )
        return { file, node: part(node, 'right')! }
    }
    return undefined
  }

  /** Climbs from a name through the blocks and functions around it to its declaration. */
  private named({ file, node }: Code, name: string, steps: number): Code | undefined {
    const tree = this.sources.tree(file)
    if (tree === undefined) return undefined
    let inner = node
    for (let scope = tree.parents.get(node); scope !== undefined; scope = tree.parents.get(scope)) {
      const found = isFunction(scope)
        ? this.parameter({ file, node: scope }, name, inner, steps)
        : scope.type === 'ForOfStatement' && declares(part(scope, 'left'), name)
          ? { file, node: part(scope, 'right')! }
          : this.statement(file, scope, name)
      if (found !== undefined) return found
      inner = scope
    }
    return undefined
  }

  private statement(file: string, scope: SyntaxNode, name: string): Code | undefined {
    for (const outer of parts(scope, 'body')) {
      const statement = part(outer, 'declaration') ?? outer
      const node = declared(statement, name)
      if (node !== undefined) return { file, node }
      if (statement.type === 'ImportDeclaration') {
        const found = this.imported(file, statement, name)
        if (found !== undefined) return found
      }
      for (const declarator of parts(statement, 'declarations')) {
        const found = this.unpacked(file, declarator, name)
        if (found !== undefined) return found
      }
    }
    return undefined
  }

  private imported(file: string, statement: SyntaxNode, name: string): Code | undefined {
    const specifier = parts(statement, 'specifiers').find(one => nameOf(part(one, 'local')) === name)
    const target = specifier && this.sources.resolve(nameOf(part(statement, 'source')) ?? '', file)
    if (specifier === undefined || target === undefined) return undefined
    if (specifier.type === 'ImportNamespaceSpecifier') return { file: target, node: this.sources.tree(target)!.root }
    return this.sources.exported(target, nameOf(part(specifier, 'imported')) ?? 'default')
  }

  /** `const { TOPIC = 'orders' } = process.env`, `const { TOPIC } = require('./topics')`, `const x = require('./y')` */
  private unpacked(file: string, declarator: SyntaxNode, name: string): Code | undefined {
    const id = part(declarator, 'id')
    const property = parts(id, 'properties').find(one => {
      const value = part(one, 'value')
      return nameOf(value?.type === 'AssignmentPattern' ? part(value, 'left') : value) === name
    })
    const init = part(declarator, 'init')
    if (property === undefined || init === undefined) return undefined
    const key = nameOf(part(property, 'key'))!
    const fallback = part(part(property, 'value'), 'right')
    if (isEnvironment(init)) return { file, node: environmentRead(key, fallback) }
    const target = requiredFile(this.sources, file, init)
    if (target !== undefined) return this.sources.exported(target, key)
    return this.member({ file, node: init }, key, 1) ?? (fallback && { file, node: fallback })
  }

  /**
   * What callers give for a parameter: the elements of a list in `list.map(topic => ...)`, or the argument of a call.
   */
  private parameter({ file, node }: Code, name: string, inner: SyntaxNode, steps: number): Code | undefined {
    const index = parts(node, 'params').findIndex(one => declares(one, name))
    if (index === -1 || parts(node, 'params').includes(inner)) return undefined
    const call = this.sources.tree(file)!.parents.get(node)
    if (call !== undefined && isCall(call) && /^(?:map|forEach|flatMap)$/.test(calledName(call) ?? ''))
      return { file, node: part(part(call, 'callee'), 'object')! }
    const own = nameOf(part(node, 'id')) ?? nameOf(part(node, 'key')) ?? nameOf(part(call, 'id'))
    const parameter = parts(node, 'params')[index]!
    const fallback = parameter.type === 'AssignmentPattern' ? part(parameter, 'right') : undefined
    for (const caller of own === undefined || steps > MAX_STEPS / 2 ? [] : this.files) {
      for (const one of this.sources.tree(caller)?.nodes ?? []) {
        const given = isCall(one) && calledName(one) === own ? parts(one, 'arguments')[index] : undefined
        const value = parameter.type === 'ObjectPattern' ? valueAt(given, name) : given
        if (value !== undefined) return { file: caller, node: value }
      }
    }
    return fallback && { file, node: fallback }
  }
}

/** `process.env.NAME ?? fallback` */
function environmentRead(name: string, fallback: SyntaxNode | undefined): SyntaxNode {
  const identifier = (text: string): SyntaxNode => ({ type: 'Identifier', name: text })
  const member = (object: SyntaxNode, property: string): SyntaxNode => ({
    type: 'MemberExpression',
    computed: false,
    object,
    property: identifier(property),
  })
  const read = member(member(identifier('process'), 'env'), name)
  return fallback === undefined ? read : { type: 'LogicalExpression', operator: '??', left: read, right: fallback }
}

export const isEnvironment = (node: SyntaxNode): boolean =>
  isMember(node) &&
  nameOf(part(node, 'property')) === 'env' &&
  (nameOf(part(node, 'object')) === 'process' || part(node, 'object')?.type === 'MetaProperty')

const isPackage = (call: SyntaxNode): boolean =>
  calledName(call) === 'require' && !(nameOf(parts(call, 'arguments')[0]) ?? '.').startsWith('.')

function requiredFile(sources: Sources, file: string, node: SyntaxNode): string | undefined {
  const isRequire = isCall(node) && calledName(node) === 'require'
  return isRequire ? sources.resolve(nameOf(parts(node, 'arguments')[0]) ?? '', file) : undefined
}

/** True for a parameter or a declaration with this name. */
function declares(node: SyntaxNode | undefined, name: string): boolean {
  if (node === undefined) return false
  if (nameOf(node) === name) return true
  return (
    declares(part(node, 'left'), name) ||
    declares(part(node, 'parameter'), name) ||
    parts(node, 'declarations').some(one => declares(part(one, 'id'), name)) ||
    parts(node, 'properties').some(one => declares(part(one, 'value'), name))
  )
}
