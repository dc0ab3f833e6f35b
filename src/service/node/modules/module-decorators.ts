/**
 * Rewrites the decorators of TypeScript (`experimentalDecorators` with `emitDecoratorMetadata`) as the compiler would,
 * but in place, so that lines keep their numbers. Expressions of decorators become functions that are called after the
 * class is made.
 */
import { type Edits, nameOf, type Node, type Path } from './module-syntax.ts'

const EXPRESSIONS = '$trialDecorators'
const DECORATE = '$trialDecorate'
const TYPE = '$trialType'

/** Applies decorators from the last to the first. `kind`: 0: class, 1: field, 2: method. */
const PROLOGUE = [
  `const ${EXPRESSIONS}=[];`,
  `const ${DECORATE}=(all,target,key,kind)=>{`,
  'let made=kind===0?target:kind===2?Object.getOwnPropertyDescriptor(target,key):undefined;',
  'for(const one of all.reverse())made=(kind===0?one(made):one(target,key,made))||made;',
  'if(kind!==0&&made)Object.defineProperty(target,key,made);return made};',
  // Names of types have no values, and in a cycle of modules a class may not be there yet.
  `const ${TYPE}=get=>{try{const type=get();return typeof type==="function"?type:Object}catch{return Object}};`,
].join('')

/** Adds the edits for all decorated classes. @returns text to put before the program */
export function rewriteDecorators(program: Path, source: string, edits: Edits): string {
  const classes = new DecoratedClasses(source, edits)
  program.traverse({ ClassDeclaration: path => classes.rewrite(path.node) })
  return classes.count === 0 ? '' : PROLOGUE
}

const listOf = (node: Node, key: string): readonly Node[] => (node[key] as readonly Node[] | null | undefined) ?? []

class DecoratedClasses {
  /** Number of expressions. */
  count = 0
  private readonly source: string
  private readonly edits: Edits

  constructor(source: string, edits: Edits) {
    this.source = source
    this.edits = edits
  }

  rewrite(node: Node): void {
    const { edits } = this
    const before = this.count
    const members = (node['body'] as Node)['body'] as readonly Node[]
    const maker = members.find(member => member['kind'] === 'constructor')
    const own = listOf(node, 'decorators').map(decorator => this.keep(decorator, false))
    const ofMaker = maker === undefined ? [] : this.ofParameters(maker)
    const name = node['id'] ? nameOf(node['id']) : 'default_1'
    const ofMembers = [false, true].flatMap(isStatic =>
      members
        .filter(member => member !== maker && (member['static'] === true) === isStatic)
        .map(member => this.member(member, isStatic ? name : `${name}.prototype`)),
    )
    if (this.count === before) return
    if (!node['id']) edits.insert(node.start + 'class'.length, ` ${name}`)
    const types = maker === undefined ? [] : [metadata('paramtypes', typesOf(listOf(maker, 'params')))]
    const all = [...own, ...ofMaker]
    const forClass =
      all.length === 0 ? '' : `${name}=${DECORATE}([${[...all, ...types].join(',')}],${name},undefined,0);`
    edits.insert(node.end, `;${ofMembers.join('')}${forClass}`)
  }

  /** Turns a decorator into a function in its place. @returns an expression that calls it */
  private keep({ start, end }: Node, isInClass: boolean): string {
    const place = `${EXPRESSIONS}[${this.count++}]`
    this.edits.replace(start, start + 1, `${isInClass ? 'static{' : ';'}${place}=()=>(`)
    this.edits.insert(end, isInClass ? ')}' : ');')
    return `${place}()`
  }

  private member(node: Node, target: string): string {
    const isField = node.type === 'ClassProperty'
    const own = listOf(node, 'decorators').map(decorator => this.keep(decorator, true))
    const all = [...own, ...(isField ? [] : this.ofParameters(node))]
    if (all.length === 0) return ''
    const key = node['key'] as Node
    const isText = node['computed'] !== true && key.type === 'Identifier'
    const name = isText ? JSON.stringify(nameOf(key)) : this.source.slice(key.start, key.end)
    const types = isField ? [metadata('type', typeOf(node))] : metadataOfMethod(node)
    return `${DECORATE}([${[...all, ...types].join(',')}],${target},${name},${isField ? 1 : 2});`
  }

