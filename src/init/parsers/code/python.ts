/** Parses a Python file into the language-neutral `SourceFile` of syntax.ts, which `trial init` searches. */
import { parser } from '@lezer/python'
import { splitAt, type TreeNode, treeOf } from './lezer-tree.ts'
import { type Expression, type SourceFile, stringValue, type TypeUse, typeUse, type Variable } from './syntax.ts'

export function readPython(code: string, source: SourceFile): void {
  const reader = new PythonReader(source)
  for (const statement of treeOf(parser, code, source).children) reader.topLevel(statement)
}

/** Splits the content of a pair of brackets at its commas. */
const partsOf = (node: TreeNode | undefined) => splitAt(node?.tokens.slice(1, -1) ?? [], ',')

class PythonReader {
  private readonly source: SourceFile
  private readonly outer: string[] = []

  constructor(source: SourceFile) {
    this.source = source
  }

  topLevel(node: TreeNode): void {
    if (['TryStatement', 'WithStatement', 'Body', 'StatementGroup'].includes(node.type)) {
      // The code after `except` runs only after an error, so it does not count as an action of the module.
      const end = node.first('except')?.from ?? Infinity
      for (const child of node.children)
        if (child.from < end) this.topLevel(child)
        else this.visit(child)
      return
    }
    const done = this.visit(node)
    const isGuard = node.type === 'IfStatement' && node.children[1]?.children[0]?.text === '__name__'
    const isLoop = node.type === 'WhileStatement' || node.type === 'ForStatement'
    if (isGuard || isLoop || (node.type === 'ExpressionStatement' && done.is === 'call')) this.source.actions.push(done)
  }

  private visit(node: TreeNode | undefined): Expression {
    const { source } = this
    if (node === undefined) return source.add('other', 0)
    const { from: at, children } = node
    const each = (nodes: readonly TreeNode[] = []) => nodes.map(one => this.visit(one))
    switch (node.type) {
      case 'String':
        return source.add('string', at, { text: stringValue(node.text) })
      case 'ContinuedString':
        return source.operation(at, '+', ...each(children))
      case 'FormatString':
        return this.formatted(node)
      case 'Number':
        return source.add('number', at, { text: node.text.replaceAll('_', '') })
      case 'Boolean':
        return source.add('boolean', at, { text: node.text })
      case 'VariableName':
      case 'Ellipsis':
        return source.add('name', at, { text: node.text })
      case 'None':
        return source.add('other', at, { text: node.text })
      case 'MemberExpression':
      case 'AttributePattern': {
        const of = this.visit(children[0])
        const index = node.first('Subscript')
        if (index !== undefined) return source.add('index', at, { of, items: each(index.children) })
        return node.all('PropertyName').reduce((owner, { text }) => source.add('member', at, { of: owner, text }), of)
      }
      case 'CallExpression':
        return source.add('call', at, { of: this.visit(children[0]), ...this.argumentsOf(node.first('ArgList')) })
      case 'ArrayExpression':
      case 'TupleExpression':
      case 'SetExpression':
      case 'OrPattern':
        return source.add('list', at, { items: each(children.filter(({ type }) => type !== 'LogicOp')) })
      case 'DictionaryExpression':
        return source.add('object', at, {
          named: new Map(partsOf(node).map(part => [this.visit(part[0]).text, this.visit(part.at(-1))])),
        })
      case 'ExpressionStatement':
        // A string that is a statement by itself is a docstring, and is skipped.
        return this.visit(children[0]?.type === 'String' ? undefined : children[0])
      case 'ParenthesizedExpression':
      case 'AwaitExpression':
      case 'LiteralPattern':
        return this.visit(children.at(-1))
      case 'BinaryExpression':
        return source.operation(at, children.at(-2)?.text ?? '', ...each([children[0]!, children.at(-1)!]))
      case 'ConditionalExpression':
        return source.operation(at, 'if', ...each(children.filter((_, index) => index % 2 === 0)))
      case 'UnaryExpression':
      case 'ReturnStatement':
        return source.operation(at, children[0]!.text, ...each(children.slice(1)))
      case 'NamedExpression':
        return source.assign(this.visit(children[0]), this.visit(children.at(-1))).items[1]!
      default:
        this.statement(node, [])
        return source.add('other', at)
    }
  }

  /** Turns an f-string such as `f"a{b}"` into the concatenation `"a" + b`. */
  private formatted(node: TreeNode): Expression {
    const { from, text } = node
    const parts = node.all('FormatReplacement')
    const rest = parts.reduceRight(
      (all, part) => `${all.slice(0, part.from - from)}\0${all.slice(part.to - from)}`,
      text,
    )
    const items = stringValue(rest)
      .split('\0')
      .flatMap((piece, at) => [
        this.source.add('string', from, { text: piece }),
        ...(at < parts.length ? [this.visit(parts[at]!.children[0])] : []),
      ])
    return items.length === 1 ? items[0]! : this.source.operation(from, '+', ...items)
  }

  private argumentsOf(list: TreeNode | undefined): Pick<Expression, 'items' | 'named'> {
    const items = [] as Expression[]
    const named = new Map<string, Expression>()
    for (const part of partsOf(list))
      if (part[1]?.type === 'AssignOp' || part[0]!.text === '**') named.set(part[0]!.text, this.visit(part.at(-1)))
      else items.push(this.withLoops(part)[part[0]!.text === '*' ? 1 : 0] ?? this.visit(undefined))
    return { items, named }
  }

