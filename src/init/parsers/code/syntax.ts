/** What the source files of all languages are reduced to: their types, functions, variables and expressions. */

/** A type where it is used. Arrays and slices are `List`, and a pointer or a union with null is the type itself. */
export interface TypeUse {
  /** Without its package. */
  readonly name: string
  readonly arguments: readonly TypeUse[]
  /** The only value that it has. */
  readonly literal?: string
  /** All strings that a type of TypeScript allows, as in `'open' | 'paid'`. */
  readonly literals?: readonly string[]
}

export interface Expression {
  /**
   * A `call` is also an annotation, `new`, a struct of Go, or a regular expression (of `RegExp`); a `class` is
   * `Order.class`. Each case of a switch is an `operation` with `==`.
   */
  readonly is:
    | Literal
    | 'name'
    | 'member'
    | 'index'
    | 'call'
    | 'list'
    | 'object'
    | 'operation'
    | 'cast'
    | 'class'
    | 'other'
  /** The value of a literal, a name, the name of a member, or an operator. */
  readonly text: string
  /** What is called, indexed or cast, or has the member. */
  readonly of: Expression | undefined
  /** Arguments, operands, items, or the index. */
  readonly items: readonly Expression[]
  /** Arguments with a name, or the fields of an object. Python's `**values` has the name `**`. */
  readonly named: ReadonlyMap<string, Expression>
  /** Of a cast or a class, or the type arguments of a call. */
  readonly types: readonly TypeUse[]
  readonly source: SourceFile
  /** Its offset in the file. */
  readonly at: number
  parent: Expression | undefined
}

type Literal = 'string' | 'number' | 'boolean'

/** Also a field, a parameter, a constant of an enum, and each assignment to a name. */
export interface Variable {
  readonly name: string
  readonly at: number
  readonly type?: TypeUse | undefined
  readonly value?: Expression | undefined
  /** It takes each item of `value` in a loop. */
  readonly isItem?: boolean
  readonly annotations?: readonly Expression[]
  /** It belongs to the class, or is left out when an object is serialized. */
  readonly isStatic?: boolean
  /** Those of a field in Go. */
  readonly tags?: ReadonlyMap<string, string>
}

export interface DeclaredType {
  readonly name: string
  /** The types around it, the outermost first. */
  readonly outer?: readonly string[]
  readonly annotations?: readonly Expression[]
  readonly bases?: readonly string[]
  readonly fields?: readonly Variable[]
  /** Of an enum. */
  readonly constants?: readonly Variable[]
  /** It is another name for this type. */
  readonly alias?: TypeUse
}

export interface DeclaredFunction {
  readonly name: string
  readonly annotations: readonly Expression[]
  readonly parameters: readonly Variable[]
  readonly isMethod: boolean
  readonly from: number
  readonly to: number
}

export interface Import {
  /** In Python, with the dots of a relative import. */
  readonly module: string
  /** What Python takes from it, which may be modules. */
  readonly names: readonly string[]
}

export const typeUse = (name: string, ...inner: readonly TypeUse[]): TypeUse => ({ name, arguments: inner })

const NO_NAMES: ReadonlyMap<string, Expression> = new Map()

/** The reader of a language fills it. */
export class SourceFile {
  readonly path: string
  package: string | undefined = undefined
  readonly imports: Import[] = []
  /** The names of variables, members, keys and types that it uses, each with its first offset. */
  readonly names = new Map<string, number>()
  readonly types: DeclaredType[] = []
  readonly functions: DeclaredFunction[] = []
  readonly variables: Variable[] = []
  /** All of them, inner ones before outer ones. */
  readonly expressions: Expression[] = []
  readonly annotations: Expression[] = []
  /** The types that have arguments, wherever they stand. */
  readonly genericTypes: TypeUse[] = []
  /** What a module of Python does when it is loaded: calls, and `other` for a loop or a test of `__name__`. */
  readonly actions: Expression[] = []

  constructor(path: string) {
    this.path = path
  }

  add(is: Expression['is'], at: number, parts: Partial<Expression> = {}): Expression {
    const { text = '', of, items = [], named = NO_NAMES, types = [] } = parts
    const expression: Expression = { is, text, of, items, named, types, source: this, at, parent: undefined }
    for (const inner of [of, ...items, ...named.values()]) if (inner !== undefined) inner.parent ??= expression
    if (is !== 'other') this.expressions.push(expression)
    if (is === 'name' || is === 'member') this.mention(text, at)
    for (const [name, value] of named) this.mention(name, value.at)
    return expression
  }

  mention(name: string, at = Infinity): void {
    this.names.set(name, Math.min(at, this.names.get(name) ?? at))
  }