  /** Parameters cannot hold functions, so those stand before the method. */
  private ofParameters(method: Node): string[] {
    const { edits, source } = this
    const decorators = listOf(method, 'params').flatMap((parameter, index) =>
      listOf(parameter, 'decorators').map(({ start, end }) => {
        edits.blank(source, start, end)
        const text = source.slice(start + 1, end)
        // Comments and templates need their lines.
        return { index, text: /\/\/|`/.test(text) ? text : text.replace(/\s*\n\s*/g, ' ') }
      }),
    )
    const start = Math.min(method.start, ...listOf(method, 'decorators').map(decorator => decorator.start))
    return decorators.map(({ index, text }) => {
      const place = `${EXPRESSIONS}[${this.count++}]`
      edits.insert(start, `static{${place}=()=>(${text})}`)
      return `((target,key)=>void ${place}()(target,key,${index}))`
    })
  }
}

const metadata = (name: string, value: string): string => `(Reflect.metadata?.("design:${name}",${value})??(()=>{}))`

function metadataOfMethod(node: Node): string[] {
  const parameters = listOf(node, 'params')
  const returned = annotationOf(node['returnType'])
  if (node['kind'] === 'get' || node['kind'] === 'set') {
    const type = node['kind'] === 'get' ? serialized(returned) : typesOf(parameters).slice(1, -1)
    return [metadata('type', type), metadata('paramtypes', typesOf(parameters))]
  }
  const result = node['async'] === true ? 'Promise' : returned === undefined ? 'undefined' : serialized(returned)
  return [metadata('type', 'Function'), metadata('paramtypes', typesOf(parameters)), metadata('returntype', result)]
}

const annotationOf = (annotation: unknown): Node | undefined =>
  (annotation as Node | null | undefined)?.['typeAnnotation'] as Node | undefined

const typeOf = (node: Node): string => serialized(annotationOf(node['typeAnnotation']))

const typesOf = (parameters: readonly Node[]): string =>
  `[${parameters
    .map(parameter => {
      // `private readonly name: Type = value`
      const inner = (parameter['parameter'] as Node | undefined) ?? parameter
      if (inner.type === 'RestElement') return 'Object'
      return typeOf(inner.type === 'AssignmentPattern' ? (inner['left'] as Node) : inner)
    })
    .join(',')}]`

const SERIALIZED: Readonly<Record<string, string>> = {
  TSStringKeyword: 'String',
  TSTemplateLiteralType: 'String',
  TSNumberKeyword: 'Number',
  TSBooleanKeyword: 'Boolean',
  TSTypePredicate: 'Boolean',
  TSBigIntKeyword: 'BigInt',
  TSSymbolKeyword: 'Symbol',
  TSVoidKeyword: 'undefined',
  TSUndefinedKeyword: 'undefined',
  TSNullKeyword: 'undefined',
  TSNeverKeyword: 'undefined',
  TSArrayType: 'Array',
  TSTupleType: 'Array',
  TSFunctionType: 'Function',
  TSConstructorType: 'Function',
}

const LITERALS: Readonly<Record<string, string>> = {
  StringLiteral: 'String',
  TemplateLiteral: 'String',
  NumericLiteral: 'Number',
  UnaryExpression: 'Number',
  BooleanLiteral: 'Boolean',
  BigIntLiteral: 'BigInt',
}

/** The value that the compiler writes for a type. */
function serialized(type: Node | undefined): string {
  if (type === undefined) return 'Object'
  if (type.type === 'TSTypeReference') return `${TYPE}(()=>${qualified(type['typeName'] as Node)})`
  if (type.type === 'TSLiteralType') return LITERALS[(type['literal'] as Node).type] ?? 'Object'
  if (type.type === 'TSParenthesizedType' || type.type === 'TSOptionalType')
    return serialized(type['typeAnnotation'] as Node)
  if (type.type === 'TSTypeOperator' && type['operator'] === 'readonly')
    return serialized(type['typeAnnotation'] as Node)
  if (type.type === 'TSUnionType' || type.type === 'TSIntersectionType') {
    const parts = new Set(listOf(type, 'types').map(serialized))
    if (parts.size > 1) parts.delete('undefined')
    return parts.size === 1 ? [...parts][0]! : 'Object'
  }
  return SERIALIZED[type.type] ?? 'Object'
}

const qualified = (name: Node): string =>
  name.type === 'TSQualifiedName' ? `${qualified(name['left'] as Node)}.${nameOf(name['right'])}` : nameOf(name)