  /** Visits the parts of a statement or comprehension, and declares the `a` of each `for a in b`. */
  private withLoops(nodes: readonly TreeNode[]): readonly Expression[] {
    const visited = nodes.map(node => this.visit(node))
    for (const [at, { type, from }] of nodes.entries())
      if (type === 'in' && nodes[at - 2]?.type === 'for')
        this.source.declare({ name: nodes[at - 1]!.text, at: from, value: visited[at + 1], isItem: true })
    return visited
  }

  private statement(node: TreeNode, annotations: readonly Expression[]): void {
    switch (node.type) {
      case 'ImportStatement':
        return this.imports(node)
      case 'DecoratedStatement':
        return this.statement(
          node.children.at(-1)!,
          node.all('Decorator').map(one => this.decorator(one)),
        )
      case 'ClassDefinition':
        return this.declareClass(node, annotations)
      case 'FunctionDefinition':
        return this.declareFunction(node, annotations)
      case 'AssignStatement':
        return void this.assignment(node)
      case 'UpdateStatement': {
        const [target, , value] = node.children.map(one => this.visit(one))
        return void this.source.update(node.first('UpdateOp')?.text ?? '', target!, value)
      }
      case 'MatchStatement': {
        const subject = this.visit(node.children[1])
        for (const { from, children } of node.first('MatchBody')?.all('MatchClause') ?? [])
          this.source.operation(from, '==', subject, this.withLoops(children.slice(1))[0] ?? subject)
        return
      }
    }
    this.withLoops(node.children)
  }

  private decorator(node: TreeNode): Expression {
    const of = this.source.dotted(
      node.from,
      node.all('VariableName').map(({ text }) => text),
    )
    return this.source.annotate(node.from, { of, ...this.argumentsOf(node.first('ArgList')) })
  }

  private imports(node: TreeNode): void {
    const at = node.tokens.findIndex(({ type }) => type === 'import')
    const joined = (nodes: readonly TreeNode[] = []): string => nodes.map(({ text }) => text).join('')
    const taken = node.tokens.slice(at + 1).filter(({ type }) => type !== '(' && type !== ')')
    const names = splitAt(taken, ',').map(part => joined(splitAt(part, 'as')[0]))
    if (at > 0) this.source.imports.push({ module: joined(node.tokens.slice(1, at)), names })
    else for (const module of names) this.source.imports.push({ module, names: [] })
  }

  private assignment(node: TreeNode): Variable | undefined {
    const target = node.children[0]!
    const given = node.after('AssignOp')
    const visited = node.children.filter(({ from }) => from >= (given?.from ?? Infinity)).map(one => this.visit(one))
    const value = node.all('AssignOp').length > 1 ? visited.at(-1) : visited[0]
    if (target.type !== 'VariableName')
      return void this.source.assign(this.visit(target), value ?? this.visit(undefined))
    const variable = { name: target.text, at: node.from, value, ...this.declaredBy(node.first('TypeDef')) }
    return this.source.declare(variable)
  }

  /** Reads a type hint. `Annotated[T, Field(...)]` gives both a type and annotations. */
  private declaredBy(definition: TreeNode | undefined): Pick<Variable, 'type' | 'annotations'> {
    if (definition === undefined) return {}
    const written = this.visit(definition.children.at(-1))
    const isAnnotated = written.is === 'index' && written.of?.text === 'Annotated'
    return { type: this.typeOf(written), annotations: isAnnotated ? written.items.slice(1) : [] }
  }

  private typeOf(written: Expression): TypeUse {
    const { is, of, items, text } = written
    const [first] = items
    if (of?.text === 'Literal' && first?.is === 'string') return { ...typeUse('str'), literal: first.text }
    if (of?.text === 'Literal') return typeUse(first?.of?.text ?? 'int')
    if (is === 'index')
      return this.source.generic(
        of!.text,
        items.map(item => this.typeOf(item)),
      )
    if (is === 'operation')
      return typeUse(
        items.some(item => item.is === 'other') ? 'Optional' : 'Union',
        ...items.flatMap(item => (item.is === 'other' ? [] : this.typeOf(item))),
      )
    return typeUse(is === 'call' ? of!.text : text || 'Any')
  }

  private declareClass(node: TreeNode, annotations: readonly Expression[]): void {
    const name = node.first('VariableName')?.text ?? ''
    const bases = this.argumentsOf(node.first('ArgList')).items.map(base => this.typeOf(base).name)
    const own: Variable[] = []
    const members = bases.some(base => base.endsWith('Enum')) ? { constants: own } : { fields: own }
    this.source.types.push({ name, outer: [...this.outer], annotations, bases, ...members })
    this.outer.push(name)
    for (const member of node.first('Body')?.children ?? []) {
      const field = member.type === 'AssignStatement' ? this.assignment(member) : void this.visit(member)
      if (field !== undefined) own.push(field)
    }
    this.outer.pop()
  }

  private declareFunction(node: TreeNode, annotations: readonly Expression[]): void {
    const all = partsOf(node.first('ParamList')).flatMap(([name, ...rest]) => {
      const value = rest.at(-2)?.type === 'AssignOp' ? this.visit(rest.at(-1)) : undefined
      const declared = this.declaredBy(rest.find(({ type }) => type === 'TypeDef'))
      return name!.type === 'VariableName'
        ? this.source.declare({ name: name!.text, at: name!.from, value, ...declared })
        : []
    })
    const isMethod = all[0]?.name === 'self' || all[0]?.name === 'cls'
    const name = node.first('VariableName')?.text ?? ''
    const parameters = all.slice(isMethod ? 1 : 0)
    this.source.functions.push({ name, annotations, parameters, isMethod, from: node.from, to: node.to })
    this.visit(node.first('Body'))
  }
}
