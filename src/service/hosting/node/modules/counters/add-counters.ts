/**
 * Instruments a compiled module of the user's code for coverage, by adding a counter to each statement and branch. With
 * `isSurveyed`, it also records call results and compared values. This is the last step before V8, so it sees only
 * JavaScript. It only inserts text, and all lines keep their numbers.
 */
import { Insertions, isInSpan, type Span } from '../../../../../base/text/insertions.ts'
import type { CallInCode, CodeOutline, GuardInCode } from '../../../coverage/code-outline.ts'
import { eachChild, isFunction, type Node, parse, type Shifts } from '../module-syntax.ts'
import { bare, Constants, lastName } from './expressions.ts'
import { marked } from './function-text.ts'
import { isCall, readCall } from './read-call.ts'
import { guardsOf, operandName } from './read-guards.ts'

const COVERAGE = '$trialCoverage'
const COUNTS = '$trialCounts'
/** `assert` builds its message from the source at the column of its call, so those lines must stay unchanged. */
const ASSERTS = /^.*(?:\bassert|\.ok|\$trialModule\w+\.default(?=\)))\)?\(.*$/gm

export interface CompiledScript {
  readonly file: string
  readonly isGenerated: boolean
  readonly text: string
  /** `functionAt` is the offset of the module's wrapper function, and `codeAt` that of the module's code. */
  readonly functionAt: number
  readonly codeAt: number
  readonly lineAt: (position: number) => number
}

export interface CountedScript {
  /** In this text, the module's function is wrapped in another that takes a `FileCoverage`. */
  readonly text: string
  readonly shifts: Shifts
  readonly outline: CodeOutline
}

/** @returns undefined if the code cannot be parsed. V8 then reports the error in its own words. */
export function addCounters(script: CompiledScript, isSurveyed: boolean): CountedScript | undefined {
  try {
    return new Counting(script, isSurveyed).result()
  } catch (error) {
    // Generated code may be nested too deeply for the walk.
    if (error instanceof SyntaxError || error instanceof RangeError) return undefined
    throw error
  }
}

interface Context {
  /** The index of the counter of the nearest enclosing statement or branch. */
  readonly counter: number
  readonly isInCatch: boolean
}

/** Such as `promise.catch(handler)`, whose handler runs only after an error. */
const isCatchCall = (node: Node): boolean =>
  node.type === 'CallExpression' &&
  node.callee.type === 'MemberExpression' &&
  Reflect.get(node.callee.property, 'name') === 'catch'

class Counting {
  private readonly script: CompiledScript
  private readonly isSurveyed: boolean
  private readonly unchanged: readonly Span[]
  private readonly insertions = new Insertions()
  private readonly parents = new Map<Node, Node>()
  private readonly constants = new Constants(this.parents)
  private readonly counters: CodeOutline['counters'][number][] = []
  private readonly calls = new Map<Node, Context>()
  private readonly watched = new Map<Node, number>()

  constructor(script: CompiledScript, isSurveyed: boolean) {
    this.script = script
    this.isSurveyed = isSurveyed
    this.unchanged = (script.text.includes('assert') ? [...script.text.matchAll(ASSERTS)] : []).map(
      ({ index, 0: line }) => ({ start: index, end: index + line.length }),
    )
  }

  result(): CountedScript {
    const { file, text, functionAt } = this.script
    this.insertions.surround({ start: functionAt, end: functionAt }, `(${COVERAGE},${COUNTS}=${COVERAGE}.counts)=>`)
    this.visit(parse(file, text, { lang: 'js', sourceType: 'script' }).program, { counter: -1, isInCatch: false })
    const surveyed = this.isSurveyed ? [...this.parents] : []
    const outline: CodeOutline = {
      file,
      isGenerated: this.script.isGenerated,
      counters: this.counters,
      calls: [...this.calls].map(([node, context], index) => this.callOf(node, context, index)),
      guards: surveyed.flatMap(([node, parent]) => this.guardsAt(node, parent)),
      functions: surveyed.flatMap(([node, parent]) => {
        const name = isFunction(node) && functionName(node, parent)
        return name ? { name, start: node.start, end: node.end } : []
      }),
      texts: new Set(surveyed.flatMap(([node]) => (node.type === 'Literal' ? String(node.value) : []))),
    }
    return { ...this.insertions.appliedTo(text, marked), outline }
  }

  private visit(node: Node, outer: Context): void {
    if (node.type === 'BlockStatement' && node.body.some(one => Reflect.get(one, 'directive') === 'use asm')) return
    let previous: Node | undefined
    eachChild(node, (child, key) => {
      const isInCatch = outer.isInCatch || node.type === 'CatchClause' || (key === 'arguments' && isCatchCall(node))
      this.parents.set(child, node)
      const isCounted = child.start >= this.script.codeAt && this.count(child, node, key, previous)
      if (isCounted) this.counters.push({ start: child.start, line: this.script.lineAt(child.start) })
      const context = { counter: isCounted ? this.counters.length - 1 : outer.counter, isInCatch }
      if (isCall(child) && context.counter >= 0 && !this.isInChain(child)) this.calls.set(child, context)
      this.visit(child, context)
      if (key !== 'test') previous = child
    })
  }

  /** Adds a counter for the node if it can have one, and returns whether it did. */
  private count(node: Node, parent: Node, key: string, previous: Node | undefined): boolean {
    const counter = `${COUNTS}[${this.counters.length}]++`
    if (/^(?:BlockStatement|EmptyStatement|FunctionDeclaration)$/.test(node.type)) return false
    if (/(?:Statement|Declaration)$/.test(node.type)) {
      if (Reflect.get(node, 'directive') || parent.type === 'LabeledStatement' || /^(?:init|left)$/.test(key))
        return false
      if (!Array.isArray(Reflect.get(parent, key))) return this.surround(node, `{${counter};`, '}')
      // The counter goes after the previous statement, to keep the columns for code that reads its own call sites.
      const at = previous?.end ?? (parent.type === 'BlockStatement' ? parent.start + 1 : node.start)
      return this.surround({ start: at, end: at }, `;${counter};`, '')
    }
    const isBranch =
      (parent.type === 'ConditionalExpression' && key !== 'test') ||
      (parent.type === 'LogicalExpression' && key === 'right')
    const isCounted = isBranch
      ? (isCall(bare(node)) || bare(node).type === 'AwaitExpression') && !this.isQuoted(node)
      : parent.type === 'ArrowFunctionExpression' && key === 'body'
    return isCounted && this.surround(node, `(${counter},`, ')')
  }

  private callOf(node: Node, context: Context, index: number): CallInCode {
    const { type } = this.userOf(node)
    const isDiscarded = type === 'ExpressionStatement' || type === 'UnaryExpression'
    // Module conversion has turned a top-level `await` into a `yield`.
    const result =
      type === 'AwaitExpression' || type === 'YieldExpression' ? 'awaited' : isDiscarded ? 'discarded' : 'used'
    if (this.isSurveyed && !this.isQuoted(node))
      this.surround(node, `${COVERAGE}.returns(${COVERAGE}.begins(${index}),`, ')')
    return {
      ...context,
      ...readCall(node, this.constants),
      result,
      start: node.start,
      line: this.script.lineAt(node.start),
    }
  }

  private guardsAt(decision: Node, parent: Node): GuardInCode[] {
    const operand = (node: Node) => ({ id: this.watch(node), name: operandName(node) })
    return guardsOf(decision, parent, this.constants).map(({ node, left, right, ...guard }) => ({
      ...guard,
      line: this.script.lineAt((node ?? right).start),
      id: node && this.watch(node),
      left: operand(left),
      right: node === undefined ? this.caseOf(right, decision) : operand(right),
    }))
  }

  /** A `switch` evaluates no `case` after the first match, so a constant `case` is also recorded up front. */
  private caseOf(test: Node, decision: Node): GuardInCode['right'] {
    const id = this.watch(test)
    const value = this.constants.resolve(test)
    if (value.type === 'Literal' && decision.type === 'SwitchStatement' && !/[\n*]/.test(value.raw!))
      this.surround(decision.discriminant, `(${COVERAGE}.saw(${id},${value.raw}),`, ')')
    return { id, name: operandName(test) }
  }

  /** Makes the code record the values of an expression. Returns the id under which they are recorded. */
  private watch(node: Node): number {
    if (!this.watched.has(node)) {
      if (!this.isQuoted(node)) this.surround(node, `${COVERAGE}.saw(${this.watched.size},(`, '))')
      this.watched.set(node, this.watched.size)
    }
    return this.watched.get(node)!
  }

  private surround(span: Span, before: string, behind: string): boolean {
    if (this.unchanged.some(line => isInSpan(span.start, line) || isInSpan(span.end, line))) return false
    this.insertions.surround(span, before, behind)
    return true
  }

  private userOf(node: Node): Node {
    const parent = this.parents.get(node)!
    return parent.type === 'ParenthesizedExpression' || parent.type === 'ChainExpression' ? this.userOf(parent) : parent
  }

  /** Tells whether a method is called on the result of this call, as in `a().b()`. */
  private isInChain(node: Node): boolean {
    const parent = this.parents.get(node)!
    if (parent.type === 'MemberExpression') return parent.object === node && this.isInChain(parent)
    return parent.type === 'CallExpression' && parent.callee === node
  }

  /** Tells whether V8 may quote the expression in an error ("(a || b) is not iterable"), so it must not change. */
  private isQuoted(node: Node): boolean {
    const parent = this.parents.get(node)!
    switch (parent.type) {
      case 'CallExpression':
      case 'NewExpression':
        return parent.callee === node
      case 'VariableDeclarator':
        return parent.id.type !== 'Identifier'
      case 'AssignmentExpression':
      case 'AssignmentPattern':
        return parent.left === node || parent.left.type.endsWith('Pattern') || this.isQuoted(parent)
      case 'YieldExpression':
        return parent.delegate
      // Parentheses in the middle of `a?.b().c` would also end its short circuit.
      case 'MemberExpression':
      case 'TaggedTemplateExpression':
      case 'SpreadElement':
      case 'ForOfStatement':
        return true
      default:
        return !isFunction(parent) && !/Statement$|^AwaitExpression$/.test(parent.type) && this.isQuoted(parent)
    }
  }
}

function functionName(node: Node, parent: Node): string | undefined {
  const names = [...['id', 'key', 'left'].map(key => Reflect.get(parent, key)), Reflect.get(node, 'id')]
  const name = names.find(Boolean) as Node | undefined
  return name && lastName(name)
}
