/**
 * Finds out what a service expects in the value of a record: follows what `JSON.parse` returns, or what a framework has
 * parsed, to the fields that the program reads.
 */
import type { Place } from './project.ts'
import { shapeOfSchema, shapeOfType } from './declared-shapes.ts'
import { merged, mergedAll, objectOf, type Shape, UNKNOWN } from './shape.ts'
import { type Code, placeOf, type Sources } from './sources.ts'
import {
  calledName,
  isCall,
  isFunction,
  isMember,
  isWrapper,
  memberName,
  nameOf,
  part,
  parts,
  type SyntaxNode,
} from './syntax.ts'
import type { Values } from './values.ts'

export interface RecordShape {
  readonly shape: Shape
  readonly place: Place
}

const MAX_CALLS = 5
const HANDLERS = /^(?:EventPattern|MessagePattern)$/
const MESSAGE = /^(?:message|msg|record|event|payload|m)$/

/** The shape of the values that the modules read, or undefined if they read no fields. */
export function findRecordShape(sources: Sources, values: Values, files: readonly string[]): RecordShape | undefined {
  const follower = new Follower(sources, values, files)
  const starts = files.flatMap(file =>
    (sources.tree(file)?.nodes ?? []).flatMap(node => startAt(sources, { file, node }) ?? []),
  )
  // Without `JSON.parse`, a deserializer of the client may have parsed the value.
  const parsed = starts.length > 0 ? starts : files.flatMap(file => valuesOfMessages(sources, file))
  let found: RecordShape | undefined = deserialized(sources, values, files)
  for (const start of found === undefined ? parsed : []) {
    const shape = isFunction(start.node)
      ? follower.parameter(start, payloadIndex(start.node), 0)
      : follower.uses(start, 0)
    if (shape.kind === 'object' && shape.fields.size > 0)
      found = { shape: merged(found?.shape ?? UNKNOWN, shape), place: found?.place ?? placeOf(start) }
  }
  return found
}

/** `JSON.parse(message.value.toString())`, or a method of NestJS that handles records. */
function startAt(sources: Sources, { file, node }: Code): Code | undefined {
  if (isFunction(node))
    return parts(node, 'decorators').some(one => HANDLERS.test(calledName(part(one, 'expression')!) ?? ''))
      ? { file, node }
      : undefined
  const callee = part(node, 'callee')
  if (!isCall(node) || nameOf(part(callee, 'object')) !== 'JSON' || calledName(node) !== 'parse') return undefined
  const text = JSON.stringify(parts(node, 'arguments')[0], (key, value: unknown) => (key === 'loc' ? undefined : value))
  // Other things are JSON, too: configurations, answers, caches.
  return /"(?:value|payload|message|msg|raw|body|data|text|buffer|record)"/i.test(text) &&
    sources.tree(file) !== undefined
    ? { file, node }
    : undefined
}

/** `jsonDeserializer<Order>` of @platformatic/kafka */
function deserialized(sources: Sources, values: Values, files: readonly string[]): RecordShape | undefined {
  for (const file of files) {
    for (const node of sources.tree(file)?.nodes ?? []) {
      if (nameOf(part(node, 'expression')) !== 'jsonDeserializer') continue
      const [type] = parts(part(node, 'typeParameters') ?? part(node, 'typeArguments'), 'params')
      const shape = type === undefined ? UNKNOWN : shapeOfType({ file, node: type }, values)
      if (shape.kind === 'object') return { shape, place: placeOf({ file, node }) }
    }
  }
  return undefined
}

function valuesOfMessages(sources: Sources, file: string): readonly Code[] {
  return (sources.tree(file)?.nodes ?? []).flatMap(node =>
    isMember(node) && memberName(node) === 'value' && MESSAGE.test(nameOf(part(node, 'object')) ?? '')
      ? { file, node }
      : [],
  )
}

/** The parameter that has `@Payload()`, or else the first. */
function payloadIndex(node: SyntaxNode): number {
  const index = parts(node, 'params').findIndex(one =>
    parts(one, 'decorators').some(decorator => calledName(part(decorator, 'expression')!) === 'Payload'),
  )
  return Math.max(0, index)
}

class Follower {
  private readonly sources: Sources
  private readonly values: Values
  private readonly files: readonly string[]
  private readonly followed = new Set<SyntaxNode>()

  constructor(sources: Sources, values: Values, files: readonly string[]) {
    this.sources = sources
    this.values = values
    this.files = files
  }

