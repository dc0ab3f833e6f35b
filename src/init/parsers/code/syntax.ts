/**
 * Defines a language-neutral model of a source file: its imports, types, functions, variables and expressions. The
 * readers in this folder fill it from Java, Kotlin, Go, Python and TypeScript, so that `trial init` can search all of
 * these languages for topics, settings and record types with the same code.
 */

/** A reference to a type. Arrays and slices become `List`. A pointer to T, or a union of T and null, becomes T. */
export interface TypeUse {
  /** The name without its package. */
  readonly name: string
  readonly arguments: readonly TypeUse[]
  /** The value of a literal type. */
  readonly literal?: string
  /** All strings that a TypeScript union allows, as in `'open' | 'paid'`. */
  readonly literals?: readonly string[]
}

export interface Expression {
  /**
   * The kind of expression. Annotations, `new`, Go's struct literals and regular expressions (as calls of `RegExp`)
   * count as `call`. A `class` is a literal such as `Order.class`. Each case of a switch is an `operation` with `==`.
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
  /** The expression that is called, indexed or cast, or whose member is read. */
  readonly of: Expression | undefined
  /** The arguments of a call, the operands of an operation, the items of a list, or the index. */
  readonly items: readonly Expression[]
  /** The named arguments of a call, or the fields of an object. Python's `**values` has the name `**`. */
  readonly named: ReadonlyMap<string, Expression>
  /** The type of a cast or class literal, or the type arguments of a call. */
  readonly types: readonly TypeUse[]
  readonly source: SourceFile
  /** The offset of the expression in its file. */
  readonly at: number
  parent: Expression | undefined
}

type Literal = 'string' | 'number' | 'boolean'

/** A variable, field, parameter or enum constant. Each assignment to a name also counts as a variable. */
export interface Variable {
  readonly name: string
  readonly at: number
  readonly type?: TypeUse | undefined
  readonly value?: Expression | undefined
  /** Whether this is a loop variable, which takes each item of `value` in turn. */
  readonly isItem?: boolean
  readonly annotations?: readonly Expression[]
  /** Whether the field is static, or is otherwise left out when an object is serialized. */
  readonly isStatic?: boolean
  /** The struct tags of a field in Go. */
  readonly tags?: ReadonlyMap<string, string>
}

export interface DeclaredType {
  readonly name: string
  /** The names of the enclosing types, the outermost first. */
  readonly outer?: readonly string[]
  readonly annotations?: readonly Expression[]
  readonly bases?: readonly string[]
  readonly fields?: readonly Variable[]
  /** The constants of an enum. */
  readonly constants?: readonly Variable[]
  /** If this type is an alias, the type for which it stands. */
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
  /** The imported module. In Python it includes the leading dots of a relative import. */
  readonly module: string
  /** The names in Python's `from module import a, b`, which may be modules themselves. */
  readonly names: readonly string[]
}

export const typeUse = (name: string, ...inner: readonly TypeUse[]): TypeUse => ({ name, arguments: inner })

const NO_NAMES: ReadonlyMap<string, Expression> = new Map()

/** The model of one file. The reader for the file's language fills it through the methods of this class. */
export class SourceFile {
  readonly path: string
  package: string | undefined = undefined
  readonly imports: Import[] = []
  /** The names of the variables, members, keys and types that the file uses, each with its first offset. */
  readonly names = new Map<string, number>()
  readonly types: DeclaredType[] = []
  readonly functions: DeclaredFunction[] = []
  readonly variables: Variable[] = []
  /** All expressions of the file, inner expressions before those that contain them. */
  readonly expressions: Expression[] = []
  readonly annotations: Expression[] = []
  /** Every use of a type with type arguments. */
  readonly genericTypes: TypeUse[] = []
  /** What a Python module does when it is loaded: its top-level calls, and `other` for a loop or a `__name__` test. */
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

  /** Builds the expression `a.b.c` from its names. */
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

  /** Adds an assignment. An assignment to a member, such as `self.topic = x`, also declares `topic`. */
  assign(target: Expression, value: Expression): Expression {
    if (target.is === 'name' || target.is === 'member') this.declare({ name: target.text, at: target.at, value })
    return this.operation(target.at, '=', target, value)
  }

  /** Adds `a += b` and `a++` as additions, `a -= b` and `a--` as subtractions, and other updates as assignments. */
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

/** Returns a name such as `os.environ.get`. Arguments are left out: `System.getenv().get(x)` is `System.getenv.get`. */
export function dottedName(expression: Expression | undefined): string {
  if (expression?.is === 'member') return `${dottedName(expression.of)}.${expression.text}`
  if (expression?.is === 'call') return dottedName(expression.of)
  return expression?.is === 'name' ? expression.text : ''
}

/** Returns the last name of the called function, or an empty string if the expression is not a call. */
export const calleeOf = (call: Expression | undefined): string => (call?.is === 'call' ? (call.of?.text ?? '') : '')

export const annotationOf = (
  owner: Pick<Variable, 'annotations'>,
  ...names: readonly string[]
): Expression | undefined => owner.annotations?.find(annotation => names.includes(calleeOf(annotation)))

/** Returns the argument with one of these names, or else the first positional argument. */
export const argumentOf = (call: Expression | undefined, ...names: readonly string[]): Expression | undefined =>
  names.map(name => call?.named.get(name)).find(Boolean) ?? call?.items[0]

/** Returns the items of a list, or else the expression itself. */
export const itemsOf = (one: Expression): readonly Expression[] => (one.is === 'list' ? one.items : [one])

export const stringsAmong = (all: readonly (Expression | undefined)[]): readonly string[] =>
  all.flatMap(one => (one?.is === 'string' ? one.text : []))

/** Returns the expression and all expressions inside it. */
export function partsOf(whole: Expression): readonly Expression[] {
  const parts = new Set([whole])
  for (const { of, items, named } of parts) for (const one of [of, ...items, ...named.values()]) if (one) parts.add(one)
  return [...parts]
}

export const isOperation = (one: Expression | undefined, ...operators: readonly string[]): boolean =>
  one?.is === 'operation' && operators.includes(one.text)

export const isComparison = (one: Expression | undefined): boolean => isOperation(one, '==', '===', '!=', '!==')

const ESCAPES: Readonly<Record<string, string>> = { n: '\n', r: '\r', t: '\t', b: '\b', f: '\f', '\n': '' }

/** Returns the value of a string literal, decoding the escapes that the supported languages have in common. */
export function stringValue(literal: string): string {
  const start = literal.search(/["'`]/)
  // A parser that recovers from an error inserts an empty token for a missing string.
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