  operation(at: number, operator: string, ...items: readonly Expression[]): Expression {
    const [first] = items
    return operator === '-' && items.length === 1 && first!.is === 'number'
      ? this.add('number', at, { text: `-${first!.text}` })
      : this.add('operation', at, { text: operator, items })
  }

  /** `a.b.c` from its names. */
  dotted(at: number, names: readonly string[]): Expression {
    const first = this.add('name', at, { text: names[0] ?? '' })
    return names.slice(1).reduce((of, text) => this.add('member', at, { of, text }), first)
  }

  annotate(at: number, parts: Partial<Expression>): Expression {
    const annotation = this.add('call', at, parts)
    this.annotations.push(annotation)
    return annotation
  }

  declare(variable: Variable): Variable {
    this.variables.push(variable)
    this.mention(variable.name, variable.at)
    return variable
  }

  /** `self.topic = x` declares `topic`, too. */
  assign(target: Expression, value: Expression): Expression {
    if (target.is === 'name' || target.is === 'member') this.declare({ name: target.text, at: target.at, value })
    return this.operation(target.at, '=', target, value)
  }

  /** `a += b` and `a++` are additions, and `a -= b` and `a--` subtractions. Other operators only assign. */
  update(operator: string, target: Expression, value = this.add('number', target.at, { text: '1' })): Expression {
    const sign = operator.charAt(0)
    return sign === '+' || sign === '-' ? this.operation(target.at, sign, target, value) : this.assign(target, value)
  }

  generic(name: string, inner: readonly TypeUse[]): TypeUse {
    const type = { name, arguments: inner }
    this.mention(name)
    if (inner.length > 0) this.genericTypes.push(type)
    return type
  }
}

/** `os.environ.get`. Calls on the way are left out, so `System.getenv().get(x)` gives `System.getenv.get`. */
export function dottedName(expression: Expression | undefined): string {
  if (expression?.is === 'member') return `${dottedName(expression.of)}.${expression.text}`
  if (expression?.is === 'call') return dottedName(expression.of)
  return expression?.is === 'name' ? expression.text : ''
}

/** The last name of what is called. */
export const calleeOf = (call: Expression | undefined): string => (call?.is === 'call' ? (call.of?.text ?? '') : '')

export const annotationOf = (
  owner: Pick<Variable, 'annotations'>,
  ...names: readonly string[]
): Expression | undefined => owner.annotations?.find(annotation => names.includes(calleeOf(annotation)))

/** The first argument with one of these names, or else the first without a name. */
export const argumentOf = (call: Expression | undefined, ...names: readonly string[]): Expression | undefined =>
  names.map(name => call?.named.get(name)).find(Boolean) ?? call?.items[0]

/** The items of a list, or else the expression itself. */
export const itemsOf = (one: Expression): readonly Expression[] => (one.is === 'list' ? one.items : [one])

export const stringsAmong = (all: readonly (Expression | undefined)[]): readonly string[] =>
  all.flatMap(one => (one?.is === 'string' ? one.text : []))

/** The expression and all that is inside it. */
export function partsOf(whole: Expression): readonly Expression[] {
  const parts = new Set([whole])
  for (const { of, items, named } of parts) for (const one of [of, ...items, ...named.values()]) if (one) parts.add(one)
  return [...parts]
}

export const isOperation = (one: Expression | undefined, ...operators: readonly string[]): boolean =>
  one?.is === 'operation' && operators.includes(one.text)

export const isComparison = (one: Expression | undefined): boolean => isOperation(one, '==', '===', '!=', '!==')

const ESCAPES: Readonly<Record<string, string>> = { n: '\n', r: '\r', t: '\t', b: '\b', f: '\f', '\n': '' }

/** The value of a string literal, with the escapes that these languages have in common. */
export function stringValue(literal: string): string {
  const start = literal.search(/["'`]/)
  // A parser puts an empty token where one is missing.
  if (start < 0) return ''
  const mark = literal[start]!
  const width = literal.length >= start + 6 && literal.startsWith(mark.repeat(3), start) ? 3 : 1
  const inside = literal.slice(start + width, -width)
  if (mark === '`' || literal.slice(0, start).toLowerCase().includes('r')) return inside
  // Python keeps a backslash that starts no escape, as in `"\d"`. The other languages refuse it.
  return inside.replace(/\\(?:(u[\da-fA-F]{4}|x[\da-fA-F]{2})|([nrtbf\n\\'"$]))/g, (_, code?: string, sign = '') =>
    code === undefined ? (ESCAPES[sign] ?? sign) : String.fromCharCode(parseInt(code.slice(1), 16)),
  )
}