  /** What the place of an expression says about its value. */
  uses({ file, node }: Code, calls: number): Shape {
    const outer = this.sources.tree(file)?.parents.get(node)
    if (outer === undefined || calls > MAX_CALLS) return UNKNOWN
    const next = { file, node: outer }
    if (isWrapper(outer)) {
      const type = part(outer, 'typeAnnotation')
      const declared = type === undefined ? UNKNOWN : shapeOfType({ file, node: type }, this.values)
      return merged(declared, this.uses(next, calls))
    }
    if (outer.type === 'LogicalExpression') return this.uses(next, calls)
    if (outer.type === 'VariableDeclarator') return this.bound({ file, node: part(outer, 'id')! }, calls)
    if (isMember(outer) && part(outer, 'object') === node) return this.fieldUse(next, calls)
    if (outer.type === 'ReturnStatement' || (isFunction(outer) && part(outer, 'body') === node))
      return this.returned(next, calls)
    if (isCall(outer) && parts(outer, 'arguments').includes(node)) return this.given(next, node, calls)
    if (outer.type === 'BinaryExpression')
      return /^[-*/%]|[<>]/.test(String(outer['operator'])) ? { kind: 'number' } : UNKNOWN
    if (outer.type === 'ForOfStatement') {
      const variable = parts(part(outer, 'left'), 'declarations')[0]
      return {
        kind: 'list',
        of: variable === undefined ? UNKNOWN : this.bound({ file, node: part(variable, 'id')! }, calls),
      }
    }
    return UNKNOWN
  }

  /** A parameter of a function. */
  parameter({ file, node }: Code, index: number, calls: number): Shape {
    const given = parts(node, 'params')[index]
    const pattern = given?.type === 'AssignmentPattern' ? part(given, 'left') : given
    if (pattern === undefined || this.followed.has(pattern)) return UNKNOWN
    this.followed.add(pattern)
    return this.bound({ file, node: pattern }, calls)
  }

  /** A name that holds the value, or a pattern that unpacks it. */
  private bound({ file, node }: Code, calls: number): Shape {
    const type = part(node, 'typeAnnotation')
    const declared = type === undefined ? UNKNOWN : shapeOfType({ file, node: type }, this.values)
    if (node.type === 'ObjectPattern') {
      const fields = parts(node, 'properties').flatMap(one => {
        const name = nameOf(part(one, 'key'))
        const value = part(one, 'value')
        const inner = value?.type === 'AssignmentPattern' ? part(value, 'left') : value
        if (name === undefined || inner === undefined) return []
        return [[name, this.bound({ file, node: inner }, calls)] as const]
      })
      return merged(declared, objectOf(fields))
    }
    const name = nameOf(node)
    const tree = this.sources.tree(file)!
    if (name === undefined) return declared
    let scope: SyntaxNode = node
    while (tree.parents.has(scope) && !(isFunction(scope) || scope.type === 'BlockStatement'))
      scope = tree.parents.get(scope)!
    const uses = tree.nodes.filter(
      one => one !== node && one.type === 'Identifier' && one['name'] === name && isInside(one, scope, tree.parents),
    )
    return merged(
      declared,
      mergedAll(uses.filter(one => !isKey(one, tree.parents)).map(one => this.uses({ file, node: one }, calls))),
    )
  }

  /** `order.amount`, `order.lines.map(...)` */
  private fieldUse({ file, node }: Code, calls: number): Shape {
    const name = memberName(node)
    const outer = this.sources.tree(file)!.parents.get(node)
    if (name === undefined) return UNKNOWN
    if (outer !== undefined && isCall(outer) && part(outer, 'callee') === node)
      return this.method({ file, node: outer }, name, calls)
    if (name === 'length') return UNKNOWN
    return objectOf([[name, this.uses({ file, node }, calls)]])
  }

  private method({ file, node }: Code, name: string, calls: number): Shape {
    if (/^(?:map|forEach|filter|reduce|some|every|flatMap|find)$/.test(name)) {
      const [handler] = parts(node, 'arguments')
      const of =
        handler && isFunction(handler)
          ? this.parameter({ file, node: handler }, name === 'reduce' ? 1 : 0, calls)
          : UNKNOWN
      return { kind: 'list', of }
    }
    return { kind: /^to(?:Fixed|Precision)$/.test(name) ? 'number' : 'text' }
  }

