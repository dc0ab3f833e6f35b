/** Parses a Java file into the language-neutral `SourceFile` of syntax.ts, which `trial init` searches. */
import { parser } from '@lezer/java'
import { type TreeNode, treeOf } from './lezer-tree.ts'
import { type Expression, type SourceFile, stringValue, type TypeUse, typeUse, type Variable } from './syntax.ts'

const TYPES = ['TypeName', 'ScopedTypeName', 'GenericType', 'ArrayType', 'PrimitiveType']
const NAMES = ['Identifier', 'ScopedIdentifier']

export function readJava(code: string, source: SourceFile): void {
  new JavaReader(source).visit(treeOf(parser, code, source))
}

class JavaReader {
  private readonly source: SourceFile
  private readonly outer: string[] = []

  constructor(source: SourceFile) {
    this.source = source
  }

  visit(node: TreeNode | undefined): Expression {
    const { source } = this
    if (node === undefined) return source.add('other', 0)
    const { from: at, children } = node
    const each = (nodes: readonly TreeNode[] = []) => nodes.map(one => this.visit(one))
    switch (node.type) {
      case 'StringLiteral':
      case 'TextBlock':
        return source.add('string', at, { text: stringValue(node.text) })
      case 'IntegerLiteral':
      case 'FloatingPointLiteral':
        return source.add('number', at, { text: node.text.replace(/_|L$/gi, '') })
      case 'BooleanLiteral':
        return source.add('boolean', at, { text: node.text })
      case 'Identifier':
      case 'this':
        return source.add('name', at, { text: node.text })
      case 'FieldAccess':
        return source.add('member', at, { of: this.visit(children[0]), text: children.at(-1)!.text })
      case 'ArrayAccess':
        return source.add('index', at, { of: this.visit(children[0]), items: each(children.slice(1)) })
      case 'MethodInvocation': {
        const text = node.first('MethodName')?.text ?? ''
        const of = children[0]!.type === 'MethodName' ? undefined : this.visit(children[0])
        const items = each(node.first('ArgumentList')?.children)
        return source.add('call', at, { of: source.add(of ? 'member' : 'name', at, { of, text }), items })
      }
      case 'ObjectCreationExpression': {
        const type = this.typeOf(node.first(...TYPES))
        each(node.all('ClassBody'))
        const items = each(node.first('ArgumentList')?.children)
        return source.add('call', at, {
          of: source.dotted(at, [type?.name ?? '']),
          items,
          types: type?.arguments ?? [],
        })
      }
      case 'ElementValueArrayInitializer':
      case 'ArrayInitializer':
        return source.add('list', at, { items: each(children) })
      case 'ClassLiteral':
        return source.add('class', at, { types: this.typesIn(node) })
      case 'CastExpression':
        return source.add('cast', at, { of: this.visit(children.at(-1)), types: this.typesIn(node) })
      case 'ParenthesizedExpression':
        return this.visit(children[0])
      case 'BinaryExpression':
        return source.operation(at, children[1]?.text ?? '', ...each([children[0]!, children.at(-1)!]))
      case 'UnaryExpression':
      case 'ReturnStatement':
        return source.operation(at, children[0]!.text, ...each(children.slice(1)))
      case 'AssignmentExpression':
        return source.update(children[1]?.text ?? '', this.visit(children[0]), this.visit(children.at(-1)))
      case 'UpdateExpression':
        return source.update(
          node.first('UpdateOp')?.text ?? '',
          this.visit(children.find(one => one.type !== 'UpdateOp')),
        )
      default:
        this.statement(node)
        return source.add('other', at)
    }
  }

  private statement(node: TreeNode): void {
    const { source } = this
    switch (node.type) {
      case 'PackageDeclaration':
        source.package = node.first(...NAMES)?.text
        return
      case 'ImportDeclaration':
        return void source.imports.push({ module: node.first(...NAMES)?.text ?? '', names: [] })
      case 'ClassDeclaration':
      case 'RecordDeclaration':
      case 'EnumDeclaration':
      case 'InterfaceDeclaration':
        return this.declareType(node)
      case 'MethodDeclaration':
      case 'ConstructorDeclaration':
        return this.declareMethod(node)
      case 'FieldDeclaration':
      case 'ConstantDeclaration':
      case 'LocalVariableDeclaration':
        return void this.variablesOf(node)
      case 'GenericType':
        return void this.typeOf(node)
      case 'SwitchStatement':
      case 'SwitchExpression':
        return this.cases(node)
    }
    const name = node.type === 'ForSpec' ? node.first('Definition')?.text : undefined
    if (name === undefined) for (const child of node.children) this.visit(child)
    else
      source.declare({
        name,
        at: node.from,
        type: this.typesIn(node)[0],
        value: this.visit(node.children.at(-1)),
        isItem: true,
      })
  }

