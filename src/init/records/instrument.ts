/**
 * Rewrites the modules of a service so that `trial init` can see how they use a record. The inserted calls tell the
 * `Watcher` (watcher.ts) what a `Proxy` around the record cannot see: comparisons, lookups, caught errors, and which
 * code has run. The rewritten code keeps its behaviour and its line numbers.
 */
import { parseSync } from 'oxc-parser'
import { Insertions } from '../../base/text/insertions.ts'

/** The global by which instrumented code finds the `Watcher`. */
export const WATCHER = '$trialWatcher'

interface Node {
  readonly type: string
  readonly start: number
  readonly end: number
  // oxlint-disable-next-line no-explicit-any
  readonly [field: string]: any
}

const FUNCTIONS = /^(?:Arrow)?Function(?:Expression|Declaration)$/
/** Matches the nodes that are left alone: types, and places where an inserted call would change the meaning. */
const SKIPPED = /^(?:Decorator|JSX|TS(?!As|Satisfies|NonNull|TypeAssertion|Module))/
const LOOKUPS = /^(?:get|has|includes|indexOf|hasOwnProperty|startsWith|endsWith|test|match|emit)$/
const VALIDATES = /valid|parse|check|assert|schema/i
const FORMAT = /^(?=.*(?:\bis[A-Z]|[vV]alid)).*?(uuid|guid|mail|iso8601|url|date(?<!validate)|phone|ulid|numeric)/i
const ERRORS = /(?:err|errors?|errs|issues|problems|violations|failures|reasons|missing\w*|invalid\w*)\.push$/i
const CONVERSIONS: readonly (readonly [RegExp, string])[] = [
  [/^(?:Number(?:\.\w+)?|BigInt|parseInt|parseFloat|isNaN|isFinite|Math\.\w+|\w*\.?Decimal)$/, 'number'],
  [/^(?:Date|Date\.parse|dayjs|moment|parseISO)$/, 'date'],
  [/^Array\.isArray$/, 'array'],
]

export function instrument(file: string, source: string): string {
  const { program, errors } = parseSync(file, source, { preserveParens: true, sourceType: 'unambiguous' })
  return errors.length > 0 ? source : new Instrumenter(file, source).rewritten(program as unknown as Node)
}

class Instrumenter {
  private readonly source: string
  /** An offset that is added to source positions, so that the positions of different files differ. */
  private readonly base: number
  private readonly insertions = new Insertions()

  constructor(file: string, source: string) {
    this.source = source
    this.base = [...file].reduce((sum, letter) => (sum * 31 + letter.charCodeAt(0)) % 1_000_003, 0) * 10_000_000
  }

  rewritten(program: Node): string {
    this.visit(program, program, false)
    return this.insertions.appliedTo(this.source).text
  }

  private visit(node: Node, parent: Node, isInFunction: boolean): void {
    if (SKIPPED.test(node.type) || (parent.type === 'NewExpression' && parent['callee'] === node)) return
    if (isInFunction) this.watch(node, parent)
    if (isInFunction && node.type === 'BlockStatement') this.enter(node, parent)
    for (const child of childrenOf(node)) this.visit(child, node, isInFunction || FUNCTIONS.test(node.type))
  }

  /** Makes `node` the first argument of a call to a method of the watcher, which returns that argument. */
  private wrap(node: Node | null | undefined, method: string, ...more: readonly (string | number)[]): void {
    if (!node || /^(?:SpreadElement|Super|PrivateIdentifier|MetaProperty)$/.test(node.type)) return
    const [open, close] = node.type === 'SequenceExpression' ? ['(', ')'] : ['', '']
    this.surround(node, ` ${WATCHER}.${method}(${open}`, `${[close, ...more].join(',')})`)
  }

  private surround(node: Node | undefined, before: string, behind: string): void {
    if (node !== undefined && !SKIPPED.test(node.type)) this.insertions.surround(node, before, behind)
  }

  private ran(position: number): string {
    return `${WATCHER}.ran(${this.base + position})`
  }

