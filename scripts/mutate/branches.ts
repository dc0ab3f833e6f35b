/**
 * Finds the branches of a source, and the edits that record when each runs. A branch is a side of an `if` or of `? :`,
 * the body of a `case` with all its labels, or a `catch`. It is an error branch if it is a `catch`, if its own code
 * throws or names an error, or if its condition selects one.
 */
import type { Node } from 'oxc-parser'
import type { Scope } from './scope.ts'
import { around, bare, below, type Edit, isFunction, lastName, type Source } from './syntax.ts'

export interface Branch {
  readonly path: string
  readonly line: number
  readonly inFunction: string
  readonly text: string
  readonly isError: boolean
  /** Of a comment `// Unreached: why`, at this branch or at one around it. */
  readonly reason?: Reason & { readonly ofBranch: number }
  /** Index of the first branch of the same `if`, `? :` or `switch`. */
  readonly decision: number
}

interface Reason {
  readonly line: number
  readonly why: string
}

interface Side {
  readonly decision: Node
  /** Empty for an `if` without `else`. */
  readonly body: readonly Node[]
  readonly head: string
  /** Where the branch is listed. */
  readonly at: Node
  /** A comment before these nodes, or before the first statement of the body, belongs to the branch. */
  readonly anchors: readonly Node[]
  readonly selectsError: boolean
  readonly probe: (call: string) => Edit[]
}

/** @param first index of the first branch of this source among all */
export function branchesOf(source: Source, scope: Scope, first: number): { branches: Branch[]; edits: Edit[] } {
  const sides = source.nodes
    .flatMap(node => sidesOf(source, node))
    .filter(
      ({ at, body }) =>
        scope.has(at) && (body.length !== 1 || scope.has(body[0]!) || body[0]!.type === 'ExpressionStatement'),
    )
  const reasons = reasonsOf(source)
  const reasonAt = ({ anchors, body }: Side): Reason | undefined =>
    [...anchors, ...body.slice(0, 1).flatMap(firstInside)]
      .map(({ start }) => reasons.get(source.lineAt(start)))
      .find(reason => reason !== undefined) ?? reasonInEmpty(source, body[0], reasons)
  const commented = sides.filter(side => reasonAt(side) !== undefined)
  // A comment between two branches, one within the other, belongs to the inner one.
  const own = new Map(
    commented
      .filter(side => !commented.some(inner => isInside(inner, side) && reasonAt(inner) === reasonAt(side)))
      .map(side => [side, { ...reasonAt(side)!, ofBranch: first + sides.indexOf(side) }]),
  )
  const branches = sides.map((side): Branch => {
    const { at, head, body, decision } = side
    const reason = own.get(side) ?? [...own].findLast(([outer]) => isInside(side, outer))?.[1]
    return {
      path: source.path,
      line: source.lineAt(at.start),
      inFunction: source.functionAround(decision),
      text: `${head} ${body.map(node => source.excerpt(node)).join(' ')}`.slice(0, 240).trim(),
      isError: body.length > 0 && !passesOn(source, side) && (side.selectsError || body.some(makesError)),
      ...(reason === undefined ? {} : { reason }),
      decision: first + sides.findIndex(other => other.decision === decision),
    }
  })
  return { branches, edits: sides.flatMap(({ probe }, index) => probe(`$m.ran(${first + index})`)) }
}

/** `if (!(error instanceof ApiError)) throw error` in a `catch` only lets our own bugs through. */
function passesOn(source: Source, { decision, body }: Side): boolean {
  const [thrown] = firstInside(body[0]!)
  if (decision.type !== 'IfStatement' || thrown?.type !== 'ThrowStatement') return false
  const caught = source.outwards(decision).find(node => node.type === 'CatchClause')?.param
  return caught?.type === 'Identifier' && source.textOf(thrown.argument) === caught.name
}

const isInside = (inner: Side, outer: Side): boolean =>
  outer.body.some(({ start, end }) => start <= inner.decision.start && inner.decision.end <= end)

const firstInside = (node: Node): Node[] => (node.type === 'BlockStatement' ? node.body.slice(0, 1) : [node])