  private cases(node: TreeNode): void {
    const subject = this.visit(node.first('ParenthesizedExpression'))
    for (const child of node.first('SwitchBlock')?.children ?? [])
      for (const part of child.type === 'SwitchRule' ? child.children : [child])
        if (part.type !== 'SwitchLabel') this.visit(part)
        else
          for (const value of part.children.slice(1)) this.source.operation(part.from, '==', subject, this.visit(value))
  }

  private typesIn(node: TreeNode | undefined): readonly TypeUse[] {
    return (node?.children ?? []).flatMap(child =>
      child.type === 'Wildcard' ? this.typesIn(child) : (this.typeOf(child) ?? []),
    )
  }

  private typeOf(node: TreeNode | undefined): TypeUse | undefined {
    if (node === undefined || !TYPES.includes(node.type)) return undefined
    if (node.type === 'ArrayType') return typeUse('List', ...this.typesIn(node))
    if (node.type !== 'GenericType') return typeUse((node.children.at(-1) ?? node).text)
    return this.source.generic(this.typesIn(node)[0]?.name ?? '', this.typesIn(node.first('TypeArguments')))
  }

  private annotationsOf(node: TreeNode): readonly Expression[] {
    return (node.first('Modifiers')?.all('Annotation', 'MarkerAnnotation') ?? []).map(annotation => {
      const given = annotation.first('AnnotationArgumentList')?.children ?? []
      const pairs = given.filter(({ type }) => type === 'ElementValuePair').map(({ children }) => children)
      return this.source.annotate(annotation.from, {
        of: this.source.dotted(annotation.from, annotation.first(...NAMES)?.text.split('.') ?? []),
        items: pairs.length > 0 ? [] : given.map(one => this.visit(one)),
        named: new Map(pairs.map(pair => [pair[0]!.text, this.visit(pair.at(-1))])),
      })
    })
  }

  /** Declares the variables of a parameter or of a declaration, which may have several. */
  private variablesOf(node: TreeNode): readonly Variable[] {
    const annotations = this.annotationsOf(node)
    const [type] = this.typesIn(node)
    const isStatic = node.first('Modifiers')?.first('static', 'transient') !== undefined
    return (node.first('Definition') ? [node] : node.all('VariableDeclarator')).map(one => {
      const value = one.after('AssignOp') ?? one.first('ArgumentList')?.children[0]
      const name = one.first('Definition')?.text ?? ''
      return this.source.declare({ name, at: one.from, type, annotations, isStatic, value: value && this.visit(value) })
    })
  }

  private declareType(node: TreeNode): void {
    const name = node.first('Definition')?.text ?? ''
    const body = node.first('ClassBody', 'RecordBody', 'EnumBody', 'InterfaceBody')
    const members = [...(node.first('RecordHeader')?.children ?? []), ...(body?.children ?? [])]
    const own: Variable[] = []
    this.source.types.push({
      name,
      outer: [...this.outer],
      annotations: this.annotationsOf(node),
      bases: this.typesIn(node.first('Superclass')).map(base => base.name),
      ...(node.type === 'EnumDeclaration' ? { constants: own } : { fields: own }),
    })
    this.typesIn(node.first('SuperInterfaces')?.first('InterfaceTypeList'))
    this.outer.push(name)
    for (const member of members)
      if (['RecordComponent', 'FieldDeclaration', 'EnumConstant'].includes(member.type))
        own.push(...this.variablesOf(member))
      else this.visit(member)
    this.outer.pop()
  }

  private declareMethod(node: TreeNode): void {
    this.typesIn(node)
    this.source.functions.push({
      name: node.first('Definition')?.text ?? '',
      annotations: this.annotationsOf(node),
      parameters: (node.first('FormalParameters')?.children ?? []).flatMap(one => this.variablesOf(one)),
      isMethod: true,
      from: node.from,
      to: node.to,
    })
    this.visit(node.first('Block', 'ConstructorBody'))
  }
}