  private watch(node: Node, parent: Node): void {
    switch (node.type) {
      case 'MemberExpression':
        return this.member(node, parent)
      case 'BinaryExpression':
        return this.binary(node)
      case 'LogicalExpression':
        return this.wrap(node['right'], 'reached', this.base + node.end)
      case 'ConditionalExpression':
        for (const one of [node['consequent'], node['alternate']]) this.wrap(one, 'reached', this.base + one.start)
        return
      case 'CallExpression':
      case 'NewExpression':
        return this.call(node)
      case 'VariableDeclarator':
        return node['id'].type === 'ObjectPattern' ? this.wrap(node['init'], 'read', ...keysOf(node['id'])) : undefined
      case 'SwitchCase':
        return this.surround(node['consequent'][0], `${this.ran(node.start)};`, '')
      case 'IfStatement':
        // The code after the `if` gets a coverage point, because an early return may skip it.
        return /^(?:BlockStatement|SwitchCase)$/.test(parent.type)
          ? this.surround(node, '', `;${this.ran(node.end)};`)
          : undefined
      case 'ForOfStatement':
        return this.wrap(node['right'], 'used', '"array"')
      case 'SwitchStatement':
        return this.among(node['discriminant'], `[${node['cases'].flatMap(({ test }: Node) => this.pure(test) ?? [])}]`)
    }
  }

  private enter(block: Node, parent: Node): void {
    // Directives and `super()` must come first.
    if (block['body'][0]?.directive || (this.textOf(block).includes('super') && callsSuper(block))) return
    const calls = [`ran(${this.base + block.start})`]
    if (parent.type === 'CatchClause') calls.push(`caught(${this.caughtIn(parent)})`)
    if (parent.type.startsWith('Function') && parent['params'][0]?.name !== 'this')
      for (const [index, given] of (parent['params'] as Node[]).entries())
        if (given.type === 'ObjectPattern') calls.push(`read(arguments[${index}],${keysOf(given)})`)
    // The body is wrapped in try/catch, because frameworks catch a handler's errors and pass on few details.
    const isBody =
      FUNCTIONS.test(parent.type) && !block['body'].some(({ type }: Node) => type === 'FunctionDeclaration')
    this.insertions.surround(
      { start: block.start + 1, end: block.end - 1 },
      calls.map(call => `${WATCHER}.${call};`).join('') + (isBody ? 'try{' : ''),
      isBody ? `}catch($trialError){${WATCHER}.caught($trialError);throw $trialError}` : '',
    )
  }

  /** Returns the name of the error. A `catch` without one gets one, since the error may be that of a validator. */
  private caughtIn({ param, body }: Node): string {
    if (param) return param.type === 'Identifier' ? param.name : ''
    this.insertions.surround(body, '($trialError)', '')
    return '$trialError'
  }

  private member(node: Node, parent: Node): void {
    const { object, property } = node
    if (parent.type === 'AssignmentExpression' && parent['left'] === node) return
    if (node['computed'] && isPure(object)) return this.among(property, this.pure(object))

    const key = node['computed']
      ? this.pure(property)
      : property.type === 'Identifier'
        ? `"${property.name}"`
        : undefined
    if (object.type === 'ThisExpression' || key === undefined) return
    // A call in the middle of `a?.b.c` would end its short circuit.
    if (!node['optional'] && isOptional(object)) return
    this.wrap(object, parent['callee'] === node ? 'called' : 'read', key)
  }

  private binary({ operator, left, right, start }: Node): void {
    if (operator === 'in') return this.among(left, this.pure(right))
    if (/^[-*/%]$/.test(operator)) for (const side of [left, right]) this.wrap(side, 'used', '"number"')
    if (!/^(?:[!=]==?|[<>]=?)$/.test(operator)) return
    if (left.operator !== 'typeof') {
      this.wrap(left, 'left', this.base + start)
      return this.wrap(right, /[<>]/.test(operator) ? 'bound' : 'right')
    }
    const tested = this.pure(left.argument)
    if (tested !== undefined) this.wrap(right, 'typed', `()=>${tested}`, this.base + start)
  }

