/**
 * Finds the guards in the user's code: the comparisons that decide whether a branch runs. Coverage uses them to explain
 * why a branch was never reached.
 */
import type { Span } from '../../../../../base/text/insertions.ts'
import type { GuardInCode } from '../../../coverage/code-outline.ts'
import { isFunction, type Node } from '../module-syntax.ts'
import { bare, type Constants, lastName, MAX_DEPTH } from './expressions.ts'

interface Comparison {
  /** The comparison, or undefined for a `case` of a `switch`. */
  readonly node: Node | undefined
  readonly operator: GuardInCode['operator']
  readonly left: Node
  readonly right: Node
  readonly wanted: boolean
}

export function guardsOf(node: Node, parent: Node, constants: Constants): readonly (Comparison & { branch: Span })[] {
  const leadingTo = ({ start, end }: Span, test: Node, wanted: boolean) =>
    comparisonsIn(test, wanted, constants, 0).map(one => ({ ...one, branch: { start, end } }))
  if (node.type === 'LogicalExpression') return leadingTo(node.right, node.left, node.operator === '&&')
  if (node.type === 'WhileStatement') return leadingTo(node.body, node.test, true)
  if (node.type === 'IfStatement' || node.type === 'ConditionalExpression') {
    // Without an `else`, the rest of the block is the other branch, since the first branch may always exit early.
    const otherwise = node.alternate ?? { start: node.end, end: parent.end }
    return [...leadingTo(node.consequent, node.test, true), ...leadingTo(otherwise, node.test, false)]
  }
  if (node.type !== 'SwitchStatement') return []
  return node.cases.flatMap(({ test: right, start }, at) => {
    const branch = { start, end: node.cases.slice(at).find(one => one.consequent.length > 0)?.end ?? start }
    return right
      ? { node: undefined, operator: '==' as const, left: node.discriminant, right, wanted: true, branch }
      : []
  })
}

/** Collects the comparisons of a condition, following constants and the results of functions in the same file. */
function comparisonsIn(test: Node, wanted: boolean, constants: Constants, depth: number): readonly Comparison[] {
  const node = constants.resolve(test)
  const within = (part: Node | null | undefined, outcome = wanted): readonly Comparison[] =>
    part && depth < MAX_DEPTH ? comparisonsIn(part, outcome, constants, depth + 1) : []
  if (node.type === 'UnaryExpression' && node.operator === '!') return within(node.argument, !wanted)
  if (node.type === 'LogicalExpression') return [...within(node.left), ...within(node.right)]
  if (node.type === 'CallExpression') return within(resultOf(constants.resolve(node.callee)))
  if (node.type !== 'BinaryExpression' || !/^(?:[!=]==?|[<>]=?)$/.test(node.operator)) return []
  const { left, right } = node
  const operator = node.operator.slice(0, 2) as GuardInCode['operator']
  return [left, right].some(isAboutType) ? [] : [{ node, operator, left, right, wanted }]
}

function resultOf(callee: Node): Node | null | undefined {
  if (!isFunction(callee)) return undefined
  const body = Reflect.get(callee, 'body') as Node
  if (body.type !== 'BlockStatement') return body
  const last = body.body.at(-1)
  return last?.type === 'ReturnStatement' ? last.argument : undefined
}

const isAboutType = (node: Node): boolean =>
  (node.type === 'UnaryExpression' && (node.operator === 'typeof' || node.operator === 'void')) ||
  (node.type === 'Literal' && node.value === null) ||
  lastName(node) === 'undefined'

/** Names an operand: `amount` for `Number(event.amount)` or `event.amount ?? 0`, `type` for `event.type.trim()`. */
export function operandName(given: Node): string | undefined {
  const node = bare(given)
  if (node.type === 'UnaryExpression') return operandName(node.argument)
  if (node.type === 'LogicalExpression') return operandName(node.left)
  if (node.type === 'MemberExpression' && node.property.type === 'Literal')
    return typeof node.property.value === 'string' ? node.property.value : undefined
  if (node.type !== 'CallExpression') return lastName(node)
  const subject = node.arguments[0] ?? (node.callee.type === 'MemberExpression' ? node.callee.object : undefined)
  return subject && operandName(subject)
}