  /** The value is given to a function: a schema that checks it, or code of the project. */
  private given({ file, node }: Code, argument: SyntaxNode, calls: number): Shape {
    const callee = part(node, 'callee')!
    const name = calledName(node) ?? ''
    const index = parts(node, 'arguments').indexOf(argument)
    if (/^(?:parse|safeParse|parseAsync|validate|validateSync|assert|decode)$/.test(name)) {
      const schema = isMember(callee) && index === 0 ? part(callee, 'object')! : parts(node, 'arguments')[0]!
      const declared = shapeOfSchema({ file, node: schema }, this.values)
      if (declared.kind === 'object') return declared
    }
    if (name === 'Number' || name === 'BigInt' || name === 'parseInt') return { kind: 'number' }
    if (name === 'Date') return { kind: 'date' }
    const parameters = /^(?:run|get|all)$/.test(name) ? this.namedParameters({ file, node: callee }) : []
    if (parameters.length > 0) return objectOf(parameters.map(field => [field, UNKNOWN]))
    const definition = this.definitionOf({ file, node: callee }, name)
    return definition === undefined ? UNKNOWN : this.parameter(definition, index, calls + 1)
  }

  /** `db.prepare('INSERT INTO bills VALUES (@orderId)').run(order)` of SQLite reads these fields. */
  private namedParameters({ file, node }: Code): readonly string[] {
    const object = isMember(node) ? part(node, 'object') : undefined
    const prepared =
      object && (isCall(object) ? { file, node: object } : this.values.definition({ file, node: object }))
    if (prepared === undefined || calledName(prepared.node) !== 'prepare') return []
    const texts = parts(prepared.node, 'arguments').flatMap(sql =>
      this.values.texts({ file: prepared.file, node: sql }),
    )
    return texts.flatMap(({ text }) =>
      [...text.matchAll(/'[^']*'|[@:$]([A-Za-z_]\w*)/g)].flatMap(([, name]) => name ?? []),
    )
  }

  /** The function that a call calls. For a method of an object, the only method with its name in the project. */
  private definitionOf(callee: Code, name: string): Code | undefined {
    const found = this.values.definition(callee)
    if (found !== undefined && isFunction(found.node)) return found
    // `db.transaction(code)` of better-sqlite3 returns a function that passes its arguments on.
    const [inner] =
      found !== undefined && calledName(found.node) === 'transaction' ? parts(found.node, 'arguments') : []
    if (inner !== undefined && isFunction(inner)) return { file: found!.file, node: inner }
    for (const file of isMember(callee.node) ? this.files : []) {
      const node = this.sources.tree(file)?.nodes.find(one => isFunction(one) && nameOf(part(one, 'key')) === name)
      if (node !== undefined) return { file, node }
    }
    return undefined
  }

  /** The value leaves a function: what its callers do with it. */
  private returned({ file, node }: Code, calls: number): Shape {
    const { parents } = this.sources.tree(file)!
    let inner = node
    while (!isFunction(inner) && parents.has(inner)) inner = parents.get(inner)!
    const type = part(inner, 'returnType')
    const declared = type === undefined ? UNKNOWN : shapeOfType({ file, node: type }, this.values)
    const name = nameOf(part(inner, 'id')) ?? nameOf(part(inner, 'key')) ?? nameOf(part(parents.get(inner), 'id'))
    if (name === undefined || this.followed.has(inner)) return declared
    this.followed.add(inner)
    const callers = this.files.flatMap(caller =>
      (this.sources.tree(caller)?.nodes ?? [])
        .filter(one => isCall(one) && calledName(one) === name)
        .map(one => this.uses({ file: caller, node: one }, calls + 1)),
    )
    return merged(declared, mergedAll(callers))
  }
}

function isInside(node: SyntaxNode, scope: SyntaxNode, parents: ReadonlyMap<SyntaxNode, SyntaxNode>): boolean {
  for (let outer = parents.get(node); outer !== undefined; outer = parents.get(outer)) if (outer === scope) return true
  return false
}

/** The name of a field, not of a variable: `b` in `a.b` and in `{ b: 1 }`. */
function isKey(node: SyntaxNode, parents: ReadonlyMap<SyntaxNode, SyntaxNode>): boolean {
  const outer = parents.get(node)!
  if (isMember(outer)) return part(outer, 'property') === node && outer['computed'] !== true
  return part(outer, 'key') === node && part(outer, 'value') !== node
}
