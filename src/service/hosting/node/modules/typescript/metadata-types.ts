/**
 * Simplifies type annotations so that oxc emits the same decorator metadata (`emitDecoratorMetadata`) as `tsc`. oxc
 * sees only one file, so it cannot tell an imported enum, alias or interface from a class. The difference matters:
 * TypeORM, for example, chooses column types from the metadata.
 */
import type { Node, NodeOf } from '../module-syntax.ts'
import { constantOf, type Declarations, type Declared, enumValues, pathOf } from './declarations.ts'

/** Types whose metadata is `Object`, `Array`, `Function` and `undefined`. */
const OBJECT = 'any'
const ARRAY = '[]'
const FUNCTION = '()=>0'
const NOTHING = 'void'
const PRIMITIVES = ['string', 'number', 'boolean', 'bigint', 'symbol']
/** Limits how many aliases are followed, because they may be recursive. */
const MAX_ALIASES = 16

const SIMPLE: Readonly<Record<string, string>> = {
  TSStringKeyword: 'string',
  TSTemplateLiteralType: 'string',
  TSNumberKeyword: 'number',
  TSBooleanKeyword: 'boolean',
  TSTypePredicate: 'boolean',
  TSBigIntKeyword: 'bigint',
  TSSymbolKeyword: 'symbol',
  TSVoidKeyword: NOTHING,
  TSUndefinedKeyword: NOTHING,
  TSNullKeyword: NOTHING,
  TSNeverKeyword: NOTHING,
  TSArrayType: ARRAY,
  TSTupleType: ARRAY,
  TSFunctionType: FUNCTION,
  TSConstructorType: FUNCTION,
}

/**
 * The file of a type, and the number of aliases that led to it. `tsc` treats a direct annotation by its syntax, but
 * resolves the target of an alias fully.
 */
interface Place {
  readonly file: string
  readonly aliases: number
}

const common = (types: readonly string[]): string => (new Set(types).size > 1 ? OBJECT : (types[0] ?? NOTHING))

export class MetadataTypes {
  private readonly declarations: Declarations
  private readonly strictNullChecks: boolean

  constructor(declarations: Declarations, strictNullChecks: boolean) {
    this.declarations = declarations
    this.strictNullChecks = strictNullChecks
  }

  /** Returns the text of a type that has the same metadata, but names only classes and globals. */
  reduce(type: Node, place: Place): string {
    switch (type.type) {
      case 'TSTypeReference':
        return this.named(pathOf(type.typeName), place)
      case 'TSLiteralType':
        return typeOfLiteral(type.literal)
      case 'TSParenthesizedType':
        return this.reduce(type.typeAnnotation, place)
      case 'TSTypeOperator':
        if (type.operator === 'readonly') return this.reduce(type.typeAnnotation, place)
        return type.operator === 'keyof' && place.aliases > 0 ? 'string' : OBJECT
      case 'TSUnionType':
        return common(type.types.filter(one => !this.vanishes(one)).map(one => this.reduce(one, place)))
      case 'TSIntersectionType': {
        const parts = type.types.map(one => this.reduce(one, place))
        return (place.aliases > 0 ? parts.find(part => PRIMITIVES.includes(part)) : undefined) ?? common(parts)
      }
      case 'TSIndexedAccessType':
        return place.aliases > 0 ? this.elementOf(type, place) : OBJECT
      default:
        return SIMPLE[type.type] ?? OBJECT
    }
  }

  private vanishes({ type }: Node): boolean {
    return type === 'TSNeverKeyword' || (!this.strictNullChecks && /^TS(?:Null|Undefined)Keyword$/.test(type))
  }

  private named(path: readonly string[], { file, aliases }: Place): string {
    const found = this.declarations.find(file, path)
    const asValue = aliases === 0 && path.length > 0 ? path.join('.') : OBJECT
    if (found === undefined) return /^(?:Readonly)?Array$/.test(path.join('.')) ? ARRAY : asValue
    for (const node of found.nodes) {
      if (node.type === 'TSEnumDeclaration')
        return common([...enumValues(node).values()].map(value => (typeof value === 'string' ? 'string' : 'number')))
      if (node.type === 'TSTypeAliasDeclaration' && aliases < MAX_ALIASES) {
        const meant = this.reduce(node.typeAnnotation, { file: found.file, aliases: aliases + 1 })
        if (meant !== OBJECT) return meant
      }
    }
    return mayBeClass(found) ? asValue : OBJECT
  }

  /** Reduces the enum idioms `(typeof STATES)[number]` and `(typeof State)[keyof typeof State]`. */
  private elementOf({ objectType }: NodeOf<'TSIndexedAccessType'>, place: Place): string {
    const query = objectType.type === 'TSParenthesizedType' ? objectType.typeAnnotation : objectType
    const found = query.type === 'TSTypeQuery' ? this.declarations.find(place.file, pathOf(query.exprName)) : undefined
    const variable = found?.nodes.find(node => node.type === 'VariableDeclarator')
    let value: Node | null | undefined = variable?.init ?? variable?.id.typeAnnotation
    while (value?.type === 'TSAsExpression' || value?.type === 'TSSatisfiesExpression') value = value.expression
    while (value?.type === 'TSTypeAnnotation' || value?.type === 'TSTypeOperator') value = value.typeAnnotation
    const reduce = (type: Node | null | undefined): string => (type ? this.reduce(type, place) : OBJECT)
    switch (value?.type) {
      case 'ArrayExpression':
        return common((value.elements as readonly (Node | null)[]).map(typeOfLiteral))
      case 'ObjectExpression':
        return common((value.properties as readonly Node[]).map(one => typeOfLiteral(Reflect.get(one, 'value'))))
      case 'TSTupleType':
        return common(value.elementTypes.map(reduce))
      case 'TSTypeLiteral':
        return common(
          value.members.map(one => reduce('typeAnnotation' in one ? one.typeAnnotation?.typeAnnotation : null)),
        )
      default:
        return OBJECT
    }
  }
}

function typeOfLiteral(node: Node | null | undefined): string {
  if (node?.type === 'TemplateLiteral') return 'string'
  const type = typeof (node?.type === 'Literal' ? node.value : node && constantOf(node))
  return PRIMITIVES.includes(type) ? type : OBJECT
}

/** A class may also be declared as a type plus a variable, like `PrismaClient`. Only its run-time value tells. */
const mayBeClass = ({ nodes }: Declared): boolean =>
  nodes.some(({ type }) => type === 'ClassDeclaration' || type === 'VariableDeclarator')

/** Wraps oxc's metadata helper. oxc passes any value that has the name of the type, but `tsc` only classes. */
export function withClassesOnly(helper: unknown): unknown {
  const checked = (type: unknown): unknown => (type === undefined || typeof type === 'function' ? type : Object)
  return (key: string, value: unknown): unknown =>
    (helper as Function)(key, key === 'design:paramtypes' ? (value as readonly unknown[]).map(checked) : checked(value))
}
