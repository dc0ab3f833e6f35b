/** Shapes that a program declares: TypeScript's types, and schemas of Zod and libraries like it. */
import { callsIn } from './find-reads.ts'
import { objectOf, type Shape, UNKNOWN } from './shape.ts'
import type { Code } from './sources.ts'
import { nameOf, part, parts, type SyntaxNode } from './syntax.ts'
import type { Values } from './values.ts'

const MAX_DEPTH = 6

export function shapeOfType({ file, node }: Code, values: Values, depth = 0): Shape {
  const of = (inner: SyntaxNode | undefined): Shape =>
    inner === undefined || depth > MAX_DEPTH ? UNKNOWN : shapeOfType({ file, node: inner }, values, depth + 1)
  switch (node.type) {
    case 'TSTypeAnnotation':
      return of(part(node, 'typeAnnotation'))
    case 'TSNumberKeyword':
    case 'TSBigIntKeyword':
      return { kind: 'number' }
    case 'TSStringKeyword':
      return { kind: 'text' }
    case 'TSBooleanKeyword':
      return { kind: 'flag' }
    case 'TSLiteralType':
      return literalOf(part(node, 'literal'))
    case 'TSArrayType':
      return { kind: 'list', of: of(part(node, 'elementType')) }
    case 'TSUnionType': {
      const options = parts(node, 'types').filter(({ type }) => !/^TS(?:Null|Undefined)Keyword$/.test(type))
      return of(options[0])
    }
    case 'TSIntersectionType':
      return objectOf(parts(node, 'types').flatMap(one => fieldsOf(of(one))))
    case 'TSTypeLiteral':
      return members(parts(node, 'members'), of)
    case 'TSInterfaceDeclaration':
      return objectOf([
        ...parts(node, 'extends').flatMap(one => fieldsOf(of(one))),
        ...fieldsOf(members(parts(part(node, 'body'), 'body'), of)),
      ])
    case 'TSTypeAliasDeclaration':
      return of(part(node, 'typeAnnotation'))
    case 'ClassDeclaration':
      return objectOf([
        ...fieldsOf(shapeOfReference({ file, node }, values, depth)),
        ...fieldsOf(
          members(
            parts(part(node, 'body'), 'body').filter(({ type }) => type === 'ClassProperty'),
            of,
          ),
        ),
      ])
    case 'TSEnumDeclaration':
      return literalOf(part([...parts(node, 'members'), ...parts(part(node, 'body'), 'members')][0], 'initializer'))
    case 'TSTypeReference':
    case 'TSExpressionWithTypeArguments':
    case 'TSInterfaceHeritage':
    case 'TSClassImplements':
      return shapeOfReference({ file, node }, values, depth)
  }
  return UNKNOWN
}

function shapeOfReference({ file, node }: Code, values: Values, depth: number): Shape {
  const name = part(node, 'typeName') ?? part(node, 'expression') ?? part(node, 'superClass')
  const [inner] = parts(part(node, 'typeParameters') ?? part(node, 'typeArguments'), 'params')
  const of = (one: SyntaxNode | undefined): Shape =>
    one === undefined || depth > MAX_DEPTH ? UNKNOWN : shapeOfType({ file, node: one }, values, depth + 1)
  const text = nameOf(name)
  if (text === 'Date') return { kind: 'date' }
  if (text === 'Array' || text === 'ReadonlyArray') return { kind: 'list', of: of(inner) }
  if (/^(?:Promise|Readonly|Partial|Required)$/.test(text ?? '')) return of(inner)
  // `z.infer<typeof Order>`, `Static<typeof Order>`
  if (inner?.type === 'TSTypeQuery') {
    const schema = part(inner, 'exprName')
    return schema === undefined ? UNKNOWN : shapeOfSchema({ file, node: schema }, values, depth + 1)
  }
  const definition = name && values.definition({ file, node: name })
  return definition === undefined || depth > MAX_DEPTH || definition.node === name
    ? UNKNOWN
    : shapeOfType(definition, values, depth + 1)
}

function members(given: readonly SyntaxNode[], of: (node: SyntaxNode | undefined) => Shape): Shape {
  return objectOf(
    given.flatMap(member => {
      const name = nameOf(part(member, 'key'))
      const rules = parts(member, 'decorators').flatMap(one => callsIn(part(one, 'expression')))
      return name === undefined || member['optional'] === true || member['static'] === true
        ? []
        : [[name, narrowed(of(part(member, 'typeAnnotation')), rules)] as const]
    }),
  )
}

