/**
 * Parses a TypeScript or JavaScript file into the language-neutral `SourceFile` of syntax.ts, which `trial init`
 * searches. `importsIn` is a faster way to get only the imports of a file.
 */
import { type Node, parseSync, type TSType } from 'oxc-parser'
import { type Expression, type SourceFile, stringValue, type TypeUse, typeUse, type Variable } from './syntax.ts'
import { tokensOf } from './tokens.ts'

const parse = (path: string, code: string) =>
  parseSync(path, code, {
    preserveParens: false,
    sourceType: 'unambiguous',
    ...(/js(?:on)?$/.test(path) && { lang: 'jsx' }),
  })

export function readTypeScript(code: string, source: SourceFile): void {
  const { program, errors } = parse(source.path, code)
  new TypeScriptReader(source).visit(program)
  // A loader may accept syntax that this parser refuses, such as Flow. The names and strings are still collected.
  for (const { is, text, at } of errors.length > 0 && program.body.length === 0 ? tokensOf(code) : [])
    if (is === 'word') source.mention(text, at)
    else if (is === 'string') source.add('string', at, { text: stringValue(text) })
}

const isNode = (value: unknown): value is Node => typeof value === 'object' && value !== null && 'type' in value

const childrenOf = (node: Node): readonly Node[] => Object.values(node).flat().filter(isNode)

/** @returns for each import its module specifier or, for a template literal, the texts around the variable parts */
export function importsIn(path: string, code: string): readonly (readonly string[])[] {
  const parsed = parse(path, code)
  // A file that does not parse is scanned by tokens, since a loader for other syntax, such as Flow, may accept it.
  if (parsed.errors.length > 0 && parsed.program.body.length === 0) {
    const tokens = tokensOf(code).filter(({ is, text }) => is !== 'comment' && text !== '(')
    const isImport = (at: number): boolean => ['from', 'import', 'require'].includes(tokens[at - 1]?.text ?? '')
    return tokens.flatMap(({ is, text }, at) => (is === 'string' && isImport(at) ? [[text.slice(1, -1)]] : []))
  }
  const { staticImports, staticExports, dynamicImports } = parsed.module
  const requests = [...staticImports, ...staticExports.flatMap(({ entries }) => entries)].flatMap(
    one => one.moduleRequest ?? [],
  )
  const found = new Map(requests.map(({ start, value }) => [start, [value]]))
  // The syntax tree is only built if it is needed, because that takes much longer than listing the static imports.
  const nodes: Node[] = dynamicImports.length > 0 || code.includes('require') ? [parsed.program] : []
  for (const node of nodes) {
    const named = importedBy(node)
    if (named?.type === 'Literal' && typeof named.value === 'string') found.set(named.start, [named.value])
    if (named?.type === 'TemplateLiteral')
      found.set(
        named.start,
        named.quasis.map(({ value }) => value.raw),
      )
    for (const child of childrenOf(node)) nodes.push(child)
  }
  return [...found].sort(([a], [b]) => a - b).map(([, parts]) => parts)
}

function importedBy(node: Node): Node | undefined {
  if (node.type === 'ImportExpression') return node.source
  if (node.type === 'TSExternalModuleReference') return node.expression
  if (node.type !== 'CallExpression') return undefined
  return keyOf(node.callee.type === 'MemberExpression' ? node.callee.property : node.callee) === 'require'
    ? node.arguments[0]
    : undefined
}

function keyOf(node: Node | null | undefined): string {
  if (node?.type === 'Identifier' || node?.type === 'PrivateIdentifier') return node.name
  if (node?.type === 'TSQualifiedName') return node.right.name
  return node?.type === 'Literal' ? String(node.value) : ''
}

const KEYWORDS: Readonly<Record<string, string>> = {
  TSStringKeyword: 'String',
  TSNumberKeyword: 'Number',
  TSBigIntKeyword: 'Number',
  TSBooleanKeyword: 'Boolean',
}

class TypeScriptReader {
  private readonly source: SourceFile

  constructor(source: SourceFile) {
    this.source = source
  }