function sidesOf(source: Source, decision: Node): Side[] {
  const inBlock = (node: Node) => (call: string) => around(node, `{${call};`, '}')
  if (decision.type === 'CatchClause') {
    const { body } = decision
    const side = { decision, body: [body], head: 'catch', at: decision, anchors: [decision] }
    return [{ ...side, selectsError: true, probe: inBlock(body) }]
  }
  if (decision.type === 'SwitchStatement') return casesOf(source, decision)
  if (decision.type !== 'IfStatement' && decision.type !== 'ConditionalExpression') return []
  const { test, consequent, alternate } = decision
  const isIf = decision.type === 'IfStatement'
  const holder = source.outwards(decision).find(({ type }) => /(Statement|Declaration|^Property)$/.test(type))!
  const sideOf = (body: Node, when: boolean): Side => ({
    decision,
    body: [body],
    head: `${when ? 'if' : 'unless'} (${source.excerpt(test)})`,
    at: isIf && when ? decision : body,
    anchors: isIf ? (when ? [decision] : []) : [decision, holder],
    selectsError: selectsError(source, test, when),
    probe: isIf ? inBlock(body) : call => around(body, `(${call},`, ')'),
  })
  if (alternate !== null) return [sideOf(consequent, true), sideOf(alternate, false)]
  const probe = (call: string): Edit[] => around(test, '(', `)||(${call},false)`)
  return [sideOf(consequent, true), { ...sideOf(decision, false), body: [], probe }]
}

function casesOf(source: Source, decision: Extract<Node, { type: 'SwitchStatement' }>): Side[] {
  const sides: Side[] = []
  const isOfErrors = decision.cases.some(({ test }) => test !== null && namesError(test))
  let labels: typeof decision.cases = []
  for (const one of decision.cases) {
    labels.push(one)
    const [statement] = one.consequent
    if (statement === undefined) continue
    const names = labels.map(({ test }) => (test === null ? 'default' : (lastName(test) ?? source.excerpt(test))))
    sides.push({
      decision,
      body: one.consequent,
      head: `case ${names.join(', ')}:`,
      at: one,
      anchors: labels,
      selectsError: labels.every(({ test }) => (test === null ? isOfErrors : namesError(test))),
      probe: call => [{ start: statement.start, end: statement.start, text: `${call};`, width: one.end - one.start }],
    })
    labels = []
  }
  return sides
}

/** `ErrorCode.X` other than `NONE`, the name of an error such as `'COMMIT_FAILED'`, or `new SomeError`. */
function namesError(node: Node): boolean {
  if (node.type === 'MemberExpression') return lastName(node.object) === 'ErrorCode' && lastName(node) !== 'NONE'
  if (node.type === 'NewExpression') return lastName(node)?.endsWith('Error') === true
  return node.type === 'Literal' && typeof node.value === 'string' && /^([A-Z]+(_[A-Z]+)+|TIMEOUT)$/.test(node.value)
}

/** Looks at the branch's own code, not at the branches and functions in it. */
function makesError(body: Node): boolean {
  const isNested = (node: Node): boolean =>
    isFunction(node) || /^(IfStatement|ConditionalExpression|SwitchStatement|CatchClause)$/.test(node.type)
  const isComparison = (node: Node): boolean => node.type === 'BinaryExpression'
  return below(body, node => isNested(node) || isComparison(node)).some(
    node => node.type === 'ThrowStatement' || namesError(node),
  )
}

/** True if an error can make the condition come out as `when`, and its absence cannot. */
function selectsError(source: Source, test: Node, when: boolean): boolean {
  const node = bare(test)
  if (node.type === 'UnaryExpression' && node.operator === '!') return selectsError(source, node.argument, !when)
  if (node.type === 'LogicalExpression') return [node.left, node.right].some(side => selectsError(source, side, when))
  if (node.type !== 'BinaryExpression') {
    const name = lastName(node) ?? ''
    return when ? /^isRetriable$|^(is|has)\w*Error$/.test(name) : name === 'ok'
  }
  if (node.operator === 'instanceof') return when && lastName(node.right)?.endsWith('Error') === true
  if (node.operator !== '===' && node.operator !== '!==') return false
  const isEqual = when === (node.operator === '===')
  if (isEqual) return namesError(node.right)
  const right = source.textOf(node.right)
  return right === 'ErrorCode.NONE' || (right === 'undefined' && /[eE]rror(Code)?$/.test(lastName(node.left) ?? ''))
}

/** By the line of code to which the comment belongs: its own, or else the next. */
function reasonsOf(source: Source): Map<number, Reason> {
  const lines = source.text.split('\n')
  const reasons = new Map<number, Reason>()
  for (const { type, value, start } of source.comments) {
    const why = type === 'Line' ? /^ Unreached: (\S.*)/.exec(value)?.[1] : undefined
    if (why === undefined) continue
    const line = source.lineAt(start)
    const code = lines.findIndex((text, index) => index + 1 >= line && !/^\s*(\/\/|$)/.test(text)) + 1
    const more = lines.slice(line, code - 1).map(text => text.replace(/^\s*\/\/ ?/, ''))
    reasons.set(code, { line, why: [why, ...more].join(' ').trim() })
  }
  return reasons
}

function reasonInEmpty(source: Source, body: Node | undefined, reasons: Map<number, Reason>): Reason | undefined {
  return body?.type === 'BlockStatement' && body.body.length === 0 ? reasons.get(source.lineAt(body.end)) : undefined
}