const fieldsOf = (shape: Shape): (readonly [string, Shape])[] => (shape.kind === 'object' ? [...shape.fields] : [])

function literalOf(node: SyntaxNode | undefined): Shape {
  const value = node?.['value']
  return typeof value === 'string' || typeof value === 'number' || typeof value === 'boolean'
    ? { kind: 'literal', value }
    : { kind: 'text' }
}

/** By the names of rules of Zod, Joi and class-validator, in lower case and without `is`. */
const FORMATS = [
  [/^(?:uuid|guid)/, 'uuid'],
  [/^(?:date|datetime|isodate|isodatetime|isotimestamp|iso8601|datestring)$/, 'date'],
  [/^email$/, 'email'],
  [/^ur[li]$/, 'url'],
] as const

/** A shape with what rules of validation say about it, such as `.min(3)` or `@IsUUID()`. */
function narrowed(shape: Shape, rules: ReturnType<typeof callsIn>): Shape {
  if (shape.kind !== 'unknown' && shape.kind !== 'text' && shape.kind !== 'number') return shape
  const named = (pattern: RegExp) => rules.find(({ name }) => pattern.test(name.toLowerCase().replace(/^is(?!o)/, '')))
  const format = shape.kind === 'number' ? undefined : FORMATS.find(([pattern]) => named(pattern))
  if (format !== undefined) return { kind: format[1] }
  if (shape.kind === 'unknown') return shape
  const numbers = (pattern: RegExp): readonly number[] =>
    parts(named(pattern)?.call, 'arguments').flatMap(({ value }) => (typeof value === 'number' ? value : []))
  const length = numbers(/^length$/)
  return {
    kind: shape.kind,
    least: numbers(/^(?:min|gte|minlength)$/)[0] ?? length[0],
    most: numbers(/^(?:max|lte|maxlength)$/)[0] ?? length.at(-1),
  }
}

const TEXTS = /^(?:string|email|url|cuid2?|nanoid|ulid|base64|char|varchar)$/
const NUMBERS = /^(?:number|int|integer|int32|bigint|float|float64|positive|nonnegative|num)$/

/** A schema such as `z.object({ id: z.number().int(), state: z.enum(['new']) })`. */
export function shapeOfSchema(code: Code, values: Values, depth = 0): Shape {
  const found = depth > MAX_DEPTH ? undefined : values.definition(code)
  if (found === undefined) return UNKNOWN
  const { file } = found
  const calls = callsIn(found.node)
  const argument = (name: RegExp): SyntaxNode | undefined => {
    const call = calls.find(one => name.test(one.name))?.call
    return call && parts(call, 'arguments')[0]
  }
  const of = (node: SyntaxNode | undefined): Shape =>
    node === undefined ? UNKNOWN : shapeOfSchema({ file, node }, values, depth + 1)
  const fields = argument(/^(?:object|strictObject|looseObject|extend|Object)$/)
  const extended = part(part(calls.find(({ name }) => name === 'extend')?.call, 'callee'), 'object')
  if (fields?.type === 'ObjectExpression')
    return objectOf([
      ...fieldsOf(of(extended)),
      ...parts(fields, 'properties').flatMap(one => {
        const name = nameOf(part(one, 'key'))
        const value = part(one, 'value')
        const isOptional = callsIn(value).some(call => /^(?:optional|nullish|default|Optional)$/.test(call.name))
        return name === undefined || isOptional ? [] : [[name, of(value)] as const]
      }),
    ])
  const list = argument(/^(?:array|Array)$/)
  if (list !== undefined) return { kind: 'list', of: of(list) }
  const options = argument(/^(?:enum|nativeEnum|picklist|union|literal|Literal)$/)
  if (options !== undefined) {
    const [first] = parts(options, 'elements')
    if (first !== undefined && callsIn(first).length > 0) return of(first)
    return literalOf(first ?? options)
  }
  const names = calls.map(({ name }) => name.toLowerCase())
  if (names.some(name => NUMBERS.test(name))) return narrowed({ kind: 'number' }, calls)
  if (names.includes('boolean')) return { kind: 'flag' }
  return narrowed(names.some(name => TEXTS.test(name)) ? { kind: 'text' } : UNKNOWN, calls)
}
