/**
 * Analyses a call in the user's code for coverage: what it is named, and whether its arguments show that it writes (by
 * SQL, HTTP or Kafka). A chain of method calls counts as one call.
 */
import { writeInText } from '../../../../../base/sql/sql-in-text.ts'
import type { CallInCode } from '../../../coverage/code-outline.ts'
import { isFunction, type Node } from '../module-syntax.ts'
import { bare, type Constants, fieldOf, lastName } from './expressions.ts'

const WRITING_METHODS = /^(?:POST|PUT|PATCH|DELETE)$/i

interface Chain {
  readonly names: readonly string[]
  readonly called: readonly string[]
  readonly given: readonly Node[]
  /** The object on which the first method of the chain is called. */
  readonly receiver?: Node | undefined
}

export const isCall = ({ type }: Node): boolean => type === 'CallExpression' || type === 'TaggedTemplateExpression'

function chainOf(whole: Node): Chain {
  const node = bare(whole)
  if (node.type !== 'CallExpression' && node.type !== 'TaggedTemplateExpression') {
    const before = node.type === 'MemberExpression' ? chainOf(node.object) : { names: [], called: [], given: [] }
    return { ...before, names: before.names.concat(lastName(node) ?? []) }
  }
  const callee = bare(node.type === 'CallExpression' ? node.callee : node.tag)
  const name = lastName(callee) ?? ''
  const object = callee.type === 'MemberExpression' ? callee.object : undefined
  if (object !== undefined && Object.hasOwn(Promise.prototype, name)) return chainOf(object)
  const { names, called, given, receiver = object } = chainOf(callee)
  const own = node.type === 'CallExpression' ? node.arguments : [node.quasi]
  return { names, called: [...called, name], given: [...given, ...own], receiver }
}

export function readCall(
  node: Node,
  constants: Constants,
): Pick<CallInCode, 'names' | 'method' | 'writes' | 'takesSql' | 'awaitsArgument'> {
  const chain = chainOf(node)
  const sql = sqlOf(chain, constants)
  const writes = sql === undefined ? otherWrite(chain, constants) : sql
  const awaitsArgument = chain.given.some(hasAwait)
  return { names: chain.names, method: chain.called.join('.'), writes, takesSql: sql !== undefined, awaitsArgument }
}

function hasAwait(part: unknown): boolean {
  if (typeof part !== 'object' || part === null || isFunction(part as Node)) return false
  return (part as Node).type === 'AwaitExpression' || Object.values(part).some(hasAwait)
}

/**
 * Looks for SQL in the first argument or its properties. Returns a description of the write, null for SQL that does not
 * write, or undefined if there is no SQL.
 */
function sqlOf({ given: [first] }: Chain, constants: Constants): string | null | undefined {
  if (first === undefined) return undefined
  const node = constants.resolve(first)
  const parts =
    node.type === 'ObjectExpression' ? node.properties.map(one => ('value' in one ? one.value : one)) : [node]
  return parts.map(part => writeInText(constants.textOf(part) ?? '')).find(write => write !== undefined)
}

function otherWrite({ names, called, given, receiver }: Chain, constants: Constants): string | null | undefined {
  const values = given.map(one => constants.resolve(one))
  const field = (name: string): Node | undefined => values.map(one => fieldOf(one, name)).find(Boolean)
  const name = called.at(-1)
  const method = field('method')
  // `Promise.all` and functions that take a callback do not count as writes. The calls inside them do.
  if (!name || names[0] === 'Promise' || values.some(isFunction)) return null
  const verb = (method && constants.textOf(method)) ?? ''
  if (name === 'fetch') return WRITING_METHODS.test(verb) ? `fetch(${verb.toUpperCase()})` : null
  if (/^(?:GET|HEAD|OPTIONS)$/i.test(verb)) return null
  // These are sends of kafkajs. A service that sends only dead letters never runs them in a run without faults.
  if ((name === 'send' && field('topic') && field('messages')) || (name === 'sendBatch' && field('topicMessages')))
    return `${names.join('.')}()`
  const prepared = receiver && constants.resolve(receiver)
  if (prepared === undefined || !isCall(prepared)) return undefined
  const preparation = chainOf(prepared)
  return preparation.called.length === 1 ? sqlOf(preparation, constants) : undefined
}