  visit(node: Node | null | undefined): Expression {
    const { source } = this
    if (node === undefined || node === null) return source.add('other', 0)
    const at = node.start
    const each = (nodes: readonly (Node | null)[]) => nodes.map(one => this.visit(one))
    const imported = importedBy(node) ?? ('source' in node ? node.source : undefined)
    if (imported?.type === 'Literal') source.imports.push({ module: String(imported.value), names: [] })
    switch (node.type) {
      case 'Literal': {
        if ('regex' in node) {
          const items = [source.add('string', at, { text: node.regex.pattern })]
          return source.add('call', at, { of: source.dotted(at, ['RegExp']), items })
        }
        const is = typeof node.value
        return source.add(is === 'string' || is === 'number' || is === 'boolean' ? is : 'other', at, {
          text: String(node.value),
        })
      }
      case 'TemplateLiteral': {
        const texts = node.quasis.map(({ value, start }) => source.add('string', start, { text: value.cooked ?? '' }))
        const items = texts.flatMap((text, index) => [text, ...each(node.expressions.slice(index, index + 1))])
        return items.length === 1 ? items[0]! : source.operation(at, '+', ...items)
      }
      case 'Identifier':
        return source.add('name', at, { text: node.name })
      case 'MemberExpression':
        return node.computed
          ? source.add('index', at, { of: this.visit(node.object), items: each([node.property]) })
          : source.add('member', at, { of: this.visit(node.object), text: keyOf(node.property) })
      case 'CallExpression':
      case 'NewExpression': {
        const types = node.typeArguments?.params.map(type => this.typeOf(type)) ?? []
        return source.add('call', at, { of: this.visit(node.callee), items: each(node.arguments), types })
      }
      case 'ArrayExpression':
        return source.add('list', at, { items: each(node.elements) })
      case 'ObjectExpression':
        return source.add('object', at, { named: new Map(node.properties.map(one => this.property(one))) })
      case 'TSTypeAssertion':
      case 'TSAsExpression':
        if (this.typeOf(node.typeAnnotation).name === 'const') return this.visit(node.expression)
        return source.add('cast', at, { of: this.visit(node.expression), types: [this.typeOf(node.typeAnnotation)] })
      case 'ChainExpression':
      case 'TSNonNullExpression':
      case 'TSSatisfiesExpression':
        return this.visit(node.expression)
      case 'AwaitExpression':
        return this.visit(node.argument)
      case 'BinaryExpression':
      case 'LogicalExpression':
        return source.operation(at, node.operator, ...each([node.left, node.right]))
      case 'ConditionalExpression':
        return source.operation(at, 'if', ...each([node.consequent, node.test, node.alternate]))
      case 'UnaryExpression':
        return source.operation(at, node.operator, this.visit(node.argument))
      case 'ReturnStatement':
        return source.operation(at, 'return', this.visit(node.argument))
      case 'AssignmentExpression':
        return source.update(node.operator, this.visit(node.left), this.visit(node.right))
      case 'UpdateExpression':
        return source.update(node.operator, this.visit(node.argument))
      default:
        this.statement(node)
        return source.add('other', at)
    }
  }

  private property(node: Node): readonly [string, Expression] {
    if (node.type !== 'Property') return ['...', this.visit(node)]
    if (node.computed) this.visit(node.key)
    const name = keyOf(node.key)
    const value = this.valueOf(node.value, keyOf(node.key))
    // The property is declared as a variable, because `TOPICS.orders` is looked up by its last name.
    if (value.is !== 'name') this.source.declare({ name, at: node.start, value, isStatic: true })
    return [name, value]
  }

  private statement(node: Node): void {
    const { source } = this
    switch (node.type) {
      case 'ImportDeclaration':
        return
      case 'IfStatement':
        source.operation(node.start, 'test', this.visit(node.test))
        return void [node.consequent, node.alternate].forEach(one => this.visit(one))
      case 'VariableDeclarator':
        return void this.bind(node.id, node.init ? this.valueOf(node.init, keyOf(node.id)) : undefined)
      case 'ForOfStatement': {
        const target = node.left.type === 'VariableDeclaration' ? node.left.declarations[0]!.id : node.left
        const items = [source.add('number', node.start, { text: '0' })]
        this.bind(target, source.add('index', node.start, { of: this.visit(node.right), items }))
        return void this.visit(node.body)
      }
      case 'SwitchStatement': {
        const subject = this.visit(node.discriminant)
        for (const { test, consequent, start } of node.cases) {
          source.operation(start, '==', subject, this.visit(test))
          for (const one of consequent) this.visit(one)
        }
        return
      }
      case 'FunctionDeclaration':
      case 'FunctionExpression':
      case 'ArrowFunctionExpression':
        return void this.valueOf(node, keyOf(node.id))
      case 'ClassDeclaration':
      case 'ClassExpression':
        this.annotationsOf(node)
        this.visit(node.superClass)
        return this.declareType(keyOf(node.id), node.body.body, [keyOf(node.superClass)])
      case 'TSInterfaceDeclaration':
        return this.declareType(
          node.id.name,
          node.body.body,
          node.extends.map(({ expression }) => keyOf(expression)),
        )
      case 'TSTypeAliasDeclaration': {
        const alias = this.typeOf(node.typeAnnotation, node.id.name)
        if (alias.name !== node.id.name) source.types.push({ name: node.id.name, alias })
        return
      }
      case 'TSEnumDeclaration': {
        const constants = node.body.members.map(({ id, initializer, start }) =>
          source.declare({ name: keyOf(id), at: start, value: this.visit(initializer) }),
        )
        return void source.types.push({ name: node.id.name, constants })
      }
    }
    for (const child of childrenOf(node)) this.visit(child)
  }

