/**
 * Parses a Kotlin file into the language-neutral `SourceFile` of syntax.ts, which `trial init` searches. This
 * handwritten parser reads declarations and simple expressions and skips all else. It is used because the available
 * grammars for Kotlin need a native add-on or several megabytes of WebAssembly.
 */
import { type Expression, type SourceFile, stringValue, type TypeUse, typeUse, type Variable } from './syntax.ts'
import { type CodeToken, tokensOf } from './tokens.ts'

const OPERATORS = ['==', '!=', '===', '?:', '+', '-', '*', '/', '>', '<', 'in', 'to']
const MODIFIERS = [
  ...'public private protected internal open final abstract override lateinit const data sealed inner value'.split(' '),
  ...'enum companion suspend inline vararg annotation'.split(' '),
]

export function readKotlin(code: string, source: SourceFile): void {
  const tokens = tokensOf(code)
  for (const { is, at, text } of tokens) if (is === 'word') source.mention(text, at)
  new KotlinReader(
    tokens.filter(({ is }) => is !== 'comment'),
    source,
  ).block()
}

class KotlinReader {
  private readonly tokens: readonly CodeToken[]
  private readonly source: SourceFile
  private readonly outer: string[] = []
  private position = 0

  constructor(tokens: readonly CodeToken[], source: SourceFile) {
    this.tokens = tokens
    this.source = source
  }

  private get next(): CodeToken {
    return this.tokens[this.position] ?? { is: 'sign', text: '', at: Infinity, startsLine: true }
  }

  private take(): string {
    return this.tokens[this.position++]?.text.replaceAll('`', '') ?? ''
  }

  private takes(...texts: readonly string[]): boolean {
    return texts.includes(this.next.text) && this.take() !== ''
  }

  /** Calls `read` repeatedly up to the token `end`, and skips a token whenever `read` consumes none. */
  private until<T>(end: string, read: () => T | undefined): T[] {
    const all: T[] = []
    while (this.next.text !== '' && !this.takes(end)) {
      const before = this.position
      const one = this.takes(',', ';') ? undefined : read()
      if (one !== undefined) all.push(one)
      if (this.position === before) this.position++
    }
    return all
  }

  /** Reads statements up to the closing brace, and returns the variables that they declare. */
  block(): readonly Variable[] {
    return this.until('}', () => this.statement())
  }

  private names(): readonly string[] {
    const names = [this.take()]
    while (this.takes('.')) names.push(this.take())
    return names
  }

  private modifiers(): { readonly annotations: readonly Expression[]; readonly words: readonly string[] } {
    const annotations = [] as Expression[]
    const words = [] as string[]
    for (;;) {
      const { at, text } = this.next
      const after = this.tokens[this.position + 1]
      if (MODIFIERS.includes(text) && !after?.startsLine && (after?.is === 'word' || after?.text === '@'))
        words.push(this.take())
      else if (this.takes('@')) {
        // Skips a use-site target, such as `field:` in `@field:JsonProperty`.
        if (this.tokens[this.position + 1]?.text === ':') this.position += 2
        const of = this.source.dotted(at, this.names())
        annotations.push(this.source.annotate(at, { of, ...(this.takes('(') && this.arguments()) }))
      } else return { annotations, words }
    }
  }

  private statement(): Variable | undefined {
    const { source } = this
    const { annotations, words } = this.modifiers()
    const { at } = this.next
    if (this.takes('val', 'var')) return this.variable(annotations, words.includes('const'))
    if (this.takes('package')) source.package = this.names().join('.')
    else if (this.takes('import')) source.imports.push({ module: this.names().join('.'), names: [] })
    else if (this.takes('class', 'interface', 'object')) this.declareType(annotations, words.includes('enum'))
    else if (this.takes('fun')) this.declareFunction(annotations, at)
    else if (this.takes('return')) source.operation(at, 'return', this.expression())
    else if (this.takes('for') && this.takes('(')) {
      const name = this.take()
      if (this.takes('in')) source.declare({ name, at, value: this.expression(), isItem: true })
    } else {
      const target = this.expression()
      if (this.takes('=')) source.assign(target, this.expression())
    }
    return undefined
  }

  private variable(annotations: readonly Expression[], isStatic = false): Variable {
    const at = this.next.at
    const name = this.take()
    const type = this.takes(':') ? this.type() : undefined
    const value = this.takes('=', 'by') ? this.expression() : undefined
    // A property with a getter stores no value, so it does not count as a field.
    return this.source.declare({ name, at, type, value, annotations, isStatic: isStatic || this.next.text === 'get' })
  }

  private parameters(): readonly Variable[] {
    return this.until(')', () => {
      const { annotations } = this.modifiers()
      this.takes('val', 'var')
      return this.variable(annotations)
    })
  }

  private type(): TypeUse {
    this.modifiers()
    if (this.takes('(')) {
      this.until(')', () => this.type())
      if (this.takes('->')) this.type()
      return typeUse('Any')
    }
    this.takes('in', 'out')
    const type = this.source.generic(this.names().at(-1)!, this.typeArguments())
    this.takes('?')
    return type
  }

