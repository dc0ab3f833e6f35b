/** Parses a Go file into the language-neutral `SourceFile` of syntax.ts, which `trial init` searches. */
import { parser } from '@lezer/go'
import { type TreeNode, treeOf } from './lezer-tree.ts'
import { type Expression, type SourceFile, stringValue, type TypeUse, typeUse, type Variable } from './syntax.ts'

const isType = ({ type }: TreeNode): boolean => type === 'TypeName' || type.endsWith('Type')

/** Parses the tags of a struct field, as Go's `reflect.StructTag` does. */
const tagsIn = (text: string): ReadonlyMap<string, string> =>
  new Map([...text.matchAll(/([^\s:"]+):("(?:[^"\\]|\\.)*")/g)].map(([, key, value]) => [key!, stringValue(value!)]))

export function readGo(code: string, source: SourceFile): void {
  new GoReader(source).visit(treeOf(parser, code, source))
}

class GoReader {
  private readonly source: SourceFile

  constructor(source: SourceFile) {
    this.source = source
  }

  visit(node: TreeNode | undefined): Expression {
    const { source } = this
    if (node === undefined) return source.add('other', 0)
    const { from: at, children } = node
    const each = (nodes: readonly TreeNode[] = []) => nodes.map(one => this.visit(one))
    switch (node.type) {
      case 'String':
        return source.add('string', at, { text: stringValue(node.text) })
      case 'Number':
        return source.add('number', at, { text: node.text.replaceAll('_', '') })
      case 'Bool':
        return source.add('boolean', at, { text: node.text })
      case 'VariableName':
        return source.add('name', at, { text: node.text })
      case 'SelectorExpr':
        return source.add('member', at, { of: this.visit(children[0]), text: children.at(-1)!.text })
      case 'IndexExpr':
        return source.add('index', at, { of: this.visit(children[0]), items: each(children.slice(1)) })
      case 'CallExpr': {
        const of = children[0]!.type === 'new' ? source.dotted(at, ['new']) : this.visit(children[0])
        return source.add('call', at, { of, items: each(node.first('Arguments')?.children) })
      }
      case 'TypedLiteral':
      case 'LiteralValue':
        return this.composite(node)
      case 'TypeAssertion':
        return source.add('cast', at, { of: this.visit(children[0]), types: [this.typeOf(children.at(-1))] })
      case 'ParenthesizedExpr':
        return this.visit(children[0])
      case 'BinaryExp':
        return source.operation(at, children[1]?.text ?? '', ...each([children[0]!, children.at(-1)!]))
      case 'UnaryExp':
      case 'ReturnStatement':
        // A dereference is treated as the pointer itself.
        if (children[0]!.type === 'DerefOp') return this.visit(children[1])
        return source.operation(at, children[0]!.text, ...each(children.slice(1)))
      case 'Assignment':
        return source.update(
          node.first('UpdateOp')?.text ?? '',
          this.visit(children[0]),
          each(children.slice(1)).at(-1),
        )
      case 'IncDecStatement':
        return source.update(children[1]?.text ?? '', this.visit(children[0]))
      default:
        if (isType(node)) return source.add('class', at, { types: [this.typeOf(node)] })
        this.statement(node)
        return source.add('other', at)
    }
  }

  private composite(node: TreeNode): Expression {
    const { source } = this
    const type = node.type === 'TypedLiteral' ? this.typeOf(node.children[0]) : undefined
    const items = [] as Expression[]
    const named = new Map<string, Expression>()
    for (const element of (node.first('LiteralValue') ?? node).all('Element')) {
      const key = element.first('Key')?.children[0]
      const value = this.visit(element.children.at(-1))
      if (key === undefined) items.push(value)
      else named.set(key.type === 'String' ? stringValue(key.text) : key.text, value)
    }
    if (type === undefined || type.name === 'List')
      return source.add(named.size > 0 ? 'object' : 'list', node.from, { items, named })
    return source.add('call', node.from, { of: source.dotted(node.from, [type.name]), items, named })
  }

  private statement(node: TreeNode): void {
    const { source } = this
    const name = node.first('DefName', 'FieldName')?.text
    switch (node.type) {
      case 'PackageClause':
        source.package = name
        return
      case 'ImportSpec':
        return void source.imports.push({ module: stringValue(node.first('String')?.text ?? '""'), names: [] })
      case 'TypeSpec': {
        const type = this.typeOf(node.children.at(-1), name)
        if (name !== undefined && type.name !== name) source.types.push({ name, alias: type })
        return
      }
      case 'FunctionDecl':
      case 'MethodDecl': {
        const isMethod = node.type === 'MethodDecl'
        const parameters = (node.all('Parameters')[isMethod ? 1 : 0]?.children ?? []).flatMap(one =>
          this.variablesOf(one),
        )
        source.functions.push({ name: name ?? '', annotations: [], parameters, isMethod, from: node.from, to: node.to })
        return void this.visit(node.first('Block'))
      }
      case 'SwitchStatement':
        return this.cases(node)
    }
    if (node.first('DefName') !== undefined) this.variablesOf(node)
    else for (const child of node.children) this.visit(child)
  }

  private cases(node: TreeNode): void {
    const subject = node.children
      .slice(1, -1)
      .map(child => this.visit(child))
      .at(-1)
    for (const child of node.first('SwitchBlock')?.children ?? [])
      if (child.type !== 'Case' || subject === undefined) this.visit(child)
      else
        for (const value of child.children.slice(1)) this.source.operation(child.from, '==', subject, this.visit(value))
  }

  /** Declares the variables of a form such as `a, b T = x, y`, `a, err := f()` or `_, a := range x`. */
  private variablesOf(node: TreeNode): readonly Variable[] {
    const names = node.all('DefName')
    const written = node.children.find(isType)
    const type = written && this.typeOf(written, `${names[0]?.text}@${node.from}`)
    const values = node.children
      .filter(child => !isType(child) && !['DefName', 'range', '=', ':='].includes(child.type))
      .map(child => this.visit(child))
    const isItem = node.type === 'RangeClause'
    return names.map(({ text: name, from: at }, index) =>
      this.source.declare({ name, at, type, isItem, value: values[isItem ? index - 1 : index] }),
    )
  }

  /** @param name the name to give to a struct that this node declares */
  private typeOf(node: TreeNode | undefined, name = `struct@${node?.from}`): TypeUse {
    switch (node?.type) {
      case 'TypeName':
        return typeUse(node.text)
      case 'QualifiedType':
      case 'PointerType':
        return this.typeOf(node.children.at(-1), name)
      case 'ParameterizedType':
        return this.source.generic(
          this.typeOf(node.children[0]).name,
          (node.first('TypeArgs')?.children ?? []).map(one => this.typeOf(one)),
        )
      case 'SliceType':
      case 'ArrayType':
        return typeUse('List', this.typeOf(node.children.at(-1)))
      case 'MapType':
        return typeUse('Map')
      case 'StructType':
        this.declareStruct(node, name)
        return typeUse(name)
      default:
        return typeUse('any')
    }
  }

  private declareStruct(node: TreeNode, name: string): void {
    const fields = [] as Variable[]
    const bases = [] as string[]
    this.source.types.push({ name, fields, bases })
    for (const field of node.first('StructBody')?.all('FieldDecl') ?? []) {
      const type = this.typeOf(field.children.find(isType))
      const tags = tagsIn(stringValue(field.first('String')?.text ?? '""'))
      for (const text of tags.values()) this.source.add('string', field.from, { text })
      const names = field.all('FieldName').map(({ text }) => text)
      // An embedded struct with a name in its JSON tag is serialized like any other field.
      const isEmbedded = names.length === 0 && !tags.get('json')?.split(',')[0]
      if (isEmbedded) bases.push(type.name)
      for (const own of names.length > 0 ? names : [type.name])
        fields.push({ name: own, at: field.from, type, tags, isStatic: isEmbedded })
    }
  }
}