  /** @param name if the node is a function, the name that it gets from its variable or method */
  private valueOf(node: Node, name: string, annotations: readonly Expression[] = []): Expression {
    if (
      node.type !== 'FunctionDeclaration' &&
      node.type !== 'FunctionExpression' &&
      node.type !== 'ArrowFunctionExpression'
    )
      return this.visit(node)
    const parameters = node.params.map(one =>
      this.bind(one.type === 'TSParameterProperty' ? one.parameter : one, undefined),
    )
    this.source.functions.push({ name, annotations, parameters, isMethod: false, from: node.start, to: node.end })
    const body = this.visit(node.body)
    if (node.body?.type !== 'BlockStatement') this.source.operation(body.at, 'return', body)
    return this.source.add('other', node.start, { items: [body] })
  }

  private annotationsOf(node: Node): readonly Expression[] {
    const annotations =
      'decorators' in node ? (node.decorators ?? []).map(({ expression }) => this.visit(expression)) : []
    this.source.annotations.push(...annotations)
    return annotations
  }

  /**
   * Declares the variables of a binding: `{ a = 1 } = b` declares `a` with the value `b.a ?? 1`. The pattern itself
   * gets a name that cannot occur in code.
   */
  private bind(target: Node, value: Expression | undefined): Variable {
    const { source } = this
    const at = target.start
    if (target.type === 'AssignmentPattern') {
      const fallback = this.visit(target.right)
      return this.bind(target.left, value && source.operation(at, '??', value, fallback))
    }
    const name = target.type === 'Identifier' ? target.name : `${source.path}@${at}`
    if (target.type === 'ObjectPattern')
      for (const one of target.properties)
        if (one.type === 'Property')
          this.bind(
            one.value,
            source.add('member', at, { of: value ?? source.dotted(at, [name]), text: keyOf(one.key) }),
          )
    return source.declare({ name, at, value, type: this.declaredType(target), annotations: this.annotationsOf(target) })
  }

  private declaredType(node: Node): TypeUse | undefined {
    const written = 'typeAnnotation' in node ? node.typeAnnotation : undefined
    return written?.type === 'TSTypeAnnotation' ? this.typeOf(written.typeAnnotation) : undefined
  }

  private declareType(name: string, members: readonly Node[], bases: readonly string[]): void {
    const fields: Variable[] = []
    this.source.types.push({ name, bases: bases.filter(Boolean), fields })
    for (const member of members)
      if (member.type === 'MethodDefinition') this.valueOf(member.value, keyOf(member.key), this.annotationsOf(member))
      else if (member.type === 'PropertyDefinition' || member.type === 'TSPropertySignature') {
        const own = keyOf(member.key)
        const value = 'value' in member && member.value ? this.valueOf(member.value, own) : undefined
        const type = this.declaredType(member)
        const annotations = this.annotationsOf(member)
        fields.push(
          this.source.declare({ name: own, at: member.start, type, value, annotations, isStatic: member.static }),
        )
      } else if (member.type === 'StaticBlock' || member.type === 'AccessorProperty') this.visit(member)
  }

  /** @param name the name to give to an object type that this node declares */
  private typeOf(node: TSType, name = `${this.source.path}@${node.start}`): TypeUse {
    switch (node.type) {
      case 'TSTypeReference':
        return this.source.generic(keyOf(node.typeName), node.typeArguments?.params.map(one => this.typeOf(one)) ?? [])
      case 'TSArrayType':
        return typeUse('List', this.typeOf(node.elementType))
      case 'TSTypeOperator':
        return this.typeOf(node.typeAnnotation)
      case 'TSUnionType': {
        const first = node.types.find(({ type }) => type !== 'TSNullKeyword' && type !== 'TSUndefinedKeyword')
        const literals = node.types.flatMap(one => (one.type === 'TSLiteralType' && this.typeOf(one).literal) || [])
        return { ...this.typeOf(first ?? node.types[0]!, name), ...(literals.length > 0 && { literals }) }
      }
      case 'TSLiteralType':
        return node.literal.type === 'Literal' && typeof node.literal.value === 'string'
          ? { ...typeUse('String'), literal: node.literal.value }
          : typeUse('Number')
      case 'TSIntersectionType':
        this.declareType(
          name,
          [],
          node.types.map(one => this.typeOf(one).name),
        )
        return typeUse(name)
      case 'TSTypeLiteral':
        this.declareType(name, node.members, [])
        return typeUse(name)
      default:
        return typeUse(KEYWORDS[node.type] ?? 'any')
    }
  }
}