  private call(node: Node): void {
    const { callee, arguments: given } = node
    const isMethod = callee.type === 'MemberExpression' && !callee.computed
    const name: string = (isMethod ? callee.property.name : callee.name) ?? ''
    const whole = this.textOf(callee)
    const type = CONVERSIONS.find(([pattern]) => pattern.test(whole))?.[1]
    if (type !== undefined) return this.wrap(given[0], 'used', `"${type}"`)
    if (isMethod && LOOKUPS.test(name)) return this.among(given[0], this.pure(callee.object))
    if (ERRORS.test(whole)) return this.wrap(given[0], 'objected')
    const format = FORMAT.exec(whole)?.[1]
    const tested = this.pure(given[0])
    if (format !== undefined && tested !== undefined && node.type === 'CallExpression' && !isOptional(node))
      this.wrap(node, 'tested', `()=>${tested}`, `"${format}"`)
    if (/^Object\.hasOwn$|hasOwnProperty\.call$/.test(whole)) return this.among(given[1], this.pure(given[0]))
    if (isMethod && name === 'catch') return this.wrap(given[0], 'catching')
    if (node.type === 'NewExpression' || !VALIDATES.test(name) || whole === 'JSON.parse' || isOptional(node)) return
    const involved = [callee, callee.object, ...given].flatMap(one => this.pure(one) ?? [])
    for (const [index, one] of (given as Node[]).entries()) this.wrap(one, 'checked', index)
    this.wrap(node, 'validated', `()=>[${involved}]`)
  }

  private among(key: Node | undefined, container: string | undefined): void {
    if (container !== undefined) this.wrap(key, 'among', `()=>(${container})`)
  }

  /** Returns the source of an expression on one line, if evaluating it a second time has no side effect. */
  private pure(node: Node | null | undefined): string | undefined {
    if (!node || !isPure(node)) return undefined
    const written = this.textOf(node)
    return /\n/.test(written) && /\/\//.test(written) ? undefined : written.replace(/\s*\n\s*/g, ' ')
  }

  private textOf({ start, end }: Node): string {
    return this.source.slice(start, end)
  }
}

const childrenOf = (node: Node): Node[] =>
  Object.values(node)
    .flat()
    .filter((child): child is Node => typeof child?.type === 'string')

const callsSuper = (node: Node): boolean => node['callee']?.type === 'Super' || childrenOf(node).some(callsSuper)

const keysOf = (pattern: Node): readonly string[] =>
  (pattern['properties'] as Node[]).flatMap(({ key, computed }) =>
    key === undefined || computed ? [] : JSON.stringify(key.name ?? String(key.value)),
  )

function isOptional(node: Node | undefined): boolean {
  if (node === undefined || !/^(?:Member|Call|TSNonNull)Expression$/.test(node.type)) return false
  return node['optional'] === true || isOptional(node['object'] ?? node['callee'] ?? node['expression'])
}

function isPure(node: Node | null): boolean {
  switch (node?.type) {
    case 'Identifier':
    case 'Literal':
    case 'ThisExpression':
      return true
    case 'MemberExpression':
      return isPure(node['object']) && (!node['computed'] || isPure(node['property']))
    case 'ArrayExpression':
      return node['elements'].every(isPure)
    case 'ChainExpression':
    case 'ParenthesizedExpression':
    case 'TSAsExpression':
    case 'TSNonNullExpression':
      return isPure(node['expression'])
    case 'CallExpression':
      return node['callee'].object?.name === 'Object' && /^(?:keys|values)$/.test(node['callee'].property.name)
        ? node['arguments'].every(isPure)
        : false
    default:
      return false
  }
}

/** Returns the message of an error on one line, without colour codes and without the inserted calls. */
export function textOf(error: unknown): string {
  const { message = error } = Object(error) as { readonly message?: unknown }
  return String(message)
    .replace(/\p{Cc}\[[\d;]*m/gu, '')
    .replace(/\$trialWatcher\.\w+(?:\(\.\.\.\)| is not a function or its return value)?/g, '(a field)')
    .replace(/\s+/g, ' ')
    .slice(0, 200)
}