  /** Reads type arguments. Returns none if the `<` turns out to be a comparison. */
  private typeArguments(): readonly TypeUse[] {
    if (this.next.text !== '<') return []
    for (let at = this.position, depth = 0; at < this.tokens.length; at++) {
      const { is, text } = this.tokens[at]!
      if (is !== 'word' && !'<>,.?*:'.includes(text)) break
      depth += text === '<' ? 1 : text === '>' ? -1 : 0
      if (depth === 0) return this.takes('<') ? this.until('>', () => this.type()) : []
    }
    return []
  }

  private declareType(annotations: readonly Expression[], isEnum: boolean): void {
    const name = this.next.is === 'word' ? this.take() : 'Companion'
    const own = [] as Variable[]
    const bases = [] as string[]
    this.source.types.push({
      name,
      outer: [...this.outer],
      annotations,
      bases,
      ...(isEnum ? { constants: own } : { fields: own }),
    })
    this.typeArguments()
    if (!this.next.startsLine) this.modifiers()
    this.takes('constructor')
    const parameters = this.takes('(') ? this.parameters() : []
    for (let sign = ':'; this.takes(sign); sign = ',') {
      bases.push(this.type().name)
      if (this.takes('(')) this.arguments()
    }
    if (!isEnum) own.push(...parameters)
    if (!this.takes('{')) return
    this.outer.push(name)
    for (let hasMore = isEnum; hasMore && !['}', ';'].includes(this.next.text); hasMore = this.takes(',')) {
      const declared = this.modifiers()
      const at = this.next.at
      const constant = this.take()
      const value = this.takes('(') ? this.arguments().items[0] : undefined
      own.push(this.source.declare({ name: constant, at, value, annotations: declared.annotations }))
      if (this.takes('{')) this.block()
    }
    const members = this.block()
    if (!isEnum) own.push(...members)
    this.outer.pop()
  }

  private declareFunction(annotations: readonly Expression[], from: number): void {
    this.typeArguments()
    const name = this.next.is === 'word' ? this.names().at(-1)! : ''
    const parameters = this.takes('(') ? this.parameters() : []
    if (this.takes(':')) this.type()
    if (this.takes('{')) this.block()
    else if (this.takes('=')) this.source.operation(from, 'return', this.expression())
    this.source.functions.push({
      name,
      annotations,
      parameters,
      isMethod: this.outer.length > 0,
      from,
      to: this.next.at,
    })
  }

  private arguments(): Pick<Expression, 'items' | 'named'> {
    const named = new Map<string, Expression>()
    const items = this.until(')', () => {
      const first = this.expression()
      return this.takes('=') ? void named.set(first.text, this.expression()) : first
    })
    return { items, named }
  }

  /** Reads operators from left to right, since no user of the result depends on their precedence. */
  private expression(): Expression {
    let left = this.operand()
    while (OPERATORS.includes(this.next.text) && (!this.next.startsLine || this.next.text === '?:'))
      left = this.source.operation(left.at, this.take(), left, this.operand())
    return left
  }

  private operand(): Expression {
    const { source } = this
    for (let of = this.primary(); ;) {
      const { at } = of
      if (this.takes('.', '?.')) of = source.add('member', at, { of, text: this.take() })
      else if (this.next.startsLine) return of
      else if (this.takes('::'))
        of = source.add(this.take() === 'class' ? 'class' : 'other', at, { types: [typeUse(of.text)] })
      else if (this.takes('[')) of = source.add('index', at, { of, items: this.until(']', () => this.expression()) })
      else if (this.takes('as')) {
        this.takes('?')
        of = source.add('cast', at, { of, types: [this.type()] })
      } else if (!this.takes('!!')) {
        const types = this.typeArguments()
        if (this.takes('(')) of = source.add('call', at, { of, types, ...this.arguments() })
        else if (this.takes('{')) this.block()
        else return of
      }
      // `Order::class.java` is treated like `Order::class`.
      if (of.is === 'member' && of.of?.is === 'class') of = of.of
    }
  }

  private primary(): Expression {
    const { source } = this
    const { is, text, at } = this.next
    if (this.takes('(')) return this.until(')', () => this.expression())[0] ?? source.add('other', at)
    if (this.takes('[')) return source.add('list', at, { items: this.until(']', () => this.expression()) })
    if (this.takes('{')) this.block()
    else if (this.takes('when')) this.cases()
    else if (is === 'string')
      return source.add(/(?<!\\)\$[{a-z]/i.test(this.take()) ? 'other' : 'string', at, { text: stringValue(text) })
    else if (is !== 'sign')
      return source.add(is === 'number' ? is : text === 'true' || text === 'false' ? 'boolean' : 'name', at, {
        text: this.take(),
      })
    return source.add('other', at)
  }

  private cases(): void {
    const subject = this.takes('(') ? this.arguments().items[0] : undefined
    if (!this.takes('{')) return
    this.until('}', () => {
      const value = this.expression()
      if (subject !== undefined && ['->', ','].includes(this.next.text))
        this.source.operation(value.at, '==', subject, value)
      if (this.takes('->')) this.statement()
    })
  }
}
